/// The first index for which `isBefore` is false, or the end of the range if there is none.
/// - Precondition: all indices for which it is true come first.
@inlinable @inline(__always)
public func binarySearch(in indices: Range<Int>, isBefore: (Int) throws -> Bool) rethrows -> Int {
  var low = indices.lowerBound
  var high = indices.upperBound
  while low < high {
    let middle = low &+ ((high &- low) >> 1)
    if try isBefore(middle) { low = middle &+ 1 } else { high = middle }
  }
  return low
}

extension RandomAccessCollection where Index == Int {
  /// The index of the first element for which `isBefore` is false, or `endIndex` if there is none.
  /// - Precondition: all elements for which it is true come first.
  @inlinable @inline(__always)
  public func partitionPoint(_ isBefore: (Element) throws -> Bool) rethrows -> Int {
    try binarySearch(in: startIndex..<endIndex) { try isBefore(self[$0]) }
  }
}
