import Keys
import Operations
import Runtime
import Schema
import SessionState
import Values

/// Whose requests run: a role, with the limits that its SQL sessions begin with. Times are milliseconds, and 0 is no limit.
struct Caller: Sendable {
  let role: RoleID
  var processID: Int32?
  /// Lets other sessions stop a request.
  var running: RunningStatement?
  /// Of a client with `CLIENT TRACKING`.
  var cache: ClientCache?
  private(set) var isReadOnly = false
  private(set) var requestTimeout: UInt64 = 0
  private(set) var idleTimeout: UInt64 = 0
  private(set) var idleInMultiTimeout: UInt64 = 0
  var lockTimeout = RedisLimits.lockWaitMilliseconds

  static let superuser = Caller(.superuser)

  init(_ role: RoleID) { self.role = role }

  init(_ role: RoleID, in catalog: CatalogSnapshot) {
    self.role = role
    let ofDatabase = catalog.databaseObject(named: DatabaseDescriptor.ownName).database?.settings ?? []
    let ofRole = catalog.roleObject(role)?.role?.settings ?? []
    var settings = Settings.usual
    for stored in ofDatabase.filter({ $0.role == .everyone }) + ofRole + ofDatabase.filter({ $0.role == role }) {
      try? settings.start(stored.name, stored.value)
    }
    isReadOnly = settings.isReadOnly
    let timeouts = [settings.statementTimeoutMilliseconds, settings.transactionTimeoutMilliseconds]
    requestTimeout = UInt64(timeouts.filter { $0 > 0 }.min() ?? 0)
    idleTimeout = UInt64(settings.idleSessionTimeoutMilliseconds)
    idleInMultiTimeout = UInt64(settings.idleInTransactionTimeoutMilliseconds)
    if settings.lockTimeoutMilliseconds > 0 { lockTimeout = UInt64(settings.lockTimeoutMilliseconds) }
  }

  var options: TransactionOptions { TransactionOptions(lockTimeoutMilliseconds: lockTimeout, processID: processID) }

  /// A batch waits half a second for its locks, and no client can stop it.
  var mayWaitInBatch: Bool { lockTimeout >= 1000 && !(1..<1000).contains(requestTimeout) }

  func requireWritable(for privileges: Privileges) throws {
    if isReadOnly, privileges != .select {
      throw CommandError("this role's default_transaction_read_only forbids writes", code: "NOPERM")
    }
  }

  /// For channels and scripts, which need no table.
  func require(_ privileges: Privileges, on database: Int, _ services: RedisServices) throws {
    try requireWritable(for: privileges)
    try services.databases.require(privileges, onDatabase: database, of: role)
  }

  /// As in SQL, only a role that may write may lock.
  func mayLock(in database: Int, _ services: RedisServices) -> Bool {
    !services.plane.catalog.isStandby && (try? require(Databases.writePrivileges, on: database, services)) != nil
  }
}

extension Task where Failure == any Error {
  /// As `value`, and it passes the caller's cancellation on.
  func valueOrCancellation() async throws -> Success {
    try await withTaskCancellationHandler(operation: { try await value }, onCancel: cancel)
  }
}
