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
    let others = await askOthers(.openTransactions) { reader throws(CodingError) in
      try reader.readArray(minimumSize: 20) { reader throws(CodingError) in try TransactionActivity(from: &reader) }
    }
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
    let others = await askOthers(.sessions) { reader throws(CodingError) in try reader.readSessions() }
    return others.joined().sorted { $0.processID < $1.processID }
  }

  package func tell(_ messages: [ChannelMessage]) async {
    var writer = ByteWriter()
    writer.writeArray(messages) { $1.write(to: &$0) }
    let transport = router.transport
    _ = await transport.fanout.send(
      NodeService.channelMessages.rawValue, writer.bytes, on: Set(messages.map(\.topic)),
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
    _ read: @escaping @Sendable (inout ByteReader) throws(CodingError) -> Answer
  ) async -> [Answer] {
    await withTaskGroup(of: Answer?.self) { group in
      for node in services.liveNodes().sorted() where node != router.node {
        group.addTask {
          let bytes = try? await self.router.transport.call(
            service.rawValue, request, to: node, timeoutNanoseconds: Self.askTimeout)
          guard let bytes else { return nil }
          var reader = ByteReader(bytes)
          return try? read(&reader)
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

  func encoded() -> [UInt8] {
    var writer = ByteWriter()
    writer.writeVarint(UInt64(UInt32(bitPattern: processID)))
    writer.writeVarint(UInt64(signal.rawValue))
    return writer.bytes
  }

  init(processID: Int32, signal: SessionSignal) {
    self.processID = processID
    self.signal = signal
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    processID = Int32(bitPattern: try reader.readNarrow())
    guard let known = SessionSignal(rawValue: try reader.readNarrow()) else {
      throw CodingError.malformed(what: "session signal")
    }
    signal = known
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

extension TransactionActivity {
  func write(to writer: inout ByteWriter) {
    writer.write(id)
    writer.writeOptional(processID) { $0.writeVarint(UInt64(UInt32(bitPattern: $1))) }
    writer.writeVarint(UInt64(isolation.rawValue))
    writer.write(isReadOnly)
    writer.writeVarint(startMicroseconds)
    writer.writeVarint(ageMicroseconds)
    writer.writeArray(touched) { writer, tablet in
      writer.writeVarint(tablet.tablet.rawValue)
      writer.writeArray(tablet.relations.sorted { $0.key < $1.key }) { writer, relation in
        writer.writeVarint(UInt64(relation.key.rawValue))
        writer.write(relation.value)
      }
      writer.writeVarint(tablet.pendingBytes)
    }
    writer.writeOptional(wait) { writer, wait in
      writer.writeArray(wait.blockers) { $0.write($1) }
      writer.writeVarint(UInt64(wait.table.rawValue))
      writer.writeVarint(wait.sinceMicroseconds)
    }
  }

  init(from reader: inout ByteReader) throws(CodingError) {
    let id = try reader.readTransactionID()
    let processID = try reader.readOptional { reader throws(CodingError) in
      Int32(bitPattern: try reader.readNarrow())
    }
    guard let isolation = IsolationLevel(rawValue: try reader.readNarrow()) else {
      throw CodingError.malformed(what: "isolation level")
    }
    self.init(
      id: id, processID: processID, isolation: isolation, isReadOnly: try reader.readBool(),
      startMicroseconds: try reader.readVarint(), ageMicroseconds: try reader.readVarint(),
      touched: try reader.readArray(minimumSize: 3) { reader throws(CodingError) in
        let tablet = TabletID(try reader.readVarint())
        var relations: [TableID: Bool] = [:]
        for _ in 0..<(try reader.readCount(minimumSize: 2)) {
          relations[TableID(try reader.readNarrow())] = try reader.readBool()
        }
        return Touched(tablet: tablet, relations: relations, pendingBytes: try reader.readVarint())
      },
      wait: try reader.readOptional { reader throws(CodingError) in
        Wait(
          blockers: try reader.readArray(minimumSize: 17) { reader throws(CodingError) in
            try reader.readTransactionID()
          }, table: TableID(try reader.readNarrow()), sinceMicroseconds: try reader.readVarint())
      })
  }
}
