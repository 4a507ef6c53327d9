import Coding
import Keys
import Logging
import Raft
import Runtime
import Schema
import Storage
import Transport
import WriteAheadLog

extension TabletHost {
  /// Waits until a piece of a checkpoint has its turn: copies leave disk and network to the clients, too.
  private func pace(_ byteCount: Int) async {
    let now = environment.runtime.clock.monotonicNanoseconds()
    let turn = max(now, nextChunkTime)
    let rate = max(1, environment.settings.copyBytesPerSecond / environment.runtime.loops.count)
    nextChunkTime = turn + UInt64(byteCount) * 1_000_000_000 / UInt64(rate)
    if turn > now { await loop.sleep(nanoseconds: turn - now) }
  }

  // MARK: At the leader

  /// Makes a checkpoint and tells the follower to fetch it.
  func sendCheckpoint(of tablet: TabletID, to follower: ReplicaID, rebuild: RebuildTerms? = nil) {
    let key = CheckpointKey(tablet: tablet, follower: follower)
    guard checkpoints[key] == nil, replicas[tablet] != nil else { return }
    checkpoints[key] = OutgoingCheckpoint(
      id: environment.runtime.random.next(),
      directory: "\(directory(of: tablet))/\(Self.checkpointPrefix)\(follower.raw)")
    loop.spawn { await self.streamCheckpoint(key, node: follower.node, rebuild: rebuild) }
  }

  private static var checkpointPrefix: String { "checkpoint-" }

  /// Removes the checkpoints that a replica had when its node ended.
  func removeCheckpoints(in directory: String) async throws {
    let (engine, files) = (environment.engine, environment.runtime.files)
    for name in try files.list(directory) where name.hasPrefix(Self.checkpointPrefix) {
      try await work(on: flusher) { try engine.destroyStore(at: "\(directory)/\(name)") }
    }
  }

  private func streamCheckpoint(_ key: CheckpointKey, node: NodeID, rebuild: RebuildTerms?) async {
    var sent = false
    await awaitErasure(of: key.tablet)
    do {
      guard let replica = replicas[key.tablet], let store = replica.store, let outgoing = checkpoints[key] else {
        throw CheckpointError(description: "the replica is gone")
      }
      guard let mark = try saveMeta(of: replica) else { throw CheckpointError(description: "nothing applied yet") }
      replica.checkpoints[key.follower] = mark.position.index
      let engine = environment.engine
      let directory = outgoing.directory
      let (bounds, isLinked) = (replica.boundsToTrimTo, store.isLinked)
      try await work(on: flusher) {
        try engine.destroyStore(at: directory)
        try store.checkpoint(to: directory)
      }
      if bounds != nil { replica.probe("a checkpoint leaves out the rows of other tablets") }
      if isLinked { replica.probe("a checkpoint gets a copy of the linked rows") }
      if bounds != nil || isLinked {
        try await work(on: environment.compactor.worker) {
          let copy = try engine.openStore(at: directory, options: StoreOptions())
          defer { copy.close() }
          if let bounds { try copy.trim(to: bounds) }
          try copy.detach()
        }
      }
      let files = try await work(on: flusher) { try engine.files(at: directory) }
      environment.logger.info(
        "sending a checkpoint",
        metadata: ["tablet": "\(key.tablet)", "to": "\(node)", "bytes": "\(files.reduce(0) { $0 + $1.byteCount })"])
      let offer = CheckpointOffer(
        tablet: key.tablet, source: environment.node, replica: key.follower, id: outgoing.id, files: files,
        rebuild: rebuild)
      try await deliver(offer, key, from: replica)
      sent = true
      try await work(on: flusher) { try engine.destroyStore(at: directory) }
      // Raft asks again for a follower that this leaves behind.
      _ = await sendBacklog(of: replica, to: key.follower, after: mark.position.index)
    } catch {
      environment.logger.warning(
        "a checkpoint did not arrive",
        metadata: ["tablet": "\(key.tablet)", "to": "\(node)", "error": "\(error)"])
      await examineStore(of: key.tablet, after: error, wasFetched: checkpoints[key]?.lastRead != nil)
    }
    if let outgoing = checkpoints.removeValue(forKey: key) {
      let engine = environment.engine
      try? await work(on: flusher) { try engine.destroyStore(at: outgoing.directory) }
    }
    // Raft asks for the next checkpoint as soon as it hears of a failure.
    if !sent { await loop.sleep(nanoseconds: 5 * environment.settings.tickNanoseconds) }
    guard let replica = replicas[key.tablet] else { return }
    replica.raft.snapshotReport(to: key.follower, sent: sent)
    turns.mark(replica)
  }

  /// Offers a checkpoint until the follower has it. One that it has begun to fetch outlives a broken connection.
  private func deliver(_ offer: CheckpointOffer, _ key: CheckpointKey, from replica: TabletReplica) async throws {
    while true {
      do {
        let answer = try await environment.call(
          key.follower.node, .installCheckpoint, offer.encoded(), Self.checkpointTimeout)
        if answer == [CheckpointAnswer.installed.rawValue] { return }
      } catch let error as TransportError where error.isOfConnection && checkpoints[key]?.lastRead != nil {
        replica.probe("the copy of a checkpoint is interrupted")
      }
      await loop.sleep(nanoseconds: environment.settings.tickNanoseconds)
      guard let lastRead = checkpoints[key]?.lastRead, replica.now < lastRead + Self.resumeTimeout, replica.leads,
        !replica.isRemoved, replica.raft.configuration.contains(key.follower)
      else { throw CheckpointError(description: "the copy was interrupted, and is not resumed") }
    }
  }

  private static var resumeTimeout: UInt64 { 60_000_000_000 }
  private static var checkpointTimeout: UInt64 { 600_000_000_000 }

  /// A follower asks for a piece of the checkpoint that it was offered.
  package func readCheckpoint(_ request: CheckpointChunkRequest) async throws -> [UInt8] {
    let key = CheckpointKey(tablet: request.tablet, follower: request.replica)
    guard let outgoing = checkpoints[key], outgoing.id == request.checkpoint else {
      throw CheckpointError(description: "no such checkpoint here")
    }
    guard !request.file.contains("/"), !request.file.hasPrefix("."), request.offset <= UInt64(Int.max) else {
      throw CheckpointError(description: "not a file of a checkpoint")
    }
    checkpoints[key]?.lastRead = environment.runtime.clock.monotonicNanoseconds()
    let (engine, count) = (environment.engine, environment.settings.chunkBytes)
    do {
      let chunk = try await work(on: flusher) {
        try engine.readFile(request.file, at: outgoing.directory, offset: Int(request.offset), count: count)
      }
      await pace(chunk.count)
      return chunk
    } catch {
      throw Self.markingDamage(error)
    }
  }

  /// Gives damage its code, by which the sender of a checkpoint knows that it has to look at its own store.
  private static func markingDamage(_ error: any Error) -> any Error {
    switch error {
    case StorageError.corrupt, TransportError.remote(RemoteFailure.damaged, _):
      RemoteFailure(code: RemoteFailure.damaged, message: "\(error)")
    default: error
    }
  }

  // MARK: At the follower

  func answer(_ offer: CheckpointOffer) async throws -> CheckpointAnswer {
    // The earlier attempt has yet to notice that its connection broke.
    if let fetch = fetches[offer.tablet], fetch.id == offer.id, !fetch.isInterrupted { return .interrupted }
    do {
      try await installCheckpoint(offer)
      return .installed
    } catch let error as TransportError where error.isOfConnection {
      return .interrupted
    } catch {
      throw Self.markingDamage(error)
    }
  }

  /// Fetches an offered checkpoint and puts it in the place of this replica's store.
  private func installCheckpoint(_ offer: CheckpointOffer) async throws {
    if rebuilds[offer.tablet] != nil { return try await rebuild(from: offer) }
    guard let replica = replicas[offer.tablet], replica.replica == offer.replica,
      replica.store != nil || replica.isDamaged
    else {
      throw CheckpointError(description: "no such replica here")
    }
    guard !replica.isCopying else { throw CheckpointError(description: "another checkpoint is being installed") }
    replica.isCopying = true
    defer { replica.isCopying = false }
    let name = Self.storeName(after: replica.storeName)
    // A leader has all that is committed in its log.
    let (store, meta) = try await receive(offer, as: name) { replica.raft.role != .leader && !replica.isRemoved }
    replica.isInstalling = true
    defer {
      // What was committed meanwhile was left for now, also where the checkpoint was of no use: no later entry may come by.
      replica.isInstalling = false
      replica.applyCommitted()
      turns.mark(replica)
    }
    try await install(store, meta, as: name, for: offer, at: replica)
  }

  /// Puts a store that was received in the place of the replica's own.
  private func install(
    _ store: any Store, _ meta: TabletMeta, as name: String, for offer: CheckpointOffer, at replica: TabletReplica
  ) async throws {
    let engine = environment.engine
    let directory = directory(of: offer.tablet)
    do {
      // What has begun to work on the old store ends first.
      try await work(on: flusher) {}
      // With the checkpoint the cut is behind this replica, and the new tablet would be opened while its files are being made.
      guard replica.dueFork?.isRunning != true, replica.dueRuns?.isRunning != true else {
        throw CheckpointError(description: "a replica of a new tablet is being made")
      }
      guard replicas[offer.tablet] === replica, meta.position.index > replica.raft.appliedIndex else {
        replica.raft.snapshotInstalled(
          position: meta.position, configuration: meta.configuration, effects: &replica.effects)
        store.close()
        try await work(on: flusher) { try engine.destroyStore(at: "\(directory)/\(name)") }
        return
      }
      try environment.reachedTime.save(meta.time)
      try replaceCurrentStore(in: directory, with: name)
    } catch {
      // Left open, it would stand in the way of every later checkpoint.
      store.close()
      throw error
    }
    // The checkpoint is this replica's past from here on: if the power goes before the log has its mark, the next start
    // sees that the log does not go on from the store. What the replica has for the log meanwhile comes first.
    endTurn()
    guard replicas[offer.tablet] === replica else {
      store.close()
      throw CheckpointError(description: "the replica was closed meanwhile")
    }
    let isInLog = replica.raft.term(at: meta.position.index) == meta.position.term
    environment.log.append(Self.marks(of: meta.position, in: offer.tablet, isInLog: isInLog), on: loop) {}
    let old = replica.store
    let oldPath = "\(directory)/\(replica.storeName)"
    replica.store = store
    replica.storeName = name
    replica.appliedTime = meta.time
    replica.resume(from: meta)
    replica.garbage = GarbageMeter()
    replica.recentWrites = nil
    replica.unwritten = nil
    replica.retries = meta.retries
    replica.ledger = meta.ledger
    (replica.cuts, replica.durableCutCount, replica.dueFork) = (meta.cuts, meta.cuts.count, nil)
    replica.dueRuns = nil
    replica.relations = [:]
    replica.requiredVersions = nil
    replica.announced = max(replica.announced, meta.position.index)
    environment.clock.raise(to: meta.time)
    replica.raft.snapshotInstalled(
      position: meta.position, configuration: meta.configuration, effects: &replica.effects)
    if exchange(&replica.isDamaged, with: false) { noteRebuilt(replica) }
    do {
      try replica.observer?.reloaded(from: store)
    } catch {
      replica.storeFailed(error, "cannot read its store")
    }
    replica.probe("checkpoint installed")
    environment.logger.info(
      "installed a checkpoint", metadata: ["tablet": "\(offer.tablet)", "index": "\(meta.position.index.raw)"])
    await close(old, of: replica)
    try await work(on: flusher) { try engine.destroyStore(at: oldPath) }
  }

  static func storeName(after name: String) -> String { "store-\(storeNumber(name) + 1)" }

  static func storeNumber(_ name: String) -> Int { Int(name.dropFirst("store-".count)) ?? 1 }

  /// Fetches what is not here yet of a checkpoint's files, in their order.
  private func fetchFiles(of offer: CheckpointOffer, to path: String, while isWanted: () -> Bool) async throws {
    let engine = environment.engine
    var present = fetches[offer.tablet]?.copiedBytes ?? 0
    for file in offer.files {
      var offset = min(present, file.byteCount)
      present -= offset
      if offset > 0, offset == file.byteCount { continue }
      repeat {
        let request = CheckpointChunkRequest(
          tablet: offer.tablet, replica: offer.replica, checkpoint: offer.id, file: file.name, offset: UInt64(offset))
        let chunk = try await environment.call(offer.source, .readCheckpoint, request.encoded(), 30_000_000_000)
        guard !chunk.isEmpty || file.byteCount == 0, offset + chunk.count <= file.byteCount else {
          throw CheckpointError(description: "\(file.name) is not as long as announced")
        }
        await pace(chunk.count)
        guard isWanted() else { throw CheckpointError(description: "the checkpoint is not wanted any more") }
        try await work(on: flusher) { try engine.appendFile(file.name, at: path, bytes: chunk) }
        offset += chunk.count
        if fetches[offer.tablet]?.id == offer.id { fetches[offer.tablet]?.copiedBytes += chunk.count }
      } while offset < file.byteCount
    }
  }

  /// Pulls the files of a checkpoint and opens them as a store beside whatever is there.
  /// - Parameter isWanted: asked between two pieces; it throws once this is false.
  func receive(
    _ offer: CheckpointOffer, as name: String, while isWanted: () -> Bool
  ) async throws -> (store: any Store, meta: TabletMeta) {
    let engine = environment.engine
    let path = "\(directory(of: offer.tablet))/\(name)"
    defer {
      if fetches[offer.tablet]?.id == offer.id, fetches[offer.tablet]?.isInterrupted == false {
        fetches[offer.tablet] = nil
      }
    }
    if fetches[offer.tablet]?.id == offer.id {
      environment.runtime.faults.probe("the copy of a checkpoint is resumed")
      fetches[offer.tablet]?.isInterrupted = false
    } else {
      fetches[offer.tablet] = CheckpointFetch(
        id: offer.id, totalBytes: offer.files.reduce(0) { $0 + $1.byteCount },
        began: environment.runtime.clock.monotonicNanoseconds())
      try await work(on: flusher) { try engine.destroyStore(at: path) }
    }
    do {
      try await fetchFiles(of: offer, to: path) { fetches[offer.tablet]?.id == offer.id && isWanted() }
    } catch let error as TransportError where error.isOfConnection && fetches[offer.tablet]?.id == offer.id {
      fetches[offer.tablet]?.isInterrupted = true
      throw error
    }
    let store = try await work(on: flusher) {
      try engine.finishReceiving(at: path)
      return try engine.openStore(at: path, options: StoreOptions())
    }
    do {
      // The sender has not looked at all that it sent: damage must not spread.
      try await work(on: environment.compactor.worker) { try store.readAll() }
      guard let bytes = try store.get(.regular, TabletMeta.key) else {
        throw CheckpointError(description: "the checkpoint has no meta record")
      }
      return (store, try TabletMeta(decoding: bytes))
    } catch {
      store.close()
      throw error
    }
  }
}

extension TransportError {
  /// Whether the request or its answer was lost on the way, so that the same request may succeed later.
  fileprivate var isOfConnection: Bool {
    switch self {
    case .unreachable, .timedOut, .disconnected, .overloaded, .congested, .cancelled: true
    case .refused, .remote: false
    }
  }
}
