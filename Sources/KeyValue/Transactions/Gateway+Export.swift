import Catalog
import Coding
import Keys
import MVCC
import Operations
import Runtime
import Scheduling
import Schema
import Tablet
import Values

/// Stored versions of key ranges, for backups, branches and streams of changes.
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
  /// - Parameter withFormerRows: each document that has changed ends with its row as of `since`, under the time zero. Such a row may
  ///   stand between its versions, too.
  /// - Parameter stepsFrom: as in an `ExportRequest`.
  package func export(
    firstOf ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime, withFormerRows: Bool = false,
    stepsFrom: UInt32? = nil
  ) async throws(SQLError) -> Exported {
    // A query may call a function that makes a whole backup.
    AdmissionPass.current?.endRefusals()
    var giveUp: UInt64?
    while let (tablet, share) = firstShare(of: ranges), let end = share.last?.upper {
      var wanted = ExportRequest(tablet: tablet.id, ranges: share, since: since, time: time)
      wanted.hasFormerRows = withFormerRows
      wanted.stepsFrom = stepsFrom
      let request = wanted
      let version = catalog.version
      let answer = try await router.ask(
        tablet.id, members: tablet.members, deadline: nil, isLong: true, awaitsResolution: true
      ) { node, timeout in
        if node == router.node { return .answer(await router.tablets.host(of: tablet.id).export(request)) }
        return await router.remote(node, .export, request.encoded(), timeout: timeout) {
          try TabletAnswer(decoding: $0)
        }
      }
      if case .failed(let error) = answer {
        guard error.state == .programLimitExceeded, let since, since.rawValue + 1 < time.rawValue else { throw error }
        return try await exportInHalves(
          firstOf: &ranges, since: since, at: time, withFormerRows: withFormerRows, stepsFrom: stepsFrom)
      }
      if case .done(let batch) = answer {
        let end = batch.resume ?? end
        ranges = ranges.intersection(KeyRange(lower: end, upper: KeyRange.everything.upper))
        return Exported(
          ranges: share.intersection(KeyRange(lower: [], upper: end)), bytes: batch.bytes, isWhole: batch.isWhole)
      }
      router.runtime.faults.probe("an export follows its keys to another tablet")
      // Counted from the first refusal: a tablet may split right after a resolution that the request has long waited for.
      let limit = giveUp ?? router.now + router.settings.retryNanoseconds
      guard router.now < limit, await router.loop.sleep(nanoseconds: 20_000_000) else { break }
      giveUp = catalog.version == version ? limit : nil
    }
    throw SQLError(.serializationFailure, "some rows are in no tablet any more", hint: "Try again.")
  }

  /// The same where the versions of one row are too many for one answer: asks for each half of the time, and merges them.
  private func exportInHalves(
    firstOf ranges: inout [KeyRange], since: HybridTime, at time: HybridTime, withFormerRows: Bool, stepsFrom: UInt32?
  ) async throws(SQLError) -> Exported {
    router.runtime.faults.probe("an export asks for each half of its time")
    let middle = HybridTime(rawValue: since.rawValue + (time.rawValue - since.rawValue) / 2)
    var rest = ranges
    var newer = try await export(
      firstOf: &rest, since: middle, at: time, withFormerRows: withFormerRows, stepsFrom: stepsFrom)
    var (missing, older): ([KeyRange], [UInt8]) = (newer.isWhole ? [] : newer.ranges, [])
    while !missing.isEmpty {
      let batch: Exported?
      do throws(SQLError) {
        batch = try await export(
          firstOf: &missing, since: since, at: middle, withFormerRows: withFormerRows, stepsFrom: stepsFrom)
      } catch {
        guard error.state == SQLError.snapshotTooOld.state else { throw error }
        batch = nil
      }
      // The history is gone.
      guard let batch, !batch.isWhole else { return try await export(firstOf: &ranges, since: nil, at: time) }
      older += batch.bytes
    }
    do { newer.bytes = try Self.merged(newer.bytes, older: older) } catch {
      throw SQLError(.dataCorrupted, "a tablet has exported what cannot be read: \(error)")
    }
    ranges = rest
    return newer
  }

  /// One `VersionRun` of two.
  private static func merged(_ newer: [UInt8], older: [UInt8]) throws(CodingError) -> [UInt8] {
    var (run, sources) = (VersionRun(), [newer, older].map { VersionRun.Entries(of: $0) })
    var isValid = [try sources[0].next(), try sources[1].next()]
    while isValid[0] || isValid[1] {
      let next = !isValid[0] || isValid[1] && KeyRange.isLess(sources[1].key, sources[0].key) ? 1 : 0
      run.append(sources[next].key, time: sources[next].time, row: sources[next].row)
      isValid[next] = try sources[next].next()
    }
    return run.bytes
  }

  /// The tablet of the first key, and the beginning of the ranges that it has without a gap.
  private func firstShare(of ranges: [KeyRange]) -> (TabletDescriptor, [KeyRange])? {
    guard let first = ranges.first else { return nil }
    if first.lower.starts(with: CatalogRecord.lower) { return (catalogTablet, [first]) }
    let catalog = catalog
    guard let part = catalog.map.part(with: first.lower), let tablet = catalog.tablets[part.tablet] else { return nil }
    var share = ranges.intersection(part.range)
    // A tablet of a colocation group has a part in each member.
    while tablet.group != nil, let end = share.last?.upper,
      let rest = ranges.dropFirst(ranges.count(endingBy: end)).first,
      let next = catalog.map.part(with: rest.contains(end) ? end : rest.lower), next.tablet == tablet.id, !rest.isEmpty
    {
      share += ranges.intersection(next.range)
    }
    return (tablet, share)
  }
}
