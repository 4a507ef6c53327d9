/// A list: its elements have consecutive positions from `head.position` on, so an index is one look-up.
struct List {
  var head: Head
  let space: Keyspace

  var indices: Range<Int> { 0..<head.size }

  /// - Parameter index: a negative one counts from the end.
  func index(_ index: Int) -> Int? {
    let found = index < 0 ? index + head.size : index
    return indices.contains(found) ? found : nil
  }

  func id(at index: Int) -> Bytes { Member.id(at: head.position + index) }

  func ids(_ indices: Range<Int>) -> Range<Member.ID> {
    .from(id(at: indices.lowerBound), before: id(at: indices.upperBound))
  }

  /// A few are looked up one by one, which passes no old versions.
  func values(at indices: Range<Int>) throws -> [Bytes] {
    let members =
      indices.count <= 16
      ? try space.members(indices.map(id), of: head).compactMap { $0 }
      : try space.collect(ids(indices), of: head, limit: indices.count)
    return members.map { $0.value ?? [] }
  }

  func put(_ value: Bytes, at index: Int) throws {
    try space.put(Member(id: id(at: index), value: value, position: head.position + index), in: head)
  }

  mutating func push(_ value: Bytes, atStart: Bool) throws {
    if atStart { head.position -= 1 }
    head.size += 1
    try put(value, at: atStart ? 0 : head.size - 1)
  }

  /// - Returns: the elements in the order in which they leave.
  mutating func pop(_ count: Int, atStart: Bool) throws -> [Bytes] {
    let leaving = atStart ? indices.prefix(count) : indices.suffix(count)
    let values = try values(at: leaving)
    for index in leaving { try space.delete(id(at: index), from: head) }
    head.size -= leaving.count
    if atStart { head.position += leaving.count }
    return atStart ? values : values.reversed()
  }

  /// Deletes all other elements, in steps.
  mutating func keep(_ kept: Range<Int>) throws {
    for gone in [0..<kept.lowerBound, kept.upperBound..<head.size] {
      try space.steps.each(of: gone) { try space.delete(id(at: $0), from: head) }
    }
    (head.position, head.size) = (head.position + kept.lowerBound, kept.count)
  }

  /// The indices of the elements that equal a value, in the order of the search.
  func search(_ value: Bytes, isBackward: Bool, within length: Int = .max, limit: Int) throws -> [Int] {
    let searched = isBackward ? indices.suffix(length) : indices.prefix(length)
    return try space.walk(ids(searched), of: head, isBackward: isBackward, expecting: 64, [Int]()) { found, member in
      guard member.value == value else { return true }
      try space.source.hold(bytes: 8)
      found.append(member.order - head.position)
      return found.count < limit
    }
  }

  func save() { space.save(head) }
}
