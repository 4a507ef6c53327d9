import Keys
import Logging
import PlacementRules
import Runtime
import Schema
import Tablet
import WriteAheadLog

/// Keeps this node's replicas in step with the catalog: opens what the catalog puts here, removes what it takes away.
package actor TabletAssignments {
  nonisolated let loop: any Loop
  nonisolated package var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  private let node: NodeID
  private let place: Place
  private let directory: TabletDirectory
  private let trash: Trash
  private let logger: Logger
  /// What the log gave back at start, until the tablet is opened.
  private var recovered: [UInt64: RecoveredGroup]
  /// This node may have lost all that it had of some replicas: what the log has nothing of then counts as damaged. Not
  /// known before the catalog is current.
  private var mayMissReplicas = false
  /// Called when every replica that may have been lost so is there again.
  private let hasAllGroups: @Sendable () -> Void
  private var open: [TabletID: TabletDescriptor] = [:]
  private var failed: Set<TabletID> = []
  /// Tablets that were split from others, and of which this node is known to have no files that it does not use.
  private var swept: Set<TabletID> = []
  private var isReconciling = false
  private var wanted: CatalogSnapshot?
  /// Whether `wanted` has everything that was committed when this node started.
  private var isCurrent = false
  /// Whether the node has opened, since its start, all replicas of a current catalog that it could open.
  package private(set) var hasOpenedReplicas = false

  package init(
    node: NodeID, place: Place, directory: TabletDirectory, recovery: LogRecovery,
    hasAllGroups: @escaping @Sendable () -> Void,
    logger: Logger
  ) {
    self.node = node
    self.place = place
    self.hasAllGroups = hasAllGroups
    self.directory = directory
    trash = Trash(place: place, directory: directory)
    recovered = recovery.groups
    self.logger = logger
    loop = directory.hosts[0].loop
  }

  /// This node's catalog has caught up with the cluster. Until then it may name tablets that were dropped: one that this
  /// node has nothing of must not be opened, since it would begin again as an empty one and elect leaders of old terms.
  /// - Parameters:
  ///   - catalog: as it is now.
  ///   - mayMissReplicas: it may also have lost all that it had of some replicas.
  package func catalogIsCurrent(_ catalog: CatalogSnapshot, mayMissReplicas: Bool) async {
    isCurrent = true
    if wanted.map({ $0.version < catalog.version }) ?? true { wanted = catalog }
    self.mayMissReplicas = mayMissReplicas
    if !isReconciling { await reconcileAll() }
  }

  /// The catalog is now this one. Returns when this node's replicas are what it says, or soon will be by another call.
  package func follow(_ catalog: CatalogSnapshot) async {
    if let wanted, wanted.version >= catalog.version { return }
    wanted = catalog
    if !isReconciling { await reconcileAll() }
  }

  private func reconcileAll() async {
    isReconciling = true
    var reached: (version: UInt64, isCurrent: Bool)?
    while let target = wanted, reached.map({ $0 != (target.version, isCurrent) }) ?? true {
      let isCurrent = isCurrent
      reached = (target.version, isCurrent)
      await reconcile(with: target, isCurrent: isCurrent)
      hasOpenedReplicas = isCurrent
    }
    isReconciling = false
  }

  /// - Parameter isCurrent: whether this very catalog is known to be current.
  private func reconcile(with catalog: CatalogSnapshot, isCurrent: Bool) async {
    func own(_ tablet: TabletDescriptor?) -> ReplicaDescriptor? { tablet?.replicas.first { $0.node == node } }
    await trash.follow(catalog)
    for id in open.keys.sorted() where own(catalog.tablets[id])?.replica != own(open[id])?.replica {
      open[id] = nil
      await trash.keepIfDropped(id)
      let child = await directory.host(of: id).remove(id)
      // After a drop in the middle of a cut, the catalog never names the child. Only the child's host knows whether it is open.
      if let child, catalog.tablets[id] == nil, catalog.tablets[child] == nil {
        await directory.host(of: child).discardFork(child)
      }
      await discardForks(of: id, in: catalog)
    }
    if isCurrent { await discardForgotten { own(catalog.tablets[$0])?.replica } }
    if isCurrent { await discardUnopenedForks(in: catalog) }
    // A catalog that has not drawn a tablet's number yet says nothing about it.
    if isCurrent {
      await directory.discardLinks { $0.rawValue <= catalog.drawn.tablet && own(catalog.tablets[$0]) == nil }
    }
    let early = isCurrent && mayMissReplicas ? [] : await tooEarly(in: catalog)
    if !early.isEmpty { lookAgain() }
    let missing = catalog.tablets.values.filter { tablet in
      guard open[tablet.id] == nil, !failed.contains(tablet.id), !early.contains(tablet.id), !tablet.awaitsLink,
        let own = own(tablet)
      else { return false }
      // An old catalog may name a replica that was replaced here since: what the new one has promised is not for the old one.
      if let found = recovered[tablet.id.rawValue] { return found.replica == nil || found.replica == own.replica }
      // I-PLACE: the node that is to make a replica has the last word.
      return isCurrent && (!own.isJoining || catalog.admits(place, for: tablet, asReader: own.isReader))
    }.sorted { $0.id < $1.id }
    // What an older catalog names is opened only if the log has something of it; the doubt is for the others.
    let mayBeLost = isCurrent && mayMissReplicas
    if isCurrent { mayMissReplicas = false }
    await withTaskGroup(of: (TabletDescriptor, (any Error)?).self) { group in
      for tablet in missing {
        let host = directory.host(of: tablet.id)
        let found = recovered[tablet.id.rawValue]
        let first = tablet.replicas.first
        let leads = first?.node == node && (tablet.founders.first == first?.replica || tablet.beginsWithFiles)
        group.addTask {
          do {
            try await host.open(tablet, recovered: found, mayBeLost: mayBeLost, leads: leads, observer: nil)
            return (tablet, nil)
          } catch {
            return (tablet, error)
          }
        }
      }
      var hasRoom = true
      for await (tablet, error) in group {
        if let error, TabletHost.isOutOfSpace(error) {
          logger.warning(
            "no room to open a replica; it is tried again", metadata: ["tablet": "\(tablet.id)", "error": "\(error)"])
          hasRoom = false
          continue
        }
        recovered[tablet.id.rawValue] = nil
        if let error {
          failed.insert(tablet.id)
          logger.critical("a replica cannot be opened", metadata: ["tablet": "\(tablet.id)", "error": "\(error)"])
        } else {
          open[tablet.id] = tablet
        }
      }
      if !hasRoom { lookAgain(after: 500_000_000) }
    }
    if mayBeLost { loop.spawn { await self.awaitRebuilds(of: missing.map(\.id)) } }
  }

  /// New tablets that were cut out of another one, which this node's replica has yet to do. To open them now would begin them
  /// empty, and if all nodes did that the rows would be gone.
  private func tooEarly(in catalog: CatalogSnapshot) async -> Set<TabletID> {
    func own(_ tablet: TabletDescriptor?) -> UInt64? { tablet?.replicas.first { $0.node == node }?.replica }
    var early: Set<TabletID> = []
    for tablet in catalog.tablets.values.filter({ $0.parent != nil }).sorted(by: { $0.id < $1.id }) {
      // A replica has the number of the one that made it. Others get a copy.
      guard let parent = tablet.parent, open[tablet.id] == nil, recovered[tablet.id.rawValue] == nil,
        let replica = own(tablet), replica == own(catalog.tablets[parent]), !failed.contains(parent)
      else { continue }
      if await !directory.host(of: parent).hasPassedCut(of: tablet.id, from: parent) { early.insert(tablet.id) }
    }
    return early
  }

  /// What a replica has made of tablets that have their replicas elsewhere by now: it was away when they moved.
  private func discardForks(of parent: TabletID, in catalog: CatalogSnapshot) async {
    for tablet in catalog.tablets.values.filter({ $0.parent == parent }).sorted(by: { $0.id < $1.id })
    where !tablet.replicas.contains(where: { $0.node == node }) {
      await directory.host(of: tablet.id).discardFork(tablet.id)
    }
  }

  /// The same where the old tablet stays on this node.
  private func discardUnopenedForks(in catalog: CatalogSnapshot) async {
    let elsewhere = Set(
      catalog.tablets.values.filter { $0.parent != nil && !$0.replicas.contains { $0.node == node } }.map(\.id))
    for tablet in elsewhere.subtracting(swept).sorted() { await directory.host(of: tablet).discardFork(tablet) }
    swept = elsewhere
  }

  private func lookAgain(after nanoseconds: UInt64 = 20_000_000) {
    loop.schedule(after: nanoseconds) { [weak self] in
      guard let self else { return }
      self.loop.spawn { await self.reconcileAgain() }
    }
  }

  private func reconcileAgain() async { if isReconciling { lookAgain() } else { await reconcileAll() } }

  /// What this node still has of replicas that were taken away while it was down.
  /// - Parameter wanted: the replica that it is to have of a tablet.
  private func discardForgotten(_ wanted: (TabletID) -> UInt64?) async {
    for (group, found) in recovered.sorted(by: { $0.key < $1.key }) where group != TabletID.catalog.rawValue {
      let wanted = wanted(TabletID(group))
      if wanted != nil, found.replica == nil || found.replica == wanted { continue }
      recovered[group] = nil
      await directory.host(of: TabletID(group)).discard(TabletID(group))
    }
  }

  /// Once the log names every replica of this node, the next start need not doubt it again. One that cannot be rebuilt must
  /// not be taken for a new one.
  private func awaitRebuilds(of tablets: [TabletID]) async {
    for tablet in [TabletID.catalog] + tablets { await directory.host(of: tablet).rebuilt(tablet) }
    if failed.isEmpty { hasAllGroups() }
  }
}
