import BackupFiles
import Backups
import Catalog
import Keys
import Node
import Schema
import Transactions
import Values

/// `apus standby follow`: makes a cluster a standby, or gives a standby other settings. It can be run again after any failure.
struct Enrollment {
  private var source: Source
  private let settings: StandbyService.Settings

  private var node: NodeCore { source.node }
  private var gateway: Gateway { node.gateway }

  init(_ source: Source, settings: StandbyService.Settings) { (self.source, self.settings) = (source, settings) }

  consuming func follow(_ wanted: SourceSettings, replaces: Bool) async throws {
    let other = try await source.introduce()
    source.lineage = other.lineage
    guard other.lineage != node.lineage else { throw SQLError.refusal("a cluster cannot follow itself") }
    guard !other.isStandby else { throw SQLError.refusal("the source is a standby itself", hint: "Name its primary.") }
    guard other.clusterVersion <= gateway.catalog.clusterVersion else { throw SQLError.sourceIsNewer }

    let store = PositionStore(node: node)
    let old = gateway.catalog.isStandby ? try await store.read() : nil
    var continued = continuation(of: old, with: other)
    let hasDiverged = try await isLost(continued)
    if hasDiverged {
      guard replaces else { throw SQLError.anotherHistory }
      continued = nil
    }
    if continued == nil, !replaces { try await requireEmpty(before: other) }
    let given = complete(wanted, isNew: old?.state != .following)
    let image = try await source.image(at: HybridTime(rawValue: other.time), in: Job(on: node.runtime))
    _ = try given.tablespaces(from: continued?.time == nil ? nil : image, to: image, in: gateway.catalog)

    try await source.register()
    _ = try await gateway.change(.standby(.begin), deadline: nil)
    try await invalidateSlots()
    try await node.set(.sourceFailure, to: nil)
    try await node.set(.source, to: try given.json)
    try await store.change { current in
      guard current?.state == old?.state else { throw SQLError.refusal("another command has changed the standby") }
      return continuation(of: hasDiverged ? nil : current, with: other) ?? Position(.following, source: other.lineage)
    }
    // The source may have been this cluster's standby.
    try await StandbySlot(of: other.lineage, on: node).drop()
  }

  /// Whether the source has lost the history that has led to a position.
  private func isLost(_ position: Position?) async throws -> Bool {
    guard let time = position?.recordedTime else { return false }
    var asked = source
    asked.recordedTime = time
    do {
      return try await asked.introduce().clusterVersion < ClusterVersion.timelines
    } catch let error as SQLError where error.message == SQLError.anotherHistory.message {
      return true
    }
  }

  /// A stream tells changes from the steps of their statements, and a standby has only their net effect.
  private func invalidateSlots() async throws {
    for slot in await gateway.replicationSlots() where slot.plugin != ReplicationSlot.standbyPlugin && slot.loss == nil
    {
      var lost = slot
      lost.loss = "the cluster has become a standby"
      _ = try await gateway.change(.slot(from: slot, to: lost), deadline: nil)
    }
  }

  /// The position from which the cluster goes on; nil where its data says nothing of that source.
  private func continuation(of position: Position?, with other: Introduction) -> Position? {
    guard var position, position.source == other.lineage else { return nil }
    switch position.state {
    case .following: return position
    case .promoted: return nil
    case .stopped(let id):
      guard let takeover = other.takeover, takeover.source == node.lineage, takeover.stop?.id == id else { return nil }
      (position.state, position.time, position.asked) = (.following, takeover.ownTime, node.clock.latest().microseconds)
      return position
    }
  }

  /// Roles, and schemas that no client has used, are no obstacle.
  private func requireEmpty(before other: Introduction) async throws {
    let catalog = gateway.catalog
    var ignored: Set = [TableDescriptor.publicSchema.id]
    for schema in settings.automaticSchemas(catalog) where try await schema.isEmpty(at: gateway) {
      ignored.formUnion(schema.objects)
    }
    let found = catalog.tables.values.filter { $0.isLasting && !$0.isShared && !ignored.contains($0.id) }
    guard let first = found.min(by: { $0.id < $1.id }) else { return }
    guard let takeover = other.takeover, takeover.source == node.lineage else {
      throw SQLError.refusal(
        "the cluster is not empty: it has \(first.shownKind.replacing("\u{1f}", with: " "))",
        hint: "Follow with a new cluster, or give --replace, and lose all data of this one.")
    }
    let time = HybridTime(rawValue: takeover.sourceTime).utc
    throw SQLError.refusal(
      "the source has taken over from this cluster, and lacks what this one has committed after \(time)",
      detail: "To see these writes: apus branch create before --from apus --time '\(time)'; apus branch diff before",
      hint: "Then give --replace: this cluster loses them, and copies the source again.")
  }

  /// Adds the rules that were given before. The tablespaces that a new standby has keep theirs.
  private func complete(_ wanted: SourceSettings, isNew: Bool) -> SourceSettings {
    var given = wanted
    given.tablespaces.merge(node.sourceSettings?.tablespaces ?? [:]) { new, _ in new }
    for own in gateway.catalog.tablespaces.values where isNew && given.tablespaces[own.name] == nil {
      given.tablespaces[own.name] = own.options.map { SourceSettings.Option(name: $0.name, value: $0.value) }
    }
    return given
  }
}
