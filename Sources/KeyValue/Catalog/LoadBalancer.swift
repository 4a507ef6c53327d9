import Keys
import Logging
import Operations
import PlacementRules
import Runtime
import Schema

/// Carries out what `LoadBalance` decides. It runs on every node and works where the catalog's leader is.
package actor LoadBalancer {
  nonisolated package let loop: any Loop
  nonisolated package var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  private let service: CatalogService
  private let mover: ReplicaMover
  /// Over how long nodes measure their load.
  private let windowNanoseconds: UInt64
  private let status: @Sendable () async -> ClusterStatus
  private let logger: Logger
  /// For how many more looks the leader of a tablet stays where it was sent. An estimate of its load may have been wrong.
  private var resting: [TabletID: Int] = [:]
  private static let restingLooks = 20
  /// After a step, nodes measure whole windows anew before the next one.
  private static let windowsAfterStep: UInt64 = 3

  package init(
    service: CatalogService, mover: ReplicaMover, windowNanoseconds: UInt64, logger: Logger,
    status: @escaping @Sendable () async -> ClusterStatus
  ) {
    loop = service.loop
    self.service = service
    self.mover = mover
    self.windowNanoseconds = windowNanoseconds
    self.logger = logger
    self.status = status
  }

  /// Call once.
  package func start() { scheduleLook(afterWindows: 1) }

  private func scheduleLook(afterWindows count: UInt64) {
    loop.schedule(after: count * windowNanoseconds) { [weak self] in
      guard let self else { return }
      self.loop.spawn { await self.scheduleLook(afterWindows: await self.look() ? Self.windowsAfterStep : 1) }
    }
  }

  /// - Returns: whether it has taken a step.
  private func look() async -> Bool {
    resting = resting.compactMapValues { $0 > 1 ? $0 - 1 : nil }
    guard service.box.current.isBalancing, await service.isServing() else { return false }
    let catalog = service.box.current
    let balance = LoadBalance(of: await status(), in: catalog, resting: Set(resting.keys))
    await mover.allowEvening(balance.isCalm)
    switch balance.nextStep {
    case nil: return false
    case .transferLeadership(let tablets, let node):
      logger.notice(
        "leaders are to move for their load, or to their clients", metadata: ["tablets": "\(tablets)", "to": "\(node)"])
      for tablet in tablets { resting[tablet] = Self.restingLooks }
      await mover.lead(tablets, at: node)
    case .gather(let tablets, let node):
      logger.notice(
        "leaders are to join those that they are used with", metadata: ["tablets": "\(tablets)", "to": "\(node)"])
      await mover.lead(tablets, at: node)
    case .split(let tablet, let key):
      logger.notice("a tablet is to be split for its load", metadata: ["tablet": "\(tablet)"])
      await service.changeInBackground(.change(.splitTablet(tablet, .plan(key: key, isAutomatic: true)), owner: nil))
    }
    return true
  }
}

extension LoadBalance {
  /// - Parameter resting: the tablets whose leaders stay.
  fileprivate init(of cluster: ClusterStatus, in catalog: CatalogSnapshot, resting: Set<TabletID>) {
    self.init(nodes: [:], tablets: [])
    for status in cluster.nodes where status.isLive && !status.node.isLeaving {
      nodes[status.node.id] = Node(place: status.node.place, load: status.load)
    }
    for status in cluster.tablets {
      guard let leader = status.leader else { continue }
      let own = status.tablet
      var tablet = Tablet(
        id: own.id, leader: leader, voters: own.replicas.filter(\.isVoter).map(\.node), rule: catalog.rule(for: own),
        load: status.load)
      (tablet.kind, tablet.mayBeCopied) = (own.home.map(Tablet.Kind.shared) ?? .own, catalog.keepsLeader(own))
      tablet.isResting = resting.contains(own.id) || own.split != nil
      tablet.hasStandIn = leader != own.members.first
      if own.group != nil {
        // A report uses all ranges of a group, and they stay spread all the same.
        tablet.kind = .range
        tablet.load.users = UserSample()
      } else if let table = own.table.flatMap({ catalog.tables[$0] }), table.primaryKey.hashesTags,
        own.bounds.hull != table.wholeRange
      {
        // So does a pipeline.
        tablet.kind = .keys(table.id)
        tablet.load.users = UserSample()
      }
      tablets.append(tablet)
    }
    tablets.sort { $0.id < $1.id }
  }
}
