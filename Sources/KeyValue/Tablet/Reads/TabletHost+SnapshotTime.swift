import Keys
import Schema
import Traces

/// Asks a tablet's leader for a time at or after every acknowledged commit of some of its keys.
package struct SnapshotTimeRequest: Sendable {
  package var tablet: TabletID
  /// Sorted and disjoint.
  package var ranges: [KeyRange]
  /// Whether the leader waits for the decisions of transactions that have prepared writes in these ranges.
  package var waits: Bool

  package init(tablet: TabletID, ranges: [KeyRange], waits: Bool) {
    self.tablet = tablet
    self.ranges = ranges
    self.waits = waits
  }

  func isWithinTablet(in catalog: CatalogSnapshot) -> Bool {
    ranges.allSatisfy { catalog.map.parts(of: $0).allSatisfy { $0.tablet == tablet } }
  }
}

extension TabletDirectory {
  /// The latest of the times that this node's leaders give, or the first other answer.
  package func snapshotTime(_ requests: [SnapshotTimeRequest]) async -> TabletAnswer<HybridTime?> {
    if let time = snapshotTimeOnCallingThread(requests, from: nil) { return .done(time) }
    var latest = HybridTime.zero
    for request in requests {
      let answer = await host(of: request.tablet).snapshotTime(request)
      guard case .done(let time?) = answer else { return answer }
      latest = max(latest, time)
    }
    return .done(latest)
  }

  func snapshotTimeOnCallingThread(_ requests: [SnapshotTimeRequest], from origin: NodeID?) -> HybridTime? {
    var latest = HybridTime.zero
    for request in requests {
      guard let time = host(of: request.tablet).snapshotTimeOnCallingThread(request, from: origin) else { return nil }
      latest = max(latest, time)
    }
    return latest
  }
}

extension TabletHost {
  /// The time that a read of all the request's keys would get now. Nil where that read would have to wait.
  func snapshotTimeAtOnce(_ request: SnapshotTimeRequest) -> HybridTime? {
    guard let replica = replicas[request.tablet],
      let time = replica.leader?.readTimeAtOnce(nil, of: .ranges(request.ranges), for: nil), has(request, in: replica)
    else { return nil }
    return time
  }

  /// - Returns: nil as the value where the leader would have to wait, and the request does not allow that.
  package func snapshotTime(_ request: SnapshotTimeRequest) async -> TabletAnswer<HybridTime?> {
    if let time = snapshotTimeAtOnce(request) { return .done(time) }
    guard let replica = replicas[request.tablet] else { return absent(request.tablet) }
    if let refusal = replica.refusal(HybridTime?.self) { return refusal }
    guard request.waits else { return .done(nil) }
    // A prepared transaction may be acknowledged already, with a commit time from another tablet's clock. Transactions that
    // prepare from now on are concurrent with the statement, so a stream of them cannot starve it.
    let now = environment.clock.now()
    let span = beginSpan("snapshot", in: request.tablet)
    defer { span?.end() }
    let answer = await readTime(in: span) {
      replica.beginRead(at: now, of: .ranges(request.ranges), for: nil, token: $0)
    }
    // The statement may not need the rows of a transaction that cannot be decided.
    if case .failed = answer { return .done(nil) }
    guard case .done = answer else { return .notReady }
    // The decisions have moved the clock past their commit times.
    return has(request, in: replica) ? .done(max(environment.clock.now(), replica.appliedTime)) : .moved
  }

  /// Whether no split or merge has given any of the keys to another tablet.
  private func has(_ request: SnapshotTimeRequest, in replica: TabletReplica) -> Bool {
    !replica.hasGivenAway(.ranges(request.ranges)) && request.isWithinTablet(in: environment.catalog.current)
  }
}
