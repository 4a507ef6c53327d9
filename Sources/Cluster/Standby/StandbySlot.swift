import Catalog
import Keys
import Node
import Schema
import Transactions
import Values

/// The replication slot by which this cluster holds history for a standby.
struct StandbySlot {
  let name: String
  private let node: NodeCore

  init(of standby: UInt64, on node: NodeCore) { (name, self.node) = ("standby_" + String(standby, radix: 16), node) }

  /// As this node's catalog has it.
  private var known: ReplicationSlot? { node.catalogReplica.slots.values.first { $0.name == name } }

  private func current() async throws(SQLError) -> ReplicationSlot? {
    try await node.gateway.requireCaughtUpCatalog()
    return known
  }

  /// Holds the history from now on. A valid slot stays as it is.
  func create() async throws(SQLError) {
    guard let made = try await create(at: try await node.gateway.timeForBackup()) else { return }
    // Until the slot was stored, nothing held the history behind its first position.
    try await move(made, to: try await node.gateway.timeForBackup())
  }

  /// A valid slot from before that time stays as it is.
  /// - Returns: the slot, if it is new.
  @discardableResult
  func create(at time: HybridTime) async throws(SQLError) -> ReplicationSlot? {
    let old = try await current()
    if let old, old.loss == nil, old.confirmed.time <= time { return nil }
    let slot = ReplicationSlot(
      name: name, plugin: ReplicationSlot.standbyPlugin, database: nil, isTemporary: false,
      confirmed: StreamPosition(after: time))
    // Only a new slot is a new version of the catalog, which every node has before it collects history.
    if old != nil { _ = try await node.gateway.change(.slot(from: old, to: nil), deadline: nil) }
    _ = try await node.gateway.change(.slot(from: nil, to: slot), deadline: nil)
    return slot
  }

  func holdsHistory(from time: HybridTime) async throws(SQLError) -> Bool {
    try await current().map { $0.loss == nil && $0.confirmed.time <= time } ?? false
  }

  func requireValid() async throws(SQLError) -> ReplicationSlot {
    if let slot = known, slot.loss == nil { return slot }
    let slot = try await current()
    if let slot, slot.loss == nil { return slot }
    throw .refusal(
      "the source holds no history for this standby: its slot \(name) "
        + (slot?.loss.map { "is invalid because \($0)" } ?? "was dropped"), hint: "Run apus standby follow again.")
  }

  /// Where it fails, the slot holds more than it has to until the next time.
  func advance(_ slot: ReplicationSlot, to time: HybridTime) async { try? await move(slot, to: time) }

  private func move(_ slot: ReplicationSlot, to time: HybridTime) async throws(SQLError) {
    var moved = slot
    moved.confirmed = StreamPosition(after: time)
    _ = try await node.gateway.change(.slot(from: slot, to: moved), deadline: nil)
  }

  func drop() async throws(SQLError) {
    guard let old = try await current() else { return }
    _ = try await node.gateway.change(.slot(from: old, to: nil), deadline: nil)
  }
}
