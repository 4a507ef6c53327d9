import Coding
import Keys
import Logging
import Operations
import Runtime
import Scheduling
import Schema
import Synchronization
import Tablet
import Transport
import Values

/// Finds the leader of a tablet and keeps asking until it has an answer or the time is over.
///
/// A request that changes something carries its id on every attempt, so asking again after a lost answer is safe; and it is
/// reported as failed only when it is certain that it never runs (`Router+Settlement`).
///
/// An overloaded node may refuse a request without running it. That ends a statement which is new to that node (`AdmissionPass`);
/// the router repeats any other request.
package final class Router: Sendable {
  let node: NodeID
  let runtime: Runtime
  let transport: Transport
  let tablets: TabletDirectory
  let catalog: CatalogBox
  let settings: RouterSettings
  let ids: RequestIDSource
  private let leaders = Mutex<[TabletID: NodeID]>([:])

  package init(
    node: NodeID, runtime: Runtime, transport: Transport, tablets: TabletDirectory, catalog: CatalogBox,
    settings: RouterSettings, ids: RequestIDSource
  ) {
    self.node = node
    self.runtime = runtime
    self.transport = transport
    self.tablets = tablets
    self.catalog = catalog
    self.settings = settings
    self.ids = ids
  }

  package var now: UInt64 { runtime.clock.monotonicNanoseconds() }
  var loop: any Loop { tablets.hosts[0].loop }

  /// One attempt at one node.
  package enum Attempt<Value: Sendable>: Sendable {
    case answer(TabletAnswer<Value>)
    /// The request did not get there, or its answer did not come back.
    case lost(mayHaveRun: Bool, reason: String)

    fileprivate func foundNoLeader(among transport: Transport) -> Bool {
      switch self {
      case .answer(.notLeader(let hint?)): transport.peerStatus()[hint]?.isConnected == false
      case .lost, .answer(.notLeader): true
      case .answer: false
      }
    }
  }

  /// Asks the tablet's members until one answers.
  /// - Parameters:
  ///   - members: where its replicas are, preferred leader first.
  ///   - needsRoom: whether there is no point in going on while the disks of most members are full.
  ///   - isLong: whether an answer may take long to make, as it does where very many rows are looked at.
  ///   - awaitsResolution: whether to go on for as long as the leader resolves a large transaction. Not for a request that the log
  ///     records, since a tablet remembers those for a limited time.
  ///   - waitsForLock: whether a leader has just said that the request waits for a lock. That may take any time.
  func ask<Value: Sendable>(
    _ tablet: TabletID, members: [NodeID], deadline: Deadline?, needsRoom: Bool = false, isLong: Bool = false,
    awaitsResolution: Bool = false, waitsForLock: () -> Bool = { false },
    _ attempt: (NodeID, UInt64) async -> Attempt<Value>
  ) async throws(SQLError) -> TabletAnswer<Value> {
    var mayHaveRun = false
    return try await ask(
      tablet, members: members, deadline: deadline, needsRoom: needsRoom, isLong: isLong,
      awaitsResolution: awaitsResolution, waitsForLock: waitsForLock, mayHaveRun: &mayHaveRun, attempt)
  }

  /// - Parameter mayHaveRun: set when the fate of an attempt is not known.
  func ask<Value: Sendable>(
    _ tablet: TabletID, members: [NodeID], deadline: Deadline?, needsRoom: Bool, isLong: Bool,
    awaitsResolution: Bool = false, waitsForLock: () -> Bool = { false }, mayHaveRun: inout Bool,
    _ attempt: (NodeID, UInt64) async -> Attempt<Value>
  ) async throws(SQLError) -> TabletAnswer<Value> {
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    let attemptMax = isLong ? settings.longAttemptNanoseconds : settings.attemptNanoseconds
    let began = now
    var giveUp = min(deadline?.nanoseconds ?? .max, began + settings.retryNanoseconds)
    var target = leaders.withLock { $0[tablet] } ?? members.first
    var backoff = settings.backoffNanoseconds
    var lastReason = "no replica answered"
    var full: Set<NodeID> = []
    var hasSkippedNode = false
    var lastRefusal: (error: SQLError, time: UInt64)?
    while true {
      if Task.isCancelled { throw SQLError(.queryCanceled, "canceling statement due to user request") }
      let time = now
      guard let node = target, time < giveUp else {
        let byStatement = deadline.map { $0.nanoseconds <= now } ?? false
        // A leader that has just refused is alive, so the client keeps its connection.
        if !byStatement, let lastRefusal, time < lastRefusal.time + 2 * settings.attemptNanoseconds {
          throw lastRefusal.error
        }
        throw Self.timedOut(byStatement: byStatement, lastReason)
      }
      if mayHaveRun { AdmissionPass.current?.endRefusals() }
      var wait = true
      full.remove(node)
      var result = await attempt(node, min(attemptMax, giveUp - time))
      if runtime.faults.perturb("lose an answer of a tablet") {
        result = .lost(mayHaveRun: true, reason: "the answer was lost on purpose")
      }
      switch result {
      case .answer(let answer):
        switch answer {
        case .failed(let error) where error.state == .insufficientResources:
          if AdmissionPass.current?.rank(at: node.rawValue) == .new { throw error }
          lastRefusal = (error, now)
          lastReason = error.message
          target = member(after: node, of: tablet, members)
        case .done, .failed, .schemaMismatch, .moved:
          noteLeader(node, of: tablet)
          return answer
        case .notLeader(let hint):
          lastReason = "the tablet has no leader"
          if let hint, hint != node {
            // Followed at once, but with a growing pause if two nodes keep pointing at each other.
            target = hint
            wait = backoff > settings.backoffNanoseconds
            backoff = min(backoff * 2, settings.backoffMaxNanoseconds)
          } else {
            target = member(after: node, of: tablet, members)
          }
        case .notReady:
          lastReason = "the tablet's leader is not ready"
          let end = deadline?.nanoseconds ?? .max
          if awaitsResolution, giveUp < min(end, now + settings.retryNanoseconds / 2),
            await activity(of: tablet, at: node).resolvesIntents
          {
            runtime.faults.probe("a request waits for a long resolution")
            giveUp = min(end, now + settings.retryNanoseconds)
          }
        case .noRoom:
          lastReason = "the disk of \(node) is full"
          full.insert(node)
          if needsRoom, full.count * 2 > members.count { throw .diskFull }
          target = member(after: node, of: tablet, members)
        case .unknownTablet:
          if catalog.current.tablets[tablet] == nil, tablet != .catalog { return answer }
          lastReason = "a replica is not open yet"
          target = member(after: node, of: tablet, members)
        case .outcomeUnknown:
          mayHaveRun = true
          lastReason = "the leader changed"
        }
      case .lost(let ran, let reason):
        mayHaveRun = mayHaveRun || ran
        lastReason = reason
        // One node that is down costs no pause: the tablet may already have another leader.
        wait = exchange(&hasSkippedNode, with: true) || ran
        target = member(after: node, of: tablet, members)
      }
      if now - began >= settings.lostRegionTimeoutNanoseconds, result.foundNoLeader(among: transport),
        let known = catalog.current.tablets[tablet],
        let error = lostRegions(askedSince: began).error(for: known, waited: now - began)
      {
        throw error
      }
      if waitsForLock() { giveUp = min(deadline?.nanoseconds ?? .max, now + settings.retryNanoseconds) }
      if wait {
        // Between half and the whole of it, so that many waiting requests do not come back together.
        let pause = backoff / 2 + runtime.random.next() % (backoff / 2 + 1)
        await loop.sleep(nanoseconds: pause)
        // A split or an election is over within two seconds, and a long pause would add much to it.
        backoff = min(backoff * 2, settings.backoffMaxNanoseconds / (now - began < 2_000_000_000 ? 4 : 1))
      }
    }
  }

  /// - Parameter began: counts for the nodes that this one has not reached since its start.
  func lostRegions(askedSince began: UInt64) -> LostRegions {
    LostRegions(seenBy: node, in: catalog.current, peers: transport.peerStatus()) { since in
      now >= (since == 0 ? began : since) + settings.lostRegionNanoseconds
    }
  }

  /// The next to ask. Replicas may have moved since the request was made.
  private func member(after node: NodeID, of tablet: TabletID, _ known: [NodeID]) -> NodeID? {
    let members = catalog.current.tablets[tablet]?.members ?? known
    guard let index = members.firstIndex(of: node) else { return members.first }
    return members[(index + 1) % members.count]
  }

  /// One attempt with a message for several tablets that another node is taken to lead.
  func attempt<Value: Sendable>(
    _ service: NodeService, _ payload: [UInt8], at leader: NodeID, leading tablets: [TabletID], deadline: Deadline?,
    _ decode: ([UInt8]) throws -> Value
  ) async -> Attempt<Value> {
    let time = now
    let end = min(deadline?.nanoseconds ?? .max, time + settings.attemptNanoseconds)
    guard time < end, !Task.isCancelled, payload.count <= transport.payloadBytesMax else {
      return .lost(mayHaveRun: false, reason: "nothing was sent")
    }
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    let result = await remote(leader, leading: tablets[0], service, payload, timeout: end - time) {
      .done(try decode($0))
    }
    if case .lost = result {
      // The next attempts must not all wait for the same silent node again.
      for tablet in tablets {
        let next = member(after: leader, of: tablet, [])
        leaders.withLock { if $0[tablet] == leader { $0[tablet] = next } }
      }
    }
    let isLost = runtime.faults.perturb("lose an answer of a tablet")
    return isLost ? .lost(mayHaveRun: true, reason: "the answer was lost on purpose") : result
  }

  private static func timedOut(byStatement: Bool, _ reason: String) -> SQLError {
    if byStatement {
      return SQLError(.queryCanceled, "canceling statement due to statement timeout", detail: "Last state: \(reason).")
    }
    return SQLError(
      .cannotConnectNow, "the data is not available now: \(reason)", detail: "Nothing was changed.",
      hint: "A majority of the tablet's replicas must be alive; see the view sys.tablets.")
  }

  private static func refusal(by node: NodeID) -> SQLError {
    SQLError(
      .insufficientResources, "too many requests wait on node \(node.rawValue)", detail: "Nothing was changed.",
      hint: "Retry after a pause. The view sys.queues shows what waits.")
  }

  private var tooLong: SQLError {
    SQLError(
      .programLimitExceeded, "the statement moves too much between two nodes at once",
      detail: "One message may have \(transport.payloadBytesMax) bytes.", hint: "Work on fewer rows at a time.")
  }

  /// A call to another node, as an attempt.
  /// - Parameter tablet: the one that the node is taken to lead. Over a lagging link the attempt ends once that has another leader.
  /// - Parameter isShipped: a node of another build then gets nothing, and the answer is `moved`, as if it had declined.
  package func remote<Value: Sendable>(
    _ node: NodeID, leading tablet: TabletID? = nil, _ service: NodeService, _ payload: [UInt8], timeout: UInt64,
    isShipped: Bool = false, _ decode: ([UInt8]) throws -> TabletAnswer<Value>
  ) async -> Attempt<Value> {
    guard payload.count <= transport.payloadBytesMax else { return .answer(.failed(tooLong)) }
    RoundTripMeter.current?.noteRemote()
    var isObsolete: (@Sendable () async -> Bool)?
    if let tablet { isObsolete = { await self.isReplaced(node, in: tablet) } }
    let isQueued = service.queue(for: .unknown) != nil
    let pass = isQueued ? AdmissionPass.current : nil
    do throws(TransportError) {
      let bytes = try await transport.call(
        service.rawValue, payload, to: node, timeoutNanoseconds: timeout,
        origin: isQueued ? origin(of: pass, at: node) : nil, needsSameBuild: isShipped, isObsolete: isObsolete)
      pass?.noteAdmission(by: node.rawValue)
      do {
        return .answer(try decode(bytes))
      } catch {
        return .lost(mayHaveRun: true, reason: "\(node) answered what cannot be read: \(error)")
      }
    } catch {
      switch error {
      case .refused where error == .otherBuild: return .answer(.moved)
      case .overloaded where isQueued: return .answer(.failed(Self.refusal(by: node)))
      case .unreachable, .refused, .overloaded, .congested: return .lost(mayHaveRun: false, reason: "\(error)")
      case .timedOut(let ran), .disconnected(let ran): return .lost(mayHaveRun: ran, reason: "\(node): \(error)")
      // Of a read, or of a statement that its transaction takes back: answers that the log has are short (`MutationLimits`).
      case .remote(RemoteFailure.tooLong, _): return .answer(.failed(tooLong))
      case .remote: return .lost(mayHaveRun: true, reason: "\(node): \(error)")
      case .cancelled: return .lost(mayHaveRun: true, reason: "cancelled")
      }
    }
  }

  private func origin(of pass: AdmissionPass?, at node: NodeID) -> CallOrigin {
    guard let pass else { return .unknown }
    return CallOrigin(database: pass.database, rank: pass.rank(at: node.rawValue))
  }

  /// Whether another member knows a leader other than this node. Its own refusal would take a slow round trip.
  private func isReplaced(_ leader: NodeID, in tablet: TabletID) async -> Bool {
    // Every node has a replica of the catalog.
    let others = tablet == .catalog ? [node] : (catalog.current.tablets[tablet]?.members ?? []).filter { $0 != leader }
    if others.isEmpty { return false }
    let witness = others.contains(node) ? node : others[Int(runtime.random.below(UInt64(others.count)))]
    switch await membership(MembershipRequest(tablet: tablet), at: witness, timeout: settings.reviewNanoseconds) {
    case .answer(.done): break
    case .answer(.notLeader(let hint?)) where hint != leader: break
    default: return false
    }
    runtime.faults.probe("a request leaves a former leader behind a lagging link")
    return true
  }

  // MARK: The requests of a tablet

  /// A write: a transaction of its own, or a statement of one.
  func mutate(
    _ tablet: TabletDescriptor, _ payload: MutateRequest.Payload, whole: MutateRequest.Whole? = nil,
    transaction: TransactionContext? = nil, ids lent: RequestIDSource? = nil,
    deadline: Deadline?, waitsForLock: () -> Bool = { false }
  ) async throws(SQLError) -> TabletAnswer<MutateAnswer> {
    let ids = lent ?? ids
    let ticket = ids.next(in: transaction?.id)
    defer { ids.finished(ticket.id) }
    let request = MutateRequest(
      tablet: tablet.id, id: ticket.id, floor: transaction == nil ? ticket.loggedFloor : ticket.floor, payload: payload,
      whole: whole, transaction: transaction)
    return try await send(request, to: tablet, deadline: deadline, waitsForLock: waitsForLock)
  }

  func send(
    _ request: MutateRequest, to tablet: TabletDescriptor, deadline: Deadline?, waitsForLock: () -> Bool = { false }
  ) async throws(SQLError) -> TabletAnswer<MutateAnswer> {
    let members = tablet.members
    let isLong = request.searchedSelection.map { $0.isRange || !request.payload.isCheap } ?? false
    let attempt: @Sendable (NodeID, UInt64) async -> Attempt<MutateAnswer> = { node, timeout in
      if node == self.node { return .answer(await self.tablets.host(of: tablet.id).mutate(request)) }
      var bytes = request.encoded()
      var isShipped = request.whole?.program != nil
      while true {
        let attempt = await self.remote(
          node, leading: tablet.id, .mutate, bytes, timeout: timeout, isShipped: isShipped
        ) {
          try TabletAnswer(decoding: $0) { reader throws(CodingError) in try reader.readMutateAnswer() }
        }
        guard isShipped, case .answer(.moved) = attempt else { return attempt }
        // Only the leader can decline: an earlier attempt may have run at its predecessor.
        var withheld = request
        withheld.whole?.program = WithheldProgram()
        bytes = withheld.encoded()
        isShipped = false
      }
    }
    // Nothing of a transaction's statement counts before its commit.
    if request.transaction != nil {
      return try await ask(
        tablet.id, members: members, deadline: deadline, needsRoom: true, isLong: isLong, awaitsResolution: true,
        waitsForLock: waitsForLock, attempt)
    }
    let result: Result<TabletAnswer<MutateAnswer>, SQLError> = await withTaskCancellationHandler {
      do throws(SQLError) {
        return .success(
          try await execute(request.id, in: tablet.id, members: members, deadline: deadline, isLong: isLong, attempt))
      } catch {
        return .failure(error)
      }
    } onCancel: {
      // It may be waiting for a lock at this node's own replica, which hears of no cancel.
      loop.spawn { _ = await self.settle(request.id, in: tablet.id, members: members, timeout: Self.briefTimeout) }
    }
    return try result.get()
  }

  /// A step of a transaction as a whole.
  /// - Parameter mayHaveRun: whether an earlier attempt has had no certain outcome.
  func step(
    _ request: TransactionRequest, members: [NodeID], deadline: Deadline?, mayHaveRun: Bool = false
  ) async throws(SQLError) -> TabletAnswer<TransactionAnswer> {
    let attempt: @Sendable (NodeID, UInt64) async -> Attempt<TransactionAnswer> = { node, timeout in
      if node == self.node { return .answer(await self.tablets.host(of: request.tablet).step(request)) }
      return await self.remote(node, leading: request.tablet, .transaction, request.encoded(), timeout: timeout) {
        try TabletAnswer(decoding: $0) { reader throws(CodingError) in try reader.readTransactionAnswer() }
      }
    }
    func once(_ id: RequestID) async throws(SQLError) -> TabletAnswer<TransactionAnswer> {
      try await execute(id, in: request.tablet, members: members, deadline: deadline, mayHaveRun: mayHaveRun, attempt)
    }
    let needsRoom: Bool
    switch request.step {
    case .commit(let commit): return try await once(commit.id)
    case .prepare(_, _, let binding?): return try await once(binding.id)
    case .prepare, .settle: needsRoom = true
    case .validate, .rollBack, .abort, .resolve, .forget, .drain, .surrender, .use, .status, .inquire: needsRoom = false
    }
    return try await ask(request.tablet, members: members, deadline: deadline, needsRoom: needsRoom, attempt)
  }

  /// The members of a tablet's group, after a change of them if one is asked for.
  package func membership(
    of tablet: TabletDescriptor, _ request: MembershipRequest
  ) async throws(SQLError) -> TabletAnswer<Membership> {
    let deadline = Deadline(nanoseconds: now + Self.briefTimeout)
    return try await ask(tablet.id, members: tablet.members, deadline: deadline) { node, timeout in
      await self.membership(request, at: node, timeout: timeout)
    }
  }

  private func membership(_ request: MembershipRequest, at member: NodeID, timeout: UInt64) async -> Attempt<Membership>
  {
    if member == node { return .answer(await tablets.host(of: request.tablet).membership(request)) }
    return await remote(member, .membership, request.encoded(), timeout: timeout) {
      try TabletAnswer(decoding: $0)
    }
  }

  func noteLeader(_ node: NodeID, of tablet: TabletID) { leaders.withLock { $0[tablet] = node } }

  /// Who leads a tablet, as far as this node knows.
  func knownLeader(of tablet: TabletID) -> NodeID? { leaders.withLock { $0[tablet] } }

  /// A read as of a past time, from the nearest replica. The leader is asked where that one has not heard enough of the time,
  /// or does not answer.
  func readPast(
    _ tablet: TabletDescriptor, _ request: ReadRequest, deadline: Deadline?
  ) async throws(SQLError) -> TabletAnswer<ReadAnswer> {
    let leader = knownLeader(of: tablet.id)
    let peers = transport.peerStatus()
    let reached = tablet.replicas.filter { $0.node == node || peers[$0.node]?.isConnected == true }
    // Without a majority, the last known leader is a follower by now.
    let hasMajority = 2 * reached.count(where: \.isVoter) > tablet.replicas.count(where: \.isVoter)
    if let near = catalog.current.nearest(to: node, of: reached, preferred: leader), near != leader || !hasMajority {
      let answer = await readPast(request, at: near)
      if case .answer(.done) = answer, case .answer(let done) = answer { return done }
    }
    return try await read(tablet, request, deadline: deadline)
  }

  /// One attempt at one replica.
  func readPast(_ request: ReadRequest, at replica: NodeID) async -> Attempt<ReadAnswer> {
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    if replica == node { return .answer(await tablets.host(of: request.tablet).readPast(request)) }
    return await remote(replica, .readPast, request.encoded(), timeout: settings.attemptNanoseconds) {
      try TabletAnswer(decoding: $0) { reader throws(CodingError) in try ReadAnswer(from: &reader) }
    }
  }

  func read(
    _ tablet: TabletDescriptor, _ request: ReadRequest, deadline: Deadline?
  ) async throws(SQLError) -> TabletAnswer<ReadAnswer> {
    if catalog.current.isGlobal(tablet.id), let answer = await tablets.host(of: tablet.id).readLeased(request) {
      return answer
    }
    return try await ask(
      tablet.id, members: tablet.members, deadline: deadline,
      isLong: request.read.selection.isRange || !request.read.isCheap
    ) { node, timeout in
      if node == self.node { return .answer(await self.tablets.host(of: tablet.id).read(request)) }
      return await self.remote(node, leading: tablet.id, .read, request.encoded(), timeout: timeout) {
        try TabletAnswer(decoding: $0) { reader throws(CodingError) in try ReadAnswer(from: &reader) }
      }
    }
  }
}

extension KeySelection {
  fileprivate var isRange: Bool { if case .ranges = self { true } else { false } }
}

/// How long the router insists.
package struct RouterSettings: Sendable {
  /// In all, where the statement has no deadline of its own.
  package var retryNanoseconds: UInt64 = 60_000_000_000
  /// A region is lost when none of its nodes has had a connection for this long.
  package var lostRegionNanoseconds: UInt64 = 3_000_000_000
  /// In all, where the tablet has no majority outside of lost regions.
  package var lostRegionTimeoutNanoseconds: UInt64 = 500_000_000
  /// One attempt at one node.
  package var attemptNanoseconds: UInt64 = 5_000_000_000
  /// One attempt that may have to look at very many rows. That a node is gone shows sooner, by its connection.
  package var longAttemptNanoseconds: UInt64 = 60_000_000_000
  /// For asking another member whether a leader behind a lagging link still leads.
  package var reviewNanoseconds: UInt64 = 200_000_000
  package var backoffNanoseconds: UInt64 = 4_000_000
  package var backoffMaxNanoseconds: UInt64 = 200_000_000
  /// Rows and bytes of one batch of a read.
  package var batchRowsMax = 4096
  package var batchBytesMax = 1 << 20

  /// A transaction that writes more to its anchor stages that there, too, in pieces.
  package var inlineCommitBytesMax = 1 << 20
  /// How long a change of a table waits for a transaction that has written to it; then that one fails.
  package var schemaTimeoutNanoseconds: UInt64 = 4_000_000_000

  package init() {}
}
