import Keys
import Raft
import Schema
import Tablet
import Testing
import Values

/// One rule of a replica in each story: requests in, answers out.
@Suite("A replica")
struct ReplicaStoryTests {
  private let group: ReplicaGroup
  private let a: ReplicaGroup.Transaction
  private let b: ReplicaGroup.Transaction

  init() throws {
    group = try ReplicaGroup()
    (a, b) = (.init(in: group), .init(in: group))
  }

  @Test("answers a write when a majority has it, and only as the leader")
  func majority() throws {
    let write = try group.increase(1)
    #expect(group[write] == "waits")
    #expect(group.result(write) == "1")
    #expect(group[try group.increase(1, at: 1)] == "notLeader")
  }

  @Test("sends an entry at once to the quickest majority, and to the other follower when the delay ends")
  func spareFollower() throws {
    group.endsDelays = false
    var receivers: [UInt64] = []
    group.loses = {
      if case .append = $0.message.body { receivers.append($0.to.raw) }
      return false
    }
    #expect(group.result(try group.increase(1)) == "1")
    #expect(receivers == [2])
    group.loses = { $0.to.raw == 2 }
    let write = try group.increase(1)
    #expect(group.result(write) == "waits")
    group.endsDelays = true
    #expect(group.result(write) == "2")
    group.endsDelays = false
    #expect(group.result(try group.increase(1)) == "3")
  }

  @Test("locks the rows of a large insert, though it takes one lock for their range")
  func rangeLock() throws {
    let load = group.write(.insert(rows: (5..<200).map { [.int8($0 * 2), .int8(7)] }, onConflict: .fail))
    let taken = group.write(.insert(rows: [[.int8(50), .int8(0)]], onConflict: .fail), in: a)
    #expect(group[group.write(.insert(rows: [[.int8(51), .int8(0)]], onConflict: .fail), in: b)] == "0")
    #expect([group.result(load), group[taken]] == ["7", "23505"])
    let next = group.write(.insert(rows: (5..<200).map { [.int8($0 * 2 + 1), .int8(7)] }, onConflict: .fail))
    #expect(group.result(next) == "waits")
  }

  @Test("refuses a commit time that is before the prepare, or far ahead of every clock")
  func impossibleTimes() throws {
    _ = try group.increase(1, in: a)
    #expect(group.result(group.step(.prepare(anchor: TabletID(2_000), lastKept: 1), of: a)) == "done")
    #expect(group.result(group.step(.resolve(commitTime: .zero), of: a)) == "XX000")
    #expect(group.result(group.step(.resolve(commitTime: .max), of: a)) == "XX000")
  }

  @Test("sends nothing while its group is idle, and serves again only with a new lease")
  func rests() throws {
    group.tick(160)
    var count = 0
    group.loses = { _ in
      count += 1
      return false
    }
    group.tick(100)
    #expect(count == 0)
    #expect(group.result(try group.increase(1)) == "notReady")
    #expect(group.result(try group.increase(1)) == "1")
  }

  @Test("stages nothing of a transaction behind its abort")
  func abortBetweenPieces() throws {
    var settings = TabletSettings()
    settings.stagedPieceBytesMax = 1
    let group = try ReplicaGroup(settings)
    _ = group.write(.insert(rows: (3...5).map { [.int8($0), .int8(0)] }, onConflict: .fail), in: a)
    let prepare = group.step(.prepare(anchor: TabletID(2_000), lastKept: 1), of: a)
    for _ in 0..<2 { group.hop() }
    _ = group.step(.abort, of: a)
    #expect(group.result(prepare) == "40001")
    #expect(group.result(group.read(try ReplicaGroup.row(5))) == "done")
  }

  @Test("spills nothing of a transaction once a piece of its prepare is in the log")
  func noSpillBetweenPieces() throws {
    var settings = TabletSettings()
    settings.stagedPieceBytesMax = 1
    settings.raft.maxUncommittedBytes = 1_000
    settings.handedOverBytesMax = 1
    settings.spilledPieceBytesMax = 1
    let group = try ReplicaGroup(settings)
    _ = group.write(.insert(rows: (3...4).map { [.int8($0), .int8(0)] }, onConflict: .fail), in: a)
    // The last piece names the participants, so the log has no room for it behind another write.
    let binding = PrepareBinding(
      id: ReplicaGroup.id(of: RequestToken(1_000)), floor: 0, participants: (1_000...2_000).map { TabletID($0) })
    let prepare = TransactionStep.prepare(anchor: TabletID(2_000), lastKept: 1, binding: binding)
    let refused = group.step(prepare, of: a)
    group.hop()
    _ = try group.increase(1)
    #expect(group.result(refused) == "notReady")
    // A hand-over spills the open transactions that are too large for it.
    group.replicas[0].handOver(to: ReplicaID(2), isFinal: false)
    group.deliver()
    #expect(group.result(group.step(prepare, of: a)) == "done")
  }

  @Test("gives up a transaction that is too large to be handed over, and no other one")
  func tooLarge() throws {
    var settings = TabletSettings()
    settings.handedOverBytesMax = 2_000
    let group = try ReplicaGroup(settings)
    _ = group.write(.insert(rows: (3...500).map { [.int8($0), .int8(0)] }, onConflict: .fail), in: a)
    _ = try group.increase(1, in: b)
    group.replicas[0].handOver(to: ReplicaID(2), isFinal: true)
    group.deliver()
    #expect([a, b].map { group.result(group.commit($0, at: 1)) } == ["40001", "done"])
  }

  @Test("runs a request once, however often and of whichever leader it is asked")
  func once() throws {
    let first = try group.increase(1)
    #expect(group.result(try group.increase(1, retrying: first)) == "1")
    let next = group.replace(leader: 0)
    #expect(group[try group.increase(1, at: next, retrying: first)] == "1")
    #expect(group.result(try group.increase(1, at: next)) == "2")
  }

  @Test("never runs a request that it has settled")
  func settled() throws {
    let lost = RequestToken(1_000)
    #expect(group.result(group.step(.settle(ReplicaGroup.id(of: lost)), of: a)) == "done")
    #expect(group[try group.increase(1, retrying: lost)] == "57014")
  }

  @Test("answers the next holder of a lock only when the commit before is applied")
  func inOrder() throws {
    #expect(group[try group.increase(1, in: a)] == "1")
    let waiting = try group.increase(1, in: b)
    _ = group.commit(a)
    #expect(group[waiting] == "waits")
    #expect(group.result(waiting) == "2")
  }

  @Test("answers every request when it steps down, and keeps no lock")
  func stepsDown() throws {
    _ = try group.increase(1, in: a)
    let (waiting, proposed) = (try group.increase(1, in: b), try group.increase(2))
    let next = group.replace(leader: 0)
    #expect([group[waiting], group[proposed]] == ["notLeader", "outcomeUnknown"])
    #expect(group[group.commit(a, at: next)] == "40001")
    #expect(group.result(try group.increase(1, at: next)) == "1")
  }

  @Test("keeps readers and writers from prepared rows until the decision, also as the next leader")
  func prepared() throws {
    _ = try group.increase(1, in: a)
    #expect(group.result(group.step(.prepare(anchor: TabletID(2_000), lastKept: 1), of: a)) == "done")
    let next = group.replace(leader: 0)
    let (read, write) = (group.read(try ReplicaGroup.row(1), at: next), try group.increase(1, at: next))
    #expect(group.result(group.read(try ReplicaGroup.row(2), at: next)) == "done")
    #expect([group[read], group[write]] == ["waits", "waits"])
    _ = group.step(.resolve(commitTime: group.clock.now()), of: a, at: next)
    #expect([group.result(read), group[write]] == ["done", "2"])
  }

  @Test("keeps no lock on a row that a statement leaves alone, if it has only waited for a commit")
  func unmatchedBehindCommit() throws {
    _ = try group.increase(1, in: a)
    #expect(group.result(group.step(.prepare(anchor: TabletID(2_000), lastKept: 1), of: a)) == "done")
    let unmatched = group.write(.delete(try ReplicaGroup.row(1), filter: .isNull(.column(1, .int8))), in: b)
    #expect(group[unmatched] == "waits")
    _ = group.step(.resolve(commitTime: group.clock.now()), of: a)
    #expect(group.result(unmatched) == "no row")
    #expect(group.result(try group.increase(1)) == "2")
  }

  @Test("brings no old value back when a resolution comes again, also at the next leader")
  func repeatedResolution() throws {
    _ = try group.increase(1, in: a)
    #expect(group.result(group.step(.prepare(anchor: TabletID(2_000), lastKept: 1), of: a)) == "done")
    let resolution = TransactionStep.resolve(commitTime: group.clock.now())
    #expect(group.result(group.step(resolution, of: a)) == "done")
    #expect(group.result(try group.increase(1)) == "2")
    #expect(group.result(group.step(resolution, of: a)) == "done")
    let next = group.replace(leader: 0)
    #expect(group.result(group.step(resolution, of: a, at: next)) == "done")
    let last = try group.increase(1, at: next)
    group.deliver()
    #expect(group[last] == "3")
  }

  @Test("refuses a late copy of a transaction's first request beside its decision, also at the next leader")
  func lateFirstRequest() throws {
    let first = try group.increase(1, in: a)
    #expect(group.result(group.commit(a, with: [TabletID(2_000)])) == "done")
    #expect(group.result(try group.increase(1, in: .init(rewinding: a), retrying: first)) == "40001")
    let next = group.replace(leader: 0)
    #expect(group.result(try group.increase(1, in: .init(rewinding: a), at: next, retrying: first)) == "40001")
    #expect(group.result(try group.increase(1, at: next)) == "2")
  }

  @Test("has no statement wait for a row outside of its snapshot, also while that time is not safe yet")
  func unseenRow() throws {
    _ = group.write(.insert(rows: [[.int8(3), .int8(0)]], onConflict: .fail), in: a)
    _ = try group.increase(2)
    let reader = ReplicaGroup.Transaction(in: group, hasSnapshot: true)
    #expect(group.result(try group.increase(3, in: reader)) == "notReady")
    #expect(group[try group.increase(3, in: reader)] == "no row")
  }

  @Test("hands writes, locks, answers and the way back to its heir, who serves at once")
  func handsOver() throws {
    _ = try group.increase(1, in: a)
    let second = try group.increase(2, in: a)
    group.replicas[0].handOver(to: ReplicaID(2), isFinal: false)
    group.deliver()
    #expect(group[try group.increase(2, in: a, at: 1, retrying: second)] == "1")
    let (one, two) = (try group.increase(1, at: 1), try group.increase(2, at: 1))
    #expect([group.result(one), group[two]] == ["waits", "waits"])
    _ = group.step(.rollBack(to: 1, through: 3), of: a, at: 1)
    #expect([group.result(one), group[two]] == ["waits", "1"])
    #expect(group.result(group.commit(a, at: 1)) == "done")
    #expect(group[one] == "2")
  }

  @Test("serves nothing after a hand-over until the log says that it failed; no later leader has the older state")
  func failedHandOver() throws {
    _ = try group.increase(1, in: a)
    group.loses = { if case .timeoutNow = $0.message.body { true } else { false } }
    group.replicas[0].handOver(to: ReplicaID(2), isFinal: false)
    group.deliver()
    #expect(group[group.step(.abort, of: a)] == "notReady")
    group.tick(15)
    #expect(group[try group.increase(1, in: a)] == "2")
    #expect(group[group.commit(a, at: group.replace(leader: 0))] == "40001")
  }
}
