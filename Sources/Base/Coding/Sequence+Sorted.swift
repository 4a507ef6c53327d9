// The optimizer copies the standard library's whole sort into each place that calls it, which lengthens the build. These two methods
// shadow the library's `sorted` in all modules above this one, give the same stable order, and share one sort. A comparison costs
// one more call here, so code that sorts many rows calls `sort`, which stays the library's.

extension Sequence {
  @inlinable public func sorted(by isBefore: (Element, Element) throws -> Bool) rethrows -> [Element] {
    let elements = Array(self)
    guard let order = try sortedPositions(count: elements.count, by: { try isBefore(elements[$0], elements[$1]) })
    else { return elements }
    return elements.picking(order)
  }
}

extension Sequence where Element: Comparable {
  @inlinable public func sorted() -> [Element] { sorted(by: <) }
}

extension Array {
  @inlinable @inline(never) func picking(_ positions: [Int]) -> [Element] { positions.map { self[$0] } }
}

/// - Returns: nil if the elements are in order already.
@usableFromInline @inline(never)
func sortedPositions(count: Int, by isBefore: (Int, Int) throws -> Bool) rethrows -> [Int]? {
  guard count > 1, try (1..<count).contains(where: { try isBefore($0, $0 - 1) }) else { return nil }
  var positions = Array(0..<count)
  try positions.sort(by: isBefore)
  return positions
}
