import Coding
import Keys
import Operations
import Raft
import Runtime
import Schema
import Traces

// Reads of the past, which need no leader. Why this is safe stands on the module's page.

extension TabletHost {
  /// Serves one batch of a read as of a past time, whether this node's replica leads or not. Whoever asks goes to the leader
  /// where this replica has not heard enough.
  package func readPast(_ request: ReadRequest) async -> TabletAnswer<ReadAnswer> {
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

  func askClosedTime(for replica: TabletReplica) {
    guard let leader = replica.leaderNode, leader != environment.node else { return }
    replica.closedTimes.isAsking = true
    let tablet = replica.id
    loop.spawn {
      var writer = ByteWriter()
      writer.writeVarint(tablet.rawValue)
      let bytes = try? await self.environment.call(leader, .closedTime, writer.bytes, Self.closedTimePatience)
      await self.heard(bytes.flatMap { try? TabletAnswer(decoding: $0, Served.init(from:)) }, of: tablet)
    }
  }

  private func heard(_ answer: TabletAnswer<Served>?, of tablet: TabletID) {
    guard let replica = replicas[tablet] else { return }
    replica.closedTimes.isAsking = false
    if case .done(let closed)? = answer { replica.closedTimes.heard(closed) }
  }

  private static var closedTimePatience: UInt64 { 2_000_000_000 }
}
