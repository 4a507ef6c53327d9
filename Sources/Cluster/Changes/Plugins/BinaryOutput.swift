import Encodings
import Expressions
import Keys
import Schema
import SessionState
import Values

/// `pgoutput` (PostgreSQL manual, 55.9). It sends only committed transactions, so versions 1 to 3 are the same.
struct BinaryOutput: OutputPlugin {
  let selection: ChangeSelection
  private(set) var wantsMessage: (@Sendable (String) -> Bool)?
  let isBinary = true
  private var sendsBinaryValues = false
  private let encoding: ClientEncoding
  /// The last description of each table that the client has.
  private var described: [TableID: (table: ChangedTable, isFull: Bool, bytes: [UInt8])] = [:]

  /// Every PostgreSQL has the same types below this id.
  private static let firstOwnType: UInt32 = 10_000

  init(_ options: [PluginOption], encoding: ClientEncoding, in dialect: Dialect) throws(SQLError) {
    guard Set(options.map(\.name)).count == options.count else {
      throw SQLError(.syntaxError, "conflicting or redundant options")
    }
    var (version, names): (Int, [String]) = (0, [])
    for option in options {
      switch option.name {
      case "proto_version":
        guard let number = option.value.flatMap({ Int($0) }) else {
          throw SQLError(.invalidParameterValue, "invalid proto_version")
        }
        version = number
      case "publication_names": names = try Self.names(in: option.value ?? "")
      case "binary": sendsBinaryValues = try option.isOn()
      case "messages": if try option.isOn() { wantsMessage = { _ in true } }
      // They allow kinds of messages that there is never a reason to send.
      case "streaming" where dialect >= .postgres18 && option.value == "parallel": break
      case "streaming", "two_phase": _ = try option.isOn()
      case "origin" where dialect >= .postgres18:
        guard option.value == "any" else { throw .unsupported("another origin than any") }
      default: throw SQLError(.invalidParameterValue, "unrecognized pgoutput option: \(option.name)")
      }
    }
    let versionMax = dialect >= .postgres18 ? 4 : 3
    guard (1...versionMax).contains(version) else {
      throw SQLError(
        .featureNotSupported,
        "client sent proto_version=\(version) but we only support protocol \(version < 1 ? "1 or higher" : "\(versionMax) or lower")"
      )
    }
    guard !names.isEmpty else { throw SQLError(.invalidParameterValue, "publication_names parameter missing") }
    (selection, self.encoding) = (.publications(names), encoding)
  }

  private static func names(in list: String) throws(SQLError) -> [String] {
    var (names, words): ([String], CommandWords) = ([], try CommandWords(list))
    while !words.isAtEnd {
      guard names.isEmpty || words.take(","), let name = words.name() else {
        throw SQLError("42602", "invalid publication_names syntax")
      }
      names.append(name)
    }
    return names
  }

  mutating func messages(of event: StreamEvent) throws(SQLError) -> [[UInt8]] {
    var (all, bytes): ([[UInt8]], [UInt8]) = ([], [])
    switch event {
    case .begin(let transaction):
      bytes.append(kind: "B")
      bytes.append(network: transaction.commit.rawValue)
      bytes.append(network: transaction.timestamp)
      bytes.append(network: transaction.number)
    case .commit(let transaction):
      bytes = [UInt8(ascii: "C"), 0]
      for position in [transaction.commit, transaction.end] { bytes.append(network: position.rawValue) }
      bytes.append(network: transaction.timestamp)
    case .change(.message(let message), let position, _):
      bytes = [UInt8(ascii: "M"), message.isTransactional ? 1 : 0]
      bytes.append(network: position.rawValue)
      bytes += try encoding.encoded(Array(message.prefix.utf8)) + [0]
      bytes.append(network: UInt32(message.content.count))
      bytes += message.content
    case .change(.truncate(let tables), _, _):
      bytes.append(kind: "T")
      bytes.append(network: UInt32(tables.count))
      bytes.append(0)
      for table in tables {
        all += try descriptions(of: table, isFull: false)
        bytes.append(network: table.id.rawValue)
      }
    case .change(.insert(let table, let row), _, _):
      all = try descriptions(of: table, isFull: false)
      bytes = try message("I", table, old: nil, new: row)
    // A rewrite or a cascade can change a table that has no identity. Its whole old row finds it.
    case .change(.update(let table, let old, let new), _, _):
      all = try descriptions(of: table, isFull: !table.hasIdentity)
      bytes = try message(
        "U", table, old: !table.hasIdentity || table.needsOldIdentity(from: old, to: new) ? old : nil, new: new)
    case .change(.delete(let table, let row), _, _):
      all = try descriptions(of: table, isFull: !table.hasIdentity)
      bytes = try message("D", table, old: row, new: nil)
    }
    all.append(bytes)
    return all
  }

  private func message(_ kind: Unicode.Scalar, _ table: ChangedTable, old: Row?, new: Row?) throws(SQLError) -> [UInt8]
  {
    var bytes = [UInt8(ascii: kind)]
    bytes.append(network: table.id.rawValue)
    if let old {
      let isKey = table.hasIdentity && table.identity != .full
      bytes.append(kind: isKey ? "K" : "O")
      try append(old, of: table, isKey: isKey, to: &bytes)
    }
    if let new {
      bytes.append(kind: "N")
      try append(new, of: table, isKey: false, to: &bytes)
    }
    return bytes
  }

  private func append(_ row: Row, of table: ChangedTable, isKey: Bool, to bytes: inout [UInt8]) throws(SQLError) {
    bytes.append(network: UInt16(table.columns.count))
    for column in table.columns {
      let value = row[column.position]
      if value.isNull || isKey && !column.isInIdentity {
        bytes.append(kind: "n")
        continue
      }
      var written: [UInt8] = []
      if encoding.converts {
        written = try encoding.bytes(
          of: value, as: column.type, sendsBinaryValues ? .binary : .text, settings: table.format)
      } else if sendsBinaryValues {
        BinaryFormat.write(value, as: column.type, settings: table.format, into: &written)
      } else {
        TextFormat.write(value, as: column.type, settings: table.format, into: &written)
      }
      bytes.append(kind: sendsBinaryValues ? "b" : "t")
      bytes.append(network: UInt32(written.count))
      bytes += written
    }
  }

  /// The messages about a table and its types, unless the client has them.
  private mutating func descriptions(of table: ChangedTable, isFull: Bool) throws(SQLError) -> [[UInt8]] {
    let known = described[table.id]
    if known?.table === table, known?.isFull == isFull { return [] }
    var (types, bytes): ([[UInt8]], [UInt8]) = ([], [UInt8(ascii: "R")])
    func text(_ name: String) throws(SQLError) -> [UInt8] { try encoding.encoded(Array(name.utf8)) + [0] }
    func text(_ name: TableName) throws(SQLError) -> [UInt8] {
      try text(name.schema == "pg_catalog" ? "" : name.schema) + text(name.name)
    }
    bytes.append(network: table.id.rawValue)
    bytes += try text(TableName(schema: table.schema, name: table.name))
    switch isFull ? .full : table.identity {
    case .standard: bytes.append(kind: "d")
    case .full: bytes.append(kind: "f")
    case .nothing: bytes.append(kind: "n")
    case .index: bytes.append(kind: "i")
    }
    bytes.append(network: UInt16(table.columns.count))
    for column in table.columns {
      bytes += [isFull || column.isInIdentity ? 1 : 0] + (try text(column.name))
      bytes.append(network: column.typeOID)
      bytes.append(network: column.typeModifier)
      guard column.typeOID >= Self.firstOwnType else { continue }
      var type = [UInt8(ascii: "Y")]
      type.append(network: column.typeOID)
      types.append(type + (try text(table.storedName(of: column.type))))
    }
    described[table.id] = (table, isFull, bytes)
    return known?.bytes == bytes ? [] : types + [bytes]
  }
}
