import Schema
import Values

/// One value of a row.
package enum Field: Hashable, Sendable {
  case null
  /// A long value that an update has left as it is, and that the publisher does not send.
  case unchanged
  case text(ArraySlice<UInt8>)
  case binary(ArraySlice<UInt8>)
}

/// A table as the publisher describes it before its first change, and again when it has changed.
package struct SourceRelation: Equatable, Sendable {
  package struct Column: Equatable, Sendable {
    var name: String
    var type: UInt32
    var isInIdentity: Bool

    package init(name: String, type: UInt32, isInIdentity: Bool) {
      (self.name, self.type, self.isInIdentity) = (name, type, isInIdentity)
    }
  }

  var id: UInt32
  var name: TableName
  /// `REPLICA IDENTITY FULL`: several rows may have the same identity.
  var isFull: Bool
  var columns: [Column]

  package init(id: UInt32, name: TableName, isFull: Bool, columns: [Column]) {
    (self.id, self.name, self.isFull, self.columns) = (id, name, isFull, columns)
  }
}

/// What a publisher sends after `START_REPLICATION`: version 1 of `pgoutput` (PostgreSQL manual, 55.4 and 55.9).
package enum StreamMessage: Equatable, Sendable {
  /// All transactions before the position have been sent.
  case keepalive(StreamPosition, time: Int64, wantsAnswer: Bool)
  case begin(commit: StreamPosition)
  case commit(end: StreamPosition, time: Int64)
  case relation(SourceRelation)
  case insert(UInt32, new: [Field])
  /// The old row comes only where its identity changes, or is all of it.
  case update(UInt32, old: [Field]?, new: [Field])
  case delete(UInt32, old: [Field])
  case truncate([UInt32], restartsIdentity: Bool)

  /// Nil for a message that says nothing to a subscriber.
  /// - Throws: 08P01 for anything malformed.
  package init?(_ bytes: [UInt8]) throws(SQLError) {
    var input = Input(rest: bytes[...])
    switch try input.letter() {
    case "k":
      self = .keepalive(try input.position(), time: try input.number(), wantsAnswer: try input.letter() != "\0")
    case "w":
      _ = try input.take(16)
      guard let message = try input.payload(sentAt: try input.number()) else { return nil }
      self = message
    default: throw Input.malformed
    }
    guard input.rest.isEmpty else { throw Input.malformed }
  }

  /// The status update that confirms all before a position.
  static func confirmation(of position: StreamPosition, at time: Int64, wantsAnswer: Bool) -> [UInt8] {
    let numbers = [position.rawValue, position.rawValue, position.rawValue, UInt64(bitPattern: time)]
    return [UInt8(ascii: "r")] + numbers.flatMap { withUnsafeBytes(of: $0.bigEndian, Array.init) }
      + [wantsAnswer ? 1 : 0]
  }
}

private struct Input {
  var rest: ArraySlice<UInt8>

  static let malformed = SQLError(.protocolViolation, "the publisher has sent an invalid replication message")

  mutating func payload(sentAt time: Int64) throws(SQLError) -> StreamMessage? {
    switch try letter() {
    case "B":
      let commit = try position()
      _ = try take(12)
      return .begin(commit: commit)
    case "C":
      _ = try take(9)
      let end = try position()
      _ = try take(8)
      return .commit(end: end, time: time)
    case "R": return .relation(try relation())
    case "I": return .insert(try number(), new: try row(after: "N"))
    case "U":
      let id: UInt32 = try number()
      return .update(id, old: rest.first == UInt8(ascii: "N") ? nil : try row(after: "KO"), new: try row(after: "N"))
    case "D": return .delete(try number(), old: try row(after: "KO"))
    case "T":
      let (count, options): (UInt32, UInt8) = (try number(), try number())
      var ids: [UInt32] = []
      for _ in 0..<count { ids.append(try number()) }
      return .truncate(ids, restartsIdentity: options & 2 != 0)
    // The origin of a transaction, the name of a type, and an application's message.
    case "O", "Y", "M": return nil
    default: throw Self.malformed
    }
  }

  private mutating func relation() throws(SQLError) -> SourceRelation {
    let (id, schema, name): (UInt32, String, String) = (try number(), try string(), try string())
    let (isFull, count): (Bool, UInt16) = (try letter() == "f", try number())
    var columns: [SourceRelation.Column] = []
    for _ in 0..<count {
      let flags: UInt8 = try number()
      columns.append(.init(name: try string(), type: try number(), isInIdentity: flags & 1 != 0))
      _ = try take(4)
    }
    return SourceRelation(
      id: id, name: TableName(schema: schema.isEmpty ? "pg_catalog" : schema, name: name), isFull: isFull,
      columns: columns)
  }

  private mutating func row(after marks: String) throws(SQLError) -> [Field] {
    guard marks.unicodeScalars.contains(try letter()) else { throw Self.malformed }
    let count: UInt16 = try number()
    var fields: [Field] = []
    for _ in 0..<count {
      switch try letter() {
      case "n": fields.append(.null)
      case "u": fields.append(.unchanged)
      case "t": fields.append(.text(try take(Int(try number() as UInt32))))
      case "b": fields.append(.binary(try take(Int(try number() as UInt32))))
      default: throw Self.malformed
      }
    }
    return fields
  }

  mutating func take(_ count: Int) throws(SQLError) -> ArraySlice<UInt8> {
    guard count <= rest.count else { throw Self.malformed }
    defer { rest = rest.dropFirst(count) }
    return rest.prefix(count)
  }

  mutating func number<Number: FixedWidthInteger>() throws(SQLError) -> Number {
    Number(truncatingIfNeeded: try take(Number.bitWidth / 8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
  }

  mutating func letter() throws(SQLError) -> Unicode.Scalar { Unicode.Scalar(try number() as UInt8) }
  mutating func position() throws(SQLError) -> StreamPosition { StreamPosition(try number() as UInt64) }

  private mutating func string() throws(SQLError) -> String {
    guard let end = rest.firstIndex(of: 0) else { throw Self.malformed }
    return String(decoding: try take(end - rest.startIndex + 1).dropLast(), as: UTF8.self)
  }
}
