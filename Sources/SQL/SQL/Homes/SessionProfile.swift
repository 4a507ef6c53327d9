import Coding
import Keys
import Operations
import Schema
import SessionState
import Values

/// Who a session is and what it has set, in the form that goes to homes.
struct SessionProfile {
  let changeCount: Int
  /// Equal for sessions that can use each other's plans, and so one stand-in.
  let login: [UInt8]
  /// The settings that applications change with each request, and that no plan depends on.
  let ownSettings: [UInt8]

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
