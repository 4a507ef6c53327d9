import Keys
import Runtime

extension TabletHost {
  /// Has every leader here begin a hand-over to the voter that has most of its log.
  package func beginHandOvers() {
    for id in replicas.keys.sorted() {
      guard let leader = replicas[id]?.leader else { continue }
      if leader.handOver == nil, let heir = leader.likelyHeir { leader.beginHandOver(to: heir, isFinal: true) }
      leader.handOver?.isLeaving = isLeaving
    }
  }

  /// Gives away what this node leads, and its read leases, before it stops.
  package func handOverAll() async {
    isLeaving = true
    await returnReadLeases()
    let (clock, settings) = (environment.runtime.clock, environment.settings)
    let began = clock.monotonicNanoseconds()
    var drained = began
    // The heirs may be stopping, too.
    while !isStopped, clock.monotonicNanoseconds() < drained + settings.heirTimeoutNanoseconds {
      beginHandOvers()
      let phases = replicas.values.compactMap { $0.leader?.handOver?.phase }
      if phases.isEmpty { return }
      if phases.contains(where: { $0 != .offered }) {
        drained = min(clock.monotonicNanoseconds(), began + settings.drainNanoseconds)
      }
      await loop.sleep(nanoseconds: 2_000_000)
    }
  }
}
