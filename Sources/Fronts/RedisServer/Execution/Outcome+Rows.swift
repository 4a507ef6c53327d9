import Values

/// A leader answers with rows. An outcome is one row: its stop, the count of its replies, these flattened, its ready keys,
/// and all else in one value, if there is any.
extension Outcome {
  package var row: Row {
    var row = Row()
    row.reserveCapacity(2 + replies.count)
    row.append(.int2(stop.rawValue))
    row.append(.int4(Int32(replies.count)))
    for reply in replies { Self.append(reply, to: &row) }
    for ready in readyKeys { row += [.int2(ready.kind.rawValue), .bytes(ready.key)] }
    if lack != nil || tally != KeyTally() || !messages.isEmpty || !sightings.isEmpty { row.append(.bytes(encodedRest)) }
    return row
  }

  package init(_ row: Row, database: Int) throws {
    var rest = row[...]
    guard case .int2(let number)? = rest.popFirst(), let stop = Stop(rawValue: number) else { throw Self.malformed }
    self.init(replies: try Self.replies(from: &rest), stop: stop)
    while let next = rest.popFirst() {
      if case .bytes(let bytes) = next, (try? decode(rest: bytes)) != nil { return }
      guard case .int2(let number) = next else { throw Self.malformed }
      guard let kind = Head.Kind(rawValue: number), case .bytes(let key)? = rest.popFirst() else {
        throw Self.malformed
      }
      readyKeys.append(ReadyKey(database: database, kind: kind, key: key))
    }
  }

  /// The batch may have been committed.
  static var malformed: SQLError { SQLError(.statementCompletionUnknown, "a leader's answer cannot be read") }

  private static let (statusTag, errorTag): (Int16, Int16) = (-1, -2)
  private static let coordinateTag: Int16 = -3

  private static func append(_ reply: Reply, to row: inout Row) {
    switch reply {
    case .ok: row.append(.bool(true))
    case .nullArray: row.append(.bool(false))
    case .null: row.append(.null)
    case .integer(let number): row.append(.int8(Int64(number)))
    case .double(let number): row.append(.float8(number))
    case .coordinate(let number): row += [.int2(coordinateTag), .float8(number)]
    case .bulk(let bytes): row.append(.bytes(bytes))
    case .status(let text): row += [.int2(statusTag), .bytes(Bytes(text: text))]
    case .error(let text): row += [.int2(errorTag), .bytes(Bytes(text: text))]
    case .aggregate(let shape, let items):
      row += [.int2(shape.rawValue), .int4(Int32(items.count))]
      for item in items { append(item, to: &row) }
    }
  }

  private static func replies(from rest: inout ArraySlice<Datum>, depth: Int = 0) throws -> [Reply] {
    guard case .int4(let count)? = rest.popFirst(), count >= 0, count <= rest.count, depth < 160 else {
      throw malformed
    }
    var all: [Reply] = []
    all.reserveCapacity(Int(count))
    for _ in 0..<count { all.append(try reply(from: &rest, depth: depth)) }
    return all
  }

  private static func reply(from rest: inout ArraySlice<Datum>, depth: Int) throws -> Reply {
    switch rest.popFirst() {
    case .bool(let isOK)?: return isOK ? .ok : .nullArray
    case .null?: return .null
    case .int8(let number)?: return .integer(Int(number))
    case .float8(let number)?: return .double(number)
    case .bytes(let bytes)?: return .bulk(bytes)
    case .int2(coordinateTag)?:
      guard case .float8(let number)? = rest.popFirst() else { throw malformed }
      return .coordinate(number)
    case .int2(let tag)?:
      if let shape = Reply.Shape(rawValue: tag) { return .aggregate(shape, try replies(from: &rest, depth: depth + 1)) }
      guard case .bytes(let bytes)? = rest.popFirst() else { throw malformed }
      return tag == statusTag ? .status(bytes.text) : .error(bytes.text)
    default: throw malformed
    }
  }
}
