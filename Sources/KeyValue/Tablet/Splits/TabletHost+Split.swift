import CatalogChanges
import Coding
import Keys
import Logging
import MVCC
import Raft
import Runtime
import Schema
import Storage

/// Tablets that have grown are cut in two ("A split" on the module's page).
extension TabletHost {
  // MARK: At the leader

  /// Goes on with the cuts that the catalog has planned for tablets which are led here.
  func tendSplits(among tablets: [TabletID]) {
    let catalog = environment.catalog.current
    for id in tablets {
      guard let replica = replicas[id], let tablet = catalog.tablets[id] else { continue }
      guard replica.leads else {
        flushAhead(replica, ofSplit: tablet)
        continue
      }
      tendMerge(of: replica, tablet, catalog)
      guard let split = tablet.split, !split.key.isEmpty, tablet.successor == nil else { continue }
      if replica.cuts.contains(where: { $0.child == split.child }) {
        publish(split.child, of: replica)
      } else if replica.cuts.allSatisfy({ $0.child < split.child }) {
        // Otherwise this node's catalog is behind, and names a cut that was given up for one in the log.
        begin(TabletCut(key: split.key, child: split.child), of: replica)
      }
    }
  }

  func begin(_ cut: TabletCut, of replica: TabletReplica) {
    let settings = environment.settings
    guard let leader = replica.leader else { return }
    if leader.wantedCut?.cut != cut { leader.wantedCut = (cut, replica.now) }
    guard leader.splitting == nil, replica.now >= replica.splitTried + settings.splitPauseNanoseconds,
      replica.refusal(Void.self) == nil, replica.mayBeCut,
      cut.leavesNothing ? !leader.hasLongTransaction : leader.drainsSoon
    else { return leader.cutPossibleSince = nil }
    let since = leader.cutPossibleSince ?? replica.now
    leader.cutPossibleSince = since
    // Clients wait while the replicas flush for the split, so the leader flushes first. Writers keep filling the memtable, so it
    // accepts a larger one with each second.
    let seconds = Int((replica.now - since) / 1_000_000_000)
    if replica.store?.memtableBytes ?? 0 > settings.splitMemtableBytesMax * (1 + seconds) { return flush(replica) }
    // The fork would wait for the same thread.
    if !cut.leavesNothing, seconds < 5, replicas.values.contains(where: \.isFlushing) { return }
    leader.cutPossibleSince = nil
    leader.splitting = Splitting(cut: cut, end: replica.now + leader.cutTimeout)
    leader.proposePostponed()
    let id = replica.id
    loop.spawn { await self.awaitQuiet(in: id) }
  }

  /// Looks again and again whether the tablet can be cut.
  private func awaitQuiet(in id: TabletID) async {
    while let replica = replicas[id], replica.leader?.splitting?.isProposed == false, !isStopped {
      turns.mark(replica)
      await loop.sleep(nanoseconds: 2_000_000)
    }
  }

  /// Has the catalog name the new tablet as soon as its replicas are there: a majority of them at least, so that a lost disk
  /// takes nothing with it.
  private func publish(_ child: TabletID, of replica: TabletReplica) {
    guard publishing.insert(child).inserted else { return }
    let (id, began) = (replica.id, replica.now)
    loop.spawn { await self.publish(child, of: id, since: began) }
  }

  private func publish(_ child: TabletID, of id: TabletID, since began: UInt64) async {
    defer { publishing.remove(child) }
    while let replica = replicas[id], replica.leads, !isStopped,
      environment.catalog.current.tablets[id]?.split?.child == child
    {
      let voters = replica.raft.configuration.voters
      let forks = await self.forks(child, of: id, on: voters.map(\.node))
      let waited = (environment.runtime.clock.monotonicNanoseconds() - began) / 1_000_000
      if let services = environment.peers.services {
        switch ForkStep.next(forks, of: voters.count, after: waited) {
        case .wait: break
        case .cutAnew:
          replica.probe("a tablet is cut anew, since too few replicas have made the new one")
          if await services.change(.splitTablet(id, .renew(child: child))) { return }
        case .publish:
          environment.logger.notice("a tablet is cut in two", metadata: ["tablet": "\(id)", "new": "\(child)"])
          if await services.change(.splitTablet(id, .finish(child: child, replicas: voters.map(\.raw)))) { return }
        }
      }
      await loop.sleep(nanoseconds: 10_000_000)
    }
  }

  private func forks(_ child: TabletID, of parent: TabletID, on nodes: [NodeID]) async -> [Fork] {
    var writer = ByteWriter()
    writer.writeVarint(parent.rawValue)
    writer.writeVarint(child.rawValue)
    let (call, request) = (environment.call, writer.bytes)
    return await withTaskGroup(of: Fork.self) { group in
      for node in nodes where node != environment.node {
        group.addTask {
          let answer = try? await call(node, .hasForked, request, 1_000_000_000)
          return answer?.first.flatMap { Fork(rawValue: $0) } ?? .pending
        }
      }
      var all = nodes.contains(environment.node) ? [fork(of: child, from: parent)] : []
      for await fork in group { all.append(fork) }
      return all
    }
  }

  // MARK: At every replica

  /// A follower flushes once when it learns of a planned split, so that its fork has little left to write.
  private func flushAhead(_ replica: TabletReplica, ofSplit tablet: TabletDescriptor) {
    guard let child = tablet.split?.child, replica.flushedForSplit != child else { return }
    replica.flushedForSplit = child
    if replica.dueFork == nil, replica.store?.memtableBytes ?? 0 > environment.settings.splitMemtableBytesMax {
      flush(replica)
    }
  }

  /// Makes this node's replica of a new tablet out of that of the old one, as it is before the cut: the same files, under
  /// another name.
  func fork(_ replica: TabletReplica) {
    guard let due = replica.dueFork, !due.isRunning, let store = replica.store, !replica.isInstalling,
      replicas[replica.id] === replica
    else { return }
    replica.dueFork?.isRunning = true
    let meta = replica.metaOfFork(due)
    // One that came later, and begins with an old log, must not bring back what others have moved on since.
    let named = environment.catalog.current.tablets[due.cut.child]
    let isMember =
      meta.configuration.contains(replica.replica)
      && named?.replicas.contains { $0.replica == replica.replica.raw } ?? true
    let (engine, files, parent) = (environment.engine, environment.runtime.files, environment.directory)
    let (directory, reachedTime) = (directory(of: due.cut.child), environment.reachedTime)
    // The transactions that went to a tablet which was given up are lost, and no ledger lists their intents.
    let orphaned = replica.cuts.last?.key == due.cut.key ? due.cut.given : nil
    flusher.submit(on: loop) {
      // It was done before the last crash.
      if !isMember || files.exists("\(directory)/\(Self.currentFile)") { return }
      try files.createDirectory(directory)
      try files.syncDirectory(parent)
      try engine.fork(store, to: "\(directory)/\(Self.firstStoreName)") { new in
        // Nothing was ever written to it.
        let frontier =
          new.appliedFrontier
          ?? Frontier(index: meta.position.index.raw, term: meta.position.term.raw, hybridTime: meta.time)
        var batch = WriteBatch()
        batch.put(.regular, key: TabletMeta.key, value: meta.encoded())
        if let orphaned { try batch.deleteIntents(in: orphaned, of: new) }
        try new.write(batch, frontier: frontier)
      }
      try reachedTime.save(meta.time)
      try files.replace("\(directory)/\(Self.currentFile)", with: Array(Self.firstStoreName.utf8))
    } completion: { [weak self, id = replica.id, number = replica.replica] result in
      self?.assumeIsolated { $0.forkEnded(id, number, result) }
    }
  }

  private func forkEnded(_ id: TabletID, _ number: ReplicaID, _ result: Result<Void, any Error>) {
    guard let replica = replicas[id], replica.replica == number else { return }
    replica.dueFork?.isRunning = false
    switch result {
    case .success: replica.dueFork?.isDone = true
    case .failure(let error) where Self.isOutOfSpace(error):
      // It is tried again with the next tick.
      replica.storeIsFull = true
      return
    case .failure(StorageError.busy):
      // The node began an empty replica of the new tablet while this one was rebuilt. The next attempt finds that, and makes none.
      loop.spawn { await self.retryFork(of: id) }
      return
    case .failure(let error): return replica.storeFailed(error, "cannot make a replica of a new tablet")
    }
    replica.applyCommitted()
    for child in replica.forksGivenUp { loop.spawn { await self.discardFork(child) } }
    replica.forksGivenUp = []
    // From here on the cut is not made again: the new replica may go its own way.
    flush(replica)
    turns.mark(replica)
    tendSplits(among: tendedTablets)
  }

  private func retryFork(of id: TabletID) async {
    await loop.sleep(nanoseconds: environment.settings.tickNanoseconds)
    guard !isStopped, let replica = replicas[id] else { return }
    replica.applyCommitted()
    turns.mark(replica)
  }

  /// What this node's replica of a tablet has made of a new one, for good.
  package func fork(of child: TabletID, from parent: TabletID) -> Fork {
    guard replicas[parent] != nil, hasPassedCut(of: child, from: parent) else { return .pending }
    return environment.runtime.files.exists("\(directory(of: child))/\(Self.currentFile)") ? .made : .missed
  }

  /// Whether this node's replica of a tablet is behind the cut that made a new one. Before that the new one must not be opened
  /// here: it would begin empty.
  package func hasPassedCut(of child: TabletID, from parent: TabletID) -> Bool {
    if rebuilds[parent] != nil { return true }
    guard let replica = replicas[parent] else { return false }
    return replica.cuts.prefix(replica.durableCutCount).contains { $0.child == child }
  }

  /// Removes what is there of a new tablet that is not to be here any more.
  package func discardFork(_ tablet: TabletID) async {
    if environment.runtime.files.exists(directory(of: tablet)) { await discard(tablet) }
  }

  // MARK: What has grown

  /// Has the catalog plan a cut for tablets that are led here and have grown, or that an operator wants cut somewhere.
  func seekSplits(among tablets: [TabletID]) {
    let catalog = environment.catalog.current
    guard !isSeekingSplits, !isDiskFull else { return }
    let grown = tablets.filter { id in
      guard let replica = replicas[id], replica.leads, let tablet = catalog.tablets[id], catalog.isCurrent(tablet),
        let store = replica.store, let bytesMin = splitBytes(of: tablet)
      else { return false }
      if store.approximateSize >= bytesMin { return true }
      // Only what is on the disk can be measured, and cut.
      if store.approximateSize + store.memtableBytes >= bytesMin { flush(replica) }
      return false
    }
    if grown.isEmpty { return }
    isSeekingSplits = true
    loop.spawn { await self.planSplits(of: grown) }
  }

  /// From which size on a tablet is cut; nil where it is not, or its cut is planned already.
  private func splitBytes(of tablet: TabletDescriptor) -> Int? {
    if let split = tablet.split { return split.key.isEmpty ? 0 : nil }
    return environment.settings.splitBytes > 0 ? environment.settings.splitBytes : nil
  }

  private func planSplits(of tablets: [TabletID]) async {
    for id in tablets { await planSplit(of: id) }
    isSeekingSplits = false
  }

  private func planSplit(of id: TabletID) async {
    guard let tablet = environment.catalog.current.tablets[id], let bytesMin = splitBytes(of: tablet),
      let store = replicas[id]?.store, let services = environment.peers.services
    else { return }
    let catalog = environment.catalog.current
    let best = try? await workOnReader {
      // However little there is, an operator wants it cut.
      if tablet.split != nil { try store.flush() }
      return try tablet.group == nil
        ? SplitPoint(store: store, bounds: tablet.bounds.hull, catalog: catalog).key(ifAtLeast: bytesMin)
        : GroupSplitPoint(store: store, bounds: tablet.bounds, catalog: catalog).key(ifAtLeast: bytesMin)
    }
    guard let key = best else {
      if let asked = tablet.split { _ = await services.change(.splitTablet(id, .giveUp(child: asked.child))) }
      return
    }
    environment.logger.notice("a tablet is to be cut in two", metadata: ["tablet": "\(id)"])
    if await services.change(.splitTablet(id, .plan(key: key, isAutomatic: tablet.split == nil))) {
      tendSplits(among: [id])
    }
  }
}

extension WriteBatch {
  fileprivate mutating func deleteIntents(in span: TabletSpan, of store: any Store) throws(StorageError) {
    let range = span.hull
    var cursor = try store.cursor(.intents, lower: range.lower, upper: range.upper, pointPrefix: nil)
    while cursor.isValid {
      let key = cursor.key
      if span.contains(key.dropLast(VersionedKey.suffixByteCount)) { delete(.intents, key: key) }
      try cursor.next()
    }
  }
}
