import Keys
import Logging
import PlacementRules
import Runtime
import Schema

/// Carries out what `LoadBalance` decides. It runs on every node and works where the catalog's leader is.
package actor LoadBalancer {
  nonisolated package let loop: any Loop
  nonisolated package var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  private let service: CatalogService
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
    service: CatalogService, windowNanoseconds: UInt64, logger: Logger,
    status: @escaping @Sendable () async -> ClusterStatus
  ) {
    loop = service.loop
    self.service = service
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
    let change: CatalogChange
    switch balance(of: await status()).nextStep {
    case nil: return false
    case .transferLeadership(let tablet, let node):
      logger.notice(
        "a leader is to move for its load, or to its clients", metadata: ["tablet": "\(tablet)", "to": "\(node)"])
      resting[tablet] = Self.restingLooks
      change = .preferLeader(of: tablet, node)
    case .split(let tablet, let key):
      logger.notice("a tablet is to be split for its load", metadata: ["tablet": "\(tablet)"])
      change = .splitTablet(tablet, .plan(key: key, isAutomatic: true))
    }
    await service.changeInBackground(.change(change, owner: nil))
    return true
  }

  private func balance(of cluster: ClusterStatus) -> LoadBalance {
    var balance = LoadBalance(nodes: [:], tablets: [])
    for status in cluster.nodes where status.isLive && !status.node.isLeaving {
      balance.nodes[status.node.id] = LoadBalance.Node(place: status.node.place, load: status.load)
    }
    for status in cluster.tablets {
      let tablet = status.tablet
      guard let leader = status.leader, resting[tablet.id] == nil, tablet.split == nil else { continue }
      balance.tablets.append(
        LoadBalance.Tablet(
          id: tablet.id, leader: leader, voters: tablet.replicas.filter(\.isVoter).map(\.node),
          rule: service.box.current.rule(for: tablet), load: status.load))
    }
    return balance
  }
}
