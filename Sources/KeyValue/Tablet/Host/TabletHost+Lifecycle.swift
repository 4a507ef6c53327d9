import Coding
import Keys
import Logging
import Mutants
import Raft
import Runtime
import Schema
import Storage
import WriteAheadLog

extension TabletHost {
  /// What the log gave back for a tablet at start.
  package typealias Recovered = RecoveredGroup

  /// Opens this node's replica of a tablet: new and empty, or as the disk has it.
  ///
  /// A new replica takes part in elections at once; its store is opened meanwhile, so that a new table is soon ready.
  /// - Throws: an error that `isOutOfSpace` where an older store finds no room to be opened: the caller tries again.
  /// - Parameters:
  ///   - learners: the replicas that follow without a vote when the group begins.
  ///   - mayBeLost: the log may have lost every record of this replica, so that nothing recovered means damage.
  ///   - leads: whether it should campaign without waiting for an election timeout: in new tablets only.
  package func open(
    _ descriptor: TabletDescriptor, learners: Set<UInt64> = [], recovered: Recovered?, mayBeLost: Bool = false,
    leads: Bool, observer: (any ApplyObserver)?
  ) async throws {
    await awaitLink(of: descriptor.id)
    guard replicas[descriptor.id] == nil, rebuilds[descriptor.id] == nil, !opening.contains(descriptor.id), !isStopped
    else { return }
    guard let own = descriptor.replicas.first(where: { $0.node == environment.node }) else { return }
    if recovered?.isDamaged ?? (mayBeLost && Rule.rebuildsLostReplicas.holds) {
      return try beginRebuild(of: descriptor, own: own, observer: observer, because: "the log lost records of it")
    }
    let directory = directory(of: descriptor.id)
    if recovered == nil, descriptor.beginsWithFiles,
      !environment.runtime.files.exists("\(directory)/\(Self.currentFile)")
    {
      // What a replica had begun to make of the tablet before it was rebuilt is none of its own.
      await discardFork(descriptor.id)
      guard replicas[descriptor.id] == nil, rebuilds[descriptor.id] == nil, !isStopped else { return }
    }
    if recovered == nil, !environment.runtime.files.exists(directory) {
      let replica = makeReplica(
        descriptor, own: own,
        restored: RestoredState(configuration: Self.configuration(of: descriptor, own: own, learners: learners)),
        store: nil,
        storeName: Self.firstStoreName, meta: nil, observer: observer)
      install(replica, leads: leads && !descriptor.founders.isEmpty)
      return try await openFirstStore(of: replica)
    }
    opening.insert(descriptor.id)
    defer { opening.remove(descriptor.id) }
    do {
      let replica = try await reopen(
        descriptor, own: own, learners: learners, recovered: recovered, observer: observer)
      install(replica, leads: leads && recovered == nil && descriptor.beginsWithFiles)
    } catch {
      guard StoreDamage.isShown(by: error) else { throw error }
      try beginRebuild(of: descriptor, own: own, observer: observer, because: "\(error)")
    }
  }

  /// Makes the store of a new replica. It has a part in its group already, so on a full disk it stays, leads nothing, and gets its
  /// store when there is room.
  private func openFirstStore(of replica: TabletReplica) async throws {
    do {
      let store = try await openStore(at: directory(of: replica.id), name: Self.firstStoreName)
      guard replicas[replica.id] === replica else { return store.close() }
      (replica.store, replica.storeIsFull) = (store, false)
      try replica.observer?.reloaded(from: store)
      replica.applyCommitted()
      turns.mark(replica)
    } catch  where Self.isOutOfSpace(error) {
      replica.probe("a new replica waits for room on the disk")
      replica.storeIsFull = true
      let (id, number) = (replica.id, replica.replica)
      loop.spawn { await self.openFirstStoreLater(of: id, number) }
    }
  }

  private func openFirstStoreLater(of tablet: TabletID, _ number: ReplicaID) async {
    await loop.sleep(nanoseconds: 500_000_000)
    guard let replica = replicas[tablet], replica.replica == number, !isStopped else { return }
    do {
      try await openFirstStore(of: replica)
    } catch {
      replica.storeFailed(error, "cannot make its store")
    }
  }

  /// Brings back a replica as store and log have it.
  /// - Throws: what `StoreDamage` is shown by, where the store is not what the log needs.
  private func reopen(
    _ descriptor: TabletDescriptor, own: ReplicaDescriptor, learners: Set<UInt64>, recovered: Recovered?,
    observer: (any ApplyObserver)?
  ) async throws -> TabletReplica {
    let directory = directory(of: descriptor.id)
    let name = try Self.currentStoreName(in: directory, files: environment.runtime.files)
    let store: any Store
    if recovered == nil {
      // The flusher may still be at work on the files of an earlier replica, or on those of a split.
      store = try await openStore(at: directory, name: name)
    } else {
      let opener = openers.take(from: environment.runtime.blocking)
      defer { openers.release() }
      store = try await openStore(at: directory, name: name, on: opener)
    }
    do {
      guard !isStopped else { throw StorageError.closed }
      try await removeCheckpoints(in: directory)
      let meta = try store.get(.regular, TabletMeta.key).map { try TabletMeta(decoding: $0) }
      let (restored, goesOn) = try restoredState(
        of: descriptor, own: own, learners: learners, recovered: recovered, meta: meta)
      if !goesOn, Rule.finishesCheckpoints.holds {
        // A checkpoint became the store, and the log did not hear of it before the power went.
        await environment.log.append(Self.marks(of: restored.snapshot, in: descriptor.id, isInLog: false))
      }
      let backlog = try await restoreBacklog(in: directory, endingAt: recovered == nil ? nil : meta?.position.index)
      try observer?.reloaded(from: store)
      let replica = makeReplica(
        descriptor, own: own, restored: restored, store: store, storeName: name, meta: meta, observer: observer)
      replica.backlog = backlog
      return replica
    } catch {
      store.close()
      throw error
    }
  }

  /// What the log has to know of a checkpoint that became the store: it goes on behind it, and what it had there is void
  /// unless it holds the checkpoint's position. To be appended as one, before anything that follows.
  static func marks(of position: LogPosition, in tablet: TabletID, isInLog: Bool) -> [LogRecord] {
    let mark = SnapshotMark(index: position.index.raw, term: position.term.raw)
    let snapshot = LogRecord.snapshot(group: tablet.rawValue, mark)
    return isInLog ? [snapshot] : [.truncate(group: tablet.rawValue, from: position.index.next.raw), snapshot]
  }

  /// Takes a tablet away from this node, with its data.
  /// - Returns: the tablet that was last cut out of it. That may be open on another host.
  package func remove(_ tablet: TabletID) async -> TabletID? {
    fetches[tablet] = nil
    if rebuilds[tablet] != nil {
      await removeDamaged(tablet)
      return nil
    }
    guard let replica = unregister(tablet) else { return nil }
    replica.close()
    dropBacklog(of: replica)
    let engine = environment.engine
    let files = environment.runtime.files
    let directory = directory(of: tablet)
    let store = replica.store
    let storeName = replica.storeName
    environment.log.append([.groupRemoved(group: tablet.rawValue)], on: loop) {}
    let logger = environment.logger
    await close(store, of: replica)
    await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
      flusher.submit(on: loop) {
        try engine.destroyStore(at: "\(directory)/\(storeName)")
        try files.removeTree(directory)
      } completion: { result in
        if case .failure(let error) = result {
          logger.warning(
            "a dropped tablet's files stay behind", metadata: ["tablet": "\(tablet)", "error": "\(error)"])
        }
        done.resume()
      }
    }
    return replica.cuts.last.flatMap { $0.leavesNothing ? nil : $0.child }
  }

  static var firstStoreName: String { "store-1" }
  static var currentFile: String { "CURRENT" }

  var dataDirectory: String {
    environment.directory.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
  }

  func directory(of tablet: TabletID) -> String { "\(environment.directory)/\(tablet)" }

  /// Who votes where the log begins. A replica that came later knows nobody, and so elects nobody, until the leader lets it in.
  private static func configuration(
    of descriptor: TabletDescriptor, own: ReplicaDescriptor, learners: Set<UInt64>
  ) -> Configuration {
    guard descriptor.founders.contains(own.replica) else { return .none }
    return Configuration(
      voters: descriptor.founders.filter { !learners.contains($0) }.map { ReplicaID($0) },
      learners: descriptor.founders.filter { learners.contains($0) }.map { ReplicaID($0) })
  }

  func makeReplica(
    _ descriptor: TabletDescriptor, own: ReplicaDescriptor, restored: RestoredState, store: (any Store)?,
    storeName: String, meta: TabletMeta?, observer: (any ApplyObserver)?
  ) -> TabletReplica {
    let raft = RaftGroup(
      id: ReplicaID(own.replica), restored: restored, settings: environment.settings.raft,
      seed: environment.runtime.random.next(), now: environment.runtime.clock.monotonicNanoseconds())
    if let meta { environment.clock.raise(to: meta.time) }
    let replica = TabletReplica(
      descriptor: descriptor, replica: ReplicaID(own.replica), environment: environment, turns: turns,
      observer: observer, raft: raft, store: store, storeName: storeName, appliedTime: meta?.time ?? .zero,
      retries: meta?.retries ?? RetryTable(), ledger: meta?.ledger ?? TransactionLedger(), cuts: meta?.cuts ?? [])
    if let meta { replica.resume(from: meta) }
    return replica
  }

  func install(_ replica: TabletReplica, leads: Bool) {
    register(replica)
    replica.definedAt = definitions.unopened.removeValue(forKey: replica.id) ?? .zero
    if leads { replica.campaign() }
    // Some may be for a replica that this node had before.
    for envelope in early.removeValue(forKey: replica.id) ?? [] where envelope.to == replica.replica {
      replica.receive(envelope)
    }
    turns.mark(replica)
  }

  /// What Raft starts from: the base that the store's meta names, and the log behind it.
  /// - Returns: also whether the log goes on from the base, as it does but for a checkpoint that it has not heard of.
  private func restoredState(
    of descriptor: TabletDescriptor, own: ReplicaDescriptor, learners: Set<UInt64>, recovered: Recovered?,
    meta: TabletMeta?
  ) throws -> (state: RestoredState, goesOn: Bool) {
    let base = meta?.position ?? .zero
    var entries: [Entry] = []
    for record in recovered?.entries ?? [] { entries.append(try Entry(decoding: record.payload)) }
    let last = recovered?.lastIndex ?? 0
    // What the log has let go of was in the store once.
    let released = entries.first.map { $0.index.raw - 1 } ?? last
    guard base.index.raw >= released else {
      throw StoreDamage(description: "the store ends at \(base.index), and the log begins behind \(released)")
    }
    var goesOn = last >= base.index.raw
    if let first = entries.first, first.index <= base.index {
      let offset = Int(base.index.raw - first.index.raw)
      // If the log has another entry at the base, the base came from a checkpoint and nothing from there on was committed.
      if offset < entries.count, entries[offset].position != base { goesOn = false }
      entries = goesOn ? Array(entries.dropFirst(offset + 1)) : []
    }
    var hardState = try recovered?.hardState.map { try ReplicaPromises(decoding: $0).state } ?? HardState()
    let lastTerm = entries.last?.position.term ?? base.term
    if hardState.term < lastTerm { hardState.term = lastTerm }
    var state = RestoredState(
      hardState: hardState, snapshot: base,
      configuration: meta?.configuration ?? Self.configuration(of: descriptor, own: own, learners: learners),
      entries: entries, applied: base.index)
    state.isFresh = recovered == nil && descriptor.beginsWithFiles
    return (state, goesOn)
  }

  static func currentStoreName(in directory: String, files: any FileSystem) throws -> String {
    let path = "\(directory)/\(currentFile)"
    guard files.exists(path) else { return firstStoreName }
    guard let name = String(validating: try files.read(path), as: UTF8.self), name.hasPrefix("store-")
    else { throw StoreDamage(description: "\(path) is not readable") }
    return name
  }

  /// Makes `name` the store that the next start opens.
  func replaceCurrentStore(in directory: String, with name: String) throws {
    try environment.runtime.files.replace("\(directory)/\(Self.currentFile)", with: Array(name.utf8))
  }

  /// Opens a store in a tablet's directory. The directory's name is durable before anything in it can be: a power cut
  /// that took the directory would take a flushed store along whose log is already cut.
  /// - Parameter worker: nil for the flusher.
  func openStore(at directory: String, name: String, on worker: (any BlockingWorker)? = nil) async throws -> any Store {
    let engine = environment.engine
    let files = environment.runtime.files
    let parent = environment.directory
    return try await work(on: worker ?? flusher) {
      // The log may have kept what the directory has not: the last power cut came before it was durable.
      if !files.exists(directory) {
        try files.createDirectory(directory)
        try files.syncDirectory(parent)
      }
      return try engine.openStore(at: "\(directory)/\(name)", options: StoreOptions())
    }
  }

  /// Runs blocking work on a thread and comes back to this loop.
  func work<T: Sendable>(on worker: any BlockingWorker, _ body: @escaping @Sendable () throws -> T) async throws -> T {
    try await withCheckedThrowingContinuation { continuation in
      worker.submit(on: loop, body) { continuation.resume(with: $0) }
    }
  }
}

/// A replica's data is damaged, and no other replica has the tablet. It stays closed, so that it can do no harm.
package struct TabletIsLost: Error, CustomStringConvertible {
  package var tablet: TabletID
  package var reason: String
  package var description: String {
    "\(tablet) stays closed, since it has no other replica to rebuild this one from: \(reason)"
  }
}

/// A store is not what was written, or not all of it.
struct StoreDamage: Error, CustomStringConvertible {
  var description: String

  /// Whether the replica has to be rebuilt from its peers. Other errors, as of a full disk, say nothing about the data.
  static func isShown(by error: any Error) -> Bool {
    switch error {
    case is StoreDamage, StorageError.corrupt, StorageError.missing: Rule.rebuildsDamagedStores.holds
    default: false
    }
  }
}
