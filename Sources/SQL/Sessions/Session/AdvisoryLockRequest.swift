import CatalogChanges
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Takes one advisory lock, as the lock of a key in `sys.advisory_locks`, or in such a table of the database's own tablespace.
/// One request locks the key, and no row is made.
struct AdvisoryLockRequest {
  private let isInFirstSpace: Bool
  private var own: Row
  private var locking: RowLocking
  private let table: TableDescriptor
  private let dataPlane: any DataPlane
  private let options: TransactionOptions
  private let deadline: Deadline?

  private static let attemptsMax = 10

  init(
    for key: AdvisoryLock.Key, of database: TableDescriptor, _ call: AdvisoryCall, in dataPlane: any DataPlane,
    _ options: TransactionOptions, deadline: Deadline?
  ) async throws(SQLError) {
    isInFirstSpace = key.space == 1
    // The spaces -1 and 3 lie in the tablets of 1 and 2. Two databases meet only where their keys differ by one huge number.
    let salt = Int64(database.id.rawValue &+ 1) &* 0x5851_F42D_4C95_7F2D
    own = [.int2(key.space == 1 ? -1 : 3), .int8(key.number ^ salt)]
    locking = RowLocking(strength: call.isShared ? .share : .update, policy: call.action == .tryLock ? .noWait : .wait)
    table = try await Self.table(of: database.tablespace, in: dataPlane)
    self.dataPlane = dataPlane
    self.options = options
    self.deadline = deadline
  }

  // The steps by which a session changes the mode of a lock ("Advisory locks" on the module's page).

  /// Locks a second key, which one session at a time has while it changes the mode.
  var turn: AdvisoryLockRequest {
    var request = self
    // The spaces -2 and 4 lie in the tablets of 1 and 2, too.
    request.own[0] = .int2(isInFirstSpace ? -2 : 4)
    request.locking.strength = .update
    return request
  }

  /// Keeps out the exclusive locks of other sessions, and conflicts with no lock of this one.
  func reservation(mayWait: Bool) -> AdvisoryLockRequest {
    var request = self
    request.locking.strength = .keyShare
    if !mayWait { request.locking.policy = .noWait }
    return request
  }

  /// Conflicts with all locks but a reservation.
  var upgrade: AdvisoryLockRequest {
    var request = self
    request.locking.strength = .noKeyUpdate
    return request
  }

  func run() async throws(SQLError) -> any KeptLock {
    let key = try table.documentKey(for: own)
    var keeping = locking
    keeping.keptKey = key
    var failureCount = 0
    while true {
      do throws(SQLError) {
        let read = table.read([0], of: .points([key]), where: nil)
        return try await dataPlane.keepLock(of: read, keeping, options: options, deadline: deadline)
      } catch {
        failureCount += 1
        guard error.state == .serializationFailure, failureCount < Self.attemptsMax else { throw error }
      }
    }
  }

  private static func table(of tablespace: TableID, in dataPlane: any DataPlane) async throws(SQLError)
    -> TableDescriptor
  {
    let name = TableName.advisoryLocks(in: tablespace)
    func found() -> TableDescriptor? { dataPlane.catalog.advisoryLocks(in: tablespace) }
    if let table = found() { return table }
    let columns = [
      ColumnDescriptor(id: 1, name: "space", type: .int2, isNotNull: true, defaultValue: nil),
      ColumnDescriptor(id: 2, name: "key", type: .int8, isNotNull: true, defaultValue: nil),
    ]
    let key = PrimaryKey(
      constraintName: "\(name.name)_pkey", hashColumnCount: 0,
      columns: [KeyColumn(column: 0, descending: false), KeyColumn(column: 1, descending: false)])
    // One tablet for each space, and none that it shares with other tables: a lock may be held for days, and no tablet is cut in
    // two while a transaction holds a lock in it.
    var secondSpace: [UInt8] = []
    try KeyEncoder.append(.int2(2), type: .int2, descending: false, into: &secondSpace)
    _ = try await dataPlane.change(
      .createTable(
        NewTable(
          name: name, columns: columns, primaryKey: key, checks: [], sequences: [],
          sharding: .range(splits: [secondSpace]), tablespace: tablespace), ifNotExists: true), deadline: nil)
    guard let table = found() else { throw SQLError(.internalError, "there is no table for advisory locks") }
    return table
  }
}
