import Coding
import Keys

/// The definitions that the last changes of the catalog have replaced. Each replica keeps them in memory, from its start on.
///
/// It leaves temporary objects out. Only their own session uses them, and they would soon displace all others. When it is full, the
/// database with the largest history loses its oldest changes, so no database can displace a smaller one.
package struct ObjectHistory: Sendable {
  /// A database, by what the names of its schemas begin with. What all databases share has a scope of its own.
  package typealias Scope = [UInt8]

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

  private struct Log: Sendable {
    /// The oldest first. Every version of the catalog has a copy of the history, and these share all runs but the last.
    var runs: [Run] = []
    var weight = 0
    /// It has all changes after this time.
    var start: HybridTime
  }

  private var logs: [Scope: Log] = [:]
  private var weight = 0
  /// The start of a scope without a log.
  private var start: HybridTime
  /// The time of the last change.
  package private(set) var latest: HybridTime

  /// A unit of weight is about one column, or 200 bytes.
  private static let weightMax = 100_000
  private static let runWeightMax = 1_000
  fileprivate static let mark: UInt8 = 0x1f
  fileprivate static let sharedScope: Scope = [mark]

  /// - Parameter start: the time of the last change that the replica has not seen.
  package init(start: HybridTime = .zero) {
    self.start = start
    latest = start
  }

  /// `trim` has to follow the last call for a change of the catalog.
  package mutating func note(
    from former: TableDescriptor?, to new: TableDescriptor?, at time: HybridTime, version: UInt64
  ) {
    guard let object = former ?? new, !object.isOfSession else { return }
    let added = 1 + (former?.weight ?? 0)
    let scope = object.historyScope
    var log = logs.removeValue(forKey: scope) ?? Log(start: start)
    let hasRoom = log.runs.last.map { $0.weight < Self.runWeightMax } ?? false
    var run = hasRoom ? log.runs.removeLast() : Run()
    run.changes.append(Change(time: time, version: version, id: object.id, former: former))
    run.latest = max(run.latest, time)
    run.weight += added
    log.runs.append(run)
    log.weight += added
    logs[scope] = log
    weight += added
    latest = max(latest, time)
  }

  /// Keeps the limit of memory.
  /// - Parameter objects: the present ones. No session can read the past of a database that these lack.
  package mutating func trim(for objects: ObjectTable) {
    guard weight > Self.weightMax else { return }
    let present = Set(objects.objects(.schema).map { Array($0.name.utf8) } + [[], Self.sharedScope])
    for (scope, log) in logs where !present.contains(scope) {
      // The database may get its former name back.
      start = log.runs.reduce(max(start, log.start)) { max($0, $1.latest) }
      weight -= log.weight
      logs[scope] = nil
    }
    while weight > Self.weightMax, let (scope, largest) = logs.max(by: Self.isSmaller) {
      var log = largest
      let oldest = log.runs.removeFirst()
      log.weight -= oldest.weight
      log.start = max(log.start, oldest.latest)
      weight -= oldest.weight
      logs[scope] = log
    }
  }

  private static func isSmaller(_ one: (key: Scope, value: Log), than other: (key: Scope, value: Log)) -> Bool {
    one.value.weight == other.value.weight
      ? one.key.lexicographicallyPrecedes(other.key) : one.value.weight < other.value.weight
  }

  /// Whether it has all changes of a scope after a time.
  package func reaches(_ time: HybridTime, in scope: Scope) -> Bool { (logs[scope]?.start ?? start) <= time }

  /// Whether that holds for all scopes.
  func reaches(_ time: HybridTime) -> Bool { start <= time && logs.values.allSatisfy { $0.start <= time } }

  /// The objects that have changed after a time and a version of the catalog, as they were before. Nil stands for one that did not exist.
  /// It leaves out the scopes in which the history does not reach that time.
  func formerStates(at time: HybridTime, version: UInt64) -> [TableID: TableDescriptor?] {
    var first: [TableID: Change] = [:]
    for log in logs.values where log.start <= time {
      for change in log.runs.lazy.filter({ $0.latest > time }).flatMap(\.changes) {
        // The objects of a renamed database have changes in two scopes.
        let isFirst = first[change.id].map { change.version < $0.version } ?? true
        if change.time > time, change.version > version, isFirst { first[change.id] = change }
      }
    }
    return first.mapValues(\.former)
  }
}

extension TableDescriptor {
  /// Whether it is a temporary schema, or lies in one.
  package var isOfSession: Bool { TemporarySchema.processID(of: isSchema ? name : schema) != nil }

  /// The schema that stands for a database counts as shared, so its history outlasts that of the database.
  var historyScope: ObjectHistory.Scope {
    let space = (isSchema ? name : schema).utf8
    guard let end = space.firstIndex(of: ObjectHistory.mark) else { return [] }
    return isSchema && space.last == ObjectHistory.mark ? ObjectHistory.sharedScope : Array(space[...end])
  }

  fileprivate var weight: Int {
    let parts = columns.count + indexes.count + checks.count + foreignKeys.count + triggers.count
    return 4 + parts + partIDs.count + storages.count + encoded().count / 200
  }
}
