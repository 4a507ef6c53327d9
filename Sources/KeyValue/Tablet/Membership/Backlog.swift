import DequeModule
import Raft

/// The committed entries that have left a replica's memory and that another member may lack. They lie in files, without a gap.
/// The newest ones may still be in memory, too.
package struct Backlog: Sendable {
  /// The entries of one message.
  package struct Piece: Hashable, Sendable {
    package var previous: LogPosition
    package var last: LogIndex
    package var byteCount: Int

    package init(previous: LogPosition, last: LogIndex, byteCount: Int) {
      self.previous = previous
      self.last = last
      self.byteCount = byteCount
    }
  }

  /// The entries of one flush.
  package struct File: Sendable {
    var path: String
    /// In microseconds of the node's hybrid clock.
    package var created: UInt64
    /// Not empty.
    var pieces: [Piece]
    /// One for each piece; nil until the file is written.
    package var extents: [BacklogExtent]?

    package init(path: String, created: UInt64, pieces: [Piece]) {
      self.path = path
      self.created = created
      self.pieces = pieces
    }

    var last: LogIndex { pieces[pieces.count - 1].last }
    /// The number in its name.
    var number: Int { path.split(separator: "-").last.flatMap { Int($0) } ?? 0 }
    var byteCount: Int { pieces.reduce(0) { $0 + $1.byteCount } }
  }

  private(set) var files: Deque<File> = []
  package private(set) var byteCount = 0
  /// It has outgrown a limit. A member whose position is unknown has missed the dropped entries, so later ones are of no use to it.
  var isGivenUp = false
  /// All members have the log up to here, as far as leaders have said since this replica was opened.
  private(set) var commonIndex = LogIndex.zero

  package init() {}

  /// A new leader knows nothing of an absent member, so the greatest index counts.
  mutating func learn(commonIndex index: LogIndex?) { commonIndex = max(commonIndex, index ?? .zero) }

  var isEmpty: Bool { files.isEmpty }
  /// The index that the first entry follows.
  package var start: LogIndex? { files.first?.pieces[0].previous.index }
  var end: LogIndex? { files.last?.last }

  package mutating func append(_ file: File) {
    let previous = file.pieces[0].previous
    precondition(isEmpty || end == previous.index, "entries behind \(previous) leave a gap in the backlog")
    files.append(file)
    byteCount += file.byteCount
  }

  mutating func wrote(_ path: String, _ extents: [BacklogExtent]) {
    if let place = files.lastIndex(where: { $0.path == path }) { files[place].extents = extents }
  }

  /// Forgets the files that have no entry behind an index.
  /// - Returns: their paths.
  package mutating func drop(through index: LogIndex) -> [String] {
    var paths: [String] = []
    while let file = files.first, file.last <= index {
      files.removeFirst()
      byteCount -= file.byteCount
      paths.append(file.path)
    }
    return paths
  }

  /// The index behind which a follower should get entries next; nil where it lacks earlier ones than the backlog has.
  /// - Parameters:
  ///   - match: up to here its log is known to agree.
  ///   - hint: see `ReplicaProgress.compactedHint`. Where the logs differ there too, the follower answers with an earlier one.
  package func resumption(match: LogIndex, hint: LogPosition?) -> LogIndex? {
    guard let start else { return nil }
    let known = match >= start ? match : nil
    guard let hint, hint.index > match else { return known }
    for file in files.reversed() {
      if let piece = file.pieces.last(where: { $0.previous.index <= hint.index && $0.previous.term <= hint.term }) {
        return max(match, piece.previous.index)
      }
    }
    return known
  }

  /// Where the entries behind an index lie, up to about a number of bytes, and as far as they are written.
  func extents(after index: LogIndex, bytesMax: Int) -> [BacklogExtent] {
    var found: [BacklogExtent] = []
    var bytes = 0
    for file in files where file.last > index {
      guard let extents = file.extents else { break }
      for (piece, extent) in zip(file.pieces, extents) where piece.last > index {
        found.append(extent)
        bytes += piece.byteCount
        if bytes >= bytesMax { return found }
      }
    }
    return found
  }
}
