import CatalogChanges
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Takes one advisory lock, as the lock of a key in `sys.advisory_locks`, or in such a table of the database's own tablespace.
///
/// | cluster version | what is locked |
/// |---|---|
/// | up to 11 | a row that all databases have in common |
/// | 12 | a row of the database's own |
/// | from 13 | the key of that row, with one request; no row is made |
///
/// A session may hold the common row since before an upgrade. So where that row exists, every lock passes through it.
struct AdvisoryLockRequest {
  private let common: Row
  private var own: Row
  private var locking: RowLocking
  private var passesCommon = true
  private let table: TableDescriptor
  private let dataPlane: any DataPlane
  private let options: TransactionOptions
  private let deadline: Deadline?

  private static let attemptsMax = 10

  init(
    for key: AdvisoryLock.Key, of database: TableDescriptor, _ call: AdvisoryCall, in dataPlane: any DataPlane,
    _ options: TransactionOptions, deadline: Deadline?
  ) async throws(SQLError) {
    common = [.int2(key.space), .int8(key.number)]
    // The spaces -1 and 3 lie in the tablets of 1 and 2. Two databases meet only where their keys differ by one huge number.
    let salt = Int64(database.id.rawValue &+ 1) &* 0x5851_F42D_4C95_7F2D
    own = [.int2(key.space == 1 ? -1 : 3), .int8(key.number ^ salt)]
    locking = RowLocking(strength: call.isShared ? .share : .update, policy: call.action == .tryLock ? .noWait : .wait)
    table = try await Self.table(of: database.tablespace, in: dataPlane)
    self.dataPlane = dataPlane
    self.options = options
    self.deadline = deadline
  }

  // The steps by which a session changes the mode of a lock ("Advisory locks" on the module's page). They need cluster version 13.

  /// Locks a second key, which one session at a time has while it changes the mode.
  var turn: AdvisoryLockRequest {
    var request = self
    // The spaces -2 and 4 lie in the tablets of 1 and 2, too.
    request.own[0] = .int2(common[0].isIdentical(to: .int2(1)) ? -2 : 4)
    request.locking.strength = .update
    request.passesCommon = false
    return request
  }

  /// Keeps out the exclusive locks of other sessions, and conflicts with no lock of this one.
  func reservation(mayWait: Bool) -> AdvisoryLockRequest {
    var request = self
    request.locking.strength = .keyShare
    if !mayWait { request.locking.policy = .noWait }
    request.passesCommon = false
    return request
  }

  /// Conflicts with all locks but a reservation.
  var upgrade: AdvisoryLockRequest {
    var request = self
    request.locking.strength = .noKeyUpdate
    return request
  }

  /// - Returns: the transaction that keeps the lock.
  func run() async throws(SQLError) -> any Transaction {
    var hasPassedCommon = !passesCommon
    var failureCount = 0
    while true {
      let transaction = dataPlane.begin(options)
      do throws(SQLError) {
        if dataPlane.catalog.clusterVersion < ClusterVersion.keptKeys {
          if try await lockRow(in: transaction) { return transaction }
        } else {
          if try await lockKey(in: transaction, passingCommon: !hasPassedCommon) { return transaction }
          hasPassedCommon = true
        }
      } catch {
        failureCount += 1
        guard error.state == .serializationFailure, failureCount < Self.attemptsMax else {
          await transaction.rollback()
          throw error
        }
      }
      await transaction.rollback()
    }
  }

  /// - Returns: false where it has locked the common row too, which it must not keep.
  private func lockKey(in transaction: any Transaction, passingCommon: Bool) async throws(SQLError) -> Bool {
    var keeping = locking
    let key = try table.documentKey(for: own)
    keeping.keptKey = key
    guard passingCommon else {
      _ = try await lock([own], keeping, in: transaction)
      return true
    }
    let map = dataPlane.catalog.map
    // An operator may have split the table.
    if map.tablet(of: key) == map.tablet(of: try table.documentKey(for: common)) {
      // With the common row, a waiter would keep other databases from their locks.
      keeping.policy = .noWait
      do throws(SQLError) {
        return try await !lock([own, common], keeping, in: transaction).contains { $0.isEqual(to: common, at: [0]) }
      } catch  where error.state == .lockNotAvailable && locking.policy == .wait {}
    }
    _ = try await lock([common], locking, in: transaction)
    return false
  }

  /// - Returns: false where the row had to be made first.
  private func lockRow(in transaction: any Transaction) async throws(SQLError) -> Bool {
    let mark = transaction.mark()
    var row = common
    var found = try await lock([common], locking, in: transaction)
    if dataPlane.catalog.clusterVersion >= ClusterVersion.advisoryLocksOfDatabases {
      if !found.isEmpty { try await transaction.rollback(to: mark) }
      row = own
      found = try await lock([own], locking, in: transaction)
    }
    if found.isEmpty { try await create(row) } else { try await transaction.keepLocks(deadline: deadline) }
    return !found.isEmpty
  }

  /// - Returns: the spaces of the rows that exist.
  private func lock(_ rows: [Row], _ locking: RowLocking, in transaction: any Transaction) async throws(SQLError)
    -> [Row]
  {
    let keys = try rows.map { row throws(SQLError) in try table.documentKey(for: row) }
    transaction.beginStatement()
    let read = table.read([0], of: .points(keys.sorted { KeyRange.isLess($0, $1) }), where: nil)
    return try await transaction.read(read, locking: locking, deadline: deadline).all()
  }

  /// The row stays. Another session may make it too, and lock it at once.
  private func create(_ row: Row) async throws(SQLError) {
    let insert = TableMutation(
      table: table.id, schemaVersion: table.version, mutation: .insert(rows: [row], onConflict: .doNothing),
      returning: nil)
    let creator = dataPlane.begin(TransactionOptions(lockTimeoutMilliseconds: 10))
    do throws(SQLError) {
      _ = try await creator.mutateAlone(insert, deadline: deadline)
      try await creator.commit(deadline: deadline)
    } catch {
      if error.state != .statementCompletionUnknown { await creator.rollback() }
      guard [.lockNotAvailable, .serializationFailure, .statementCompletionUnknown].contains(error.state) else {
        throw error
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
