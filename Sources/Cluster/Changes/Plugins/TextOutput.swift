import Keys
import Schema
import Values

/// `test_decoding` (PostgreSQL manual, F.45).
struct TextOutput: OutputPlugin {
  let selection = ChangeSelection.tables(.all) { _ in true }
  let wantsMessage: (@Sendable (String) -> Bool)? = { _ in true }
  private(set) var isBinary = false
  private var showsNumbers = true
  private var showsTimes = false
  /// A transaction counts as empty until it changes a table, whatever messages it has.
  private var skipsEmpty = false
  private var heldBegin: [[UInt8]] = []
  private let zone: TimeZoneRule
  private var labels = ColumnLabels { table, column in
    "\(SQLText.identifier(column.name))[\(table.typeName(column.typeOID))]:"
  }

  init(_ options: [PluginOption], zone: TimeZoneRule) throws(SQLError) {
    self.zone = zone
    for option in options {
      switch option.name {
      case "include-xids": showsNumbers = try option.isOn()
      case "include-timestamp": showsTimes = try option.isOn()
      case "force-binary": isBinary = try option.isOn()
      case "skip-empty-xacts": skipsEmpty = try option.isOn()
      // No transaction of a stream is open, or from another origin.
      case "only-local", "stream-changes": _ = try option.isOn()
      case "include-rewrites": if try option.isOn() { throw .unsupported("the option include-rewrites") }
      default: throw option.unknown
      }
    }
  }

  mutating func messages(of event: StreamEvent) -> [[UInt8]] {
    let text = Array(line(event).utf8)
    switch event {
    case .begin:
      if skipsEmpty { heldBegin = [text] }
      return skipsEmpty ? [] : [text]
    case .change(.message(let message), _, _): return [text + message.content]
    case .change: return exchange(&heldBegin, with: []) + [text]
    case .commit: return exchange(&heldBegin, with: []).isEmpty ? [text] : []
    }
  }

  private mutating func line(_ event: StreamEvent) -> String {
    let number = showsNumbers ? " \(event.transaction.number)" : ""
    switch event {
    case .begin: return "BEGIN" + number
    case .commit(let transaction):
      return "COMMIT" + number + (showsTimes ? " (at \(transaction.shownTime(in: zone)))" : "")
    case .change(.insert(let table, let row), _, _): return "table \(name(table)): INSERT:" + values(row, of: table)
    case .change(.update(let table, let old, let new), _, _):
      let key =
        table.needsOldIdentity(from: old, to: new) ? " old-key:\(values(old, of: table, isKey: true)) new-tuple:" : ""
      return "table \(name(table)): UPDATE:" + key + values(new, of: table)
    case .change(.delete(let table, let row), _, _):
      return "table \(name(table)): DELETE:"
        + (table.hasIdentity ? values(row, of: table, isKey: true) : " (no-tuple-data)")
    case .change(.message(let message), _, _):
      return
        "message: transactional: \(message.isTransactional ? 1 : 0) prefix: \(message.prefix), sz: \(message.content.count) content:"
    case .change(.truncate(let tables), _, _):
      return "table \(tables.map(name).joined(separator: ", ")): TRUNCATE: (no-flags)"
    }
  }

  private func name(_ table: ChangedTable) -> String {
    "\(SQLText.identifier(table.schema)).\(SQLText.identifier(table.name))"
  }

  private mutating func values(_ row: Row, of table: ChangedTable, isKey: Bool = false) -> String {
    var line = ""
    for (column, label) in zip(table.columns, labels.of(table))
    where !isKey || column.isInIdentity && !row[column.position].isNull {
      let (text, kind) = (table.text(of: column, in: row), column.domain == nil ? column.type.kind : .text)
      line += " " + label
      if row[column.position].isNull {
        line += "null"
      } else if kind == .boolean {
        line += text == "t" ? "true" : "false"
      } else {
        line += kind.isPlainNumber ? text : (kind == .bit || kind == .varbit ? "B" : "") + SQLText.literal(text)
      }
    }
    return line
  }
}

/// What a plugin writes of each column in every row, made once for each table.
struct ColumnLabels {
  private let make: (ChangedTable, ChangedTable.Column) -> String
  private var made: [UInt32: (table: ChangedTable, labels: [String])] = [:]

  init(_ make: @escaping (ChangedTable, ChangedTable.Column) -> String) { self.make = make }

  mutating func of(_ table: ChangedTable) -> [String] {
    if let known = made[table.id.rawValue], known.table === table { return known.labels }
    let labels = table.columns.map { make(table, $0) }
    made[table.id.rawValue] = (table, labels)
    return labels
  }
}
