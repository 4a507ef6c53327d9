import DequeModule
import Keys
import Logging
import Raft
import Runtime

/// How a leader serves a follower that lacks entries which have left its memory: from its `Backlog`, or else with a checkpoint.
extension TabletHost {
  enum BacklogOutcome {
    /// The log in memory has the rest.
    case caughtUp
    case needsCheckpoint
    /// The follower is silent, or this replica leads no more.
    case interrupted
  }

  /// Backlogs that a host sends at a time. Together they must not fill the transport's queue, which would drop heartbeats.
  private static var backlogsAtOnce: Int { 4 }
  /// For how long a follower may acknowledge nothing, in nanoseconds.
  private static var backlogTimeout: UInt64 { 10_000_000_000 }

  func serveLagging(_ follower: ReplicaID, of tablet: TabletID) {
    let key = CheckpointKey(tablet: tablet, follower: follower)
    guard checkpoints[key] == nil, !backlogs.sending.contains(key), !backlogs.waiting.contains(key) else { return }
    guard replicas[tablet]?.backlog.isEmpty == false else { return sendCheckpoint(of: tablet, to: follower) }
    // A node serves no client before it has the catalog.
    if tablet == .catalog || backlogs.sending.count < Self.backlogsAtOnce {
      beginBacklog(key)
    } else {
      backlogs.waiting.append(key)
    }
  }

  private func beginBacklog(_ key: CheckpointKey) {
    backlogs.sending.insert(key)
    loop.spawn { await self.streamBacklog(key) }
  }

  private func streamBacklog(_ key: CheckpointKey) async {
    defer {
      backlogs.sending.remove(key)
      if backlogs.sending.count < Self.backlogsAtOnce, let next = backlogs.waiting.popFirst() { beginBacklog(next) }
    }
    guard let replica = replicas[key.tablet] else { return }
    let outcome = await sendBacklog(of: replica, to: key.follower)
    guard replicas[key.tablet] === replica, !isStopped else { return }
    switch outcome {
    case .needsCheckpoint: return sendCheckpoint(of: key.tablet, to: key.follower)
    case .caughtUp:
      replica.probe("a follower catches up from a backlog")
      environment.logger.info(
        "a follower has caught up from the backlog",
        metadata: ["tablet": "\(key.tablet)", "follower": "\(key.follower.node)"])
    case .interrupted: break
    }
    // Raft asks again if the follower is still behind when it answers next.
    replica.raft.snapshotReport(to: key.follower, sent: false)
    turns.mark(replica)
  }

  /// Sends entries until the follower has all that have left memory.
  /// - Parameter installed: the end of a checkpoint that the follower has just installed. Raft may not have heard from it yet.
  func sendBacklog(of replica: TabletReplica, to follower: ReplicaID, after installed: LogIndex? = nil) async
    -> BacklogOutcome
  {
    let tick = environment.settings.tickNanoseconds
    var acknowledged = (index: LogIndex.zero, time: replica.now)
    var sent: (last: LogIndex, hint: LogPosition?, time: UInt64)?
    while replicas[replica.id] === replica, !isStopped, replica.now < acknowledged.time + Self.backlogTimeout,
      let progress = replica.raft.progress().first(where: { $0.id == follower }), progress.isActive || installed != nil
    {
      let match = max(progress.match, installed ?? .zero)
      let hint = progress.compactedHint
      if match >= replica.raft.basePosition.index { return .caughtUp }
      if match > acknowledged.index { acknowledged = (match, replica.now) }
      // Entries that have no answer after five ticks were lost.
      let isUnderWay = sent.map { match < $0.last && hint == $0.hint && replica.now < $0.time + 5 * tick } ?? false
      if !isUnderWay {
        guard let appends = await nextAppends(of: replica, match: match, hint: hint) else { return .needsCheckpoint }
        for append in appends { replica.raft.sendCompacted(append, to: follower, effects: &replica.effects) }
        sent = appends.last.map { ($0.commit, hint, replica.now) }
        turns.mark(replica)
      }
      await loop.sleep(nanoseconds: tick / 20)
    }
    return .interrupted
  }

  /// - Returns: no message where the file is still being written; nil where the backlog cannot help the follower.
  private func nextAppends(of replica: TabletReplica, match: LogIndex, hint: LogPosition?) async -> [Append]? {
    if match == .zero, hint == nil {
      // The follower's answer to an empty append tells where its log ends.
      let base = replica.raft.basePosition
      return [Append(previous: base, entries: [], commit: base.index, round: 0, horizon: 0)]
    }
    guard let index = replica.backlog.resumption(match: match, hint: hint),
      let end = replica.backlog.end, end >= replica.raft.basePosition.index
    else { return nil }
    let extents = replica.backlog.extents(after: index, bytesMax: 2 * environment.settings.raft.maxAppendBytes)
    let files = environment.backlogFiles
    do {
      // Not on the flusher: behind the flushes of a load, the follower would never catch up.
      let appends = try await workOnReader { try extents.map(files.append) }
      replica.probe("a follower gets entries from a file")
      return appends
    } catch {
      // The follower's answer to earlier messages may have had the first file deleted meanwhile.
      guard replica.backlog.files.contains(where: { $0.path == extents.first?.path }) else { return [] }
      giveUpBacklog(of: replica, because: "\(error)")
      return nil
    }
  }
}
