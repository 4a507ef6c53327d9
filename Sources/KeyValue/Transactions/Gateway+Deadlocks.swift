import Coding
import Keys
import Mutants
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport
import Values

extension Gateway {
  /// Leaders here or elsewhere say who waits for whom; each waiting transaction's own gateway starts the probes.
  package func report(_ reports: [WaitReport]) {
    var byGateway: [NodeID: [WaitReport]] = [:]
    for report in reports { byGateway[report.waiting.gateway, default: []].append(report) }
    for (node, share) in byGateway.sorted(by: { $0.key < $1.key }) {
      if node == router.node {
        for report in share { begin(probesOf: report) }
      } else {
        send(.waitReports, share.encoded(), to: node)
      }
    }
  }

  private func begin(probesOf report: WaitReport) {
    guard let transaction = transactions[report.waiting], transaction.waits(for: report) else { return }
    let now = router.now
    if transaction.state.withLock({ $0.queue.isFresh(now: now) }) { return }
    for holder in report.holders where holder != report.waiting {
      forward(DeadlockProbe(path: [report.waiting], target: holder))
    }
  }

  private func forward(_ probe: DeadlockProbe) {
    if probe.target.gateway == router.node { return arrived(probe) }
    send(.deadlockProbe, probe.encoded(), to: probe.target.gateway)
  }

  private func arrived(_ probe: DeadlockProbe) {
    guard let target = transactions[probe.target], transactions.isNew(probe, now: router.now) else { return }
    // Advisory locks have transactions of their own. Each holds while its session waits in another one.
    let now = router.now
    let blocked = transactions.ofSession(of: target).filter { waiting in
      !waiting.blockers.isEmpty && !waiting.state.withLock { $0.queue.stops(probeAlong: probe.path, now: now) }
    }
    let steps = blocked.flatMap { waiting in
      let path = waiting.id == probe.target ? probe.path : probe.path + [probe.target]
      return DeadlockProbe(path: path, target: waiting.id).step(blockers: waiting.blockers)
    }
    for step in steps {
      switch step {
      case .forward(let next): forward(next)
      case .found(let youngest, let cycle):
        // A session can replay an ordinary transaction, and a migration's tool would have to be run again.
        let victim = Set(cycle).subtracting(catalog.owners).max() ?? youngest
        if victim.gateway == router.node {
          sacrifice(victim, cycle)
        } else {
          send(.deadlockVictim, CodedPair(victim, cycle).encoded(), to: victim.gateway)
        }
      }
    }
  }

  private func sacrifice(_ victim: TransactionID, _ cycle: [TransactionID]) {
    // It may wait for others by now.
    let waiting = transactions[victim].map { transactions.ofSession(of: $0) }?.first { transaction in
      cycle.firstIndex(of: transaction.id).map { transaction.blockers.contains(cycle[($0 + 1) % cycle.count]) } ?? false
    }
    guard let transaction = waiting else { return }
    router.runtime.faults.probe("a deadlock is broken")
    let waits = zip(cycle, cycle.dropFirst() + cycle.prefix(1)).map { "Transaction \($0) waits for transaction \($1)." }
    var error = SQLError(.deadlockDetected, "deadlock detected", hint: "Run the transaction again.")
    error.detail = waits.joined(separator: "\n")
    if !transaction.changesSchema, !catalog.owners.isDisjoint(with: cycle) { error = error.with(.changedTable) }
    transaction.interrupt(error)
  }

  private func send(_ service: NodeService, _ bytes: [UInt8], to node: NodeID) {
    router.loop.spawn {
      _ = try? await self.router.transport.call(
        service.rawValue, bytes, to: node, timeoutNanoseconds: 1_000_000_000)
    }
  }

  // MARK: Answering other nodes

  /// Serves what other nodes' tablets and gateways ask for transactions' sake.
  package func serve() {
    let transport = router.transport
    let loop = router.loop
    serveLeaderReads()
    parts.serve(through: self)
    homes.serve(through: self)
    serveSequences()
    serveNotificationTurns()
    // The frame of the answer has this node's clock.
    transport.handle(NodeService.clock.rawValue, on: loop) { _, _, _ in [] }
    transport.handle(NodeService.heartbeat.rawValue, on: loop) { _, bytes, _ in
      try await TransactionHeartbeat(decodingStartOf: bytes).deliver(to: self.router.tablets)
      return []
    }
    transport.handle(NodeService.keepsLocks.rawValue, on: loop) { _, bytes, _ in
      [self.keepsLocks(try TransactionID(decodingStartOf: bytes)) ? 1 : 0]
    }
    transport.handle(NodeService.openTransactions.rawValue, on: loop) { _, _, _ in
      await self.ownAndStrandedTransactions().encoded()
    }
    transport.handle(NodeService.historyHolds.rawValue, on: loop) { _, _, _ in self.encodedHolds() }
    transport.handle(NodeService.tableUsers.rawValue, on: loop) { _, bytes, _ in
      self.ownUsers(try TableUsersRequest(decodingStartOf: bytes)).encoded()
    }
    transport.handle(NodeService.relationSizes.rawValue, on: loop) { _, _, _ in await self.encodedRelationSizes() }
    transport.handle(NodeService.waitReports.rawValue, on: loop) { _, bytes, _ in
      for report in try [WaitReport](decodingStartOf: bytes) { self.begin(probesOf: report) }
      return []
    }
    transport.handle(NodeService.deadlockProbe.rawValue, on: loop) { _, bytes, _ in
      self.arrived(try DeadlockProbe(decodingStartOf: bytes))
      return []
    }
    transport.handle(NodeService.deadlockVictim.rawValue, on: loop) { _, bytes, _ in
      let deadlock = try CodedPair<TransactionID, [TransactionID]>(decodingStartOf: bytes)
      self.sacrifice(deadlock.first, deadlock.second)
      return []
    }
  }

  /// What the tablets of this node need of it.
  package var peerServices: TransactionPeers.Services {
    TransactionPeers.Services(
      status: { transaction, anchor in
        if anchor == .ofGateway { return await self.status(ofKeeper: transaction) }
        switch await self.step(.status, of: transaction, in: anchor) {
        case .done(.status(let status)): return status
        // It was taken away when all its decisions had been brought to everybody: there was none for this one.
        case .unknownTablet where self.services.wasRemoved(anchor): return .aborted
        default: return nil
        }
      },
      inquire: { transaction, participant in
        switch await self.step(.inquire, of: transaction, in: participant) {
        case .done(.prepareState(let state)): return state
        // A prepare or a decision would have kept it from being taken away.
        case .unknownTablet where self.services.wasRemoved(participant): return .never
        default: return .unknown
        }
      },
      resolve: { await self.resolve($0) },
      report: { self.report($0) },
      change: { change in
        let soon = Deadline(nanoseconds: self.router.now &+ 5_000_000_000)
        return (try? await self.change(change, deadline: soon)) != nil
      },
      ask: { tablet, step in
        let nobody = TransactionID(start: .zero, client: self.router.ids.client, gateway: self.router.node)
        guard case .done(let answer) = await self.step(step, of: nobody, in: tablet, timeout: 2_000_000_000) else {
          return nil
        }
        return answer
      },
      loss: { tablet, waited in
        let lost = self.router.lostRegions(askedSince: self.router.now - waited)
        return self.catalog.tablets[tablet].flatMap { lost.loss(of: $0, waited: waited) }
      })
  }
}

extension GatewayTransaction {
  /// A leader says that a request of this transaction waits. Returns false where the report comes too late: its statement
  /// was answered.
  func waits(for report: WaitReport) -> Bool {
    let now = router.now
    return state.withLock { $0.statements.note(report, now: now) }
  }

  /// What leaders have reported lately, the newest last; none while it runs.
  var currentWaits: [StatementSequence.Wait] {
    let now = router.now
    return state.withLock { $0.statements.waits(at: now) }
  }

  /// The transactions that hold what it waits for.
  var blockers: [TransactionID] { Set(currentWaits.flatMap(\.report.holders)).sorted() }
}

extension CatalogSnapshot {
  /// The open transactions that have changed definitions.
  fileprivate var owners: Set<TransactionID> { Set(pending.values.map(\.owner)) }
}
