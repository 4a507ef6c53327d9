import Keys
import Schema
import Tablet
import Testing

/// The rules of I-BOUND that one tablet keeps.
@Suite("A binding prepare")
struct BindingPrepareTests {
  private let group: ReplicaGroup
  private let transaction: ReplicaGroup.Transaction
  private let other = TabletID(2_000)
  private let request = RequestID(client: 9, sequence: 1)

  init() throws {
    group = try ReplicaGroup()
    transaction = .init(in: group)
    _ = try group.increase(1, in: transaction)
  }

  private func prepare(anchor: TabletID, at replica: Int = 0) -> RequestToken {
    let binding = PrepareBinding(id: request, floor: 0, participants: [ReplicaGroup.tablet, other])
    return group.step(.prepare(anchor: anchor, lastKept: 1, binding: binding), of: transaction, at: replica)
  }

  private func prepared(anchor: TabletID) throws -> HybridTime {
    let time: HybridTime? = if case .time(let time) = group.value(of: prepare(anchor: anchor)) { time } else { nil }
    return try #require(time)
  }

  private func ask(_ step: TransactionStep, at replica: Int = 0) -> TransactionAnswer? {
    group.value(of: group.step(step, of: transaction, at: replica))
  }

  @Test("is refused once the anchor has heard that there is none")
  func lateBehindInquiry() {
    #expect(ask(.inquire) == .prepareState(.never))
    #expect(group.result(prepare(anchor: other)) == "40001")
  }

  @Test("is neither denied nor settled while it is on its way through the log")
  func inFlight() {
    let first = prepare(anchor: other)
    let (inquiry, settlement) = (group.step(.inquire, of: transaction), group.step(.settle(request), of: transaction))
    #expect(group[settlement] == "notReady")
    #expect(group.value(of: inquiry) == .prepareState(.unknown))
    #expect(group.result(first) == "done")
  }

  @Test("is refused once it is settled")
  func lateBehindSettlement() {
    #expect(ask(.settle(request)) == .settled(hasRun: false))
    #expect(group.result(prepare(anchor: other)) == "40001")
  }

  @Test("leaves a decision and its answer behind when it is resolved, also for the next leader")
  func resolved() throws {
    let time = try prepared(anchor: other)
    #expect(ask(.inquire) == .prepareState(.bound(time)))
    let commitTime = group.clock.now()
    #expect(ask(.resolve(commitTime: commitTime)) == .done)
    let next = group.replace(leader: 0)
    #expect(ask(.inquire, at: next) == .prepareState(.committed(commitTime)))
    #expect(ask(.forget([transaction.id]), at: next) == .done)
    #expect(group.value(of: prepare(anchor: other, at: next)) == .time(time))
  }

  @Test("keeps its transaction pending at the anchor's next leader, until the log has dropped it")
  func atAnchor() throws {
    _ = try prepared(anchor: ReplicaGroup.tablet)
    let next = group.replace(leader: 0)
    #expect(ask(.status, at: next) == .status(.pending))
    #expect(ask(.abort, at: next) == .done)
    #expect(ask(.status, at: next) == .status(.aborted))
  }

  @Test("commits by recovery where all have one, at the latest of their times")
  func recoveryRule() {
    let (early, late) = (HybridTime(rawValue: 10), HybridTime(rawValue: 20))
    #expect(TransactionStatus(recovering: [.bound(early), .bound(late)]) == .committed(late))
    #expect(TransactionStatus(recovering: [.bound(early), .unknown, .committed(late)]) == .committed(late))
    #expect(TransactionStatus(recovering: [.bound(early), .unknown]) == .pending)
    #expect(TransactionStatus(recovering: [.bound(early), .unknown, .never]) == .aborted)
  }
}
