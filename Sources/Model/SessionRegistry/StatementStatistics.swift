import Synchronization

/// The statement statistics of the other live nodes.
package protocol StatementPeers: Sendable {
  /// - Parameter limit: how many of its costliest rows each node sends.
  func totals(limit: Int) async -> [StatementTotals]
  func reset(_ filter: StatementFilter) async
}

/// The meters of a node, one for each event loop, and their sum.
package final class StatementStatistics: Sendable {
  private let meters = Mutex<[ObjectIdentifier: StatementMeter]>([:])
  private let peers = Mutex<(any StatementPeers)?>(nil)

  package func connect(_ peers: any StatementPeers) { self.peers.withLock { $0 = peers } }

  package func meter(of loop: AnyObject) -> StatementMeter {
    meters.withLock { meters in
      let meter = meters[ObjectIdentifier(loop)] ?? StatementMeter()
      meters[ObjectIdentifier(loop)] = meter
      return meter
    }
  }

  private var all: [StatementMeter] { meters.withLock { Array($0.values) } }

  package var metrics: StatementMetrics { all.map(\.metrics).reduce(StatementMetrics(), +) }

  /// The costliest rows of this node, no more than one meter can hold.
  package func ownTotals(limit: Int) -> [StatementTotals] {
    var bytes = 0
    return StatementTotals.merged(all.flatMap(\.totals)).prefix(min(limit, StatementMeter.rowCountMax)).filter { row in
      defer { bytes += row.text.utf8.count }
      return bytes < StatementMeter.textBytesMax
    }
  }

  /// The rows of all live nodes, the costliest first.
  /// - Parameter limit: how many rows each node contributes.
  package func clusterTotals(limit: Int = StatementMeter.rowCountMax) async -> [StatementTotals] {
    let others = await peers.withLock { $0 }?.totals(limit: limit) ?? []
    return StatementTotals.merged(ownTotals(limit: limit) + others)
  }

  package func resetOwn(_ filter: StatementFilter) { for meter in all { meter.reset(filter) } }

  package func resetCluster(_ filter: StatementFilter) async {
    resetOwn(filter)
    await peers.withLock { $0 }?.reset(filter)
  }
}
