import Coding
import Keys
import MVCC
import Schema
import Storage
import Values

/// Asks a leader for the stored versions of some keys, whatever relations they are of.
package struct ExportRequest: Sendable {
  package var tablet: TabletID
  /// Sorted, and all within the tablet.
  package var ranges: [KeyRange]
  /// Nil for the rows as of `time`.
  package var since: HybridTime?
  package var time: HybridTime
  /// Whether each document that has changed also brings its row as of `since`.
  package var hasFormerRows = false
  /// With former rows: each version also brings its records of steps, from this write id down.
  package var stepsFrom: UInt32?

  package init(tablet: TabletID, ranges: [KeyRange], since: HybridTime?, time: HybridTime) {
    (self.tablet, self.ranges, self.since, self.time) = (tablet, ranges, since, time)
  }
}

package struct ExportAnswer: Sendable {
  /// Of a `VersionRun`.
  package var bytes: [UInt8]
  /// The first key that is not in it; nil where it has all ranges.
  package var resume: [UInt8]?
  /// Whether it has the rows as of the time. That is so also where changes were asked for, and their history is gone.
  package var isWhole: Bool
}

extension TabletHost {
  /// Serves one batch at a safe time, as for a read.
  package func export(_ request: ExportRequest) async -> TabletAnswer<ExportAnswer> {
    guard let replica = replicas[request.tablet] else { return absent(request.tablet) }
    let (selection, time) = (KeySelection.ranges(request.ranges), request.time)
    let begun = await readTime { replica.beginRead(at: time, of: selection, for: nil, token: $0) }
    guard case .done = begun else { return begun.map { _ in ExportAnswer(bytes: [], isWhole: false) } }
    if let refusal = refusal(toExport: request, from: replica) { return refusal }
    // A large transaction that has committed is exported once its intents are versions.
    guard let store = replica.store, replica.committedIntents(in: selection, at: time, except: nil)?.isEmpty == true
    else { return .notReady }
    if request.since != nil {
      if replica.recentWrites == nil { replica.recentWrites = RecentWrites(after: replica.appliedTime) }
      replica.recentWrites?.idleTicks = 0
    }
    if let since = request.since, replica.appliedTime <= since, replica.historyCutoff <= since {
      return .done(ExportAnswer(bytes: [], isWhole: false))
    }
    let cutoff = max(replica.historyCutoff, store.historyCutoff)
    guard cutoff <= time else { return .failed(.snapshotTooOld) }
    let (since, bytesMax) = (request.since.flatMap { $0 < cutoff ? nil : $0 }, environment.settings.chunkBytes)
    do {
      let (run, resume) = try await workOnReader { [recent = replica.recentWrites] in
        let ranges = since.flatMap { recent?.narrowing(request.ranges, since: $0) } ?? request.ranges
        return try store.export(
          ranges, since: since, at: time, withFormerRows: request.hasFormerRows, stepsFrom: request.stepsFrom,
          bytesMax: bytesMax)
      }
      // History may have been collected meanwhile, or the rows given away.
      if store.historyCutoff > since ?? time { return .notReady }
      return refusal(toExport: request, from: replica)
        ?? .done(ExportAnswer(bytes: run.bytes, resume: resume, isWhole: since == nil))
    } catch let error as StorageError {
      return replica.answer(for: .storage(error))
    } catch {
      return .notReady
    }
  }

  private func refusal(toExport request: ExportRequest, from replica: TabletReplica) -> TabletAnswer<ExportAnswer>? {
    if replica.hasGivenAway(.ranges(request.ranges)) { return replica.answerToGivenAway() }
    if replica.id == .catalog { return nil }
    let catalog = environment.catalog.current
    let isHeld = request.ranges.allSatisfy {
      catalog.map.parts(of: $0) == [TabletMap.Part(range: $0, tablet: replica.id)]
    }
    return isHeld ? nil : .moved
  }
}

extension ExportRequest: Record {
  package static var blank: Self { Self(tablet: TabletID(0), ranges: [], since: nil, time: .zero) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablet)
    try coder.field(&ranges)
    try coder.field(&since)
    try coder.field(&time)
    guard coder.hasMore(if: hasFormerRows) else { return }
    try coder.field(&hasFormerRows)
    guard coder.hasMore(if: stepsFrom != nil) else { return }
    var first = stepsFrom ?? 0
    try coder.fixed(&first)
    stepsFrom = first
  }
}

extension ExportAnswer: Record {
  package static var blank: Self { Self(bytes: [], resume: nil, isWhole: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&bytes)
    try coder.field(&resume)
    try coder.field(&isWhole)
  }
}
