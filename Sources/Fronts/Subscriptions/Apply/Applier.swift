import Keys
import Schema
import Values

/// Applies the changes of a stream in one local transaction after the other.
final class Applier {
  private struct Target {
    /// Nil for a table that is not subscribed, or not copied yet.
    var table: TargetTable?
    /// The copy has all transactions that commit before it.
    var start = StreamPosition(0)
  }

  /// The subscribed tables whose changes apply, each with the position from which they do.
  private let starts: [TableID: StreamPosition]
  private let session: LocalSession
  private var catalog: CatalogSnapshot
  private var relations: [UInt32: SourceRelation] = [:]
  private var targets: [UInt32: Target] = [:]
  private var waiting: [UInt32: (table: TargetTable, batch: ChangeBatch)] = [:]
  /// Whether a local transaction has begun.
  private(set) var isOpen = false
  /// Since the last `end`.
  private(set) var changeCount = 0
  /// Whether only inserts into one table may share a statement.
  var keepsOrder = false

  init(
    of tables: [SubscriptionDescriptor.Table], copies: [Int64: StreamPosition], _ session: LocalSession,
    _ catalog: CatalogSnapshot
  ) {
    starts = tables.reduce(into: [:]) { $0[$1.id] = $1.isCopied ? copies[$1.number] : StreamPosition(0) }
    (self.session, self.catalog) = (session, catalog)
  }

  /// Only while no change waits.
  func use(_ newest: CatalogSnapshot) {
    if newest.version != catalog.version { (catalog, targets) = (newest, [:]) }
  }

  func describe(_ relation: SourceRelation) async throws(SQLError) {
    if relations[relation.id] == relation { return }
    try await flush()
    (relations[relation.id], targets[relation.id]) = (relation, nil)
  }

  /// - Parameter commit: of the change's transaction.
  func apply(_ message: StreamMessage, at commit: StreamPosition) async throws(SQLError) {
    switch message {
    case .insert(let id, let new):
      guard let table = try table(id, at: commit) else { return }
      try await add(try table.insertion(of: new), to: table, old: nil)
    case .update(let id, let old, let new):
      guard let table = try table(id, at: commit) else { return }
      try await add(try table.change(from: old, to: new), to: table, old: old)
    case .delete(let id, let old):
      guard let table = try table(id, at: commit) else { return }
      try await add(try table.change(from: old, to: nil), to: table, old: old)
    case .truncate(let ids, let restartsIdentity): try await truncate(ids, restartsIdentity, at: commit)
    case .keepalive, .begin, .commit, .relation: break
    }
  }

  /// Runs the statements of all changes that wait.
  func flush() async throws(SQLError) {
    for id in waiting.keys.sorted() { try await flush(id) }
  }

  /// The caller has committed.
  func end() { (isOpen, changeCount) = (false, 0) }

  /// Nil where the change is not for us.
  private func table(_ id: UInt32, at commit: StreamPosition) throws(SQLError) -> TargetTable? {
    let target = if let known = targets[id] { known } else { try resolve(id) }
    return commit >= target.start ? target.table : nil
  }

  private func resolve(_ id: UInt32) throws(SQLError) -> Target {
    guard let relation = relations[id] else {
      throw SQLError(.protocolViolation, "the publisher has sent a change of a relation that it has not described")
    }
    let object = try catalog.subscriptionTarget(relation.name)
    var target = Target()
    if let start = starts[object.id] {
      target = Target(table: try TargetTable(object, for: relation, in: catalog), start: start)
    }
    targets[id] = target
    return target
  }

  private func add(_ change: RowChange, to table: TargetTable, old: [Field]?) async throws(SQLError) {
    changeCount += 1
    let id = table.source.id
    let isAlone = table.hasTriggers || keepsOrder && change.kind != .insert
    if isAlone || keepsOrder && waiting[id] == nil { try await flush() }
    if change.kind != .insert, table.key.isEmpty, let old {
      try await flush(id)
      let statements = RowStatements(table: table)
      // As in PostgreSQL, a row that is missing is skipped.
      guard
        case .text(let address)? = try await run(statements.search(for: try table.values(of: old)), table).first?[0],
        let call = statements.call(for: change, at: address)
      else { return }
      try await run(call, table)
      return
    }
    waiting[id, default: (table, ChangeBatch(hasOtherKeys: table.hasOtherKeys))].batch.add(change)
    if isAlone { try await flush(id) }
  }

  private func flush(_ id: UInt32) async throws(SQLError) {
    guard let (table, batch) = waiting.removeValue(forKey: id) else { return }
    for group in batch.groups {
      for call in RowStatements(table: table).calls(for: group) { try await run(call, table) }
    }
  }

  private func truncate(_ ids: [UInt32], _ restartsIdentity: Bool, at commit: StreamPosition) async throws(SQLError) {
    var names: [String] = []
    for id in ids { if let table = try table(id, at: commit) { names.append(table.ownRows) } }
    if names.isEmpty { return }
    changeCount += 1
    try await flush()
    try await begin()
    try await session.run("SET CONSTRAINTS ALL IMMEDIATE; SAVEPOINT whole")
    do throws(SQLError) {
      try await session.run("TRUNCATE \(names.commas)\(restartsIdentity ? " RESTART IDENTITY" : "")")
    } catch  where error.state == .featureNotSupported {
      // A table that is left out has a foreign key to one of them.
      try await session.run("ROLLBACK TO whole")
      for name in names { try await session.run("DELETE FROM \(name)") }
    }
    try await session.run("RELEASE whole; \(Self.deferral)")
  }

  /// One statement of the publisher may be several here.
  private static let deferral = "SET CONSTRAINTS ALL DEFERRED"

  private func begin() async throws(SQLError) {
    if !isOpen { try await session.run("BEGIN; \(Self.deferral)") }
    isOpen = true
  }

  @discardableResult
  private func run(_ call: RowStatements.Call, _ table: TargetTable) async throws(SQLError) -> [Row] {
    try await begin()
    do throws(SQLError) { return try await session.run(call.statement, call.fields) } catch {
      throw error.about("table \"\(table.source.name.shown)\"")
    }
  }
}

extension SQLError {
  func about(_ subject: String) -> SQLError {
    var error = self
    error.message = "\(subject): \(message)"
    return error
  }
}
