import Keys
import Runtime
import Schema

/// A *tenure* is one unbroken leadership of a tablet, named by its start. While the leader has its lease, no other node serves its keys.
extension TabletHost {
  /// On any thread. Nil where only `tenure(in:over:)` can tell.
  nonisolated package func tenureOnCallingThread(in tablet: TabletID, over keys: KeySelection) -> UInt64? {
    if loop.isCurrent { return assumeIsolated { $0.tenureAtOnce(in: tablet, over: keys) } }
    guard let offer = environment.offers.offer(of: tablet), offer.end.map(keys.reaches) != true,
      environment.runtime.clock.monotonicNanoseconds() < offer.leaseEnd
    else { return nil }
    return offer.tenure
  }

  /// The tenure in which this node serves these keys now. It waits for the lease of a leader that has rested.
  package func tenure(in tablet: TabletID, over keys: KeySelection) async -> TabletAnswer<UInt64> {
    if let tenure = tenureAtOnce(in: tablet, over: keys) { return .done(tenure) }
    guard let replica = replicas[tablet] else { return absent(tablet) }
    if replica.expectsLease {
      _ = await readTime(in: nil) { replica.beginRead(at: nil, of: .ranges([]), for: nil, token: $0) }
    }
    if let refusal = replica.refusal(UInt64.self) { return refusal }
    return tenureAtOnce(in: tablet, over: keys).map(TabletAnswer.done) ?? .moved
  }

  private func tenureAtOnce(in tablet: TabletID, over keys: KeySelection) -> UInt64? {
    guard let replica = replicas[tablet], !replica.hasGivenAway(keys) else { return nil }
    return replica.servingLeader?.since
  }
}
