import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport
import Values

/// Runs the statements that other nodes send with a `Loan`. The node keeps nothing of a transaction between two of them.
final class HomeService: Sendable {
  /// A closure that is a mutex's whole value would get two more thunks around it at each `withLock`.
  private struct Installed { var run: HomeRunner? }

  private let runner = Mutex(Installed())

  /// The latest loans and requests for values. No node sends one twice, and a copy must not run.
  private let seen = Mutex((young: Set<RequestID>(), old: Set<RequestID>()))

  private static let seenMax = 8_192

  private func isFirst(_ id: RequestID) -> Bool {
    seen.withLock { seen in
      if seen.young.count == Self.seenMax { seen.old = exchange(&seen.young, with: []) }
      return !seen.old.contains(id) && seen.young.insert(id).inserted
    }
  }

  func install(_ runner: @escaping HomeRunner) { self.runner.withLock { $0.run = runner } }

  func serve(through gateway: Gateway) {
    let router = gateway.router
    router.transport.handle(NodeService.homeStatement.rawValue, on: router.loop) { _, bytes, context in
      guard context.isFromSameBuild else { return TabletAnswer<Void>.moved.encoded { _, _ in } }
      let loan = try Loan(decoding: bytes)
      let loop = router.tablets.host(of: loan.tablet).loop
      let answer = await withTaskExecutorPreference(loop) { await self.answer(loan, through: gateway) }
      return answer.encoded { $1.write(to: &$0) }
    }
    router.transport.handle(NodeService.homeValues.rawValue, on: router.loop) { _, bytes, _ in
      let request = try ValuesRequest(decodingStartOf: bytes)
      if self.isFirst(RequestID(client: router.ids.client, sequence: request.number)) {
        gateway.giveBack(request.unused[...], of: request.sequence, takenSince: request.catalogVersion)
      }
      let values = try? await gateway.nextValues(of: request.sequence, count: request.count, for: .ofHome)
      return (values.map(TabletAnswer.done) ?? .notReady).encoded { $0.write(values: $1) }
    }
  }

  @concurrent
  private func answer(_ loan: Loan, through gateway: Gateway) async -> TabletAnswer<LoanReturn> {
    guard isFirst(RequestID(client: loan.id.client, sequence: loan.firstRequest)) else { return .outcomeUnknown }
    Task.reserveFrames()
    let tablets = gateway.router.tablets
    let host = tablets.host(of: loan.tablet)
    let borrowing = Borrowing(loan)
    guard await host.leads(loan.tablet), let run = runner.withLock({ $0.run }),
      let transaction = gateway.borrow(borrowing)
    else {
      return .notReady
    }
    defer { gateway.transactions.remove(loan.id) }
    gateway.router.runtime.faults.probe("a statement runs at its home")
    let meter = RoundTripMeter()
    let answer = await RoundTripMeter.$current.withValue(meter) {
      let reply = await run(loan.bytes, transaction, tablets.hosts.firstIndex { $0 === host } ?? 0)
      return await Self.finish(transaction, borrowing.isDeclined ? nil : reply, of: loan)
    }
    if case .done(let returned) = answer, returned.bytes == nil { await borrowing.giveBackHeldValues(through: gateway) }
    return answer.map { given in
      var returned = given
      returned.lastRead = transaction.snapshotTime
      returned.values = borrowing.values
      returned.trips = (meter.count, meter.remoteCount)
      return returned
    }
  }

  private static func finish(_ transaction: GatewayTransaction, _ reply: HomeReply?, of loan: Loan) async
    -> TabletAnswer<LoanReturn>
  {
    if Task.isCancelled {
      // The gateway does not know all tablets in which the statement has locks.
      transaction.router.loop.spawn {
        await transaction.takeBack(loan.statement, through: loan.statements.upperBound, transaction.participants)
      }
      return .outcomeUnknown
    }
    var returned = LoanReturn(bytes: reply?.bytes)
    if let reply, reply.commits, transaction.mayCommitHere {
      do throws(SQLError) {
        if transaction.participants.allSatisfy({ $0.pendingBytes == 0 }) {
          try await transaction.commit(deadline: nil)
          return .done(returned)
        }
        returned.commitTime = try await Commit.run(transaction, borrowedBy: loan, answer: reply.bytes)
        if returned.commitTime != nil { return .done(returned) }
      } catch {
        return error.state == .serializationFailure ? .failed(error) : .outcomeUnknown
      }
    }
    returned.footprint = transaction.state.withLock { state in
      state.end()
      return Footprint(of: state)
    }
    return .done(returned)
  }
}

extension Gateway {
  package func leads(_ tablet: TabletID) -> Bool { catalog.tablets[tablet].flatMap(likelyLeader) == router.node }

  package func likelyLeader(of tablet: TabletDescriptor) -> NodeID? {
    router.knownLeader(of: tablet.id) ?? tablet.members.first
  }

  /// Nil where this node has another catalog than the gateway, or still runs an earlier statement of the transaction.
  fileprivate func borrow(_ borrowing: Borrowing) -> GatewayTransaction? {
    let loan = borrowing.loan
    let transaction = GatewayTransaction(id: loan.id, options: loan.options, gateway: self, borrowing: borrowing)
    let catalog = catalog
    guard catalog.version == loan.catalogVersion, catalogIsCurrent, transactions[loan.id] == nil,
      let participants = Participants(loan.lentParticipants, in: catalog)
    else { return nil }
    transaction.state.withLock { state in
      state.participants = participants
      state.statements = StatementSequence(after: loan.statement)
      state.snapshot = SnapshotState(at: loan.snapshot)
    }
    // The router may remember an earlier leader.
    router.noteLeader(router.node, of: loan.tablet)
    register(transaction)
    return transaction
  }
}
