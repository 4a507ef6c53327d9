import Keys
import Operations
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
    var leased: HybridTime?
    for id in ranges.keys.filter(catalog.isGlobal).sorted() {
      guard let time = await router.tablets.host(of: id).leasedTime(of: ranges[id] ?? [], in: id) else { continue }
      leased = time
      ranges[id] = nil
    }
    if let leased, ranges.isEmpty { return leased }
    // In a small cluster of one region a round of clocks is cheaper than several leaders, or than waiting for a decision.
    let isWide =
      catalog.nodes.count > Self.smallClusterMax
      || !catalog.nodes.keys.allSatisfy { catalog.isInRegion(of: router.node, $0) }
      || router.runtime.faults.perturb("ask the leaders for a snapshot, as across regions")
    guard ranges.count <= Self.leadersMax else { return try await snapshotTime() }
    let requests = ranges.sorted { $0.key < $1.key }.map {
      SnapshotTimeRequest(tablet: $0.key, ranges: $0.value, waits: isWide)
    }
    let shares = shares(of: requests, in: catalog)
    guard isWide || shares.count <= 1 else { return try await snapshotTime() }
    if let time = await latestTime(answering: shares, in: catalog) { return max(time, leased ?? .zero) }
    router.runtime.faults.probe("a leader has no time for a snapshot")
    return try await snapshotTime()
  }

  private static var leadersMax: Int { 1_000 }
  private static var smallClusterMax: Int { 3 }

  /// The statement may never read the tablet whose leader is silent, or the rows of an undecided transaction.
  private static var leaderTimeoutNanoseconds: UInt64 { 500_000_000 }

  /// The requests by the node that is taken to lead their tablets. One message asks for all of a share.
  private func shares(of requests: [SnapshotTimeRequest], in catalog: CatalogSnapshot) -> [[SnapshotTimeRequest]] {
    guard requests.count > 1 else { return requests.map { [$0] } }
    return Dictionary(grouping: requests) { likelyLeader(of: $0.tablet, in: catalog) }.values
      .sorted { $0[0].tablet < $1[0].tablet }
  }

  private func likelyLeader(of tablet: TabletID, in catalog: CatalogSnapshot) -> NodeID? {
    router.knownLeader(of: tablet) ?? catalog.tablets[tablet]?.replicas.first?.node
  }

  /// Nil unless every leader gives a time.
  private func latestTime(answering shares: [[SnapshotTimeRequest]], in catalog: CatalogSnapshot) async -> HybridTime? {
    guard shares.count > 1 else {
      return if let share = shares.first { await time(answeringAll: share, in: catalog) } else { nil }
    }
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    return await withTaskGroup(of: HybridTime?.self) { group in
      for share in shares { group.addTask { await self.time(answeringAll: share, in: catalog) } }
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

  private func time(answeringAll share: [SnapshotTimeRequest], in catalog: CatalogSnapshot) async -> HybridTime? {
    guard share.count > 1, let node = likelyLeader(of: share[0].tablet, in: catalog) else {
      return await time(answering: share[0], in: catalog)
    }
    let attempt: Router.Attempt<HybridTime?> =
      if node == router.node {
        .answer(await router.tablets.snapshotTime(share))
      } else {
        await router.remote(
          node, .snapshotTime, share.flatMap { $0.encoded() }, timeout: Self.leaderTimeoutNanoseconds
        ) { try SnapshotTimeRequest.answer(decoding: $0) }
      }
    switch attempt {
    case .answer(.done(let time)): return time
    // The router finds each leader, and remembers it for the next statement.
    case .answer: return await latestTime(answering: share.map { [$0] }, in: catalog)
    case .lost: return nil
    }
  }

  private func time(answering request: SnapshotTimeRequest, in catalog: CatalogSnapshot) async -> HybridTime? {
    let router = router
    if let time = router.tablets.host(of: request.tablet).snapshotTimeOnCallingThread(request) { return time }
    let answer: TabletAnswer<HybridTime?>? = try? await router.ask(
      request.tablet, members: catalog.tablets[request.tablet]?.members ?? [],
      deadline: Deadline(nanoseconds: router.now + Self.leaderTimeoutNanoseconds)
    ) { node, timeout in
      if node == router.node { return .answer(await router.tablets.host(of: request.tablet).snapshotTime(request)) }
      return await router.remote(node, .snapshotTime, request.encoded(), timeout: timeout) {
        try SnapshotTimeRequest.answer(decoding: $0)
      }
    }
    return if case .done(let time)? = answer { time } else { nil }
  }
}
