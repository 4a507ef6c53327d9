import Keys
import Values

/// How the backups of a repository follow each other. A *chain* is a full backup and increments, each since the one before.
package struct BackupChains: Sendable {
  /// Oldest first.
  package let all: [BackupName]
  private let byTime: [HybridTime: BackupName]
  /// The full backup of each one whose chain has no gap.
  private var roots: [BackupName: BackupName] = [:]

  package init(_ names: [BackupName]) {
    all = names.sorted()
    byTime = Dictionary(all.map { ($0.time, $0) }) { $1 }
    for name in all { roots[name] = name.since == nil ? name : parent(of: name).flatMap { roots[$0] } }
  }

  package func parent(of name: BackupName) -> BackupName? { name.since.flatMap { byTime[$0] } }

  package var newestFull: BackupName? { all.last { $0.since == nil } }

  /// What the next increment follows: the end of the newest full backup's chain.
  package var tip: BackupName? { newestFull.flatMap { full in all.last { roots[$0] == full } } }

  /// A backup and all that it needs, newest first.
  package func chain(of name: BackupName) throws(SQLError) -> [BackupName] {
    let chain = Array(sequence(first: name, next: parent))
    if let last = chain.last, let since = last.since {
      throw SQLError("58P01", "the backup of \(since.utc) is missing, and \(last) needs it")
    }
    return chain
  }

  /// Those that may have the state of a time: one of that very microsecond, and the increments around it.
  package func candidates(for time: HybridTime) -> [BackupName] {
    all.filter { $0.time.microseconds == time.microseconds }
      + all.filter { $0.since ?? .max < time && time < $0.time }
  }

  /// Those that no restore to a time from `start` on needs, newest first. The newest backup is always needed.
  package func expired(before start: HybridTime) -> [BackupName] {
    var needed = Set(all.filter { $0.time >= start } + [all.last, tip].compactMap { $0 })
    for name in all.reversed() where needed.contains(name) {
      if let parent = parent(of: name) { needed.insert(parent) }
    }
    return all.reversed().filter { !needed.contains($0) }
  }
}
