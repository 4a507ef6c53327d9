import Keys
import MVCC
import Operations
import Runtime
import Schema
import Traces
import Values

/// Requests that change or lock rows. The host finds the rows that a request does not name, and the leader does the rest.
extension TabletHost {
  /// Carries out a mutation at this node's replica, if it leads.
  /// - Parameter origin: the node that asks; nil for this one.
  package func mutate(_ request: MutateRequest, from origin: NodeID? = nil) async -> TabletAnswer<MutateAnswer> {
    if case .entries(let changes) = request.payload { return await mutate(changes, of: request, from: origin) }
    let span = beginSpan("write", in: request.tablet, table: request.table?.id)
    defer { span?.end() }
    guard let replica = replicas[request.tablet] else { return absent(request.tablet) }
    let isBulk =
      switch request.payload {
      case .run, .documents: true
      default: false
      }
    replica.origins.count(request.transaction?.id.gateway ?? origin ?? environment.node, isBulk: isBulk)
    var (request, found): (MutateRequest, FoundRows?) = (request, nil)
    if request.searches, replica.leader?.hasMet(request) != true {
      if let refusal = await find(rowsOf: &request, &found, at: replica, in: span) { return refusal }
    }
    sample(request.payload, in: request.tablet, request.transaction)
    // The gateway's rollback may have overtaken it, and found no transaction. Nothing would stop it then, or free its rows.
    if request.transaction != nil, Task.isCancelled { return .failed(.withdrawn) }
    let answer = await writeAnswer(in: span) { replica.begin(request, found: found, token: $0) }
    guard case .lock(_, let locking) = request.payload, locking.keptKey != nil, case .done(let locked) = answer,
      let context = request.transaction
    else { return answer }
    return await keep(locked, of: context, in: request.tablet)
  }

  /// Puts the locks that a request has just taken into the log.
  private func keep(_ locked: MutateAnswer, of context: TransactionContext, in tablet: TabletID) async
    -> TabletAnswer<MutateAnswer>
  {
    let prepare = TransactionStep.prepare(anchor: .ofGateway, lastKept: context.statement)
    let answer = await step(
      TransactionRequest(tablet: tablet, transaction: context.id, epoch: locked.epoch, step: prepare))
    if case .done(.split) = answer { return .failed(.transactionLost) }
    return answer.map { _ in locked }
  }

  /// Locks or writes a few rows for a transaction that runs on this loop.
  /// - Returns: nil, with nothing done, where that would wait or fail. Then `mutate` does it, or says what is wrong.
  package nonisolated func call(
    _ tablet: TabletID, about table: TableID, for context: TransactionContext, _ work: (HeldTablet) -> CallOutcome
  ) -> MutateAnswer? {
    guard let replica = onOwnLoop(with: tablet, { $0.replicas[$1] }), replica.leader != nil else { return nil }
    let span = beginSpan("write", in: tablet, table: table)
    guard let held = HeldTablet(replica, for: context), case .done(let answer) = work(held) else { return nil }
    span?.end()
    replica.origins.count(context.id.gateway)
    onOwnLoop(with: (replica, context)) { $0.sample(callAt: $1.0, $1.1) }
    return answer
  }

  /// Whether this node's replica of the tablet leads.
  package func leads(_ tablet: TabletID) -> Bool { replicas[tablet]?.leader != nil }

  /// The rows are found as of a time at which nothing more can appear, so that none that is committed is missed.
  /// - Returns: the answer, where the request cannot go on.
  private func find(
    rowsOf request: inout MutateRequest, _ found: inout FoundRows?, at replica: TabletReplica, in span: TraceSpan?
  ) async -> TabletAnswer<MutateAnswer>? {
    let context = request.transaction
    func safeTime(of selection: KeySelection) async -> TabletAnswer<HybridTime> {
      await readTime(in: span) { replica.beginRead(at: context?.readTime, of: selection, for: context?.id, token: $0) }
    }
    if let source = request.whole?.keySource {
      let begun = await safeTime(of: source.selection)
      guard case .done(let time) = begun else { return begun.map { _ in MutateAnswer(result: .none) } }
      guard let leader = replica.leader else { return .notReady }
      request = leader.restricted(request, toKeysOf: source, at: time)
    }
    guard let selection = request.searchedSelection else { return nil }
    let begun = await safeTime(of: selection)
    guard case .done(let time) = begun else { return begun.map { _ in MutateAnswer(result: .none) } }
    if replica.hasGivenAway(selection) {
      // A copy of the request may have run before the split.
      return replica.leader?.hasMet(request) == false ? replica.refusal() ?? replica.answerToGivenAway() : nil
    }
    guard let leader = replica.leader else { return .notReady }
    switch leader.search(for: request, at: time) {
    case .failure(let refused): return refused.answer
    case .success(let search):
      do {
        found = try search.runBriefly()
        if found != nil { return nil }
        if request.whole == nil {
          found = try await workUntilCanceled(over: selection) { try search.run(until: $0) }
        } else {
          request.whole?.mustDecline = true
        }
        return nil
      } catch let error as MVCCError {
        return replica.answer(for: error)
      } catch {
        return .failed(SQLError(.internalError, "a search for rows could not run: \(error)"))
      }
    }
  }

  /// One after the other, until one is not done. A copy of the request finds in memory what was.
  private func mutate(
    _ changes: [MutateRequest.EntryChange], of request: MutateRequest, from origin: NodeID?
  ) async -> TabletAnswer<MutateAnswer> {
    var all = MutateAnswer(result: .none)
    var part = request
    for change in changes {
      part.id = change.id
      part.payload = .rows(change.mutation)
      let answer = await mutate(part, from: origin)
      guard case .done(let done) = answer else { return answer }
      part.transaction?.epoch = done.epoch
      let contenderCount = max(all.contenderCount, done.contenderCount)
      all = done
      all.contenderCount = contenderCount
    }
    return .done(all)
  }
}

extension MutateRequest {
  /// Whether its rows have to be looked for.
  fileprivate var searches: Bool {
    whole?.mustDecline != true && (whole?.keySource != nil || searchedSelection != nil)
  }
}
