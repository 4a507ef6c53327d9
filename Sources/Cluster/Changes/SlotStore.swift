import Binder
import Catalog
import Keys
import Node
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Transactions
import Values

/// The slots of the cluster. Each change names the slot as it was read, so of two sessions only one gets it.
struct SlotStore: Sendable {
  let node: NodeCore

  /// As this node's catalog has them.
  var all: [ReplicationSlot] { node.catalogReplica.slots.values.sorted { $0.name < $1.name } }

  /// Puts another slot, or none, in the place of the one of a name.
  /// - Parameter decide: runs again where another session was first.
  @discardableResult
  func replace(_ name: String, by decide: (ReplicationSlot?) async throws(SQLError) -> ReplicationSlot?)
    async throws(SQLError) -> ReplicationSlot?
  {
    for _ in 0..<200 {
      if await node.gateway.catchUpWithCatalog() {
        let old = all.first { $0.name == name }
        let new = try await decide(old?.isOrphan(in: node.gateway.catalog) == true ? nil : old)
        if new == old { return new }
        do throws(SQLError) {
          _ = try await node.gateway.change(.slot(from: old, to: new), deadline: nil)
          return new
        } catch  where error.cause == .staleSlot {}
      }
      guard await node.runtime.sleep(nanoseconds: 50_000_000) else { throw RunningStatement.Reason.userRequest.error }
    }
    throw SQLError(
      .serializationFailure, "replication slot \"\(name)\" cannot be read or changed now", hint: "Try again.")
  }

  /// - Throws: 42704 where there is none.
  @discardableResult
  func change(_ name: String, _ change: (inout ReplicationSlot) async throws(SQLError) -> Void) async throws(SQLError)
    -> ReplicationSlot
  {
    let changed = try await replace(name) { old throws(SQLError) in
      guard var slot = old else { throw .noSlot(name) }
      try await change(&slot)
      return slot
    }
    guard let changed else { throw .noSlot(name) }
    return changed
  }

  /// The session that owns a slot, if its node still lists it.
  func owner(of slot: ReplicationSlot, _ registry: SessionRegistry) async -> SessionStatus? {
    if slot.owner == nil { return nil }
    if let own = slot.session(among: registry.statuses) { return own }
    return slot.session(among: await node.gateway.otherSessions())
  }

  /// - Throws: 55006 where another session has the slot.
  func requireFree(_ slot: ReplicationSlot, for caller: ReplicationCaller) async throws(SQLError) {
    guard slot.owner != .init(caller.status), let other = await owner(of: slot, caller.registry) else { return }
    throw SQLError("55006", "replication slot \"\(slot.name)\" is active for PID \(other.processID)")
  }

  /// - Throws: unless the session may read the slot now.
  func requireReadable(_ slot: ReplicationSlot, by caller: ReplicationCaller) async throws(SQLError) {
    try await requireFree(slot, for: caller)
    guard slot.database == (try database(of: caller)) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "replication slot \"\(slot.name)\" was not created in this database")
    }
    // It has ended with its session.
    if slot.isTemporary, slot.owner != .init(caller.status) { throw .noSlot(slot.name) }
    try slot.requireValid()
  }

  func create(_ name: String, plugin: String, isTemporary: Bool, for caller: ReplicationCaller) async throws(SQLError)
    -> ReplicationSlot
  {
    try ReplicationSlot.requireValid(name: name)
    try OutputPlugins.require(plugin)
    try await node.gateway.requireCurrentCatalog(deadline: nil)
    var slot = ReplicationSlot(
      name: name, plugin: plugin, database: try database(of: caller), isTemporary: isTemporary,
      confirmed: StreamPosition(after: try await node.gateway.timeForBackup()))
    if isTemporary { slot.owner = .init(caller.status) }
    if await writers(for: slot).contains(where: { $0.processID == caller.facts.processID }) {
      throw SQLError(
        .activeTransaction, "cannot create logical replication slot in transaction that has performed writes")
    }
    try await replace(name) { old throws(SQLError) in
      guard let old else { return slot }
      if old.isTemporary, await owner(of: old, caller.registry) == nil { return slot }
      throw SQLError(.duplicateObject, "replication slot \"\(name)\" already exists")
    }
    guard await awaitWriters(before: slot, caller) else {
      // The statement's task is cancelled.
      await caller.loop.spawn { [slot] in _ = try? await replace(name) { $0 == slot ? nil : $0 } }.value
      throw RunningStatement.Reason.userRequest.error
    }
    // Until the slot was stored, nothing held the history behind its first position.
    let start = try await ConsumerPositions(node: node).now()
    return try await change(name) { stored throws(SQLError) in
      guard stored == slot else { throw .slotUsedMeanwhile(name) }
      stored.confirmed = start
    }
  }

  /// Waits for the other sessions' transactions that have written to the database of a new slot, as PostgreSQL does. These may
  /// have recorded no steps.
  /// - Returns: false after a cancel.
  private func awaitWriters(before slot: ReplicationSlot, _ caller: ReplicationCaller) async -> Bool {
    var left = Set(await writers(for: slot).filter { $0.processID != caller.facts.processID }.map(\.id))
    while !left.isEmpty {
      guard await caller.loop.sleep(nanoseconds: 50_000_000) else { return false }
      left.formIntersection(await writers(for: slot).map(\.id))
    }
    return true
  }

  private func writers(for slot: ReplicationSlot) async -> [TransactionActivity] {
    let open = await node.gateway.openTransactions()
    let catalog = node.gateway.catalog
    func isStreamed(_ id: TableID) -> Bool {
      catalog.anyTable(id).map { catalog.isStreamed($0, with: slot.database) } ?? false
    }
    return open.filter { $0.tables.contains { $0.writes && isStreamed($0.table) } }
  }

  /// - Parameter waits: for the session that has the slot.
  func drop(_ name: String, waits: Bool, for caller: ReplicationCaller) async throws(SQLError) {
    while true {
      do throws(SQLError) {
        try await replace(name) { old throws(SQLError) in
          guard let old else { throw .noSlot(name) }
          try await requireFree(old, for: caller)
          return nil
        }
        return
      } catch  where waits && error.state == "55006" {
        guard await caller.loop.sleep(nanoseconds: 50_000_000) else { throw RunningStatement.Reason.userRequest.error }
      }
    }
  }

  private func database(of caller: ReplicationCaller) throws(SQLError) -> TableID? {
    let name = caller.facts.database
    if caller.facts.clusterDatabases.contains(name) { return nil }
    guard let record = node.gateway.catalog.schema(named: DatabaseName(name: name).prefix) else {
      throw SQLError(.invalidCatalogName, "database \"\(name)\" does not exist")
    }
    return record.id
  }
}

extension ReplicationSlot {
  /// - Throws: 55000 where it is lost.
  func requireValid() throws(SQLError) {
    guard let loss else { return }
    throw SQLError(
      .objectNotInPrerequisiteState, "cannot read from logical replication slot \"\(name)\"",
      detail: "This slot has been invalidated because \(loss).",
      hint: "Drop it, and copy the tables again under a new one.")
  }
}

extension SQLError {
  static func slotUsedMeanwhile(_ name: String) -> SQLError {
    SQLError("55006", "replication slot \"\(name)\" was used by another session meanwhile")
  }

  fileprivate static func noSlot(_ name: String) -> SQLError {
    SQLError(.undefinedObject, "replication slot \"\(name)\" does not exist")
  }
}
