import Changes
import Expressions
import Keys
import Schema
import SessionState
import Values

/// What a committed transaction has made of one row.
struct LiveChange: Sendable {
  enum Kind: String, Sendable {
    case insert = "INSERT"
    case update = "UPDATE"
    case delete = "DELETE"
  }

  let kind: Kind
  let table: ChangedTable
  let old: Row?
  let new: Row?
  let transaction: CommittedTransaction

  /// So much of each value stays in a record that is too large, as in Supabase.
  private static let shortValueBytes = 64

  /// Nil for a `TRUNCATE` and a message.
  init?(_ change: Change, in transaction: CommittedTransaction) {
    switch change {
    case .insert(let table, let row): self.init(.insert, table, old: nil, new: row, transaction)
    case .update(let table, let old, let new): self.init(.update, table, old: old, new: new, transaction)
    case .delete(let table, let row): self.init(.delete, table, old: row, new: nil, transaction)
    case .truncate, .message: return nil
    }
  }

  private init(_ kind: Kind, _ table: ChangedTable, old: Row?, new: Row?, _ transaction: CommittedTransaction) {
    self.kind = kind
    self.table = table
    self.old = old
    self.new = new
    self.transaction = transaction
  }

  var sizeEstimate: Int { (old?.sizeEstimate ?? 0) + (new?.sizeEstimate ?? 0) }

  /// The row that decides whether a subscriber gets the change.
  var subject: Row { new ?? old ?? [] }

  /// The old row of an update, where `old_record` would tell more than the new row does.
  var revealedOld: Row? {
    guard let old, let new, table.needsOldIdentity(from: old, to: new) else { return nil }
    return old
  }

  /// The `data` of its message.
  /// - Parameters:
  ///   - columns: those that the subscriber may see.
  ///   - showsOld: false leaves `old_record` empty.
  func data(with columns: [ChangedTable.Column], showsOld: Bool) throws(SQLError) -> [UInt8] {
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, settings: table.format)
    func members(of row: Row?, _ columns: [ChangedTable.Column]) throws(SQLError) -> [(name: String, json: String)]? {
      guard let row else { return nil }
      return try columns.map { column throws(SQLError) in
        (column.name, try jsonText(row[column.position], column.type, context))
      }
    }
    let identity = showsOld ? columns.filter { $0.isInIdentity || table.identity == .full } : []
    let records = [("record", try members(of: new, columns)), ("old_record", try members(of: old, identity))]
    let isTooLarge = records.compactMap(\.1).joined().reduce(0) { $0 + $1.json.utf8.count } > Limits.recordBytes
    let time = Datum.timestampTZ(Int64(transaction.time.microseconds) - SystemTime.epochMicroseconds)
    let head = JSONValue([
      "schema": .string(table.schema), "table": .string(table.name), "type": .string(kind.rawValue),
      "commit_timestamp": .string(try jsonText(time, .timestampTZ, context).dropFirst().dropLast(7) + "Z"),
      "position": .string(transaction.commit.description),
      "columns": .array(
        columns.map { JSONValue(["name": .string($0.name), "type": .string(table.storedName(of: $0.type).name)]) }),
      "errors": isTooLarge ? .array([.string("Error 413: Payload Too Large")]) : .null,
    ])
    var data = Array(head.description.utf8.dropLast())
    for case (let name, let members?) in records {
      let kept = members.filter { !isTooLarge || $0.json.utf8.count <= Self.shortValueBytes }
      data += ", \"\(name)\": {\(kept.map { "\(JSONValue.string($0.name)): \($0.json)" }.joined(separator: ", "))}".utf8
    }
    return data + [UInt8(ascii: "}")]
  }
}
