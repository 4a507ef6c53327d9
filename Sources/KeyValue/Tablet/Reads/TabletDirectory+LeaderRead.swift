import Keys
import Operations
import Runtime
import Schema
import Traces
import Values

/// Whole queries ("A query at the node" on the page of reads).
extension TabletDirectory {
  /// Runs a query now, on the calling thread.
  /// - Returns: `notReady` where it would have to wait; `failed` where it stops before it has finished a read.
  package func runAtOnce(_ request: LeaderRequest, from origin: NodeID? = nil) -> TabletAnswer<LeaderAnswer> {
    let span = hosts[0].beginSpan("query", in: request.read.tablet)
    let answer =
      if let host = hosts.first(where: \.loop.isCurrent) {
        host.onOwnLoop(with: (request, self, origin)) { $0.attempt($1.0, in: $1.1, from: $1.2) }.answer
      } else {
        NodeRows(request, in: self, replicas: [:], from: origin).run().answer
      }
    if case .done = answer { span?.end() }
    return answer
  }

  /// Runs a query. Where one of its reads has to wait, the whole query runs again afterwards. Where that happens too often, the gateway
  /// runs it at a snapshot, which new writes cannot hold up.
  package func run(_ request: LeaderRequest, from origin: NodeID? = nil) async -> TabletAnswer<LeaderAnswer> {
    let span = hosts[0].beginSpan("query", in: request.read.tablet)
    defer { span?.end() }
    var waits: [TabletID] = []
    var (mayWait, isElsewhere) = (true, false)
    while true {
      let host = host(of: request.read.tablet)
      let (answer, wait) = await host.attempt(request, in: self, from: origin)
      guard let wait else {
        span?.note(answer)
        return answer
      }
      guard mayWait else { return isElsewhere ? .failed(NodeRows.stopped) : .moved }
      waits.append(wait.tablet)
      let leads = await self.host(of: wait.tablet).prepare(wait, for: request.read.plan.relations, in: span)
      isElsewhere = !leads && wait.tablet != request.read.tablet
      mayWait =
        !isElsewhere && waits.count < Self.waitsMax && waits.count { $0 == wait.tablet } < Self.waitsPerTabletMax
    }
  }

  private static var waitsMax: Int { 11 }
  private static var waitsPerTabletMax: Int { 3 }
}

extension TabletHost {
  fileprivate func attempt(_ request: LeaderRequest, in directory: TabletDirectory, from origin: NodeID?)
    -> NodeRows.Outcome
  {
    if directory.host(of: request.read.tablet) === self {
      guard let replica = replicas[request.read.tablet] else { return (absent(request.read.tablet), nil) }
      let isLeased = origin == nil && request.transaction == nil && replica.holdsReadLease
      if !isLeased, let refusal = replica.refusal(LeaderAnswer.self) { return (refusal, nil) }
    }
    let rows = NodeRows(request, in: directory, replicas: replicas, from: origin)
    let outcome = rows.run()
    if case .done = outcome.answer {
      rows.forEachReplica { replica, selection, transaction in
        replica.origins.count(origin ?? environment.node)
        sample(selection, in: replica.id, for: transaction)
      }
      noteUse(of: rows.tabletsRead, by: request.transaction?.id.start ?? request.time)
    }
    return outcome
  }

  /// Waits until a read can be served, also on another loop.
  /// - Returns: false where the replica does not lead.
  fileprivate func prepare(_ wait: NodeRows.Wait, for relations: [RelationUse], in span: TraceSpan?) async -> Bool {
    guard let replica = replicas[wait.tablet] else { return false }
    let answer = await readTime(in: span) {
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
