import Keys
import Operations
import Runtime
import Schema
import SessionRegistry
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
    let stored = ofDatabase.filter { $0.role == .everyone } + ofRole + ofDatabase.filter { $0.role == role }
    func text(_ name: String) -> String { stored.last { $0.name.lowercased() == name }?.value.trimmingBlanks ?? "" }
    func milliseconds(_ name: String) -> UInt64 {
      SettingText.number(text(name), in: .milliseconds).flatMap { UInt64(exactly: $0) } ?? 0
    }
    isReadOnly = SettingText.boolean(text("default_transaction_read_only")) ?? false
    requestTimeout = ["statement_timeout", "transaction_timeout"].map(milliseconds).filter { $0 > 0 }.min() ?? 0
    idleTimeout = milliseconds("idle_session_timeout")
    idleInMultiTimeout = milliseconds("idle_in_transaction_session_timeout")
    let lockWait = milliseconds("lock_timeout")
    if lockWait > 0 { lockTimeout = lockWait }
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
