import Keys
import Runtime
import Schema
import Tablet
import Values

/// Snapshots that are right for some keys only, from the leaders of these keys (see "Snapshots" on the module's page).
extension Gateway {
  /// A time at or after every commit of these keys that was acknowledged before this call.
  /// - Parameter scope: sorted and disjoint.
  func snapshotTime(of scope: [KeyRange]) async throws(SQLError) -> HybridTime {
    let catalog = catalog
    var ranges: [TabletID: [KeyRange]] = [:]
    for range in scope {
      for part in catalog.map.parts(of: range) { ranges[part.tablet, default: []].append(part.range) }
    }
    // Within a region one round of clocks is cheaper than several leaders, or than waiting for a decision.
    let isWide =
      !catalog.nodes.keys.allSatisfy { catalog.isInRegion(of: router.node, $0) }
      || router.runtime.faults.perturb("ask the leaders for a snapshot, as across regions")
    guard ranges.count <= (isWide ? Self.leadersMax : 1) else { return try await snapshotTime() }
    let requests = ranges.sorted { $0.key < $1.key }.map {
      SnapshotTimeRequest(tablet: $0.key, ranges: $0.value, waits: isWide)
    }
    if let time = await latestTime(answering: requests, in: catalog) { return time }
    router.runtime.faults.probe("a leader has no time for a snapshot")
    return try await snapshotTime()
  }

  private static var leadersMax: Int { 1_000 }

  /// The statement may never read the tablet whose leader is silent, or the rows of an undecided transaction.
  private static var leaderPatienceNanoseconds: UInt64 { 500_000_000 }

  /// Nil unless every leader gives a time.
  private func latestTime(answering requests: [SnapshotTimeRequest], in catalog: CatalogSnapshot) async -> HybridTime? {
    guard requests.count > 1 else {
      return if let request = requests.first { await time(answering: request, in: catalog) } else { nil }
    }
    return await withTaskGroup(of: HybridTime?.self) { group in
      for request in requests { group.addTask { await self.time(answering: request, in: catalog) } }
      var latest = HybridTime.zero
      for await time in group {
        guard let time else {
          group.cancelAll()
          return nil
        }
        latest = max(latest, time)
      }
      return latest
    }
  }

  private func time(answering request: SnapshotTimeRequest, in catalog: CatalogSnapshot) async -> HybridTime? {
    let router = router
    if let time = router.tablets.host(of: request.tablet).snapshotTimeOnCallingThread(request) { return time }
    let answer: TabletAnswer<HybridTime?>? = try? await router.ask(
      request.tablet, members: catalog.tablets[request.tablet]?.members ?? [],
      deadline: Deadline(nanoseconds: router.now + Self.leaderPatienceNanoseconds)
    ) { node, timeout in
      if node == router.node { return .answer(await router.tablets.host(of: request.tablet).snapshotTime(request)) }
      return await router.remote(node, .snapshotTime, request.encoded(), timeout: timeout) {
        try SnapshotTimeRequest.answer(decoding: $0)
      }
    }
    return if case .done(let time)? = answer { time } else { nil }
  }
}

extension KeySelection {
  /// One range with all of its keys; nil where it has none.
  var hull: KeyRange? {
    switch self {
    case .points(let keys): keys.last.map { KeyRange(lower: keys[0], upper: $0 + [0]) }
    case .ranges(let ranges): ranges.last.map { KeyRange(lower: ranges[0].lower, upper: $0.upper) }
    }
  }
}
