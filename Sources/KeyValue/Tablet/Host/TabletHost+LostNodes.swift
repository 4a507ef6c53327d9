import Keys
import Runtime

extension TabletHost {
  func connected(to node: NodeID) {
    if isStopped { return }
    rest.connected.insert(node)
    for id in replicas.keys.sorted() { replicas[id]?.wakeIfLeading(node) }
  }

  /// The connection to a node broke, as it does at once when the node's process ends: what waits for that node is told
  /// sooner than its silence would tell it.
  ///
  /// Nothing relies on the node being gone. If it is alive, it keeps what it leads, and a heartbeat saves its transactions.
  func disconnected(from node: NodeID) {
    if isStopped { return }
    rest.connected.remove(node)
    for id in replicas.keys.sorted() { replicas[id]?.disconnected(from: node) }
    let lastWord = environment.runtime.clock.monotonicNanoseconds() + Self.lastWordNanoseconds
    loop.schedule(after: environment.settings.lostGatewayNanoseconds) { [weak self] in
      self?.assumeIsolated { $0.expireTransactions(of: node, silentSince: lastWord) }
    }
  }

  /// Requests that the node had sent before may be read later than the end of this connection, which is another one.
  private static var lastWordNanoseconds: UInt64 { 100_000_000 }

  private func expireTransactions(of gateway: NodeID, silentSince lastWord: UInt64) {
    if isStopped { return }
    for id in replicas.keys.sorted() {
      guard let replica = replicas[id], let leader = replica.leader, !leader.transactions.isEmpty else { continue }
      for (id, transaction) in leader.transactions where id.gateway == gateway && transaction.lastHeard < lastWord {
        transaction.lastHeard = 0
      }
      replica.servingLeader?.expireTransactions()
    }
  }
}
