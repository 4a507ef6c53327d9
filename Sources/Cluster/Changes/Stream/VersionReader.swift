import Coding
import Executor
import Keys
import MVCC
import Schema
import Transactions
import Values

/// Reads the stored versions of key ranges from their tablets' leaders.
struct VersionReader {
  struct Version {
    var key: [UInt8]
    var time: HybridTime
    /// Empty for a deletion.
    var row: ArraySlice<UInt8>
    /// The row before it, where changes were asked for; empty for none.
    var former: ArraySlice<UInt8> = []
    /// The newest steps of its commit, as one record of `RowStep`s.
    var steps: [UInt8] = []
    /// Set where there are more: the write id of their first record.
    var moreStepsFrom: UInt32?
  }

  let gateway: Gateway
  /// Without steps, a commit shows only what it has made of each row.
  var readsSteps = true

  /// So many tablets are asked at a time.
  private static let width = 8

  /// Tablets come in any order, and the versions of a key newest first.
  /// - Parameters:
  ///   - since: nil for the rows as of `time`.
  ///   - stepsFrom: `.max` for the steps of the versions, which only tables have.
  ///   - take: returns whether more versions are wanted.
  /// - Throws: 72000 where history is gone.
  func read(
    _ ranges: [KeyRange], since: HybridTime?, at time: HybridTime, stepsFrom: UInt32? = nil,
    take: (Version) async throws(SQLError) -> Bool
  ) async throws(SQLError) {
    let stepsFrom = readsSteps ? stepsFrom : nil
    let map = gateway.catalog.map
    let parts = ranges.flatMap(map.parts)
    let shares = Dictionary(grouping: parts, by: \.tablet).sorted { $0.key < $1.key }.map {
      $0.value.map(\.range).merged
    }
    // The catalog's keys are in no part.
    var left = (shares + [ranges.subtracting(parts.map(\.range).merged)]).filter { !$0.isEmpty }[...]
    while !left.isEmpty {
      try await Pace.yieldIfDue()
      let asked = Array(left.prefix(Self.width))
      left = left.dropFirst(asked.count)
      for answer in await firstBatches(of: asked, since: since, at: time, stepsFrom: stepsFrom) {
        let (batch, rest) = try answer.get()
        if since != nil, batch.isWhole { throw .snapshotTooOld }
        if !rest.isEmpty { left.append(rest) }
        guard try await pass(batch.bytes, hasSteps: stepsFrom != nil, to: take) else { return }
      }
    }
  }

  /// The same version with its next steps; nil where it has no more.
  func moreSteps(of version: Version) async throws(SQLError) -> Version? {
    guard let first = version.moreStepsFrom, let range = KeyRange(prefix: version.key) else { return nil }
    var found: Version?
    try await read([range], since: version.time.previous, at: version.time, stepsFrom: first) { again in
      found = again
      return false
    }
    guard let found else { throw .snapshotTooOld }
    return found
  }

  private typealias Answer = Result<(batch: Gateway.Exported, rest: [KeyRange]), SQLError>

  private func firstBatches(of shares: [[KeyRange]], since: HybridTime?, at time: HybridTime, stepsFrom: UInt32?) async
    -> [Answer]
  {
    await withTaskGroup(of: Answer.self) { [gateway] group in
      for share in shares {
        group.addTask {
          var rest = share
          do throws(SQLError) {
            let batch = try await gateway.export(
              firstOf: &rest, since: since, at: time, withFormerRows: since != nil, stepsFrom: stepsFrom)
            return .success((batch, rest))
          } catch { return .failure(error) }
        }
      }
      var answers: [Answer] = []
      for await answer in group { answers.append(answer) }
      return answers
    }
  }

  private func pass(_ run: [UInt8], hasSteps: Bool, to take: (Version) async throws(SQLError) -> Bool)
    async throws(SQLError) -> Bool
  {
    var entries = VersionRun.Entries(of: run)
    func next() throws(SQLError) -> Version? {
      do { return try entries.next() ? Version(key: entries.key, time: entries.time, row: entries.row) : nil } catch {
        throw SQLError(.dataCorrupted, "a tablet has exported what cannot be read: \(error)")
      }
    }
    var following = try next()
    while var version = following {
      following = try next()
      while hasSteps, let row = following?.row,
        row.first == VersionRun.stepsMark || row.first == VersionRun.moreStepsMark
      {
        if row.first == VersionRun.stepsMark {
          version.steps += row.dropFirst()
        } else {
          version.moreStepsFrom = row.dropFirst().reduce(0) { $0 << 8 | UInt32($1) }
        }
        following = try next()
      }
      if let following, following.key == version.key { version.former = following.row }
      if version.time > .zero, try await !take(version) { return false }
    }
    return true
  }
}
