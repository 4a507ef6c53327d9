import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transport
import Values

/// Whole queries that run at the node which leads their tablets (see "Queries at the leader" on the module's page).
extension Gateway {
  package func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome {
    run(request(for: read), for: nil, deadline: deadline)
  }

  fileprivate func request(for read: LeaderRead) -> LeaderRequest {
    var request = LeaderRequest(read)
    if read.readsOtherTablets {
      request.reach = LeaderRequest.Reach(catalogVersion: catalog.version, transactions: [:])
    }
    return request
  }

  fileprivate func run(_ request: LeaderRequest, for transaction: GatewayTransaction?, deadline: Deadline?)
    -> LeaderOutcome
  {
    if !mayLosePartition(request.read), !router.runtime.faults.perturb("lose an answer of a tablet") {
      switch router.tablets.runAtOnce(request) {
      case .done(let answer):
        RoundTripMeter.current?.countAnswered()
        return outcome(of: answer, request.read, for: transaction)
      case .failed(let error): return .failed(error)
      case .schemaMismatch, .moved, .unknownTablet, .notLeader, .notReady, .noRoom, .outcomeUnknown: break
      }
    }
    return .waits { () throws(SQLError) in try await self.ask(request, for: transaction, deadline: deadline) }
  }

  private func ask(
    _ request: LeaderRequest, for transaction: GatewayTransaction?, deadline: Deadline?
  ) async throws(SQLError) -> LeaderOutcome {
    let (read, catalog) = (request.read, catalog)
    guard let members = catalog.tablets[read.tablet]?.members else { return .declined }
    let answer: TabletAnswer<LeaderAnswer>
    if request.transaction == nil, catalog.isGlobal(read.tablet) {
      // This node has a read lease, and the leader may be far away.
      answer = await router.tablets.run(request)
      guard case .done = answer else { return .declined }
    } else {
      answer = try await router.ask(read.tablet, members: members, deadline: deadline) {
        node, timeout in
        if node == router.node { return .answer(await router.tablets.run(request)) }
        guard let plan = read.plan.encoded else { return .answer(.moved) }
        return await send(request, plan, to: node, timeout: timeout)
      }
    }
    if case .failed(let error) = answer { return .failed(error) }
    guard case .done(let done) = answer else { return .declined }
    if let time = done.time {
      for use in read.plan.relations {
        guard let known = use.partitionsKnownFrom, let relation = catalog.tables[use.table] else { continue }
        let id = transaction?.id
        guard
          (try? await requirePartitions(of: relation, knownFrom: known, at: time, for: id, deadline: deadline)) != nil
        else { return .declined }
      }
    }
    return outcome(of: done, read, for: transaction)
  }

  private func mayLosePartition(_ read: LeaderRead) -> Bool {
    let catalog = catalog
    return !catalog.pending.isEmpty
      && read.plan.relations.contains { use in
        catalog.tables[use.table].flatMap { partitionDropper(of: $0, besides: nil) } != nil
      }
  }

  private func outcome(of answer: LeaderAnswer, _ read: LeaderRead, for transaction: GatewayTransaction?)
    -> LeaderOutcome
  {
    guard transaction?.note(answer) ?? true else { return .declined }
    read.meter?.countRoundTrip()
    read.meter?.countAnswer(of: answer.node, rowsRead: answer.rowsRead, rowsReturned: 0)
    return .rows(answer.rows)
  }

  /// Sends the plan's id, and its bytes where the node does not have them.
  private func send(
    _ request: LeaderRequest, _ plan: EncodedPlan, to node: NodeID, timeout: UInt64
  ) async -> Router.Attempt<LeaderAnswer> {
    let (id, wasSentBefore) = plan.send(to: node) { sentPlans.id(of: plan.bytes, from: router.ids) }
    var remote = RemoteLeaderRequest(
      tablet: request.read.tablet, planID: id, plan: wasSentBefore ? nil : plan.bytes,
      arguments: PlanArguments(of: request.read, withSession: plan.readsSession))
    (remote.time, remote.transaction, remote.listsKeys) = (request.time, request.transaction, request.listsKeys)
    remote.reach = request.reach
    while true {
      let attempt = await router.remote(
        node, leading: remote.tablet, .leaderRead, remote.encoded(), timeout: timeout, isShipped: true
      ) {
        try RemoteLeaderRequest.answer(decoding: $0)
      }
      switch attempt {
      case .lost(let mayHaveRun, let reason): return .lost(mayHaveRun: mayHaveRun, reason: reason)
      case .answer(.done(nil)) where remote.plan == nil: remote.plan = plan.bytes
      case .answer(.done(nil)): return .answer(.moved)
      case .answer(let answer): return .answer(answer.map { $0 ?? LeaderAnswer(node: node) })
      }
    }
  }

  // MARK: Answering other nodes

  func serveLeaderReads() {
    let atOnce: RequestHandlerAtOnce = { origin, bytes in
      guard let request = try? self.request(decoding: bytes) else { return nil }
      let answer = self.router.tablets.runAtOnce(request, from: origin)
      if case .notReady = answer { return nil }
      return RemoteLeaderRequest.encoded(answer.map { $0 })
    }
    router.transport.handle(NodeService.leaderRead.rawValue, on: router.loop, atOnce: atOnce) {
      origin, bytes, context in
      guard context.isFromSameBuild else { return RemoteLeaderRequest.encoded(.moved) }
      guard let request = try self.request(decoding: bytes) else { return RemoteLeaderRequest.encoded(.done(nil)) }
      let answer = await self.router.tablets.run(request, from: origin)
      return RemoteLeaderRequest.encoded(answer.map { $0 })
    }
  }

  /// Nil where this node does not have the plan, or cannot run it.
  private func request(decoding bytes: [UInt8]) throws -> LeaderRequest? {
    let remote = try RemoteLeaderRequest(decoding: bytes)
    guard
      let plan = receivedPlans[remote.planID]
        ?? remote.plan.flatMap({ receivedPlans.add($0, as: remote.planID, in: catalog) })
    else { return nil }
    let read = LeaderRead(plan, with: remote.arguments, in: remote.tablet) { [clock = router.runtime.clock] in
      Int64(clamping: clock.monotonicNanoseconds() / 1_000)
    }
    var request = LeaderRequest(read)
    (request.time, request.transaction, request.listsKeys) = (remote.time, remote.transaction, remote.listsKeys)
    request.reach = remote.reach
    return request
  }
}

extension GatewayTransaction {
  package func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome {
    guard let request = request(for: read) else { return .declined }
    return gateway.run(request, for: self, deadline: deadline)
  }

  /// Nil where the transaction has to read relation by relation, which also reports what is wrong.
  private func request(for read: LeaderRead) -> LeaderRequest? {
    // A read of the past asks any replica.
    guard options.readTime == nil, !seesOwnCatalog else { return nil }
    let (isActive, snapshot, scope) = state.withLock { ($0.isActive, $0.snapshot.time, $0.snapshot.scope) }
    guard isActive, snapshot != nil || options.isolation == .readCommitted else { return nil }
    if options.isolation > .readCommitted || isHomeRegionOnly || scope != nil {
      guard read.plan.relations.allSatisfy({ isReadable($0, in: read.tablet, scope: scope) }) else { return nil }
    }
    var request = gateway.request(for: read)
    (request.time, request.transaction) = (snapshot, reference(in: read.tablet))
    request.listsKeys = options.isolation == .serializable && !options.isReadOnly
    if request.reach != nil, !isHomeRegionOnly, scope == nil, reshapedParticipants.isEmpty {
      for participant in participants {
        guard let epoch = participant.epoch else { continue }
        request.reach?.transactions[participant.tablet.id] = TransactionReference(id: id, epoch: epoch)
      }
      return request
    }
    request.reach = nil
    return request.transaction != nil || reshapedParticipants.isEmpty ? request : nil
  }

  private func isReadable(_ use: RelationUse, in tablet: TabletID, scope: [KeyRange]?) -> Bool {
    do throws(SQLError) {
      let relation = try table(use.table, version: use.version)
      try requireSnapshot(has: use.columns, of: relation)
      guard isHomeRegionOnly || scope != nil else { return true }
      let ranges = catalog.ranges(of: relation, in: tablet)
      if !ranges.isEmpty, let held = catalog.tablets[tablet] { try requireAtHome([held], of: relation) }
      return scope.map(KeySelection.ranges(ranges).isWithin) ?? true
    } catch {
      return false
    }
  }

  /// Remembers what a query has read.
  /// - Returns: false where the catalog has changed so that it cannot.
  fileprivate func note(_ answer: LeaderAnswer) -> Bool {
    if let time = answer.time { hasRead(at: time) }
    if answer.keys.isEmpty { return true }
    let catalog = catalog
    for (table, selection) in answer.keys {
      guard let relation = catalog.tables[table] else { return false }
      let shares = TabletShares(of: relation, in: catalog).shares(of: selection)
      guard !shares.isEmpty else { return false }
      note(reading: shares, of: relation)
    }
    return true
  }
}
