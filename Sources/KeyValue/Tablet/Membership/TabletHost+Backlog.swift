import DequeModule
import Keys
import Logging
import Mutants
import Raft
import Runtime
import Schema
import Storage

/// What a host knows about the backlogs of all its replicas.
struct HostBacklogs {
  /// Names the newest file.
  var fileCount = 0
  /// The followers that are being sent a backlog, and those that wait for their turn.
  var sending: Set<CheckpointKey> = []
  var waiting: Deque<CheckpointKey> = []

  /// The tablets of these followers.
  var tabletsInUse: Set<TabletID> { Set(sending.map(\.tablet) + waiting.map(\.tablet)) }
}

/// Which entries a replica keeps in its `Backlog`, and for how long.
extension TabletHost {
  package var backlogBytes: Int { replicas.values.reduce(0) { $0 + $1.backlog.byteCount } }

  /// Takes over the backlog that a replica had when its node ended.
  /// - Parameter base: where the replica's log begins; nil for one that begins anew, and keeps nothing.
  func restoreBacklog(in directory: String, endingAt base: LogIndex?) async throws -> Backlog {
    let files = environment.backlogFiles
    guard try files.files.list(directory).contains(where: { $0.hasPrefix(BacklogFiles.namePrefix) }) else {
      return Backlog()
    }
    let backlog = try await work(on: flusher) { try files.restore(in: directory, endingAt: base) }
    for file in backlog.files { backlogs.fileCount = max(backlogs.fileCount, file.number) }
    if !backlog.isEmpty { environment.runtime.faults.probe("a backlog outlives a restart") }
    return backlog
  }

  /// Saves the replica's meta record, for a flush or a checkpoint that the caller hands to the flusher next.
  ///
  /// After a restart the log begins at that record. So the entries that a member has not acknowledged go to the backlog
  /// first: its node may be lost already, which shows only seconds later.
  func saveMeta(of replica: TabletReplica) throws -> TabletReplica.FlushMark? {
    guard let mark = try replica.saveMeta() else { return nil }
    unflushedBytes.set(0, for: replica.id)
    extendBacklog(of: replica, through: mark.position.index)
    return mark
  }

  /// Keeps the entries up to an applied index, as far as a member may lack them.
  func extendBacklog(of replica: TabletReplica, through index: LogIndex) {
    guard let needed = trimBacklog(of: replica), !isDiskFull, !isStopped else { return }
    // A replica that lacks the first entry begins with a checkpoint: the log before a split has rows of other tablets.
    let start = replica.backlog.end ?? max(needed, replica.raft.basePosition.index, LogIndex(1))
    let appends = replica.appends(after: start, through: index)
    if appends.isEmpty { return }
    let pieces = appends.map {
      Backlog.Piece(previous: $0.previous, last: $0.commit, byteCount: $0.entries.reduce(0) { $0 + $1.size })
    }
    backlogs.fileCount += 1
    let path = "\(directory(of: replica.id))/\(BacklogFiles.namePrefix)\(backlogs.fileCount)"
    let file = Backlog.File(path: path, created: environment.clock.latest().microseconds, pieces: pieces)
    replica.backlog.append(file)
    // Each loop of the node has an equal part of the share.
    let freeBytesMin = UInt64(backlogBytes * environment.runtime.loops.count * Self.freeBytesPerBacklogByte)
    let files = environment.backlogFiles
    let folder = environment.directory
    flusher.submit(on: loop) { () throws -> [BacklogExtent] in
      guard try files.files.freeByteCount(folder) >= freeBytesMin else {
        throw CheckpointError(description: "the backlogs have reached their share of the disk")
      }
      return try files.write(file, of: appends)
    } completion: { [weak self, id = replica.id] result in
      self?.assumeIsolated { $0.backlogWritten(of: id, path, result) }
    }
  }

  private static var freeBytesPerBacklogByte: Int { 8 }

  private func backlogWritten(of tablet: TabletID, _ path: String, _ result: Result<[BacklogExtent], any Error>) {
    guard let replica = replicas[tablet], replica.backlog.files.contains(where: { $0.path == path }) else { return }
    switch result {
    case .success(let extents): replica.backlog.wrote(path, extents)
    case .failure(let error): giveUpBacklog(of: replica, because: "\(error)")
    }
  }

  /// Deletes the entries that all members have, and the backlogs that have outgrown a limit.
  func tendBacklogs(among tablets: [TabletID]) {
    let keeping = tablets.compactMap { replicas[$0] }.filter { !$0.backlog.isEmpty || $0.backlog.isGivenUp }
    if keeping.isEmpty { return }
    let inUse = backlogs.tabletsInUse.union(checkpoints.keys.map(\.tablet))
    let settings = environment.settings
    for replica in keeping {
      trimBacklog(of: replica)
      guard let oldest = replica.backlog.files.first else { continue }
      // The store's size lacks the entries of a flush that is under way.
      let bytes = replica.backlog.byteCount - (replica.isFlushing ? replica.backlog.files.last?.byteCount ?? 0 : 0)
      if isDiskFull {
        giveUpBacklog(of: replica, because: "the disk is full")
      } else if inUse.contains(replica.id) {
        continue
      } else if environment.clock.latest().microseconds >= oldest.created + settings.backlogNanoseconds / 1_000 {
        giveUpBacklog(of: replica, because: "a member has been behind for too long")
      } else if bytes > max(settings.backlogBytesMin, replica.store?.approximateSize ?? 0) {
        giveUpBacklog(of: replica, because: "a checkpoint is smaller")
      }
    }
  }

  func giveUpBacklog(of replica: TabletReplica, because reason: String) {
    if replica.backlog.isEmpty { return }
    environment.logger.info(
      "a backlog is given up",
      metadata: ["tablet": "\(replica.id)", "bytes": "\(replica.backlog.byteCount)", "reason": "\(reason)"])
    replica.probe("a backlog is given up")
    replica.backlog.isGivenUp = true
    dropBacklog(of: replica)
  }

  /// - Parameter index: nil for all entries.
  func dropBacklog(of replica: TabletReplica, through index: LogIndex? = nil) {
    guard let last = index ?? replica.backlog.end else { return }
    let paths = replica.backlog.drop(through: last)
    if paths.isEmpty { return }
    // The next start removes a file that stays behind.
    flusher.submit(on: loop) { [files = environment.backlogFiles, directory = directory(of: replica.id)] in
      try files.remove(paths, in: directory)
    } completion: { _ in
    }
  }

  /// Deletes the entries that no member needs.
  /// - Returns: the index behind which a member may need entries; nil where none does.
  @discardableResult
  private func trimBacklog(of replica: TabletReplica) -> LogIndex? {
    let base = replica.raft.basePosition.index
    // A checkpoint has replaced the log.
    if let end = replica.backlog.end, end < base { dropBacklog(of: replica) }
    let start = replica.backlog.start ?? base
    let positions = positionsOfMembers(of: replica, keptFrom: start)
    if !positions.contains(nil) { replica.backlog.isGivenUp = false }
    let unknown = replica.backlog.isGivenUp ? nil : start
    // A member that lacks earlier entries than these needs a checkpoint in any case.
    let needed = positions.compactMap { $0 ?? unknown }.filter { $0 >= start }.min()
    dropBacklog(of: replica, through: needed)
    return needed
  }

  /// How far the logs of the members go for which the replica keeps entries; nil for one of which it does not know that.
  private func positionsOfMembers(of replica: TabletReplica, keptFrom start: LogIndex) -> [LogIndex?] {
    let progress = replica.raft.progress()
    var positions: [LogIndex?] = []
    for member in replica.raft.configuration.members where member != replica.replica {
      let isCopying = checkpoints[CheckpointKey(tablet: replica.id, follower: member)] != nil
      guard isCopying ? Rule.keepsLogForCopies.holds : environment.settings.backlogNanoseconds > 0 else { continue }
      if let match = progress.first(where: { $0.id == member })?.match {
        let position = max(match, replica.checkpoints[member] ?? .zero)
        positions.append(position > .zero ? position : nil)
      } else {
        // This follower may lead by the time that the member is back. A common index before the start tells only of the slowest member.
        positions.append(replica.backlog.commonIndex >= start ? replica.backlog.commonIndex : nil)
      }
    }
    return positions
  }
}

extension TabletReplica {
  /// Committed entries of the log in memory, as messages.
  fileprivate func appends(after start: LogIndex, through end: LogIndex) -> [Append] {
    var appends: [Append] = []
    var index = start
    while index < end, let term = raft.term(at: index) {
      let entries = raft.entries(from: index.next, through: end, maxBytes: environment.settings.raft.maxAppendBytes)
      guard let last = entries.last?.index else { break }
      let previous = LogPosition(term: term, index: index)
      appends.append(Append(previous: previous, entries: entries, commit: last, round: 0, horizon: 0))
      index = last
    }
    return appends
  }
}
