import Coding
import Keys
import Logging
import Raft
import Runtime
import Schema
import Storage
import Synchronization
import WriteAheadLog

/// What a host knows about erasing values that its node must not keep ("Erasure" on the module's page).
struct HostErasure {
  var goals = ErasureGoals(.empty)
  /// The goal that each store has recorded, so that the store is asked once.
  var recorded: [TabletID: (replica: ReplicaID, storeName: String, goal: UInt64)] = [:]
  /// The last goals that the catalog's store has met.
  var metByCatalog: ErasureGoals?
  var running: Set<TabletID> = []
  /// Whether the log of earlier runs was given up: one of them may have ended before it got to that.
  var hasErasedOldLog = false
}

extension TabletHost {
  /// Where a store records its goal, beside `TabletMeta`: 8 bytes.
  private static var goalKey: [UInt8] { [0, 0, 0, 0, 0x65] }

  /// The tablets, the catalog among them, whose stores have yet to be erased.
  package var tabletsToErase: [TabletID] { replicas.values.filter(mustErase).map(\.id).sorted() }

  /// Whether the log has segments that are to go.
  package var mustEraseLog: Bool { environment.log.isErasing || hasNewLogToErase }

  private var hasNewLogToErase: Bool {
    environment.catalog.current.hasConfiningRule && (!erasure.hasErasedOldLog || environment.log.hasRemovedGroups)
  }

  func eraseWhatIsDue(among tablets: [TabletID]) {
    guard !isDiskFull, environment.catalog.current.version > 0 else { return }
    if erasure.recorded.count > replicas.count {
      erasure.recorded = erasure.recorded.filter { replicas[$0.key] != nil }
    }
    for id in tablets where !erasure.running.contains(id) {
      guard let replica = replicas[id] else { continue }
      let isMet = goal(of: replica) == recordedGoal(of: replica)
      if isMet, id == .catalog { erasure.metByCatalog = erasure.goals }
      guard !isMet, mayErase(replica) else { continue }
      erasure.running.insert(id)
      loop.spawn { await self.erase(id) }
    }
    if hasNewLogToErase {
      erasure.hasErasedOldLog = true
      environment.log.beginErasing()
    }
    for group in environment.log.goOnErasing() {
      if let replica = replicas[TabletID(group)] { flush(replica) }
    }
  }

  /// Returns when a copy of the replica's files would take no foreign values along, or it does not lead any more.
  func awaitErasure(of id: TabletID) async {
    while let replica = replicas[id], replica.leads, mustErase(replica), !isStopped {
      // The catalog's erasure may wait long for a backup or a slot. All nodes have its values, and the copy erases them, too.
      if id == .catalog, replica.catalogStart < replica.appliedTime { return }
      await loop.sleep(nanoseconds: 20_000_000)
    }
  }

  /// What a store records that is linked to a replica's files now: the goal that these files have met.
  func erasureRecord(forLinkTo id: TabletID, around key: [UInt8]) -> WriteBatch {
    guard let replica = replicas[id], !mustErase(replica) else { return WriteBatch() }
    return Self.record(of: erasure.goals.goal(ofFilesAround: replica.store?.linkedKey ?? key))
  }

  private static func record(of goal: UInt64) -> WriteBatch {
    var batch = WriteBatch()
    batch.put(.regular, key: goalKey, value: FullWidth(goal).encoded())
    return batch
  }

  private func mustErase(_ replica: TabletReplica) -> Bool {
    let goal = goal(of: replica)
    return goal != 0 && (goal != recordedGoal(of: replica) || erasure.running.contains(replica.id))
  }

  private func goal(of replica: TabletReplica) -> UInt64 {
    let catalog = environment.catalog.current
    if erasure.goals.catalog.version != catalog.version { erasure.goals = ErasureGoals(catalog) }
    if let key = replica.store?.linkedKey { return erasure.goals.goal(of: replica.id, linkedAround: key) }
    // A replica that has applied nothing has nothing.
    return replica.raft.appliedIndex.raw == 0 ? 0 : erasure.goals.goal(of: replica.id)
  }

  private func recordedGoal(of replica: TabletReplica) -> UInt64 {
    if let known = erasure.recorded[replica.id], known.replica == replica.replica, known.storeName == replica.storeName
    {
      return known.goal
    }
    guard let store = replica.store else { return 0 }
    // A store that cannot be read counts as never erased.
    let stored = (try? store.get(.regular, Self.goalKey)) ?? []
    let goal = (try? FullWidth<UInt64>(decodingStartOf: stored))?.value ?? 0
    erasure.recorded[replica.id] = (replica.replica, replica.storeName, goal)
    return goal
  }

  /// A replica needs all of its rows until it has made those of the tablets that were split from it, for good.
  private func mayErase(_ replica: TabletReplica) -> Bool {
    replicas[replica.id] === replica && !isStopped && replica.store != nil && !replica.isInstalling
      && replica.dueFork == nil && replica.durableCutCount == replica.cuts.count
      && !environment.catalog.current.tablets.values.contains { replica.hasYetToMake($0) }
  }

  /// Gives up where anything is in the way; the next look begins again.
  private func erase(_ id: TabletID) async {
    defer { erasure.running.remove(id) }
    guard let replica = replicas[id], let store = replica.store else { return }
    let goal = goal(of: replica)
    let goals = erasure.goals
    let isClean =
      id == .catalog
      && erasure.metByCatalog.map {
        $0.goal(of: id) == recordedGoal(of: replica) && goals.catalogIsClean(after: $0)
      } == true
    if goal != 0, !isClean {
      let (began, giveUp) = (replica.appliedTime, replica.now + Self.backupTimeout)
      guard await forgetPast(of: replica) else { return }
      giveUpBacklog(of: replica, because: "a placement rule has values erased")
      if id == .catalog {
        // Otherwise no time of the schedule's interval could be restored.
        while replica.catalogStart < began, replica.now < giveUp {
          guard await loop.sleep(nanoseconds: 100_000_000), mayErase(replica) else { return }
        }
        while replica.observer?.slotStart ?? .max < began {
          guard await loop.sleep(nanoseconds: 1_000_000_000), mayErase(replica) else { return }
        }
        // The flush records it, so that a backup knows after a restart too which deletions are gone.
        replica.historyCutoff = max(replica.historyCutoff, began)
      }
      guard await flushAndWait(replica, store), await rewrite(store, of: replica, for: goal) else { return }
    }
    guard mayErase(replica), replica.store === store, replica.unwritten == nil else { return }
    let batch = Self.record(of: goal)
    guard (try? store.write(batch, frontier: replica.frontier(at: replica.appliedPosition, of: store))) != nil else {
      return
    }
    erasure.recorded[id] = (replica.replica, replica.storeName, goal)
    // The goal may change again before the next look, as it does for each table of a branch.
    if id == .catalog { erasure.metByCatalog = goals }
    if goal == 0 { return }
    // The engine's list of files has their first and last keys. With this flush it forgets the files that were rewritten.
    _ = await flushAndWait(replica, store)
    environment.log.beginErasing()
    replica.probe("a store is erased")
  }

  /// For so long the catalog keeps its history for the next increment. It keeps it for a slot without a limit.
  private static var backupTimeout: UInt64 { 120_000_000_000 }
  /// A request whose answer was lost is repeated within this time, also at a new leader.
  private static var answerNanoseconds: UInt64 { 5_000_000_000 }
  /// Followers that are not away have an entry after this time.
  private static var entryNanoseconds: UInt64 { 1_000_000_000 }

  /// Drops what a replica has in memory from the time when the values were its own: rows in answers, and entries of its log.
  /// - Returns: false where it could not flush, and still has the entries.
  private func forgetPast(of replica: TabletReplica) async -> Bool {
    // The log of a tablet that was split off for one relation began without them.
    if environment.catalog.current.tablets[replica.id]?.table != nil, replica.cuts.isEmpty { return true }
    let (answers, applied) = (replica.retries.answersWithRows, replica.raft.appliedIndex)
    await loop.sleep(nanoseconds: answers.isEmpty ? Self.entryNanoseconds : Self.answerNanoseconds)
    replica.retries.eraseRows(of: answers)
    guard let store = replica.store, await flushAndWait(replica, store) else { return false }
    replica.raft.compactLog(through: applied)
    return true
  }

  private func flushAndWait(_ replica: TabletReplica, _ store: any Store) async -> Bool {
    while replica.isFlushing, mayErase(replica) { await loop.sleep(nanoseconds: 10_000_000) }
    guard mayErase(replica), replica.store === store else { return false }
    return await flushAndWait(replica)
  }

  /// Has the compactor rewrite the files that may have foreign values, when it is free.
  private func rewrite(_ store: any Store, of replica: TabletReplica, for goal: UInt64) async -> Bool {
    let isDone = Flag()
    while true {
      guard mayErase(replica), replica.store === store, self.goal(of: replica) == goal else { return false }
      let catalog = erasure.goals.catalog
      let (bounds, kept) = (catalog.tablets[replica.id]?.bounds, KeptRelations(catalog))
      let isBegun = compact(replica) { store in
        if let bounds { try store.erase(outside: bounds, keeping: kept) } else { try store.eraseHistory() }
        isDone.value.store(true, ordering: .relaxed)
      }
      if isBegun { break }
      await loop.sleep(nanoseconds: 20_000_000)
    }
    replica.trimCount += 1
    await withCheckedContinuation { compactionWaiters.append($0) }
    return isDone.value.load(ordering: .relaxed)
  }
}

private final class Flag: Sendable {
  let value = Atomic(false)
}

extension Store {
  /// Rewrites all files that have other documents than those of a tablet's relations. Blocks.
  fileprivate func erase(outside span: TabletSpan, keeping kept: KeptRelations) throws(StorageError) {
    let (first, end): ([UInt8], [UInt8]) = (KeyRange.firstRow, [0xff])
    let bounds = span.hull
    if bounds.isEmpty {
      setBounds(TabletSpan(lower: end, upper: end))
      return try compact()
    }
    setBounds(span)
    setRelations(kept)
    // Earlier copies of `TabletMeta` lie before the first relation.
    try compact(lower: [], upper: KeyRange.isLess(bounds.lower, first) ? first : bounds.lower)
    try compact(lower: bounds.upper, upper: end)
    if span.group != nil { try trim(to: span) }
    for prefix in try dropped(by: kept) {
      try compact(lower: KeptRelations.firstKey(of: prefix), upper: KeptRelations.firstKey(of: prefix + 1))
    }
    for gap in try filledGaps(of: kept) { try compact(lower: gap.lower, upper: gap.upper) }
    try compactIntents()
  }

  /// Collects all history before the cutoff that the store has recorded. Blocks.
  fileprivate func eraseHistory() throws(StorageError) {
    guard let bytes = try get(.regular, TabletMeta.key), let meta = try? TabletMeta(decoding: bytes) else { return }
    // The log behind the record is applied again after a crash, so the record has to be on the disk.
    try flush()
    setHistoryCutoff(meta.historyCutoff)
    try compact()
  }
}
