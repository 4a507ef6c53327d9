import Keys

/// The definitions that the last changes of the catalog have replaced. Each replica keeps them in memory, from its start on.
///
/// It leaves temporary objects out. Only their own session uses them, and they would soon displace all others.
package struct ObjectHistory: Sendable {
  private struct Change: Sendable {
    /// Of the commit.
    var time: HybridTime
    /// Of the catalog after it.
    var version: UInt64
    var id: TableID
    /// Nil for a creation.
    var former: TableDescriptor?
  }

  private struct Run: Sendable {
    var changes: [Change] = []
    var latest = HybridTime.zero
    var weight = 0
  }

  /// The oldest first. Every version of the catalog has a copy of the history, and these share all runs but the last.
  private var runs: [Run] = []
  private var weight = 0
  /// It has all changes after this time.
  private(set) var start: HybridTime
  /// The time of the last change.
  package private(set) var latest: HybridTime

  /// A unit of weight is about one column, or 200 bytes.
  private static let weightMax = 100_000
  private static let runWeightMax = 1_000

  /// - Parameter start: the time of the last change that the replica has not seen.
  package init(start: HybridTime = .zero) {
    self.start = start
    latest = start
  }

  package mutating func note(
    from former: TableDescriptor?, to new: TableDescriptor?, at time: HybridTime, version: UInt64
  ) {
    guard let object = former ?? new, !object.isOfSession else { return }
    let added = 1 + (former?.weight ?? 0)
    if runs.last?.weight ?? .max >= Self.runWeightMax { runs.append(Run()) }
    runs[runs.count - 1].changes.append(Change(time: time, version: version, id: object.id, former: former))
    runs[runs.count - 1].latest = max(runs[runs.count - 1].latest, time)
    runs[runs.count - 1].weight += added
    weight += added
    latest = max(latest, time)
    while weight > Self.weightMax, runs.count > 1 {
      let oldest = runs.removeFirst()
      weight -= oldest.weight
      start = max(start, oldest.latest)
    }
  }

  /// The objects that have changed after a time and a version of the catalog, as they were before. Nil stands for one that did not exist.
  /// - Precondition: the history reaches back to that time.
  func formerStates(at time: HybridTime, version: UInt64) -> [TableID: TableDescriptor?] {
    var states: [TableID: TableDescriptor?] = [:]
    for run in runs.reversed() where run.latest > time {
      for change in run.changes.reversed() where change.time > time && change.version > version {
        states.updateValue(change.former, forKey: change.id)
      }
    }
    return states
  }
}

extension TableDescriptor {
  /// Whether it is a temporary schema, or lies in one.
  package var isOfSession: Bool { TemporarySchema.processID(of: isSchema ? name : schema) != nil }

  fileprivate var weight: Int {
    let textBytes = (function?.body ?? view?.sql)?.utf8.count ?? 0
    let parts = columns.count + indexes.count + checks.count + foreignKeys.count + triggers.count
    return 4 + parts + partIDs.count + storages.count + textBytes / 200
  }
}
