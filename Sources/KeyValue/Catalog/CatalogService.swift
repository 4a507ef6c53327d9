import CatalogChanges
import Keys
import Logging
import MVCC
import Operations
import Runtime
import Schema
import Tablet
import Values

/// The part of the placement service that decides: runs on every node, works where the catalog tablet's leader is.
///
/// One change at a time: each is planned on the catalog that has all earlier ones, written to the catalog tablet in one
/// consensus round, and answered when every node has it or surely holds no catalog lease from before it.
package actor CatalogService {
  nonisolated package let loop: any Loop
  nonisolated package var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  let host: TabletHost
  let replica: CatalogReplica
  let box: CatalogBox
  private let replicationFactor: Int
  private let logger: Logger
  /// The nodes that the cluster began with, this one's own included.
  private let founderCount: Int
  /// All nodes that may hold a catalog lease, also those that have left for good: their last one may still run.
  private let members: @Sendable () -> [NodeID]
  /// Nodes that answered lately, this one included.
  private let liveNodes: @Sendable () -> Set<NodeID>
  /// Asks a node to answer once its catalog has a version.
  private let awaitCatalog: AwaitCatalog
  package typealias AwaitCatalog =
    @Sendable (NodeID, AwaitCatalogRequest, _ timeoutNanoseconds: UInt64) async -> CatalogAnswer
  package enum CatalogAnswer: Sendable {
    case reached
    /// Its disk is full or stalled, so it gets no version: to wait for it would hold up every change of the catalog.
    case noRoom
    /// Nothing was heard in time.
    case silent
  }
  private let clock: any Clock
  private let blocking: any BlockingWorkers
  /// The catalog's, as of the last call of `membership`.
  var voters: [NodeID] = []
  private var leases = CatalogLeases()
  private var unfinished = UnfinishedRelations()
  let ids: RequestIDSource
  /// Tablets that are to take over others, and those that were taken over.
  private var merging = TabletAges()
  private var merged = TabletAges()
  /// The tablets that no relation uses any more, as of a version of the catalog.
  private var unused: (version: UInt64, tablets: [TabletDescriptor]) = (0, [])
  /// The same for the tablets that take over others in a merge.
  private var successors: (version: UInt64, tablets: [TabletID]) = (0, [])
  /// The version of the catalog in which no relation had to leave a shared tablet.
  private var arrangedVersion: UInt64 = 0
  private var formerMembers = FormerMembers()
  var sequences = SequenceQueues()
  private var isBusy = false
  private var queue: [CheckedContinuation<Void, Never>] = []

  package init(
    host: TabletHost, replica: CatalogReplica, box: CatalogBox, replicationFactor: Int, ids: RequestIDSource,
    clock: any Clock, blocking: any BlockingWorkers, logger: Logger, founderCount: Int,
    members: @escaping @Sendable () -> [NodeID],
    liveNodes: @escaping @Sendable () -> Set<NodeID>,
    awaitCatalog: @escaping AwaitCatalog
  ) {
    self.clock = clock
    self.blocking = blocking
    self.founderCount = founderCount
    self.members = members
    loop = host.loop
    self.host = host
    self.replica = replica
    self.box = box
    self.replicationFactor = replicationFactor
    self.ids = ids
    self.logger = logger
    self.liveNodes = liveNodes
    self.awaitCatalog = awaitCatalog
  }

  /// Carries out a request if this node leads the catalog. A change is answered when every node has it (`settle`); a commit
  /// when it is decided.
  package func change(_ request: CatalogChangeRequest) async -> TabletAnswer<CatalogChangeOutcome> {
    if case .settle(let version, let awaitsWriters) = request.action {
      let fate = await host.fate(of: LoggedWrite.nobody, in: .catalog)
      if let refusal = fate.refusal(as: CatalogChangeOutcome.self) { return refusal }
      return await settled(
        CatalogChangeOutcome(result: .done(skipped: []), version: version), awaitsWriters: awaitsWriters)
    }
    await enter()
    await holdSequences()
    let answer = await changeAlone(request)
    releaseSequences()
    leave()
    guard case .done(let outcome) = answer else { return answer }
    if case .commit = request.action { return answer }
    if case .change(.endReadLeases(let node, _), _) = request.action {
      return await outwaitLease(of: node) ? answer : .outcomeUnknown
    }
    if case .change(let change, _) = request.action, !change.isSettledBeforeAnswer { return answer }
    return await settled(outcome)
  }

  /// Waits until every catalog lease is over that a node has got so far. False where the task was cancelled.
  private func outwaitLease(of node: NodeID) async -> Bool {
    let now = clock.monotonicNanoseconds()
    let leadingSince = await host.leadingSince(.catalog)
    let end = leases.end(of: node, leadingSince: leadingSince, committed: now)
    return end <= now ? true : await loop.sleep(nanoseconds: end - now)
  }

  /// A cancel or a timeout ends the wait early, while a node may still serve the older catalog. Then the gateway has to ask again.
  private func settled(_ outcome: CatalogChangeOutcome, awaitsWriters: Bool = true) async -> TabletAnswer<
    CatalogChangeOutcome
  > {
    await settle(outcome.version, awaitsWriters: awaitsWriters)
    return Task.isCancelled ? .outcomeUnknown : .done(outcome)
  }

  private func changeAlone(_ request: CatalogChangeRequest) async -> TabletAnswer<CatalogChangeOutcome> {
    let fate = await host.fate(of: request.id, in: .catalog)
    if let refusal = fate.refusal(as: CatalogChangeOutcome.self) { return refusal }
    let catalog = box.current
    if case .done(true) = fate {
      // A retry of a change that is in the catalog already.
      return .done(CatalogChangeOutcome(result: .done(skipped: []), version: catalog.version))
    }
    // A cluster begins with all of its members, and each registers by itself: tablets are made for all of them.
    // Only the cluster version is chosen before that.
    let gone = catalog.drawn.nodes.values.count { $0.state == .gone }
    let isUpgrade = if case .change(.upgrade, _) = request.action { true } else { false }
    guard isUpgrade || catalog.nodes.count + gone >= min(replicationFactor, founderCount) else { return .notReady }
    var planner = self.planner
    planner.configuredNodes = members()
    planner.catalogVoters = voters
    planner.timeline = replica.timeline
    planner.historyMicroseconds = host.historyMicroseconds
    planner.sequencePosition = { [replica] in replica.position(of: $0) }
    let plan: CatalogPlanner.Plan
    switch request.action {
    case .change(let change, let owner):
      do throws(SQLError) {
        if case .removeNode(let node) = change { try await requireNoVote(of: node) }
        let decision: CatalogPlanner.Decision?
        if change.objectCount(in: catalog) > Self.objectsOnLoopMax {
          decision = try await offLoop { [planner] () throws(SQLError) in try planner.decide(change, owner: owner) }
        } else {
          decision = try planner.decide(change, owner: owner)
        }
        switch decision {
        case nil: return .notReady
        case .plan(let made): plan = made
        case .blocked(let blocker):
          return .done(
            CatalogChangeOutcome(result: .done(skipped: []), version: catalog.version, blocker: blocker))
        }
      } catch {
        return .failed(error)
      }
    case .commit(let transaction, let epoch, let commit):
      return await self.commit(transaction, epoch, commit, planner)
    case .rollBack(let transaction, let statement, let releasesTables):
      plan = planner.discard(transaction, after: statement, releasesTables: releasesTables)
    case .abort(let transaction):
      // First, so that nothing which is dropped here can be committed.
      let abort = TransactionRequest(tablet: .catalog, transaction: transaction, epoch: 0, step: .abort)
      let answer = await host.step(abort)
      guard case .done = answer else { return answer.refusal(as: CatalogChangeOutcome.self) ?? .notReady }
      plan = planner.discard(transaction, after: nil, releasesTables: true)
    case .settle(let version, _): return .done(CatalogChangeOutcome(result: .done(skipped: []), version: version))
    }
    if plan.isEmpty {
      return .done(CatalogChangeOutcome(result: .done(skipped: plan.skipped), version: catalog.version))
    }
    noteHistoryLost(by: plan, planner)
    let version = catalog.version + (plan.puts.contains { $0.key == .version } ? 1 : 0)
    // The leader's lease could run out just before the write, at each attempt.
    let isLarge = plan.puts.count > Self.objectsOnLoopMax
    guard let documents = isLarge ? try? await offLoop({ [plan] in plan.documents }) : plan.documents else {
      return .notReady
    }
    return await write(documents, id: request.id, floor: request.floor).map { _ in
      CatalogChangeOutcome(result: .done(skipped: plan.skipped), version: version)
    }
  }

  /// A larger change is planned on a thread of its own: the loop has to renew this leader's lease meanwhile.
  private static let objectsOnLoopMax = 500

  /// - Returns: nil where another leader may have changed the catalog meanwhile.
  private func offLoop<T: Sendable>(_ work: @escaping @Sendable () throws(SQLError) -> T) async throws(SQLError) -> T? {
    let (version, worker) = (box.current.version, blocking.makeWorker(named: "plan"))
    defer { worker.shutdown() }
    let result: Result<T, any Error> = await withUnsafeContinuation { done in
      worker.submit(on: loop, { try work() }) { done.resume(returning: $0) }
    }
    guard await host.isServing(.catalog), box.current.version == version else { return nil }
    do { return try result.get() } catch { throw error as? SQLError ?? SQLError(.internalError, "\(error)") }
  }

  /// A node that votes on the catalog must not leave: the group would go on counting its vote. One that is leaving is given no
  /// vote again, so what is true here stays true.
  private func requireNoVote(of node: NodeID) async throws(SQLError) {
    let members = await membership()
    guard let members, members.isSettled, !members.voters.contains(CatalogVoters.replica(of: node)) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "node \(node.rawValue) still has a vote of the catalog",
        detail: "Another live node takes it over as soon as there is one.",
        hint: "A cluster needs three nodes beside the one that leaves. Add one: apus start --join HOST:PORT.")
    }
  }

  /// The decision, and what the transaction has changed, in one entry of the catalog's log.
  private func commit(
    _ transaction: TransactionID, _ epoch: UInt64, _ commit: CommitStep, _ planner: CatalogPlanner
  ) async -> TabletAnswer<CatalogChangeOutcome> {
    var commit = commit
    commit.documents = { planner.publish(transaction, at: $0).documents }
    do throws(SQLError) {
      if planner.catalog.pending.count <= Self.objectsOnLoopMax {
        try planner.check(planner.publish(transaction, at: planner.time))
      } else {
        let prepared: CommitDocuments?? = try await offLoop { () throws(SQLError) -> CommitDocuments? in
          try planner.check(planner.publish(transaction, at: planner.time))
          return CommitDocuments(about: planner.time) { planner.publish(transaction, at: $0).documents }
        }
        guard let prepared else { return .notReady }
        if let prepared { commit.documents = { prepared.at($0) } }
      }
    } catch { return .failed(error) }
    let request = TransactionRequest(
      tablet: .catalog, transaction: transaction, epoch: epoch, step: .commit(commit))
    switch await host.step(request) {
    case .done(.time(let time)):
      return .done(
        CatalogChangeOutcome(result: .done(skipped: []), version: box.current.version, commitTime: time))
    case .done: return .failed(SQLError(.internalError, "a commit answered without a time"))
    case let answer: return answer.refusal(as: CatalogChangeOutcome.self) ?? .notReady
    }
  }

  func write(_ documents: [DocumentWrite], id: RequestID, floor: UInt64) async -> TabletAnswer<MutationResult> {
    await host.mutate(MutateRequest(tablet: .catalog, id: id, floor: floor, payload: .documents(documents)))
      .map(\.result)
  }

  /// A node says who it is. One with a new data directory has lost the one before, which is out of use from then on.
  package func register(_ node: NodeDescriptor) async -> TabletAnswer<UInt64> {
    await enter()
    defer { leave() }
    let fate = await host.fate(of: RequestID(client: 0, sequence: 0), in: .catalog)
    if let refusal = fate.refusal(as: UInt64.self) { return refusal }
    let catalog = box.current
    var node = node
    let number = catalog.drawn.nodes[node.id]
    if number?.state == .gone { return .failed(.decommissioned(node.id)) }
    if let known = catalog.nodes[node.id] {
      node.formerIncarnations = known.formerIncarnations
      node.isLeaving = known.isLeaving
      node.readLeaseEpoch = known.readLeaseEpoch
      if known == node { return .done(catalog.version) }
      guard !known.formerIncarnations.contains(node.incarnation) else {
        return .failed(
          SQLError(
            .objectNotInPrerequisiteState, "node \(node.id.rawValue) came back with a data directory that was replaced",
            hint: "Start it with the newer one, or with an empty one."))
      }
      if known.incarnation != node.incarnation { node.formerIncarnations.append(known.incarnation) }
    }
    let puts: [CatalogRecord] = [.node(node), .version(catalog.version + 1)]
    let ticket = ids.next()
    defer { ids.finished(ticket.id) }
    var documents = puts.map(\.document)
    // Now it has come.
    if number != nil {
      documents.append(DocumentWrite(documentKey: CatalogRecord.Key.nodeNumber(node.id).encoded, packedRow: nil))
    }
    return await write(documents, id: ticket.id, floor: ticket.loggedFloor).map { _ in catalog.version + 1 }
  }

  // MARK: Tablets of dropped tables

  /// Nanoseconds between two looks for tablets that nobody needs any more.
  private static let sweepInterval: UInt64 = 500_000_000

  /// Takes the tablets of dropped tables away once their history is over, and every transaction that wrote to them: others may
  /// still ask them for its outcome.
  /// - Parameter isDrained: asks a tablet's leader.
  package func startSweeping(isDrained: @escaping @Sendable (TabletID) async -> Bool) {
    loop.schedule(after: loop.delay(every: Self.sweepInterval)) { [weak self] in
      guard let self else { return }
      self.loop.spawn {
        await self.sweep(isDrained)
        await self.startSweeping(isDrained: isDrained)
      }
    }
  }

  private func sweep(_ isDrained: @Sendable (TabletID) async -> Bool) async {
    guard await host.isServing(.catalog) else { return }
    await dropAbandoned()
    await takeBackUnfinished()
    await giveUpMerges()
    await arrangeTablets()
    await removeTablets(isDrained)
    await forgetRetired()
  }

  /// What transactions had changed that are aborted.
  private func dropAbandoned() async {
    for owner in Set(box.current.pending.values.map(\.owner)).sorted() {
      let question = TransactionRequest(tablet: .catalog, transaction: owner, epoch: 0, step: .status)
      guard case .done(.status(.aborted)) = await host.step(question) else { continue }
      logger.info("dropping the schema changes of an aborted transaction", metadata: ["transaction": "\(owner)"])
      await changeInBackground(.abort(owner))
    }
  }

  /// What a statement had begun whose node has stopped.
  private func takeBackUnfinished() async {
    guard let leadingSince = await host.leadingSince(.catalog) else { return }
    let abandoned = unfinished.abandoned(
      among: box.current.unfinishedRelations.keys, leadingSince: leadingSince, now: clock.monotonicNanoseconds())
    for relation in abandoned { await takeBack(relation) }
  }

  private func takeBack(_ relation: TableID) async {
    await carryOut { planner in
      // Its statement may have finished it in the meantime.
      guard let change = planner.catalog.unfinishedRelations[relation] else { return nil }
      logger.notice(
        "taking back what a statement left unfinished", metadata: ["relation": "\(relation)", "change": "\(change)"])
      return try? planner.plan(change)
    }
  }

  /// Takes relations out of shared tablets that were put into other tablespaces.
  private func arrangeTablets() async {
    guard arrangedVersion != box.current.version else { return }
    await carryOut { planner in
      let plan = planner.separate()
      if plan.isEmpty, !planner.waitsForSlots { arrangedVersion = planner.catalog.version }
      return plan
    }
  }

  private var planner: CatalogPlanner {
    var planner = CatalogPlanner(
      catalog: box.current, counters: replica.counters, liveNodes: liveNodes(), replicationFactor: replicationFactor,
      time: host.hybridTime)
    planner.slots = replica.slots
    return planner
  }

  /// Writes a change that this service has decided on itself, planned on the newest catalog.
  private func carryOut(_ decide: (CatalogPlanner) -> CatalogPlanner.Plan?) async {
    await enter()
    await holdSequences()
    let version = await carryOutAlone(decide)
    releaseSequences()
    leave()
    if let version { await settle(version) }
  }

  /// - Returns: the new version of the catalog; nil where no change is known to be made.
  private func carryOutAlone(_ decide: (CatalogPlanner) -> CatalogPlanner.Plan?) async -> UInt64? {
    guard await host.isServing(.catalog), case let planner = self.planner, let plan = decide(planner), !plan.isEmpty,
      passesCheck(plan)
    else { return nil }
    let ticket = ids.next()
    defer { ids.finished(ticket.id) }
    guard case .done = await write(plan.documents, id: ticket.id, floor: ticket.loggedFloor) else { return nil }
    return planner.catalog.version + 1
  }

  /// Whether a change that this service has decided on itself keeps the catalog whole.
  func passesCheck(_ plan: CatalogPlanner.Plan) -> Bool {
    do throws(SQLError) {
      try planner.check(plan)
      return true
    } catch {
      logger.critical("a change of the catalog is refused", metadata: ["reason": "\(error.message)"])
      return false
    }
  }

  func changeInBackground(_ action: CatalogChangeRequest.Action) async {
    let ticket = ids.next()
    defer { ids.finished(ticket.id) }
    _ = await change(CatalogChangeRequest(id: ticket.id, floor: ticket.loggedFloor, action: action))
  }

  /// Long enough for small tablets. Meanwhile no statement reads or writes what they have.
  private static let mergeTimeout: UInt64 = 10_000_000_000
  /// Longer than a gateway insists on a request: until then it may ask whether that has run (`RouterSettings`).
  private static let mergedLifetime: UInt64 = 120_000_000_000

  /// Has tablets go on whose successor does not get ready, as where most of its replicas are down.
  private func giveUpMerges() async {
    let seen = box.current
    if seen.version != successors.version {
      successors = (seen.version, Set(seen.tablets.values.compactMap(\.successor)).sorted())
    }
    for id in merging.olderThan(Self.mergeTimeout, among: successors.tablets, now: clock.monotonicNanoseconds()) {
      logger.notice("a merge of tablets is given up", metadata: ["tablet": "\(id)"])
      await changeInBackground(.change(.mergeTablets(.giveUp(id)), owner: nil))
    }
  }

  private func removeTablets(_ isDrained: @Sendable (TabletID) async -> Bool) async {
    let seen = box.current
    if seen.version != unused.version { unused = (seen.version, seen.tablets.values.filter { !seen.isCurrent($0) }) }
    let all = unused.tablets
    let old = merged.olderThan(
      Self.mergedLifetime, among: all.filter(\.isMerged).map(\.id), now: clock.monotonicNanoseconds())
    let kept = all.isEmpty ? [] : box.current.droppedTabletsToKeep(crampedNodes: host.neededHistory.crampedNodes)
    let left = withoutHeld(all.filter { $0.isMerged ? old.contains($0.id) : !kept.contains($0.id) }).map(\.id).sorted()
    if left.isEmpty { return }
    var drained: [TabletID] = []
    for tablet in left where await isDrained(tablet) { drained.append(tablet) }
    if drained.isEmpty { return }
    await enter()
    defer { leave() }
    let catalog = box.current
    let gone = withoutHeld(drained.compactMap { catalog.tablets[$0] }.filter { !catalog.isCurrent($0) }).map(\.id)
    if gone.isEmpty { return }
    let version = CatalogRecord.version(catalog.version + 1).document
    let stranded = gone.compactMap { catalog.tablets[$0] }.flatMap(catalog.retiredKeys(inShared:))
    // In the same write: a reader would look for their rows in a shared tablet, and find none.
    let storages = Set(stranded + gone.flatMap { catalog.retiredKeys(needing: $0) }).sorted()
    let keys: [CatalogRecord.Key] = gone.map { .tablet($0) } + storages.map { .retired($0) }
    guard passesCheck(CatalogPlanner.Plan(removing: keys)) else { return }
    let documents = keys.map { DocumentWrite(documentKey: $0.encoded, packedRow: nil) }
    let ticket = ids.next()
    defer { ids.finished(ticket.id) }
    _ = await write([version] + documents, id: ticket.id, floor: ticket.loggedFloor)
  }

  /// Leaves out the shared tablets of dropped tablespaces that have rows for a slot.
  private func withoutHeld(_ tablets: [TabletDescriptor]) -> [TabletDescriptor] {
    guard tablets.contains(where: { $0.home != nil && !$0.isMerged }) else { return tablets }
    let planner = planner
    let held = planner.heldBySlots
    return tablets.filter { held.isDisjoint(with: planner.catalog.retiredKeys(inShared: $0)) }
  }

  /// More are kept only for open snapshots: a later read of the past that needs one of the others is too old.
  private static let retiredMax = 1_000

  /// Relations that no reader can ask for any more. Their rows go with the next compaction of each store.
  private func forgetRetired() async {
    let history = host.neededHistory
    func due(_ catalog: CatalogSnapshot) -> [StorageID] {
      let early = formerMembers.needless(in: catalog, history, windowMicroseconds: host.historyMicroseconds)
      return Set(early + history.needless(of: catalog.retired, keeping: Self.retiredMax)).sorted()
    }
    if due(box.current).isEmpty { return }
    await enter()
    defer { leave() }
    let catalog = box.current
    let version = CatalogRecord.version(catalog.version + 1).document
    let documents = due(catalog).map {
      DocumentWrite(documentKey: CatalogRecord.Key.retired($0).encoded, packedRow: nil)
    }
    if documents.isEmpty { return }
    let ticket = ids.next()
    defer { ids.finished(ticket.id) }
    _ = await write([version] + documents, id: ticket.id, floor: ticket.loggedFloor)
  }

  // MARK: Who has it

  /// A node asks for a catalog lease.
  /// - Parameter relations: indexes and tables that statements of the node have not finished.
  /// - Returns: the version that it must have before it may use the lease.
  package func renewLease(of node: NodeID, workingOn relations: [TableID]) async -> TabletAnswer<UInt64> {
    let fate = await host.fate(of: LoggedWrite.nobody, in: .catalog)
    if let refusal = fate.refusal(as: UInt64.self) { return refusal }
    // Whoever changes the catalog waits for the leases of nodes that it knows.
    guard box.current.drawn.nodes[node]?.state != .gone, members().contains(node) else { return .notReady }
    // With nothing in between: whoever commits a change from now on sees that this lease was given.
    leases.gave(node, at: clock.monotonicNanoseconds())
    unfinished.heard(of: relations, at: clock.monotonicNanoseconds())
    return .done(box.current.version)
  }

  /// Returns when every node has a version of the catalog, and commits nothing under an older one any more, or is not heard
  /// and surely holds no lease from before. Any node can be asked, but the catalog's leader knows most of leases.
  /// - Parameter awaitsWriters: false where it is enough that a node has the version.
  package func settle(_ version: UInt64, awaitsWriters: Bool = true) async {
    let request = AwaitCatalogRequest(version: version, awaitsWriters: awaitsWriters)
    let committed = clock.monotonicNanoseconds()
    let leadingSince = await host.leadingSince(.catalog)
    await withTaskGroup(of: Void.self) { group in
      for node in members() {
        let leaseEnd = leases.end(of: node, leadingSince: leadingSince, committed: committed)
        group.addTask { await self.reaches(request, node, leaseEnd: leaseEnd) }
      }
    }
  }

  /// Asks until the node has the version. One that is not heard any more, or has no room for it, is waited for until it surely
  /// holds no lease from before: from then on it serves no client until it has the catalog as it is then.
  private func reaches(_ request: AwaitCatalogRequest, _ node: NodeID, leaseEnd: UInt64) async {
    while !Task.isCancelled {
      let now = clock.monotonicNanoseconds()
      guard now < leaseEnd || liveNodes().contains(node) else { return }
      let timeout = now < leaseEnd ? min(leaseEnd - now, Self.answerMax) : Self.answerMax
      switch await awaitCatalog(node, request, timeout) {
      case .reached: return
      case .noRoom where clock.monotonicNanoseconds() >= leaseEnd: return
      case .noRoom, .silent: break
      }
      await loop.sleep(nanoseconds: 50_000_000)
    }
  }

  private static let answerMax: UInt64 = 2_000_000_000

  // MARK: One at a time

  func enter() async {
    if isBusy {
      await withCheckedContinuation { queue.append($0) }
    } else {
      isBusy = true
    }
  }

  func leave() {
    if queue.isEmpty {
      isBusy = false
    } else {
      queue.removeFirst().resume()
    }
  }
}

extension TabletAnswer {
  /// What this says of the catalog's leader, as the answer to another request; nil where the question was answered.
  func refusal<Other>(as: Other.Type) -> TabletAnswer<Other>? {
    switch self {
    case .done: nil
    case .failed(let error): .failed(error)
    case .notLeader(let hint): .notLeader(hint: hint)
    case .outcomeUnknown: .outcomeUnknown
    case .noRoom: .noRoom
    case .notReady, .unknownTablet, .schemaMismatch, .moved: .notReady
    }
  }
}

extension CatalogChange {
  /// About how many objects its plan has.
  fileprivate func objectCount(in catalog: CatalogSnapshot) -> Int {
    func count(_ id: TableID) -> Int {
      guard let object = catalog.tables[id] else { return 1 }
      guard object.isSchema else { return 1 + catalog.tables.ids(.mentions(id)).count }
      let schemas = object.standsForDatabase ? catalog.schemas(ofDatabase: object.name) : [object]
      return schemas.reduce(0) { $0 + 1 + catalog.tables.ids(.member(of: $1.name)).count }
    }
    return switch unwrapped {
    case .adopt(let adoption): adoption.objects.count
    case .standby(.mirror(let mirror)): mirror.objects.count + mirror.dropped.count
    case .dropObjects(let ids, _): ids.reduce(0) { $0 + count($1) }
    case .redefine(let object) where object.isSchema && catalog.tables[object.id]?.name != object.name: count(object.id)
    case .setAccess(let objects): objects.count
    default: 1
    }
  }
}

extension CatalogPlanner.Plan {
  var documents: [DocumentWrite] {
    puts.map(\.document) + removals.map { DocumentWrite(documentKey: $0.encoded, packedRow: nil) }
  }
}

extension CatalogRecord {
  var document: DocumentWrite { DocumentWrite(documentKey: key.encoded, packedRow: value) }
}
