import Coding
import Keys
import Operations
import Runtime
import Schema
import Tablet
import Traces
import Transport
import Values

extension Gateway {
  package func begin(_ options: TransactionOptions) -> any Transaction { beginTransaction(options) }

  package func beginTransaction(_ options: TransactionOptions) -> GatewayTransaction {
    let id = TransactionID(start: clock.now(), client: router.ids.client, gateway: router.node)
    let transaction = GatewayTransaction(id: id, options: options, gateway: self)
    register(transaction)
    return transaction
  }

  func register(_ transaction: GatewayTransaction) { if transactions.add(transaction) { scheduleHeartbeat() } }

  /// When a transaction of this gateway committed; `keepCommitTimes` must have been called before. For checkers.
  package func takeCommitTime(of id: TransactionID) -> HybridTime? { transactions.takeCommitTime(of: id) }
  package func keepCommitTimes() { transactions.keepCommitTimes() }

  // MARK: Decisions

  /// Brings a commit to the tablets that have staged something. When all have it, those that keep the decision forget it.
  func spread(_ decision: Decision, keptBy keepers: [TabletID]) {
    // No statement waits for it.
    _ = RoundTripMeter.$current.withValue(nil) {
      TraceSpan.$current.withValue(nil) { router.loop.spawn { await self.resolve(decision, keptBy: keepers) } }
    }
  }

  private func resolve(_ decision: Decision, keptBy keepers: [TabletID]) async {
    guard (try? await router.pass(.resolve)) != nil else { return }
    guard await resolve(decision), (try? await router.pass(.forget)) != nil else { return }
    if transactions.forget(decision.transaction, at: keepers) {
      router.loop.schedule(after: Self.forgetDelay) { self.forget() }
    }
  }

  private static var forgetDelay: UInt64 { 250_000_000 }

  /// Whether all participants have resolved the transaction.
  func resolve(_ decision: Decision) async -> Bool {
    let resolution = TransactionStep.resolve(commitTime: decision.commitTime)
    let answers = await steps(decision.participants.map { (resolution, decision.transaction, $0) })
    return zip(decision.participants, answers).allSatisfy { tablet, answer in
      // A dropped tablet has nothing left to resolve.
      if case .unknownTablet = answer { return services.wasRemoved(tablet) }
      if case .done = answer { return true } else { return false }
    }
  }

  private func forget() {
    let all = transactions.takeForgettable()
    router.loop.spawn { _ = await self.steps(all.map { (.forget($0.transactions), $0.transactions[0], $0.keeper) }) }
  }

  private func members(of tablet: TabletID) -> [NodeID]? {
    catalog.tablets[tablet]?.members ?? (tablet == .catalog ? services.catalogMembers : nil)
  }

  /// A step for a tablet that is known by its id alone; nil if nobody answers.
  func step(
    _ step: TransactionStep, of transaction: TransactionID, in tablet: TabletID, timeout: UInt64 = 5_000_000_000
  ) async -> TabletAnswer<TransactionAnswer>? {
    await steps([(step, transaction, tablet)], timeout: timeout)[0]
  }

  private func steps(
    _ all: [(step: TransactionStep, transaction: TransactionID, tablet: TabletID)], timeout: UInt64 = 5_000_000_000
  ) async -> [TabletAnswer<TransactionAnswer>?] {
    let addressed = all.map { step, transaction, tablet in
      members(of: tablet).map {
        AddressedStep(
          request: TransactionRequest(tablet: tablet, transaction: transaction, epoch: 0, step: step), members: $0)
      }
    }
    let deadline = Deadline(nanoseconds: router.now &+ timeout)
    var results = await router.steps(addressed.compactMap { $0 }, deadline: deadline)[...]
    return addressed.map { $0 == nil ? .unknownTablet : try? results.removeFirst().get() }
  }

  /// Whether no transaction needs a tablet of a dropped table any more.
  package func isDrained(_ tablet: TabletID) async -> Bool {
    // It was never opened, and has no leader to ask.
    if catalog.tablets[tablet]?.awaitsLink == true { return true }
    // An open snapshot from before may still read it.
    let retired = catalog.retiredOwners(of: tablet)
    if !retired.isEmpty, retired.contains(where: await neededHistory().isHeld) { return false }
    let nobody = TransactionID(start: .zero, client: router.ids.client, gateway: router.node)
    if case .done = await step(.drain, of: nobody, in: tablet, timeout: 300_000_000) { return true }
    return false
  }

  // MARK: Heartbeats

  private static var heartbeatInterval: UInt64 { 500_000_000 }

  private func scheduleHeartbeat() {
    router.loop.schedule(after: Self.heartbeatInterval) { self.beat() }
  }

  /// Tells the leaders that hold something for transactions of this node that those are alive. All members hear it: the
  /// leader may have handed over since the last statement.
  private func beat() {
    let all = transactions.beating()
    if all.isEmpty { return }
    scheduleHeartbeat()
    var byNode: [NodeID: [TabletID: [TransactionID]]] = [:]
    for transaction in all {
      for tablet in transaction.heartbeatTablets {
        for node in members(of: tablet) ?? [] { byNode[node, default: [:]][tablet, default: []].append(transaction.id) }
      }
    }
    for (node, tablets) in byNode.sorted(by: { $0.key < $1.key }) {
      let heartbeat = TransactionHeartbeat(tablets: tablets.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
      router.loop.spawn {
        if node == self.router.node {
          await heartbeat.deliver(to: self.router.tablets)
        } else {
          _ = try? await self.router.transport.call(
            NodeService.heartbeat.rawValue, heartbeat.encoded(), to: node, timeoutNanoseconds: 1_000_000_000)
        }
      }
    }
  }
}

/// The transactions of a gateway that are alive, by the tablets in which they have something.
struct TransactionHeartbeat: Sendable {
  var tablets: [(tablet: TabletID, transactions: [TransactionID])]

  func deliver(to directory: TabletDirectory) async {
    for (tablet, transactions) in tablets {
      await directory.host(of: tablet).heard(of: transactions, in: tablet)
    }
  }
}

extension TransactionHeartbeat: Record {
  static var blank: Self { Self(tablets: []) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.array(&tablets, blank: (TabletID(0), []), minimumSize: 2) { coder, entry throws(CodingError) in
      try coder.field(&entry.tablet)
      try coder.field(&entry.transactions, minimumSize: 17)
    }
  }
}
