import Keys
import Schema
import Values

/// Whole queries ("A query at the node" on the page of reads).
extension TabletDirectory {
  /// Runs a query now, on the calling thread.
  /// - Returns: `notReady` where it would have to wait; `failed` for any error of the query.
  package func runAtOnce(_ request: LeaderRequest, from origin: NodeID? = nil) -> TabletAnswer<LeaderAnswer> {
    guard let host = hosts.first(where: \.loop.isCurrent) else {
      return NodeRows(request, in: self, replicas: [:], from: origin).run().answer
    }
    return host.assumeIsolated { $0.attempt(request, in: self, from: origin) }.answer
  }

  /// Runs a query. Where one of its reads has to wait, the whole query runs again afterwards.
  /// - Returns: `moved` where that happens too often. The gateway then reads at a snapshot, which new writes cannot hold up.
  package func run(_ request: LeaderRequest, from origin: NodeID? = nil) async -> TabletAnswer<LeaderAnswer> {
    var waits: [TabletID: Int] = [:]
    for _ in 0..<Self.attemptsMax {
      let (answer, wait) = await host(of: request.read.tablet).attempt(request, in: self, from: origin)
      guard let wait else { return answer }
      waits[wait.tablet, default: 0] += 1
      if waits[wait.tablet] == Self.waitsPerTabletMax { break }
      let leads = await host(of: wait.tablet).prepare(wait, for: request.read.plan.relations)
      if !leads, wait.tablet != request.read.tablet { return .failed(NodeRows.stopped) }
    }
    return .moved
  }

  private static var attemptsMax: Int { 12 }
  private static var waitsPerTabletMax: Int { 3 }
}

extension TabletHost {
  fileprivate func attempt(_ request: LeaderRequest, in directory: TabletDirectory, from origin: NodeID?)
    -> NodeRows.Outcome
  {
    if directory.host(of: request.read.tablet) === self {
      guard let replica = replicas[request.read.tablet] else { return (absent(request.read.tablet), nil) }
      if let refusal = replica.refusal(LeaderAnswer.self) { return (refusal, nil) }
    }
    let rows = NodeRows(request, in: directory, replicas: replicas, from: origin)
    let outcome = rows.run()
    if case .done = outcome.answer {
      for (replica, part) in rows.replicasRead {
        replica.origins.count(origin ?? environment.node)
        sampleKeys(of: part)
      }
      noteUse(of: rows.tabletsRead, by: request.transaction?.id.start ?? request.time)
    }
    return outcome
  }

  /// Waits until a read can be served, also on another loop.
  /// - Returns: false where the replica does not lead.
  fileprivate func prepare(_ wait: NodeRows.Wait, for relations: [RelationUse]) async -> Bool {
    guard let replica = replicas[wait.tablet] else { return false }
    let answer = await readTime {
      replica.beginRead(at: wait.time, of: wait.selection, for: wait.transaction, token: $0)
    }
    guard replica.leader != nil else { return false }
    if case .done = answer, environment.runtime.loops.count > 1 {
      // An offer has the relations that the leader has served.
      let catalog = environment.catalog.current
      for use in relations { _ = catalog.table(use.table, version: use.version).flatMap(replica.held) }
      replica.publishReadOffer()
    }
    return true
  }
}
