import Coding
import Keys
import Schema

/// What a session does right now, for `pg_stat_activity`. Times are microseconds since the Unix epoch.
package struct SessionStatus: Hashable, Sendable {
  package var processID: Int32
  package var user = ""
  package var database = ""
  package var applicationName = ""
  package var clientAddress: String?
  package var clientPort: UInt16?
  /// Whether the node runs its own statements in it, for expiry or the scheduler of jobs. It is sent as port 0 without an address.
  package var isUpkeep = false
  package var start: UInt64 = 0
  package var transactionStart: UInt64?
  package var queryStart: UInt64?
  package var stateChange: UInt64 = 0
  /// PostgreSQL's word: `active`, `idle`, `idle in transaction`, …
  package var state = ""
  /// The first `queryBytesMax` of it.
  package var query = ""
  /// The table whose definition it is changing, while that waits for all nodes, and for those that have written to it.
  package var changedTable: UInt32?
  package var progress: WorkProgress?
  package var advisoryLocks: [AdvisoryLock] = []
  package var tableLocks: [TableLock] = []
  package var awaitsAdmission = false

  /// As PostgreSQL's `track_activity_query_size`.
  package static let queryBytesMax = 1024

  package init(processID: Int32) { self.processID = processID }

  package func write(to writer: inout ByteWriter) {
    writer.writeVarint(UInt64(UInt32(bitPattern: processID)))
    for text in [user, database, applicationName, state, query] { writer.write(text) }
    writer.writeOptional(clientAddress) { $0.write($1) }
    for time in [start, stateChange] { writer.writeVarint(time) }
    for time in [transactionStart, queryStart] { writer.writeOptional(time) { $0.writeVarint($1) } }
    writer.writeOptional(changedTable) { $0.writeVarint(UInt64($1)) }
  }

  package init(from reader: inout ByteReader) throws(CodingError) {
    processID = Int32(bitPattern: try reader.readNarrow())
    user = try reader.readString()
    database = try reader.readString()
    applicationName = try reader.readString()
    state = try reader.readString()
    query = try reader.readString()
    clientAddress = try reader.readOptional { reader throws(CodingError) in try reader.readString() }
    start = try reader.readVarint()
    stateChange = try reader.readVarint()
    transactionStart = try reader.readOptional { reader throws(CodingError) in try reader.readVarint() }
    queryStart = try reader.readOptional { reader throws(CodingError) in try reader.readVarint() }
    changedTable = try reader.readOptional { reader throws(CodingError) in try reader.readNarrow() }
  }
}

/// An advisory lock that a session holds or waits for.
package struct AdvisoryLock: Hashable, Sendable {
  /// `(bigint)` and `(int, int)` are the spaces 1 and 2.
  package struct Key: Hashable, Sendable {
    package var space: Int16
    package var number: Int64

    package init(space: Int16, number: Int64) { (self.space, self.number) = (space, number) }
  }

  package var key: Key
  package var isShared: Bool
  package var isGranted: Bool

  package init(_ key: Key, isShared: Bool, isGranted: Bool) {
    (self.key, self.isShared, self.isGranted) = (key, isShared, isGranted)
  }
}

extension ByteWriter {
  package mutating func write(_ sessions: [SessionStatus]) {
    writeArray(sessions) { $1.write(to: &$0) }
    for session in sessions {
      writeOptional(session.progress) { $1.write(to: &$0) }
      writeOptional(session.isUpkeep ? 0 : session.clientPort) { $0.writeVarint(UInt64($1)) }
      writeArray(session.advisoryLocks) { writer, lock in
        writer.writeVarint(UInt64(lock.key.space))
        writer.writeSigned(lock.key.number)
        writer.write(lock.isShared)
        writer.write(lock.isGranted)
      }
    }
    for session in sessions {
      writeArray(session.tableLocks) { writer, lock in
        writer.writeVarint(UInt64(lock.table.rawValue))
        writer.writeVarint(UInt64(lock.mode.rawValue))
        writer.write(lock.isGranted)
      }
    }
    guard sessions.contains(where: \.awaitsAdmission) else { return }
    for session in sessions { write(session.awaitsAdmission) }
  }
}

extension ByteReader {
  /// Reads to the end.
  package mutating func readSessions() throws(CodingError) -> [SessionStatus] {
    var sessions = try readArray(minimumSize: 12) { reader throws(CodingError) in try SessionStatus(from: &reader) }
    for index in sessions.indices {
      sessions[index].progress = try readOptional { reader throws(CodingError) in try WorkProgress(from: &reader) }
      sessions[index].clientPort = try readOptional { reader throws(CodingError) in try reader.readNarrow() }
      sessions[index].isUpkeep = sessions[index].clientPort == 0 && sessions[index].clientAddress == nil
      if sessions[index].isUpkeep { sessions[index].clientPort = nil }
      sessions[index].advisoryLocks = try readArray(minimumSize: 4) { reader throws(CodingError) in
        let key = AdvisoryLock.Key(space: try reader.readNarrow(), number: try reader.readSigned())
        return AdvisoryLock(key, isShared: try reader.readBool(), isGranted: try reader.readBool())
      }
    }
    for index in sessions.indices {
      sessions[index].tableLocks = try readArray(minimumSize: 3) { reader throws(CodingError) in
        let table = TableID(try reader.readNarrow())
        guard let mode = TableLock.Mode(rawValue: try reader.readNarrow()) else { throw .malformed(what: "lock mode") }
        return TableLock(table, mode, isGranted: try reader.readBool())
      }
    }
    if isAtEnd { return sessions }
    for index in sessions.indices { sessions[index].awaitsAdmission = try readBool() }
    return sessions
  }
}

/// What one session can do to another.
package enum SessionSignal: UInt8, Hashable, Sendable {
  /// Stops what it runs (`pg_cancel_backend`).
  case cancel = 1
  /// Also ends its connection (`pg_terminate_backend`).
  case terminate = 2
}

/// Process ids are unique over the cluster: bits 30…20 are the node's number, bits 19…0 the connection within it.
package enum ProcessID {
  package static let connectionBits: Int32 = 20

  /// The node whose session has this process id.
  package static func node(of processID: Int32) -> NodeID {
    NodeID(UInt32(bitPattern: processID) >> UInt32(connectionBits))
  }
}

extension ReplicationSlot.Owner {
  package init(_ session: SessionStatus) { self.init(processID: session.processID, start: session.start) }
}

extension ReplicationSlot {
  /// The owner among the sessions of the cluster.
  package func session(among sessions: [SessionStatus]) -> SessionStatus? { sessions.first { Owner($0) == owner } }
}

extension CatalogSnapshot {
  /// The role that a session has logged in as. If that was dropped or renamed, others need the rights over a superuser's session.
  package func role(of session: SessionStatus) -> RoleID { roleObject(named: session.user)?.id ?? .superuser }
}
