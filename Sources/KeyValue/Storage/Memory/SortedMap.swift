import Coding

/// An ordered map from byte strings to byte strings: a sorted array of sorted chunks. A copy costs one array of
/// references and shares every chunk until one side changes it, which makes snapshots cheap.
struct SortedMap: Sendable {
  struct Entry: Sendable {
    var key: [UInt8]
    var value: [UInt8]
  }

  /// Where an entry stands. `position(…)` gives `end` where there is none.
  struct Position: Hashable, Sendable {
    var chunk: Int
    var offset: Int
  }

  /// No chunk is empty; keys ascend within a chunk and from chunk to chunk.
  private(set) var chunks: [Chunk] = []
  private(set) var count = 0

  init() {}

  /// - Parameter listed: what `list` has made of entries in ascending order. A single byte may follow it.
  init(listed: [UInt8]) {
    let chunk = Chunk(listed: listed)
    (chunks, count) = (chunk.isEmpty ? [] : [chunk], chunk.count)
  }

  /// Appends the lengths of stored key and value, 2 bytes each, and then both.
  static func list(_ family: ColumnFamily, _ key: Span<UInt8>, _ value: Span<UInt8>, in listed: inout [UInt8]) {
    let head = (UInt16(key.count + 1).littleEndian, UInt16(value.count).littleEndian, family.rawValue)
    unsafe withUnsafeBytes(of: head) { unsafe listed.append(contentsOf: UnsafeRawBufferPointer(rebasing: $0[..<5])) }
    listed.append(span: key)
    listed.append(span: value)
  }

  var start: Position { Position(chunk: 0, offset: 0) }
  var end: Position { Position(chunk: chunks.count, offset: 0) }

  subscript(position: Position) -> Entry { chunks[position.chunk][position.offset] }

  subscript(key: [UInt8]) -> [UInt8]? {
    let position = position(atOrAfter: key)
    guard position != end, self[position].key == key else { return nil }
    return self[position].value
  }

  /// The first entry whose key is not before `key`.
  func position(atOrAfter key: [UInt8]) -> Position {
    let chunk = chunks.partitionPoint { $0.isKey(of: $0.slots[$0.count - 1], before: key) }
    guard chunk < chunks.count else { return end }
    let found = chunks[chunk]
    return Position(chunk: chunk, offset: found.slots.partitionPoint { found.isKey(of: $0, before: key) })
  }

  func position(after position: Position) -> Position {
    position.offset + 1 < chunks[position.chunk].count
      ? Position(chunk: position.chunk, offset: position.offset + 1) : Position(chunk: position.chunk + 1, offset: 0)
  }

  /// The entry before a position; `nil` at the start.
  func position(before position: Position) -> Position? {
    if position.offset > 0 { return Position(chunk: position.chunk, offset: position.offset - 1) }
    guard position.chunk > 0 else { return nil }
    return Position(chunk: position.chunk - 1, offset: chunks[position.chunk - 1].count - 1)
  }

  mutating func set(_ key: [UInt8], to value: [UInt8]) {
    var place = position(atOrAfter: key)
    let entry = Entry(key: key, value: value)
    if place != end, self[place].key == key { return replace(at: place, with: entry) }
    count += 1
    if place == end {
      guard let last = chunks.indices.last else { return chunks.append(Chunk([entry])) }
      place = Position(chunk: last, offset: chunks[last].count)
    }
    put(entry, at: place, replacing: 0)
  }

  /// The new entry's key must lie between those of the neighbours.
  mutating func replace(at position: Position, with entry: Entry) { put(entry, at: position, replacing: 1) }

  private mutating func put(_ entry: Entry, at place: Position, replacing count: Int) {
    chunks[place.chunk].replace(place.offset..<place.offset + count, with: entry)
    guard chunks[place.chunk].isOverfull else { return }
    let (whole, middle) = (chunks[place.chunk], chunks[place.chunk].count / 2)
    chunks.replaceSubrange(place.chunk...place.chunk, with: [Chunk(whole[..<middle]), Chunk(whole[middle...])])
  }

  mutating func remove(_ key: [UInt8]) {
    let place = position(atOrAfter: key)
    guard place != end, self[place].key == key else { return }
    count -= 1
    chunks[place.chunk].replace(place.offset..<place.offset + 1, with: nil)
    if chunks[place.chunk].isEmpty { chunks.remove(at: place.chunk) }
  }

  /// Drops the entries that `keeps` refuses; asks for each one, in order.
  mutating func filter(_ keeps: (Entry) -> Bool) {
    chunks = chunks.map { Chunk($0.filter(keeps)) }.filter { !$0.isEmpty }
    count = chunks.reduce(0) { $0 + $1.count }
  }

  /// Calls `body` for each entry, in order.
  func forEach(_ body: (Entry) -> Void) {
    for chunk in chunks { chunk.forEach(body) }
  }
}

extension [UInt8] {
  func isBefore(_ other: [UInt8]) -> Bool { span.isBefore(other.span) }
}
