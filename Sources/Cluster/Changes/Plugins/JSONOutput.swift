import Schema
import Sessions
import Values

/// `wal2json`. Format 1 has an object for each transaction, and format 2 one for each change.
struct JSONOutput: OutputPlugin {
  /// The name of a member, and its value as JSON. Nil leaves it out.
  private typealias Members = [(name: String, value: String?)]

  let isBinary = false
  private let options: JSONOptions
  private let zone: TimeZoneRule
  private var types: ColumnLabels
  /// Of format 1: the transaction so far, and whether it has a change.
  private var held: [UInt8] = []
  private var hasChange = false

  private static let heldBytesMax = 256 << 20

  var selection: ChangeSelection { options.selection }
  var wantsMessage: (@Sendable (String) -> Bool)? { options.wants }

  init(_ given: [PluginOption], zone: TimeZoneRule) throws(SQLError) {
    let options = try JSONOptions(given)
    (self.options, self.zone) = (options, zone)
    types = ColumnLabels { table, column in
      let domain = options[.baseTypes] ? nil : column.domain
      if options.version == 1, !options[.modifiers] {
        return Self.string(domain?.name ?? table.storedName(of: column.type).name)
      }
      let name =
        domain == nil
        ? table.typeName(column.type.oid, modifier: TypeCatalog.typmod(column.type)) : table.typeName(column.typeOID)
      return name.first == "\"" && name.last == "\"" && name.count(where: { $0 == "\"" }) == 2
        ? name : Self.string(name)
    }
  }

  mutating func messages(of event: StreamEvent) throws(SQLError) -> [[UInt8]] {
    guard options.version == 1 else { return objects(of: event).map { Array(object($0).utf8) } }
    if event.transaction.isHidden, case .change(.message(let message), _, _) = event {
      let newline = isPretty ? "\n" : ""
      let list = ["[", indent(2) + object(members(of: message), depth: 2), indent(1) + "]"].joined(separator: newline)
      return [Array(object([("change", list)]).utf8)]
    }
    held += piece(of: event).utf8
    guard held.count <= Self.heldBytesMax else {
      throw SQLError(
        .programLimitExceeded, "a transaction is too large for one message",
        hint: "Use format-version 2, or write-in-chunks.")
    }
    if case .commit = event {} else if !options[.chunks] { return [] }
    defer { held = [] }
    return held.isEmpty ? [] : [held]
  }

  // MARK: Format 1

  private mutating func piece(of event: StreamEvent) -> String {
    let (newline, isChunk) = (options[.pretty] ? "\n" : "", options[.chunks])
    func entry(_ members: Members) -> String {
      defer { hasChange = true }
      return (isChunk ? "" : newline) + indent(2) + (hasChange ? "," : "") + object(members, depth: 2)
    }
    switch event {
    case .change(.message(let message), _, _): return entry(members(of: message))
    case .begin(let transaction):
      hasChange = false
      var members = facts(of: transaction)
      members.insert(("nextlsn", options[.positions] ? "\"\(transaction.end)\"" : nil), at: 1)
      return String(object(members + [("change", "[")]).dropLast(newline.count + 1))
    case .commit: return (isChunk ? "" : newline) + indent(1) + "]" + newline + "}"
    case .change(let change, _, _):
      guard let (kind, table, old, new) = parts(of: change) else { return "" }
      var members: Members = [("kind", "\"\(kind)\"")] + names(of: table)
      if let new {
        members += lists("column", table, Array(table.columns.indices), new)
        let key = table.columns.indices.filter { table.columns[$0].isInPrimaryKey }
        if options[.primaryKeys], !key.isEmpty, table.identity == .standard {
          members.append(("pk", object(lists("pk", table, key, nil), depth: 3)))
        }
      }
      if let old {
        let key = table.columns.indices.filter {
          (table.columns[$0].isInIdentity || !table.hasIdentity) && !old[table.columns[$0].position].isNull
        }
        let primary = table.columns.indices.filter { table.columns[$0].isInPrimaryKey }
        if new == nil, options[.primaryKeys], !primary.isEmpty, table.identity == .standard {
          members.append(("pk", object(lists("pk", table, primary, nil), depth: 3)))
        }
        members.append(("oldkeys", object(lists("key", table, key, old), depth: 3)))
      }
      return entry(members)
    }
  }

  private mutating func lists(_ prefix: String, _ table: ChangedTable, _ places: [Int], _ row: Row?) -> Members {
    let labels = types.of(table)
    func list(_ name: String, if isWanted: Bool = true, _ value: (Int, ChangedTable.Column) -> String) -> (
      String, String?
    ) {
      (
        prefix + name,
        isWanted
          ? "[" + places.map { value($0, table.columns[$0]) }.joined(separator: options[.pretty] ? ", " : ",") + "]"
          : nil
      )
    }
    let isWhole = prefix == "column"
    return [
      list("names") { Self.string($1.name) },
      list("types", if: options[.types] || row == nil) { place, _ in labels[place] },
      list("typeoids", if: options[.types] && options[.typeOIDs] && row != nil) { "\($1.typeOID)" },
      list("positions", if: isWhole && options[.places]) { "\($1.number)" },
      list("optionals", if: isWhole && options[.optionals]) { "\(!$1.isNotNull)" },
      list("values", if: row != nil) { value(of: $1, in: row ?? [], table) },
    ]
  }

  // MARK: Format 2

  private mutating func objects(of event: StreamEvent) -> [Members] {
    let transaction = event.transaction
    func front(_ action: String, at position: StreamPosition) -> Members {
      [("action", "\"\(action)\"")] + facts(of: transaction) + [("lsn", options[.positions] ? "\"\(position)\"" : nil)]
    }
    guard case .change(let change, let position, _) = event else {
      let action = if case .begin = event { "B" } else { "C" }
      let end: Members = [("nextlsn", options[.positions] ? "\"\(transaction.end)\"" : nil)]
      return options[.transactions] ? [front(action, at: transaction.commit) + end] : []
    }
    if case .message(let message) = change { return [front("M", at: position) + members(of: message)] }
    if case .truncate(let tables) = change { return tables.map { front("T", at: position) + names(of: $0) } }
    guard let (kind, table, old, new) = parts(of: change) else { return [] }
    let labels = types.of(table)
    func columns(of row: Row?, isWhole: Bool = false, where isWanted: (ChangedTable.Column) -> Bool) -> String {
      let all = zip(table.columns, labels).filter { isWanted($0.0) }.map { column, type in
        object([
          ("name", Self.string(column.name)), ("type", options[.types] ? type : nil),
          ("typeoid", options[.typeOIDs] ? "\(column.typeOID)" : nil),
          ("value", row.map { value(of: column, in: $0, table) }),
          ("optional", isWhole && options[.optionals] ? "\(!column.isNotNull)" : nil),
          ("position", isWhole && options[.places] ? "\(column.number)" : nil),
        ])
      }
      return "[" + all.joined(separator: ",") + "]"
    }
    let rest: Members = [
      ("columns", new.map { columns(of: $0, isWhole: true) { _ in true } }),
      ("identity", old.map { row in columns(of: row) { $0.isInIdentity || !table.hasIdentity } }),
      ("pk", options[.primaryKeys] ? columns(of: nil, where: \.isInPrimaryKey) : nil),
    ]
    return [front(kind.prefix(1).uppercased(), at: position) + names(of: table) + rest]
  }

  // MARK: Both

  /// Where a table has no identity, wal2json leaves its updates and deletes out. Here the whole old row stands for it.
  private func parts(of change: Change) -> (kind: String, table: ChangedTable, old: Row?, new: Row?)? {
    switch change {
    case .insert(let table, let row): ("insert", table, nil, row)
    case .update(let table, let old, let new): ("update", table, old, new)
    case .delete(let table, let row): ("delete", table, row, nil)
    case .truncate, .message: nil
    }
  }

  /// wal2json ends the content at a zero byte.
  private func members(of message: LogicalMessage) -> Members {
    [
      ("kind", options.version == 1 ? "\"message\"" : nil), ("transactional", "\(message.isTransactional)"),
      ("prefix", Self.string(message.prefix)),
      ("content", Self.string(String(decoding: message.content.prefix { $0 != 0 }, as: UTF8.self))),
    ]
  }

  private func facts(of transaction: CommittedTransaction) -> Members {
    let facts: Members = [
      ("xid", options[.numbers] ? "\(transaction.number)" : nil),
      ("timestamp", options[.times] ? "\"\(transaction.shownTime(in: zone))\"" : nil),
      ("origin", options[.origin] ? "0" : nil),
    ]
    return transaction.isHidden ? facts.map { ($0.name, $0.value == nil ? nil : "null") } : facts
  }

  private func names(of table: ChangedTable) -> Members {
    [("schema", options[.schemas] ? Self.string(table.schema) : nil), ("table", Self.string(table.name))]
  }

  private func value(of column: ChangedTable.Column, in row: Row, _ table: ChangedTable) -> String {
    if row[column.position].isNull { return "null" }
    let text = table.text(of: column, in: row)
    let kind = column.domain == nil || options.version == 1 && options[.baseTypes] ? column.type.kind : .text
    if case .text = row[column.position] { return Self.string(text) }
    if kind == .boolean { return text == "t" ? "true" : "false" }
    if kind == .bytea, text.hasPrefix("\\x") { return Self.string(String(text.dropFirst(2))) }
    guard kind.isPlainNumber, !options[.quotedNumbers] else { return Self.string(text) }
    return text == "NaN" || text.hasSuffix("Infinity") ? "null" : text
  }

  private var isPretty: Bool { options[.pretty] && options.version == 1 }

  private func indent(_ depth: Int) -> String { isPretty ? String(repeating: "\t", count: depth) : "" }

  private func object(_ members: Members, depth: Int = 0) -> String {
    let (newline, inner) = (isPretty ? "\n" : "", indent(depth + 1))
    let lines = members.compactMap { name, value in value.map { "\(inner)\"\(name)\":\(isPretty ? " " : "")\($0)" } }
    return "{" + newline + lines.joined(separator: "," + newline) + newline + indent(depth) + "}"
  }

  private static func string(_ text: String) -> String {
    var bytes = [UInt8(ascii: "\"")]
    for byte in text.utf8 {
      switch byte {
      case UInt8(ascii: "\""), UInt8(ascii: "\\"): bytes += [UInt8(ascii: "\\"), byte]
      case 8: bytes += "\\b".utf8
      case 9: bytes += "\\t".utf8
      case 10: bytes += "\\n".utf8
      case 12: bytes += "\\f".utf8
      case 13: bytes += "\\r".utf8
      case ..<32: bytes += "\\u00\(byte >> 4)\(String(byte & 15, radix: 16))".utf8
      default: bytes.append(byte)
      }
    }
    return String(decoding: bytes, as: UTF8.self) + "\""
  }
}
