import Coding
import Values

/// What expressions see of the session that they belong to: its times, and how it writes and reads values. It is the same for
/// a whole statement, and travels to the tablets with what depends on it.
public final class SessionContext: Sendable {
  /// Microseconds since 2000-01-01 UTC: when the statement arrived.
  package let statementTime: Int64
  /// Microseconds since 2000-01-01 UTC: when the transaction began (`now()`).
  package let transactionTime: Int64
  package let settings: FormatSettings
  /// Whether it has the settings of a definition instead. These hold for one node of an expression, and not for its operands.
  package let isFixed: Bool

  package init(statementTime: Int64, transactionTime: Int64, settings: FormatSettings) {
    self.statementTime = statementTime
    self.transactionTime = transactionTime
    self.settings = settings
    isFixed = false
  }

  /// - Parameter labels: of the enumerations that the node reads or writes as text.
  init(fixing given: FormatSettings, labels: [TypeKind: [EnumerationLabel]]) {
    var own = given
    own.names = labels.isEmpty ? nil : ObjectNames(EnumerationLabels(labels))
    (statementTime, transactionTime, settings, isFixed) = (0, 0, own, true)
  }
}

extension ByteWriter {
  /// The times, then the settings as `SET` takes them. Of the names of catalog objects only the labels and fields of some types go
  /// along.
  mutating func write(_ session: SessionContext, describing types: Set<SQLType>) {
    writeSigned(session.statementTime)
    writeSigned(session.transactionTime)
    write(session.settings.dateStyleName)
    write(session.settings.intervalStyleName)
    write(session.settings.timeZone.name)
    writeSigned(Int64(session.settings.extraFloatDigits))
    let search = session.settings.search
    let flags: UInt8 = (session.settings.byteaOutput == .escape ? 1 : 0) | (search == SearchSettings() ? 0 : 16)
    write(flags | (session.isFixed ? 32 : 0) | (session.settings.dialect == .postgres18 ? 64 : 0))
    if search != SearchSettings() {
      writeFixed(search.configurationOID)
      for limit in [search.similarity, search.wordSimilarity, search.strictWordSimilarity] {
        writeFixed(limit.bitPattern)
      }
    }
    let names = session.settings.names
    var (left, described): ([SQLType], [UInt32: SQLType]) = (Array(types), [:])
    while let type = left.popLast() {
      guard let object = type.ownObject, described.updateValue(type, forKey: object) == nil else { continue }
      left += type.composite.flatMap { names?.fields(of: $0) }?.map(\.type) ?? []
    }
    writeArray(described.sorted { $0.key < $1.key }) { writer, entry in
      let kind = entry.value.kind.element ?? entry.value.kind
      writer.write(kind)
      if kind == .record {
        writer.writeVarint(UInt64(entry.key))
        return writer.writeArray(names?.fields(of: entry.key) ?? []) { writer, field in
          writer.write(field.name)
          writer.write(field.type)
        }
      }
      writer.writeArray(names?.labels(of: kind) ?? []) { writer, label in
        writer.writeVarint(UInt64(label.number))
        writer.write(label.name)
      }
    }
  }
}

extension ByteReader {
  mutating func readSessionContext() throws(CodingError) -> SessionContext {
    let (statementTime, transactionTime) = (try readSigned(), try readSigned())
    var settings = FormatSettings.standard
    guard settings.setDateStyle(try readString()), settings.setIntervalStyle(try readString()),
      let zone = TimeZoneRule(named: try readString()), case let digits = try readSigned(), (-15...3).contains(digits)
    else { throw .malformed(what: "session settings") }
    settings.timeZone = zone
    settings.extraFloatDigits = Int(digits)
    let flags = try readByte()
    guard flags & ~113 == 0 else { throw .malformed(what: "session settings") }
    settings.byteaOutput = flags & 1 != 0 ? .escape : .hex
    settings.dialect = flags & 64 != 0 ? .postgres18 : .postgres15
    if flags & 16 != 0 {
      settings.search.configurationOID = try readFixed()
      settings.search.similarity = Double(bitPattern: try readFixed())
      settings.search.wordSimilarity = Double(bitPattern: try readFixed())
      settings.search.strictWordSimilarity = Double(bitPattern: try readFixed())
    }
    var labels: [TypeKind: [EnumerationLabel]] = [:]
    var composites: [UInt32: [RecordValue.Field]] = [:]
    for _ in 0..<(try readCount(minimumSize: 2)) {
      let kind = try readTypeKind()
      if kind == .record {
        let object = UInt32(truncatingIfNeeded: try readVarint())
        composites[object] = try readArray(minimumSize: 3) { reader throws(CodingError) in
          RecordValue.Field(name: try reader.readString(), type: try reader.readSQLType())
        }
        continue
      }
      labels[kind] = try readArray(minimumSize: 2) { reader throws(CodingError) in
        EnumerationLabel(number: UInt32(truncatingIfNeeded: try reader.readVarint()), name: try reader.readString())
      }
    }
    if flags & 32 != 0 { return SessionContext(fixing: settings, labels: labels.filter { !$0.value.isEmpty }) }
    if !labels.isEmpty || !composites.isEmpty {
      settings.names = ObjectNames(EnumerationLabels(labels, composites: composites))
    }
    return SessionContext(statementTime: statementTime, transactionTime: transactionTime, settings: settings)
  }
}
