import Coding
import Keys
import Operations
import Plan
import Schema
import SessionRegistry
import SessionState
import Values

extension SentStatement {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: login.count + form.count + 256, writesBinaryJSON: true)
    writer.write(login)
    writer.write(ownSettings)
    writer.write(form)
    writer.write([parameters, facts])
    writer.write(characteristics.level.rawValue)
    writer.write(characteristics.isDeferrable)
    writer.writeSigned(transactionTime)
    writer.writeSigned(statementTime)
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    login = try reader.readBytes()
    ownSettings = try reader.readBytes()
    form = try reader.readBytes()
    let lists = try reader.readRows()
    guard lists.count == 2 else { throw .malformed(what: "values of a statement") }
    parameters = lists[0]
    facts = lists[1]
    characteristics = TransactionCharacteristics()
    characteristics.set(.level, to: try reader.readString())
    characteristics.isDeferrable = try reader.readBool()
    transactionTime = try reader.readSigned()
    statementTime = try reader.readSigned()
  }
}

extension StatementReport {
  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 64, writesBinaryJSON: true)
    writer.writeOptional(failure) { $0.write($1) }
    writer.writeCount(affectedCount)
    writer.writeCount(countInWith)
    writer.write(rows)
    writer.writeArray(notices) { writer, given in
      writer.write(given.notice)
      writer.write(given.severity.rawValue)
    }
    writer.writeArray(messages) { $1.write(to: &$0) }
    writer.writeArray(sequenceValues) { writer, taken in
      writer.writeVarint(UInt64(taken.sequence.rawValue))
      writer.writeSigned(taken.value)
    }
    writer.writeByTable(rowsChanged) { writer, changes in
      writer.writeCount(changes.inserted)
      writer.writeCount(changes.updated)
      writer.writeCount(changes.deleted)
    }
    writer.writeArray(scans) { writer, counted in
      writer.writeVarint(UInt64(counted.scan.relation.rawValue))
      writer.write(counted.scan.isSequential)
      writer.writeCount(counted.count)
    }
    writer.write(hasID)
    if !draws.isEmpty { writer.writeArray(draws) { $1.write(to: &$0) } }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    failure = try reader.readOptional { reader throws(CodingError) in try reader.readSQLError() }
    affectedCount = try reader.readNarrow()
    countInWith = try reader.readNarrow()
    rows = try reader.readRows()
    notices = try reader.readArray { reader throws(CodingError) in
      let notice = try reader.readSQLError()
      guard let severity = NoticeSeverity(rawValue: try reader.readString()) else { throw .malformed(what: "severity") }
      return (notice, severity)
    }
    messages = try reader.readArray { reader throws(CodingError) in try ChannelMessage(from: &reader) }
    sequenceValues = try reader.readArray { reader throws(CodingError) in
      (try reader.read(TableID.self), try reader.readSigned())
    }
    rowsChanged = try reader.readByTable { reader throws(CodingError) in
      var changes = RowChanges()
      changes.inserted = try reader.readNarrow()
      changes.updated = try reader.readNarrow()
      changes.deleted = try reader.readNarrow()
      return changes
    }
    scans = try reader.readArray { reader throws(CodingError) in
      (Scan(try reader.read(TableID.self), isSequential: try reader.readBool()), try reader.readNarrow())
    }
    hasID = try reader.readBool()
    if !reader.isAtEnd { draws = try reader.readArray { reader throws(CodingError) in try Draw(from: &reader) } }
  }
}

extension SessionProfile {
  init(_ facts: SessionFacts, _ settings: Settings) {
    let values = settings.unusualValues
    var writer = ByteWriter()
    writer.write(facts.user)
    writer.write(facts.database)
    writer.writeSigned(Int64(facts.processID >> ProcessID.connectionBits))
    writer.writeVarint(UInt64(facts.loginRole.rawValue))
    writer.writeVarint(facts.nodeStart)
    writer.write(Self.encoded(values.filter { !Self.isOwn($0.name) }))
    changeCount = settings.changeCount
    login = writer.bytes
    ownSettings = Self.encoded(values.filter { Self.isOwn($0.name) })
  }

  private static func isOwn(_ name: String) -> Bool {
    Settings.isOfTrace(name) || name.utf8.contains(UInt8(ascii: ".")) && !Settings.isBuiltIn(name)
  }

  private static func encoded(_ values: [(name: String, value: String)]) -> [UInt8] {
    var writer = ByteWriter()
    writer.writeArray(values) { writer, setting in
      writer.write(setting.name)
      writer.write(setting.value)
    }
    return writer.bytes
  }

  static func values(decoding bytes: [UInt8]) throws(CodingError) -> [String: String] {
    var reader = ByteReader(bytes)
    let pairs = try reader.readArray { reader throws(CodingError) in (try reader.readString(), try reader.readString())
    }
    return Dictionary(pairs) { _, last in last }
  }

  /// The process id of the facts has only the session's node.
  static func login(decoding bytes: [UInt8]) throws(CodingError) -> (facts: SessionFacts, settings: Settings) {
    var reader = ByteReader(bytes)
    // Only a client's statements go to a home. The limits of its token come with the settings.
    let principal = Principal.client(try reader.readString())
    let database = try reader.readString()
    let processID = Int32(truncatingIfNeeded: try reader.readSigned()) << ProcessID.connectionBits
    var facts = SessionFacts(
      of: principal, role: RoleID(try reader.readNarrow()), database: database, processID: processID)
    facts.nodeStart = try reader.readVarint()
    return (facts, Settings(unusual: try values(decoding: try reader.readBytes())))
  }
}

extension StatementForm {
  static func encoded(_ statement: CachedStatement, _ plan: BoundStatement) -> [UInt8] {
    var writer = ByteWriter()
    writer.write(statement.statement.text)
    writer.writeOptional(statement.lifted?.mask) { writer, mask in writer.writeArray(mask) { $0.write($1) } }
    writer.writeArray(Array(plan.parameterTypes.prefix(plan.userParameterCount))) { $0.write($1) }
    return writer.bytes
  }

  static func fields(decoding bytes: [UInt8]) throws(CodingError) -> (text: String, mask: [Bool]?, types: [SQLType]) {
    var reader = ByteReader(bytes)
    let text = try reader.readString()
    let mask = try reader.readOptional { reader throws(CodingError) in
      try reader.readArray { reader throws(CodingError) in try reader.readBool() }
    }
    let types = try reader.readArray { reader throws(CodingError) in try reader.readSQLType() }
    return (text, mask, types)
  }
}
