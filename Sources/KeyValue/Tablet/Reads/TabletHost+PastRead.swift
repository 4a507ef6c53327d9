import Coding
import Keys
import Operations
import PlacementRules
import Raft
import Runtime
import Schema
import Traces

// Reads of the past, which need no leader. Why this is safe stands on the module's page.

extension TabletHost {
  /// Serves one batch of a read as of a past time, whether this node's replica leads or not. Whoever asks goes to the leader
  /// where this replica has not heard enough.
  package func readPast(_ request: ReadRequest) async -> TabletAnswer<ReadAnswer> {
    if let answer = await readLeased(request) { return answer }
    guard let replica = replicas[request.tablet] else { return absent(request.tablet) }
    guard !replica.leads, let time = request.time else { return await read(request) }
    let span = beginSpan("read", in: request.tablet, table: request.read.table)
    defer { span?.end() }
    if replica.closedTimes.isDue(for: time, now: environment.clock.latest()) { askClosedTime(for: replica) }
    guard let closed = replica.closedTimes.closed(at: time, applied: replica.raft.appliedIndex),
      let known = environment.catalog.current.readableRelation(
        request.read.table, version: request.read.schemaVersion),
      let held = replica.held(known.relation),
      // The catalog may have a split that this replica has not applied. A scan would end at the cut without saying so.
      let end = environment.catalog.current.tablets[replica.id]?.upper, !request.read.selection.reaches(end)
    else { return .notReady }
    replica.servedLast = max(replica.servedLast, closed)
    replica.probe("a follower serves a read")
    return await serve(request, of: known, held, at: time, by: replica)
  }

  /// A time at or before which nothing is written any more, and behind which index of the log that is so: for followers.
  package func closedTime(of tablet: TabletID) async -> TabletAnswer<Served> {
    guard let replica = replicas[tablet] else { return absent(tablet) }
    let begun = await readTime {
      replica.beginRead(at: nil, of: .points([]), for: nil, token: $0)
    }
    // More may be applied by now; what is behind that is later still.
    return begun.map { Served(time: $0, applied: replica.raft.appliedIndex) }
  }

  /// Has the leaders that are awake close a time, which their messages then carry.
  func closeTimes(among tablets: [TabletID]) {
    let catalog = environment.catalog.current
    for id in tablets {
      // The successor of a merge still gets old versions until it has its keys.
      guard let replica = replicas[id], !replica.isResting, let leader = replica.leader,
        replica.obstacle(Void.self) == nil, let time = leader.unwrittenTime(wanted: nil),
        let tablet = catalog.tablets[id], tablet.lower != tablet.upper
      else { continue }
      let closed = Served(time: time, applied: replica.raft.appliedIndex)
      replica.servedLast = max(replica.servedLast, closed)
      replica.closedTimes.heard(closed, applied: closed.applied)
    }
  }

  /// An idle leader closes no times. Read replicas in other regions ask for one, the oldest first, so that they can serve once the
  /// leader's region is lost.
  func refreshDistantReaders() {
    let catalog = environment.catalog.current
    guard catalog.tablespaces.values.contains(where: { $0.rule.readers != nil }) else { return }
    let region = catalog.nodes[environment.node]?.place.wholeRegion
    let readers = replicas.values.filter { replica in
      guard !replica.closedTimes.isAsking, !replica.holdsReadLease, let leader = replica.leaderNode,
        let tablet = catalog.tablets[replica.id]
      else { return false }
      return tablet.lower != tablet.upper && catalog.nodes[leader]?.place.wholeRegion != region
        && tablet.replicas.contains { $0.node == environment.node && $0.isReader }
    }
    let oldest = readers.sorted { ($0.closedTimes.newest.time, $0.id) < ($1.closedTimes.newest.time, $1.id) }
    for replica in oldest.prefix(Self.refreshedReadersMax) { askClosedTime(for: replica) }
  }

  private static var refreshedReadersMax: Int { 64 }

  func askClosedTime(for replica: TabletReplica) {
    guard let leader = replica.leaderNode, leader != environment.node else { return }
    replica.closedTimes.isAsking = true
    let tablet = replica.id
    loop.spawn {
      var writer = ByteWriter()
      writer.writeVarint(tablet.rawValue)
      let bytes = try? await self.environment.call(leader, .closedTime, writer.bytes, Self.closedTimeTimeout)
      await self.heard(bytes.flatMap { try? TabletAnswer(decoding: $0, Served.init(from:)) }, of: tablet)
    }
  }

  private func heard(_ answer: TabletAnswer<Served>?, of tablet: TabletID) {
    guard let replica = replicas[tablet] else { return }
    replica.closedTimes.isAsking = false
    if case .done(let closed)? = answer { replica.closedTimes.heard(closed, applied: replica.raft.appliedIndex) }
  }

  private static var closedTimeTimeout: UInt64 { 2_000_000_000 }
}
