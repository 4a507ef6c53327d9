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
  private let other: Introduction
  private let settings: StandbyService.Settings

  private var node: NodeCore { source.node }
  private var gateway: Gateway { node.gateway }
  private var store: PositionStore { PositionStore(node: node) }

  init(_ source: Source, settings: StandbyService.Settings) async throws {
    self.source = source
    self.settings = settings
    other = try await source.introduce()
    self.source.lineage = other.lineage
    guard other.lineage != node.lineage else { throw SQLError.refusal("a cluster cannot follow itself") }
    guard !other.isStandby else { throw SQLError.refusal("the source is a standby itself", hint: "Name its primary.") }
    try other.requireFollowable(by: node)
  }

  /// - Parameter fork: of `giveWay`.
  func follow(_ wanted: SourceSettings, replaces: Bool, rewindingTo fork: Fork? = nil) async throws {
    let old = gateway.catalog.isStandby ? try await store.read() : nil
    var continued = continuation(of: old)
    let hasDiverged = try await isLost(continued)
    if hasDiverged {
      guard replaces else { throw SQLError.anotherHistory }
      continued = nil
    }
    var rewind: Rewind?
    if continued == nil, let fork {
      guard let takeover = try takeover, takeover.sourceTime == fork.time else { throw SQLError.standbyChanged }
      try fork.requireCurrent(old)
      try await requireHistoryOfSource(since: takeover)
      rewind = Rewind(divergence: try await Divergence(since: fork.time, on: node))
      continued = Position(.following, source: other.lineage)
      continued?.time = takeover.ownTime
      continued?.asked = HybridTime(rawValue: fork.time).microseconds
    }
    if continued == nil, !replaces { try await requireEmpty() }
    let given = complete(wanted, isNew: old?.state != .following)
    let image = try await source.image(at: HybridTime(rawValue: other.time), in: Job(on: node.runtime))
    _ = try given.tablespaces(from: continued?.time == nil ? nil : image, to: image, in: gateway.catalog)

    try await source.register()
    _ = try await gateway.change(.standby(.begin), deadline: nil)
    try await invalidateSlots()
    try await node.set(.sourceFailure, to: nil)
    try await node.set(.source, to: try given.json)
    if let rewind, let continued {
      try await rewind.run(from: old, to: continued, given)
    } else {
      try await store.change { current in
        guard current?.state == old?.state else { throw SQLError.standbyChanged }
        return continuation(of: hasDiverged ? nil : current) ?? Position(.following, source: other.lineage)
      }
    }
    // The source may have been this cluster's standby.
    try await StandbySlot(of: other.lineage, on: node).drop()
  }

  // MARK: After a failover

  /// Where the source has taken over from this cluster, unless this one has taken over from it again.
  private var takeover: Takeover? {
    get throws {
      guard let theirs = other.takeover, theirs.source == node.lineage else { return nil }
      guard let own = try node.takeover, own.source == other.lineage else { return theirs }
      return own.ownTime > theirs.sourceTime ? nil : theirs
    }
  }

  /// Drops what this cluster has committed after the fork, and follows.
  func rewind(to fork: Fork, _ wanted: SourceSettings) async throws {
    do { try await follow(wanted, replaces: false, rewindingTo: fork) } catch {
      // Another run of the command may have rewound the cluster, and released the history that this one was reading.
      guard gateway.catalog.isStandby, continuation(of: try await store.read()) != nil else { throw error }
      try await follow(wanted, replaces: false)
    }
  }

  /// Ends this cluster's writes, so that those which the source lacks can be listed.
  /// - Returns: nil where the cluster can follow as it is.
  func giveWay(rewinds: Bool) async throws -> Fork? {
    if gateway.catalog.isStandby, continuation(of: try await store.read()) != nil { return nil }
    guard let takeover = try takeover else { throw SQLError.refusal("the source has not taken over from this cluster") }
    let time = HybridTime(rawValue: takeover.sourceTime)
    guard try await node.timeline.contains(time) else {
      throw SQLError.historyIsGone(
        "Either \(TimelineRecorder.causeOfGap), or a release before 0.3.0 ran it then.")
    }
    let slot = StandbySlot(of: other.lineage, on: node)
    guard try await slot.holdsHistory(from: time) else {
      throw SQLError.historyIsGone("Its replication slot \(slot.name) is invalid, or was dropped.")
    }
    let divergence = try await Divergence(since: takeover.sourceTime, on: node)
    if rewinds {
      try await divergence.requireKept()
      try await requireHistoryOfSource(since: takeover)
    }
    return Fork(time: takeover.sourceTime, stop: try await WriteStop(node: node).run(for: other.lineage).id)
  }

  private func requireHistoryOfSource(since takeover: Takeover) async throws {
    var detail: String?
    do {
      if try await !source.window(since: HybridTime(rawValue: takeover.ownTime)).isCatalogWhole { return }
    } catch let error as SQLError where error.state == .objectNotInPrerequisiteState {
      detail = error.message
    }
    throw SQLError.refusal(
      "the source lacks its history since the failover", detail: detail,
      hint: "Add --replace: this cluster reports its lost writes, and copies the source again."
    ).with(.lacksHistory)
  }

  // MARK: The position

  /// Whether the source has lost the history that has led to a position.
  private func isLost(_ position: Position?) async throws -> Bool {
    guard let time = position?.recordedTime else { return false }
    var asked = source
    asked.recordedTime = time
    do {
      _ = try await asked.introduce()
      return false
    } catch let error as SQLError where error.cause == .anotherHistory {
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
  private func continuation(of position: Position?) -> Position? {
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
  private func requireEmpty() async throws {
    let catalog = gateway.catalog
    var ignored: Set = [TableDescriptor.publicSchema.id]
    for schema in settings.automaticSchemas(catalog) where try await schema.isEmpty(at: gateway) {
      ignored.formUnion(schema.objects)
    }
    let found = catalog.tables.values.filter { $0.isLasting && !$0.isShared && !ignored.contains($0.id) }
    guard let first = found.min(by: { $0.id < $1.id }) else { return }
    guard let takeover = try takeover else {
      throw SQLError.refusal(
        "the cluster is not empty: it has \(first.shownKind.replacing("\u{1f}", with: " "))",
        hint: "Follow with a new cluster, or give --replace, and lose all data of this one.")
    }
    let time = HybridTime(rawValue: takeover.sourceTime).utc
    throw SQLError.refusal(
      "the source has taken over from this cluster, and lacks what this one has committed after \(time)",
      hint: "Give --lost-writes FILE: this cluster saves these writes there, drops them, and follows.")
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
