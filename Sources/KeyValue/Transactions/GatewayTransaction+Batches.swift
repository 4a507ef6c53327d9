import Keys
import Operations
import Runtime
import Scheduling
import Schema
import Synchronization
import Tablet
import Values

/// A batch of mutations that run in order, as a row and its index entries do. Neighbours in one tablet are one request, and
/// neighbouring requests for the tablets that one node leads are one message. The locks of referenced keys may follow in that message.
extension GatewayTransaction {
  private struct Placed {
    var mutation: TableMutation
    var relation: TableDescriptor
    var tablet: TabletDescriptor
  }

  package func mutateAlone(inOrder mutations: [TableMutation], pinning reads: [TableRead], deadline: Deadline?)
    async throws(SQLError) -> [[Row]]
  {
    var left = mutations[...]
    while let next = left.first {
      let placed = (left.count > 1 || !reads.isEmpty) && !isLedOnThisLoop(next) ? try placedPrefix(of: left) : []
      let pins = placed.count == left.count ? pins(of: reads, behind: placed) : []
      if placed.count > 1 || !pins.isEmpty {
        let pinned = try await write(placed, then: pins, deadline: deadline)
        left.removeFirst(placed.count)
        if left.isEmpty { return pinned }
      } else {
        _ = try await mutateAlone(left.removeFirst(), deadline: deadline)
      }
    }
    return []
  }

  /// Such a mutation is a call, and gains nothing by a batch.
  private func isLedOnThisLoop(_ mutation: TableMutation) -> Bool {
    let catalog = gateway.catalog
    guard let placed = catalog.placed(mutation.table), placed.relation.version == mutation.schemaVersion else {
      return false
    }
    if let tablet = placed.tablet { return isLedOnThisLoop(tablet) }
    let key: [UInt8]? =
      switch mutation.mutation {
      case .insert(let rows, _): rows.first.flatMap { try? placed.relation.documentKey(for: $0) }
      case .update(let keys, _, _), .delete(let keys, _): keys.firstKey
      }
    return key.flatMap { catalog.map.tablet(of: $0) }.map(isLedOnThisLoop) ?? false
  }

  /// The locks of the first reads, as far as they lie at the other node that gets the last mutation. They do not wait, so the caller
  /// keeps the order of its waits.
  private func pins(of reads: [TableRead], behind placed: [Placed]) -> [Part] {
    guard !reads.isEmpty, options.isolation == .readCommitted, !isHomeRegionOnly,
      let leader = placed.last.flatMap({ chainLeader(of: $0.tablet.id) })
    else { return [] }
    var pins: [Part] = []
    for read in reads {
      guard gateway.blocker(ofWritesTo: read.table, by: self) == nil, let relation = try? table(of: read),
        relation.partitioning == nil,
        case let shares = TabletShares(of: relation, in: catalog).shares(of: read.selection), shares.count == 1,
        router.knownLeader(of: shares[0].tablet.id) == leader
      else { break }
      pins.append((shares[0].tablet, .lock(read, RowLocking(strength: .keyShare, policy: .noWait))))
    }
    return pins
  }

  /// The other node that leads a tablet, if it can take several requests in one message.
  private func chainLeader(of tablet: TabletID) -> NodeID? {
    guard let leader = router.knownLeader(of: tablet), leader != router.node,
      gateway.catalog.clusterVersion >= ClusterVersion.bindingPrepares
    else { return nil }
    return leader
  }

  /// The first mutations, as far as each lies in one tablet and all are small enough for a message.
  private func placedPrefix(of mutations: ArraySlice<TableMutation>) throws(SQLError) -> [Placed] {
    let catalog = catalog
    var (placed, rowCount): ([Placed], Int) = ([], 0)
    for mutation in mutations {
      let relation = try table(of: mutation)
      guard let count = mutation.mutation.namedRowCount, rowCount + count <= Self.insertedRowsMax,
        let tablet = try TabletShares(of: relation, in: catalog).soleTablet(of: mutation.mutation)
      else { break }
      rowCount += count
      placed.append(Placed(mutation: mutation, relation: relation, tablet: tablet))
    }
    return placed
  }

  /// - Returns: the rows of the pins that were done.
  private func write(_ placed: [Placed], then pins: [Part], deadline: Deadline?) async throws(SQLError) -> [[Row]] {
    try requireActive()
    for one in placed {
      try requireAtHome([one.tablet], of: one.relation)
      try await gateway.awaitWritable(one.relation.id, for: self, deadline: deadline)
    }
    state.withLock { state in
      for one in placed {
        state.note(writing: one.relation)
        state.note(using: one.relation.id, writes: true, by: state.statement + 1)
        state.participants[one.tablet.id, default: Participant(tablet: one.tablet)].touch(one.relation.id, writes: true)
      }
    }
    let ids = placed.map { _ in self.ids.next(in: id).id }
    defer { for id in ids { self.ids.finished(id) } }
    var parts: [(tablet: TabletDescriptor, changes: [MutateRequest.EntryChange])] = []
    for (one, id) in zip(placed, ids) {
      if parts.last?.tablet.id != one.tablet.id { parts.append((one.tablet, [])) }
      parts[parts.count - 1].changes.append(.init(id: id, mutation: gateway.sendable(one.mutation, of: one.relation)))
    }
    let results = try await statement(
      on: parts.map { ($0.tablet, .entries($0.changes)) } + pins, searches: false, table: placed[0].relation,
      deadline: deadline)
    return results.dropFirst(parts.count).map(\.returned)
  }

  /// The answers to the parts of a batch, up to the first that is not done. A pin has an answer only if it was done within a chain.
  func answers(
    inOrder parts: [Part], statement: UInt32, readTime: HybridTime?, deadline: Deadline?
  ) async -> [Result<TabletAnswer<MutateAnswer>, SQLError>] {
    var results: [Result<TabletAnswer<MutateAnswer>, SQLError>] = []
    while results.count < parts.count, parts[results.count].payload.isBatch {
      let next = parts[results.count...]
      let chained = await attemptChain(of: next, statement: statement, readTime: readTime, deadline: deadline)
      results += chained
      if chained.isEmpty, let part = next.first {
        if let interruption = state.withLock({ $0.interruption }) { return results + [.failure(interruption)] }
        results.append(
          await answer(
            of: part, isWhole: true, statement: statement, readTime: readTime, isolation: options.isolation,
            deadline: deadline))
      }
      guard case .success(.done)? = results.last else { break }
    }
    return results
  }

  /// Sends the first parts in one message, where another node leads the tablets of several.
  /// - Returns: their final answers. The next part may have run, too. Its tablet then knows its changes by their ids.
  private func attemptChain(
    of parts: ArraySlice<Part>, statement: UInt32, readTime: HybridTime?, deadline: Deadline?
  ) async -> [Result<TabletAnswer<MutateAnswer>, SQLError>] {
    guard parts.count > 1, let leader = parts.first.flatMap({ chainLeader(of: $0.tablet.id) }),
      case let chain = parts.prefix(while: { router.knownLeader(of: $0.tablet.id) == leader }), chain.count > 1,
      reshapedParticipants.isEmpty, state.withLock({ $0.interruption == nil })
    else { return [] }
    // A tablet may get several of the requests, and knows each by its id.
    let tickets = chain.map { _ in self.ids.next(in: id) }
    defer { for ticket in tickets { self.ids.finished(ticket.id) } }
    let contexts = chain.map {
      context(
        of: statement, in: $0.tablet.id, isBatch: $0.payload.isBatch, readTime: readTime, isolation: options.isolation)
    }
    let requests = zip(chain, zip(tickets, contexts)).map { part, own in
      MutateRequest(
        tablet: part.tablet.id, id: own.0.id, floor: tickets[0].floor, payload: part.payload, transaction: own.1)
    }
    let answers = await router.attemptChain(requests, at: leader, deadline: deadline)
    var results: [Result<TabletAnswer<MutateAnswer>, SQLError>] = []
    for (answer, (part, context)) in zip(answers, zip(chain, contexts)) {
      switch answer {
      case .done(let done):
        guard note(done, to: context, in: part.tablet.id) else { return results + [.failure(.transactionLost)] }
        if !part.payload.isBatch { router.runtime.faults.probe("the lock of a referenced key travels with a write") }
        results.append(.success(answer))
      case .failed, .schemaMismatch: return part.payload.isBatch ? results + [.success(answer)] : results
      case .moved, .notLeader, .notReady, .noRoom, .unknownTablet, .outcomeUnknown: return results
      }
    }
    return results
  }
}

extension Router {
  /// One attempt at requests that a node runs in order, until one is not done.
  /// - Returns: no answer where the message or its answer was lost.
  fileprivate func attemptChain(
    _ requests: [MutateRequest], at leader: NodeID, deadline: Deadline?
  ) async -> [TabletAnswer<MutateAnswer>] {
    let answers = await attempt(
      .mutateChain, MessageBatch.encoded(requests), at: leader, leading: requests.map(\.tablet), deadline: deadline
    ) { try MessageBatch.mutateAnswers(decoding: $0) }
    // Unless the node has refused the message, the requests that are sent again may have run.
    if case .answer(.failed(let error)) = answers, error.state == .insufficientResources { return [] }
    AdmissionPass.current?.endRefusals()
    guard case .answer(.done(let answers)) = answers else { return [] }
    runtime.faults.probe("writes for several tablets share a message")
    return answers
  }
}

extension Mutation {
  /// Nil where the tablets have to look for its rows, or to change what they find.
  fileprivate var namedRowCount: Int? {
    switch self {
    case .insert(let rows, _): rows.count
    case .delete(.points(let keys), _): keys.count
    case .delete, .update: nil
    }
  }
}
