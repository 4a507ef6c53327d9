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

extension AdvisoryLock: Record {
  package static var blank: Self { Self(Key(space: 0, number: 0), isShared: false, isGranted: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&key.space)
    try coder.field(&key.number)
    try coder.field(&isShared)
    try coder.field(&isGranted)
  }
}

/// The sessions of a node, as it sends them. Some fields follow the list, and the last one may be left out. So it takes the rest of the bytes.
package struct SessionList: Record {
  package var sessions: [SessionStatus]

  package init(_ sessions: [SessionStatus]) { self.sessions = sessions }

  package static var blank: Self { Self([]) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.array(&sessions, blank: SessionStatus(processID: 0), minimumSize: 12) {
      coder, session throws(CodingError) in
      try coder.bitPattern(&session.processID)
      try coder.field(&session.user)
      try coder.field(&session.database)
      try coder.field(&session.applicationName)
      try coder.field(&session.state)
      try coder.field(&session.query)
      try coder.field(&session.clientAddress)
      try coder.field(&session.start)
      try coder.field(&session.stateChange)
      try coder.field(&session.transactionStart)
      try coder.field(&session.queryStart)
      try coder.field(&session.changedTable)
    }
    for index in sessions.indices {
      try coder.field(&sessions[index].progress)
      var port = sessions[index].isUpkeep ? 0 : sessions[index].clientPort
      try coder.field(&port)
      sessions[index].isUpkeep = port == 0 && sessions[index].clientAddress == nil
      sessions[index].clientPort = sessions[index].isUpkeep ? nil : port
      try coder.field(&sessions[index].advisoryLocks, minimumSize: 4)
    }
    for index in sessions.indices { try coder.field(&sessions[index].tableLocks, minimumSize: 3) }
    guard coder.hasMore(if: sessions.contains(where: \.awaitsAdmission)) else { return }
    for index in sessions.indices { try coder.field(&sessions[index].awaitsAdmission) }
  }
}

extension TableLock: Record {
  package static var blank: Self { Self(TableID(0), .accessShare, isGranted: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&table)
    var number = mode.rawValue
    try coder.varint(&number)
    guard let known = Mode(rawValue: number) else { throw .malformed(what: "lock mode") }
    mode = known
    try coder.field(&isGranted)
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
