import Values

/// Reads and changes parts of a string.
///
/// A short string lies in its head. A long one lies in *chunks*: ordered members of one size, but for the last. Its head then has
/// the length in `size`. A long string that SQL or cluster version 12 has stored lies in its head until a command writes to the key.
struct StoredString {
  private(set) var head: Head
  private let space: Keyspace
  /// By their numbers.
  private var chunks: [Int: Bytes] = [:]
  private var changed: Set<Int> = []

  /// Part of the stored format.
  private static var chunkBytes: Int { 8 << 10 }
  private static var shortBytesMax: Int { 16 << 10 }
  /// Each chunk repeats the key.
  private static var keyBytesMax: Int { 4 << 10 }
  /// The sweeper deletes the chunks of a longer string, so that `DEL` takes constant time.
  static var deletedBytesMax: Int { 16 * chunkBytes }

  /// - Parameter parts: all that the caller will read or write. They may reach beyond the end.
  init(_ head: Head, parts: [Range<Int>], in space: Keyspace) throws {
    self.head = head
    self.space = space
    guard head.hasChunks else { return }
    // A write beyond the end fills the last chunk.
    let stored = parts.map { min($0.lowerBound, head.size - 1)..<min($0.upperBound, head.size) }
    let numbers = Set(stored.flatMap(Self.numbers)).sorted()
    let rows = try space.members(numbers.map { Member.id(at: $0) }, of: head)
    for (number, row) in zip(numbers, rows) { chunks[number] = try Self.bytes(of: row, number, in: head) }
  }

  /// Bytes beyond the end are 0.
  subscript(offset: Int) -> UInt8 {
    guard offset < head.length else { return 0 }
    return head.hasChunks ? chunks[offset / Self.chunkBytes, default: []][offset % Self.chunkBytes] : head.value[offset]
  }

  /// Fills a gap before the offset with zeros.
  mutating func write(_ part: Bytes, at offset: Int) {
    let end = offset + part.count
    guard head.hasChunks else {
      if !head.exists { head.update([]) }
      head.value += Bytes(repeating: 0, count: max(0, end - head.value.count))
      return head.value.replaceSubrange(offset..<end, with: part)
    }
    let numbers = Self.numbers(of: min(offset, head.size)..<end)
    head.size = max(head.size, end)
    for number in numbers {
      let span = Self.span(of: number, in: head)
      var chunk = chunks.removeValue(forKey: number) ?? []
      chunk += Bytes(repeating: 0, count: span.count - chunk.count)
      let own = span.clamped(to: offset..<end)
      if !own.isEmpty { chunk[own.counted(from: span.lowerBound)] = part[own.counted(from: offset)] }
      chunks[number] = chunk
      changed.insert(number)
    }
  }

  func save() throws {
    for number in changed { try space.put(Self.chunk(number, chunks[number]), in: head) }
    space.save(head)
  }

  // MARK: For the keyspace

  /// Reads a part of each string, all with one request. The heads are of one database, and each part lies within its string.
  static func read(_ parts: [(head: Head, range: Range<Int>)], in space: Keyspace) throws -> [Bytes] {
    try space.source.hold(bytes: parts.reduce(0) { $0 + $1.range.count })
    let keys = try parts.filter(\.head.hasChunks).flatMap { head, range in
      try numbers(of: range).map { try space.documentKey(of: Member.id(at: $0), in: head) }
    }
    var rows = keys.isEmpty ? [] : try space.members(at: keys, in: parts[0].head.table)[...]
    return try parts.map { head, range in
      guard head.hasChunks else { return range.count == head.length ? head.value : Bytes(head.value[range]) }
      var all = Bytes()
      all.reserveCapacity(range.count)
      for number in numbers(of: range) {
        let span = span(of: number, in: head)
        all += try bytes(of: rows.removeFirst(), number, in: head)[
          span.clamped(to: range).counted(from: span.lowerBound)]
      }
      return all
    }
  }

  /// Moves a long value out of a head that has its new version. It overwrites the chunks of the former value.
  static func split(_ head: inout Head, in space: Keyspace) {
    guard head.value.count > shortBytesMax, head.table.spreadsKeys, head.key.count <= keyBytesMax else { return }
    let value = exchange(&head.value, with: [])
    head.size = value.count
    head.generation = head.storedChunks?.generation ?? Keyspace.mix(~UInt64(truncatingIfNeeded: head.version))
    for number in numbers(of: value.indices) {
      set(chunk(number, Bytes(value[span(of: number, in: head)])).row(in: head), at: number, of: head, in: space)
    }
  }

  /// Deletes the stored chunks that a key no longer uses.
  static func trim(_ head: Head, isRemoved: Bool, in space: Keyspace) {
    guard let stored = head.storedChunks else { return }
    let all = numbers(of: 0..<stored.length)
    let keptCount = !isRemoved && head.generation == stored.generation ? numbers(of: 0..<head.size).count : 0
    guard keptCount > 0 || stored.length <= deletedBytesMax else { return }
    var former = head
    former.generation = stored.generation
    former.formerKey = nil
    for number in all.dropFirst(keptCount) { set(nil, at: number, of: former, in: space) }
  }

  // MARK: Chunks

  private static func set(_ row: Row?, at number: Int, of head: Head, in space: Keyspace) {
    guard let key = try? space.documentKey(of: Member.id(at: number), in: head) else {
      preconditionFailure("a key that has a head cannot be encoded")
    }
    space.buffer.set(row, at: key, in: head.table)
  }

  private static func numbers(of part: Range<Int>) -> Range<Int> {
    part.isEmpty ? 0..<0 : part.lowerBound / chunkBytes..<(part.upperBound - 1) / chunkBytes + 1
  }

  private static func span(of number: Int, in head: Head) -> Range<Int> {
    number * chunkBytes..<min(head.size, (number + 1) * chunkBytes)
  }

  private static func chunk(_ number: Int, _ bytes: Bytes?) -> Member {
    Member(id: Member.id(at: number), value: bytes, position: number * chunkBytes)
  }

  private static func bytes(of chunk: Member?, _ number: Int, in head: Head) throws -> Bytes {
    guard let bytes = chunk?.value, bytes.count == span(of: number, in: head).count else { throw head.damage }
    return bytes
  }
}

extension Range<Int> {
  fileprivate func counted(from start: Int) -> Self { lowerBound - start..<upperBound - start }
}
