import Coding
import Values

/// `jsonb` in PostgreSQL's order (manual, 8.14.4): object > array > boolean > number > string > null, more members or
/// elements are greater, then member by member. A rank byte, for containers a count, then the parts.
enum OrderedJSON {
  private enum Rank {
    /// A value that is nothing but an empty array is below all others: PostgreSQL holds a lone scalar as an array of one.
    static let loneEmptyArray: UInt8 = 1
    static let null: UInt8 = 2
    static let string: UInt8 = 3
    static let number: UInt8 = 4
    static let bool: UInt8 = 5
    static let array: UInt8 = 6
    static let object: UInt8 = 7
  }

  /// - Throws: 54001 beyond `JSONValue.depthMax`.
  static func append(_ document: JSONB, into key: inout [UInt8]) throws(SQLError) {
    if document.root.kind == .array, document.root.count == 0 { return key.append(Rank.loneEmptyArray) }
    try append(document.root, depth: 1, into: &key)
  }

  private static func append(_ value: JSONB.Part, depth: Int, into key: inout [UInt8]) throws(SQLError) {
    switch value.kind {
    case .null: key.append(Rank.null)
    case .string:
      key.append(Rank.string)
      KeyEncoder.appendEscaped(value.utf8, into: &key)
    case .number:
      key.append(Rank.number)
      OrderedNumeric.append(value.number ?? .zero, into: &key)
    case .boolean:
      key.append(Rank.bool)
      key.append(value.boolean == true ? 1 : 0)
    case .array, .object:
      guard depth <= JSONValue.depthMax else { throw .jsonTooDeep(JSONValue.depthMax) }
      key.append(value.kind == .array ? Rank.array : Rank.object)
      key.append(bigEndian: UInt32(value.count))
      var names = value.names
      for part in value.values {
        if let name = names.next() { KeyEncoder.appendEscaped(name.utf8, into: &key) }
        try append(part, depth: depth + 1, into: &key)
      }
    }
  }

  /// An equal value; numbers come with as few digits as show them.
  static func read(from reader: inout KeyReader) throws(CodingError) -> JSONB {
    var builder = JSONB.Builder(isStored: true)
    try read(depth: 1, from: &reader, into: &builder)
    do { return try builder.finish() } catch { throw .malformed(what: "jsonb key") }
  }

  private static func read(
    depth: Int, from reader: inout KeyReader, into builder: inout JSONB.Builder
  ) throws(CodingError) {
    let rank = try reader.readByte()
    switch rank {
    case Rank.loneEmptyArray where depth == 1:
      builder.beginArray()
      builder.end()
    case Rank.null: builder.addNull()
    case Rank.string: builder.add(string: try reader.readText())
    case Rank.number:
      guard case let number = try OrderedNumeric.read(from: &reader), number.isFinite else {
        throw .malformed(what: "number of a jsonb key")
      }
      builder.add(number)
    case Rank.bool: builder.add(try reader.readByte() != 0)
    case Rank.array, Rank.object:
      guard depth <= JSONValue.depthMax else { throw .malformed(what: "depth of a jsonb key") }
      if rank == Rank.array { builder.beginArray() } else { builder.beginObject() }
      for _ in 0..<(try reader.readBigEndian(UInt32.self)) {
        if rank == Rank.object { builder.add(string: try reader.readText()) }
        try read(depth: depth + 1, from: &reader, into: &builder)
      }
      builder.end()
    default: throw .malformed(what: "jsonb key")
    }
  }
}
