import Coding
import Keys
import Logging
import Raft
import Runtime
import Schema
import Storage
import WriteAheadLog

// A damaged replica begins anew. Why this is safe stands on the module's page, "A damaged replica".

/// A replica that lost a part of its log or its store. It takes no part in its group: no vote, no acknowledgement, no promise.
struct Rebuild {
  var descriptor: TabletDescriptor
  var own: ReplicaDescriptor
  var observer: (any ApplyObserver)?
  /// Drawn after the damage was found: what carries it was made after that.
  var token: UInt64
  var isFetching = false
  var waiters: [CheckedContinuation<Void, Never>] = []
}

/// What the leader tells a damaged replica beside the checkpoint.
///
/// Format: token (8) · term · leader's replica (8) · horizon (8) · barrier.
struct RebuildTerms: Sendable, Hashable {
  /// That of the request.
  var token: UInt64
  /// The term in which the barrier was proposed and committed, and its leader.
  var term: Term
  var leader: ReplicaID
  /// No leader up to this term was ever granted more.
  var horizon: UInt64
  /// An entry that was proposed after the damage was found.
  var barrier: LogIndex
}

extension RebuildTerms: Record {
  static var blank: Self { Self(token: 0, term: .zero, leader: ReplicaID(0), horizon: 0, barrier: .zero) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&token)
    try coder.field(&term.raw)
    try coder.fixed(&leader.raw)
    try coder.fixed(&horizon)
    try coder.field(&barrier.raw)
  }
}

/// A damaged replica asks to be rebuilt. Format: tablet · replica (8) · token (8).
package struct RebuildRequest: Sendable {
  package var tablet: TabletID
  package var replica: ReplicaID
  package var token: UInt64
}

extension RebuildRequest: Record {
  package static var blank: Self { Self(tablet: TabletID(0), replica: ReplicaID(0), token: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.fixed(&replica.raw)
    try coder.fixed(&token)
  }
}

extension TabletHost {
  // MARK: At the leader

  /// Commits a barrier and then offers the damaged replica a checkpoint behind it.
  /// - Throws: `CheckpointError` where this replica does not lead, or cannot now: the asker tries elsewhere, or again.
  package func rebuild(_ request: RebuildRequest) async throws {
    guard let replica = replicas[request.tablet], replica.refusal(Void.self) == nil else {
      throw CheckpointError(description: "not the leader")
    }
    let barrier = LogCommand(writes: []).encoded()
    guard case .accepted(let index, let term) = replica.raft.propose([barrier], effects: &replica.effects) else {
      throw CheckpointError(description: "the leader takes no proposal now")
    }
    turns.mark(replica)
    let isApplied = await hasCaughtUp { replica.catchUps.wait(for: index, $0) }
    // Still the same leadership: what is applied at the index is the barrier.
    guard isApplied, replicas[request.tablet] === replica, replica.raft.role == .leader, replica.raft.term == term
    else {
      throw CheckpointError(description: "leadership was lost")
    }
    let key = CheckpointKey(tablet: request.tablet, follower: request.replica)
    guard checkpoints[key] == nil else { throw CheckpointError(description: "a checkpoint is on its way") }
    sendCheckpoint(
      of: request.tablet, to: request.replica,
      rebuild: RebuildTerms(
        token: request.token, term: term, leader: replica.replica, horizon: replica.raft.knownHorizon, barrier: index))
  }

  // MARK: At the damaged replica

  /// How many of this host's replicas wait to be rebuilt.
  package var rebuildCount: Int { rebuilds.count + replicas.values.count(where: \.isDamaged) }

  package func isRebuilding(_ tablet: TabletID) -> Bool { rebuilds[tablet] != nil }

  func beginRebuild(
    of descriptor: TabletDescriptor, own: ReplicaDescriptor, observer: (any ApplyObserver)?, because reason: String
  ) throws {
    guard descriptor.replicas.count > 1 else { throw TabletIsLost(tablet: descriptor.id, reason: reason) }
    let token = environment.runtime.random.next()
    rebuilds[descriptor.id] = Rebuild(descriptor: descriptor, own: own, observer: observer, token: token)
    if environment.runtime.files.exists(directory(of: descriptor.id)) {
      environment.logger.critical(
        "the data of a replica is damaged: it takes no part in its group until it is rebuilt from its peers",
        metadata: ["tablet": "\(descriptor.id)", "reason": "\(reason)"])
    } else {
      environment.logger.notice(
        "this node has no data of a replica: it takes part in its group when it has a copy from its peers",
        metadata: ["tablet": "\(descriptor.id)"])
    }
    let tablet = descriptor.id
    loop.spawn { await self.askForRebuild(tablet, token: token) }
  }

  /// Returns when the tablet's replica here is not damaged, or gone.
  package func rebuilt(_ tablet: TabletID) async {
    guard rebuilds[tablet] != nil else { return }
    await withCheckedContinuation { rebuilds[tablet]?.waiters.append($0) }
  }

  private func askForRebuild(_ tablet: TabletID, token: UInt64) async {
    while let rebuild = rebuilds[tablet], rebuild.token == token, !isStopped {
      if !rebuild.isFetching {
        await askForCheckpoint(of: rebuild.descriptor, for: ReplicaID(rebuild.own.replica), token: token)
      }
      await loop.sleep(nanoseconds: 500_000_000)
    }
  }

  /// Asks the peers of a damaged replica in turn, until one of them leads.
  func askForCheckpoint(of tablet: TabletDescriptor, for replica: ReplicaID, token: UInt64) async {
    let request = RebuildRequest(tablet: tablet.id, replica: replica, token: token).encoded()
    let replicas = (environment.catalog.current.tablets[tablet.id] ?? tablet).replicas
    for peer in tablet.id == .catalog ? environment.nodes() : replicas.map(\.node) where peer != environment.node {
      if (try? await environment.call(peer, .rebuildReplica, request, 5_000_000_000)) != nil { return }
    }
  }

  private func isRebuilding(_ tablet: TabletID, token: UInt64) -> Bool {
    rebuilds[tablet]?.token == token && !isStopped
  }

  /// Fetches the checkpoint, makes it this replica's only past, and lets the replica into its group again.
  func rebuild(from offer: CheckpointOffer) async throws {
    guard let rebuild = rebuilds[offer.tablet], let terms = offer.rebuild, terms.token == rebuild.token,
      offer.replica.raw == rebuild.own.replica, !rebuild.isFetching
    else {
      throw CheckpointError(description: "the replica is damaged, and this is not the checkpoint that it asked for")
    }
    rebuilds[offer.tablet]?.isFetching = true
    do {
      try await beginAgain(rebuild, from: offer, terms: terms)
    } catch {
      rebuilds[offer.tablet]?.isFetching = false
      // Removed meanwhile: nobody else cleans up.
      if !isRebuilding(offer.tablet, token: rebuild.token) { await destroyFiles(of: offer.tablet) }
      throw error
    }
  }

  private func beginAgain(_ rebuild: Rebuild, from offer: CheckpointOffer, terms: RebuildTerms) async throws {
    let tablet = offer.tablet
    let directory = directory(of: tablet)
    let old = (try? Self.currentStoreName(in: directory, files: environment.runtime.files)) ?? Self.firstStoreName
    let name = Self.storeName(after: old)
    let (files, parent) = (environment.runtime.files, environment.directory)
    try await work(on: flusher) {
      try files.createDirectory(directory)
      try files.syncDirectory(parent)
    }
    try? await removeCheckpoints(in: directory)
    _ = try? await restoreBacklog(in: directory, endingAt: nil)
    let (store, meta) = try await receive(offer, as: name) { isRebuilding(tablet, token: rebuild.token) }
    do {
      guard meta.position.index >= terms.barrier, meta.position.term <= terms.term else {
        throw CheckpointError(
          description: "a checkpoint of \(meta.position) is not behind the barrier \(terms.barrier)")
      }
      try environment.reachedTime.save(meta.time)
      try replaceCurrentStore(in: directory, with: name)
    } catch {
      store.close()
      throw error
    }
    // One append, so that a crash leaves either the damage or all of this.
    let hardState = HardState(term: terms.term, vote: terms.leader, horizon: terms.horizon)
    await environment.log.append([
      .groupRemoved(group: tablet.rawValue),
      .snapshot(group: tablet.rawValue, SnapshotMark(index: meta.position.index.raw, term: meta.position.term.raw)),
      .hardState(
        group: tablet.rawValue, ReplicaPromises(replica: ReplicaID(rebuild.own.replica), state: hardState).encoded()),
    ])
    guard isRebuilding(tablet, token: rebuild.token) else {
      store.close()
      throw CheckpointError(description: "the tablet was removed")
    }
    let ended = rebuilds.removeValue(forKey: tablet)
    let replica = makeReplica(
      rebuild.descriptor, own: rebuild.own,
      restored: RestoredState(
        hardState: hardState, snapshot: meta.position, configuration: meta.configuration, applied: meta.position.index),
      store: store, storeName: name, meta: meta, observer: rebuild.observer)
    do {
      try rebuild.observer?.reloaded(from: store)
    } catch {
      replica.storeFailed(error, "cannot read its store")
    }
    install(replica, leads: false)
    noteRebuilt(replica)
    for waiter in ended?.waiters ?? [] { waiter.resume() }
    let engine = environment.engine
    try? await work(on: flusher) { try Self.destroyStores(through: old, in: directory, engine) }
  }

  func noteRebuilt(_ replica: TabletReplica) {
    replica.probe("damaged replica rebuilt")
    environment.counters.rebuilt()
    environment.logger.notice(
      "a replica is rebuilt from its peers",
      metadata: ["tablet": "\(replica.id)", "index": "\(replica.raft.appliedIndex.raw)"])
  }

  /// The catalog has taken away a tablet whose replica here is damaged.
  func removeDamaged(_ tablet: TabletID) async {
    guard let rebuild = rebuilds.removeValue(forKey: tablet) else { return }
    for waiter in rebuild.waiters { waiter.resume() }
    environment.log.append([.groupRemoved(group: tablet.rawValue)], on: loop) {}
    if !rebuild.isFetching { await destroyFiles(of: tablet) }
  }

  /// Also those that an attempt left which a crash ended.
  private static func destroyStores(through last: String, in directory: String, _ engine: any StorageEngine) throws {
    var name = firstStoreName
    try engine.destroyStore(at: "\(directory)/\(name)")
    while name != last, storeNumber(name) < storeNumber(last) {
      name = storeName(after: name)
      try engine.destroyStore(at: "\(directory)/\(name)")
    }
  }

  /// Removes what the log and the disk have of a replica that is not open.
  package func discard(_ tablet: TabletID) async {
    guard replicas[tablet] == nil, rebuilds[tablet] == nil, !opening.contains(tablet) else { return }
    environment.log.append([.groupRemoved(group: tablet.rawValue)], on: loop) {}
    await destroyFiles(of: tablet)
  }

  private func destroyFiles(of tablet: TabletID) async {
    let directory = directory(of: tablet)
    let (engine, files) = (environment.engine, environment.runtime.files)
    let current = (try? Self.currentStoreName(in: directory, files: environment.runtime.files)) ?? Self.firstStoreName
    do {
      try await work(on: flusher) {
        try Self.destroyStores(through: Self.storeName(after: current), in: directory, engine)
        try files.removeTree(directory)
      }
    } catch {
      environment.runtime.faults.probe("a discarded tablet's files stay behind")
      environment.logger.warning(
        "a dropped tablet's files stay behind", metadata: ["tablet": "\(tablet)", "error": "\(error)"])
    }
  }
}
