import Catalog
import Coding
import Keys
import Schema
import Tablet
import Values

/// Stored versions of key ranges, for backups and branches.
extension Gateway {
  /// What one tablet has answered.
  package struct Exported: Sendable {
    /// The keys that it covers.
    package var ranges: [KeyRange]
    /// Of a `VersionRun`.
    package var bytes: [UInt8]
    /// Rows as of the time, not changes.
    package var isWhole: Bool
  }

  /// Keeps history for as long as it lives.
  package struct Hold: Sendable {
    fileprivate let registration: HistoryRegistry.Registration
  }

  package func holdHistory(from time: HybridTime) -> Hold {
    Hold(registration: history.register(HistoryRegistry.Scan(time: time, kind: .backup)))
  }

  /// A time after every commit that a client was told of. It ends a microsecond, as the times that users name do: while wall
  /// clocks are set back, one microsecond has many commits.
  package func timeForBackup() async throws(SQLError) -> HybridTime {
    let time = HybridTime(microseconds: try await snapshotTime().microseconds, logical: 0xfff)
    clock.raise(to: time)
    return time
  }

  /// Reads the first batch of sorted ranges, and takes what that covers off them. It follows splits and merges.
  ///
  /// It does not know relations: the caller has to see afterwards that the catalog still keeps those that it wanted.
  package func export(
    firstOf ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime
  ) async throws(SQLError) -> Exported {
    var giveUp = router.now + router.settings.retryNanoseconds
    while let (tablet, share) = firstShare(of: ranges), let end = share.last?.upper {
      let request = ExportRequest(tablet: tablet.id, ranges: share, since: since, time: time)
      let version = catalog.version
      let answer = try await router.ask(tablet.id, members: tablet.members, deadline: nil, isLong: true) {
        node, timeout in
        if node == router.node { return .answer(await router.tablets.host(of: tablet.id).export(request)) }
        return await router.remote(node, .export, request.encoded(), timeout: timeout) {
          try TabletAnswer(decoding: $0) { reader throws(CodingError) in try ExportAnswer(from: &reader) }
        }
      }
      if case .failed(let error) = answer { throw error }
      if case .done(let batch) = answer {
        let end = batch.resume ?? end
        ranges = ranges.intersection(KeyRange(lower: end, upper: KeyRange.everything.upper))
        return Exported(
          ranges: share.intersection(KeyRange(lower: [], upper: end)), bytes: batch.bytes, isWhole: batch.isWhole)
      }
      router.runtime.faults.probe("an export follows its keys to another tablet")
      guard router.now < giveUp, await router.loop.sleep(nanoseconds: 20_000_000) else { break }
      if catalog.version != version { giveUp = router.now + router.settings.retryNanoseconds }
    }
    throw SQLError(.serializationFailure, "some rows are in no tablet any more", hint: "Try again.")
  }

  /// The tablet of the first key, and the beginning of the ranges that it has without a gap.
  private func firstShare(of ranges: [KeyRange]) -> (TabletDescriptor, [KeyRange])? {
    guard let first = ranges.first else { return nil }
    if first.lower.starts(with: CatalogRecord.lower) { return (catalogTablet, [first]) }
    let catalog = catalog
    guard let part = catalog.map.part(with: first.lower), let tablet = catalog.tablets[part.tablet] else { return nil }
    return (tablet, ranges.intersection(part.range))
  }
}
