import Raft
import Runtime
import WriteAheadLog

/// The entries behind a checkpoint that have left the leader's memory, in a file. Without them a follower would need another
/// checkpoint when it has the first, for as long as clients write.
struct Backlog {
  /// One append of the file.
  struct Piece: Sendable {
    var last: LogIndex
    var offset: UInt64
    var byteCount: Int
    var checksum: UInt32
  }

  let path: String
  /// Of the entries that were handed to the file; nil before the checkpoint is made, and after a write has failed.
  var end: LogIndex?
  var pieces: [Piece] = []

  /// The file takes at most an eighth of the free disk. No crash needs it, so it is not synced.
  fileprivate static func write(_ appends: [Append], to path: String, in files: any FileSystem) throws -> [Piece] {
    let file = try files.openForAppend(path)
    defer { file.close() }
    guard try files.freeByteCount(path) / 8 > file.size else { throw CheckpointError(description: "too little room") }
    return try appends.map { append in
      let (bytes, offset) = (Message(term: .zero, body: .append(append)).encoded(), file.size)
      try file.append(bytes)
      return Piece(last: append.commit, offset: offset, byteCount: bytes.count, checksum: CRC32C.of(bytes[...]))
    }
  }

  fileprivate static func read(_ pieces: [Piece], at path: String, in files: any FileSystem) throws -> [Append] {
    try pieces.map { piece in
      let bytes = try files.read(path, offset: piece.offset, count: piece.byteCount)
      guard CRC32C.of(bytes[...]) == piece.checksum, case .append(let append) = try Message(decoding: bytes).body else {
        throw CheckpointError(description: "\(path) is damaged")
      }
      return append
    }
  }
}

extension TabletHost {
  /// How many pieces are under way at once. The follower keeps them in memory until it has applied them.
  private static var piecesAtOnce: Int { 4 }
  /// For how long a follower may acknowledge nothing before its backlog goes.
  private static var backlogPatience: UInt64 { 10_000_000_000 }

  /// Called before the log lets go of entries up to an applied index.
  func extendBacklogs(of replica: TabletReplica, through index: LogIndex) {
    let keys = checkpoints.keys.filter { $0.tablet == replica.id }.sorted { $0.follower.raw < $1.follower.raw }
    for key in keys {
      guard let outgoing = checkpoints[key], var end = outgoing.backlog.end else { continue }
      var appends: [Append] = []
      while end < index, let term = replica.raft.term(at: end) {
        let bytesMax = environment.settings.raft.maxAppendBytes
        let entries = replica.raft.entries(from: end.next, through: index, maxBytes: bytesMax)
        guard let last = entries.last?.index else { break }
        let previous = LogPosition(term: term, index: end)
        appends.append(Append(previous: previous, entries: entries, commit: last, round: 0, horizon: 0))
        end = last
      }
      if appends.isEmpty { continue }
      checkpoints[key]?.backlog.end = end
      flusher.submit(on: loop) { [appends, files = environment.runtime.temporaryFiles] in
        try Backlog.write(appends, to: outgoing.backlog.path, in: files)
      } completion: { [weak self] result in
        self?.assumeIsolated { host in
          guard host.checkpoints[key]?.id == outgoing.id else { return }
          switch result {
          case .success(let pieces): host.checkpoints[key]?.backlog.pieces += pieces
          case .failure: host.checkpoints[key]?.backlog.end = nil
          }
        }
      }
    }
  }

  /// Brings a follower that has installed a checkpoint to within a second of the log's end. Raft sends it what is still in memory.
  func sendBacklog(_ key: CheckpointKey, from replica: TabletReplica, after installed: LogIndex) async throws {
    let (files, tick) = (environment.runtime.temporaryFiles, environment.settings.tickNanoseconds)
    var (reached, reachedAt) = (installed, replica.now)
    var (sent, sentAt) = (installed, replica.now)
    var (goal, goalSetAt) = (replica.raft.commitIndex, replica.now)
    while replicas[key.tablet] === replica, !isStopped, let backlog = checkpoints[key]?.backlog, backlog.end != nil,
      let progress = replica.raft.progress().first(where: { $0.id == key.follower })
    {
      if progress.match > reached { (reached, reachedAt) = (progress.match, replica.now) }
      if reached >= goal { return }
      guard replica.now < reachedAt + Self.backlogPatience else {
        throw CheckpointError(description: "the follower does not take the entries behind it")
      }
      if replica.now >= goalSetAt + 1_000_000_000 { (goal, goalSetAt) = (replica.raft.commitIndex, replica.now) }
      let isBehindLog = reached < replica.raft.basePosition.index
      let due =
        isBehindLog
        ? Array(backlog.pieces.lazy.filter { [reached] in $0.last > reached }.prefix(Self.piecesAtOnce)) : []
      // What has no answer after five ticks was lost.
      guard let last = due.last?.last, reached >= sent || replica.now >= sentAt + 5 * tick else {
        await loop.sleep(nanoseconds: isBehindLog ? tick / 20 : tick)
        continue
      }
      // Behind the flushes of a load, the follower would never catch up.
      let appends = try await workOnReader { try Backlog.read(due, at: backlog.path, in: files) }
      for append in appends { replica.raft.sendCompacted(append, to: key.follower, effects: &replica.effects) }
      replica.probe("a follower gets the entries behind its checkpoint from a file")
      turns.mark(replica)
      (sent, sentAt) = (last, replica.now)
    }
  }
}
