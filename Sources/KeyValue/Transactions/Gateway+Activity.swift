import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport

/// Who holds, who waits, and what runs, over all nodes. Each node's gateway knows its own transactions and each node's
/// SQL front its own sessions, so that these are questions to all live nodes at the same time.
extension Gateway {
  package func openTransactions() async -> [TransactionActivity] {
    let others = await askOthers(.openTransactions) { try [TransactionActivity](decodingStartOf: $0, minimumSize: 20) }
    let all = await ownAndStrandedTransactions() + others.joined()
    // Its gateway knows most of a transaction. Without that, each leader knows of its own tablet.
    return Dictionary(grouping: all, by: \.id).sorted { $0.key < $1.key }.map { _, reports in
      if let own = reports.first(where: { $0.processID != nil }) { return own }
      var joined = reports[0]
      joined.touched = reports.flatMap(\.touched).sorted { $0.tablet < $1.tablet }
      return joined
    }
  }

  func ownAndStrandedTransactions() async -> [TransactionActivity] {
    let wall = router.runtime.clock.wallMicroseconds()
    return ownTransactions() + (await router.tablets.strandedTransactions()).map { $0.activity(wallMicroseconds: wall) }
  }

  package func ownTransactions() -> [TransactionActivity] {
    let wall = router.runtime.clock.wallMicroseconds()
    return transactions.all.filter { $0.borrowing == nil }.map { $0.activity(wallMicroseconds: wall) }
  }

  package func otherSessions() async -> [SessionStatus] {
    let others = await askOthers(.sessions) { try SessionList(decodingStartOf: $0).sessions }
    return others.joined().sorted { $0.processID < $1.processID }
  }

  package func tell(_ messages: [ChannelMessage]) async {
    let transport = router.transport
    _ = await transport.fanout.send(
      NodeService.channelMessages.rawValue, messages.encoded(), on: Set(messages.map(\.topic)),
      to: transport.peerStatus().keys.sorted())
  }

  /// - Parameter handler: has to end the listeners of those messages.
  package func onMissedMessages(_ handler: @escaping @Sendable (MissedMessages) -> Void) {
    router.transport.fanout.onGap(in: NodeService.channelMessages.rawValue) { gap in
      handler(MissedMessages { gap.affects(ChannelMessage.topic(of: $0, in: $1), since: $2) })
    }
  }

  package func signal(_ signal: SessionSignal, to processID: Int32) async -> Bool {
    let node = ProcessID.node(of: processID)
    guard node != router.node, services.liveNodes().contains(node) else { return false }
    let request = SignalRequest(processID: processID, signal: signal)
    let answer = try? await router.transport.call(
      NodeService.signalSession.rawValue, request.encoded(), to: node, timeoutNanoseconds: Self.askTimeout)
    return answer == [1]
  }

  private static var askTimeout: UInt64 { 1_000_000_000 }

  /// Asks every other live node, at the same time; those that do not answer in time are left out.
  package func askOthers<Answer: Sendable>(
    _ service: NodeService, _ request: [UInt8] = [],
    _ decode: @escaping @Sendable ([UInt8]) throws -> Answer
  ) async -> [Answer] {
    await withTaskGroup(of: Answer?.self) { group in
      for node in services.liveNodes().sorted() where node != router.node {
        group.addTask {
          let bytes = try? await self.router.transport.call(
            service.rawValue, request, to: node, timeoutNanoseconds: Self.askTimeout)
          return bytes.flatMap { try? decode($0) }
        }
      }
      var answers: [Answer] = []
      for await case let answer? in group { answers.append(answer) }
      return answers
    }
  }
}

/// A signal for a session, on its way to the session's node.
package struct SignalRequest: Hashable, Sendable {
  package var processID: Int32
  package var signal: SessionSignal
}

extension SignalRequest: Record {
  package static var blank: Self { Self(processID: 0, signal: .cancel) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.bitPattern(&processID)
    try coder.byte(&signal)
  }
}

extension GatewayTransaction {
  /// What it does right now.
  func activity(wallMicroseconds wall: UInt64) -> TransactionActivity {
    let now = router.now
    func microseconds(since past: UInt64) -> UInt64 { (now - min(now, past)) / 1000 }
    let waits = currentWaits
    return state.withLock { state in
      let uses = state.relations
      let touched = state.participants.all.map { participant in
        var relations: [TableID: Bool] = [:]
        for (relation, writes) in participant.relations {
          relations[relation] = uses.writesRows(of: relation).map { writes && $0 }
        }
        return TransactionActivity.Touched(
          tablet: participant.tablet.id, relations: relations, pendingBytes: UInt64(participant.pendingBytes))
      }
      let wait = waits.last.map { wait in
        TransactionActivity.Wait(
          blockers: Set(waits.flatMap(\.report.blockers)).sorted(), table: wait.report.table,
          sinceMicroseconds: wall &- microseconds(since: wait.since))
      }
      let age = microseconds(since: started)
      return TransactionActivity(
        id: id, processID: options.processID, isolation: options.isolation, isReadOnly: options.isReadOnly,
        startMicroseconds: wall &- age, ageMicroseconds: age, touched: touched, wait: wait)
    }
  }
}

extension TransactionActivity: Record {
  package static var blank: Self {
    Self(
      id: TransactionID(start: .zero, client: 0, gateway: NodeID(0)), processID: nil, isolation: .readCommitted,
      isReadOnly: false, startMicroseconds: 0, ageMicroseconds: 0, touched: [], wait: nil)
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.optional(&processID, blank: 0) { coder, id throws(CodingError) in try coder.bitPattern(&id) }
    try coder.byte(&isolation)
    try coder.field(&isReadOnly)
    try coder.field(&startMicroseconds)
    try coder.field(&ageMicroseconds)
    try coder.field(&touched, minimumSize: 3)
    try coder.field(&wait)
  }
}

extension TransactionActivity.Touched: Record {
  package static var blank: Self { Self(tablet: TabletID(0), relations: [:], pendingBytes: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.field(&relations)
    try coder.field(&pendingBytes)
  }
}

extension TransactionActivity.Wait: Record {
  package static var blank: Self { Self(blockers: [], table: TableID(0), sinceMicroseconds: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&blockers, minimumSize: 17)
    try coder.field(&table)
    try coder.field(&sinceMicroseconds)
  }
}
