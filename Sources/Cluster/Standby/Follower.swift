import Backups
import Catalog
import CatalogChanges
import Keys
import Logging
import MVCC
import Node
import Runtime
import Schema
import Transactions
import Values

/// Applies one window of the source after the other, each as one transaction. Another node may do so at the same time: of two
/// transactions from one position only one commits.
struct Follower {
  /// What the standby has. It is read anew after any failure.
  private struct Known {
    var position: Position
    /// The source's definitions at that position; nil where the standby has to copy everything.
    var source: (image: CatalogImage, layout: RowCopy.Layout)?
    /// Whether tablespaces and statistics have followed these definitions.
    var isSettled = false
  }

  private var source: Source
  private let given: SourceSettings
  private let settings: StandbyService.Settings
  private let logger: Logger
  private let job: Job
  private var known: Known?

  private var node: NodeCore { source.node }
  private var gateway: Gateway { node.gateway }
  private var store: PositionStore { PositionStore(node: node) }

  init(_ source: Source, _ given: SourceSettings, settings: StandbyService.Settings, logger: Logger) {
    (self.source, self.given, self.settings, self.logger) = (source, given, settings, logger)
    job = Job(on: source.node.runtime)
  }

  /// Until its task is cancelled.
  mutating func run() async {
    let clock = node.runtime.clock
    while !Task.isCancelled {
      let start = clock.monotonicNanoseconds()
      do {
        try await step()
        try await node.set(.sourceFailure, to: nil)
      } catch {
        known = nil
        await report(SQLError(wrapping: error))
        await node.runtime.sleep(nanoseconds: settings.intervalNanoseconds)
      }
      let spent = clock.monotonicNanoseconds() - start
      await node.runtime.sleep(nanoseconds: settings.intervalNanoseconds - min(settings.intervalNanoseconds, spent))
    }
  }

  private func report(_ error: SQLError) async {
    guard !Task.isCancelled, gateway.catalog.isStandby, error.cause != .positionMoved else { return }
    settings.failed(error)
    let text = error.message + (error.hint.map { ". \($0)" } ?? "")
    if text == node.sourceFailure { return }
    logger.warning("the standby cannot follow its source", metadata: ["reason": "\(error.message)"])
    try? await node.set(.sourceFailure, to: Array(text.utf8))
  }

  private mutating func step() async throws {
    if known == nil { known = try await recall() }
    guard var next = known else { return }
    do {
      try await apply(to: &next)
    } catch let error as SQLError where error.state == SQLError.snapshotTooOld.state && next.source != nil {
      noteRecopy()
      next.source = nil
      try await apply(to: &next)
    }
    if !next.isSettled, let image = next.source?.image { try await settle(image) }
    next.isSettled = true
    known = next
  }

  /// - Returns: nil where there is nothing to follow.
  private mutating func recall() async throws -> Known? {
    guard let position = try await store.read(), position.state == .following else { return nil }
    source.lineage = position.source
    source.recordedTime = position.recordedTime
    // The last follower's commit may have changed the catalog.
    _ = try await node.catalog(asNewAs: try await gateway.timeForBackup())
    guard let time = position.time else { return Known(position: position) }
    do {
      let image = try await source.image(at: HybridTime(rawValue: time), in: job)
      return Known(position: position, source: (image, try await job.perform { RowCopy.Layout(of: image) }))
    } catch let error as SQLError where error.state == SQLError.snapshotTooOld.state {
      noteRecopy()
      return Known(position: position)
    }
  }

  private func noteRecopy() {
    node.runtime.faults.probe("a standby copies everything again")
    logger.warning("the source lacks history that the standby needs, so the standby copies everything again")
  }

  // MARK: A window

  /// - Parameter known: changes only with the commit.
  private mutating func apply(to known: inout Known) async throws {
    var position = known.position
    let since = position.time.map(HybridTime.init)
    position.asked = node.clock.latest().microseconds
    let window = try await source.window(since: since)
    try window.requireFollowable(by: node)
    position.time = window.end.rawValue
    position.isRecorded = true
    // The source may be set back while the standby reads this window.
    source.recordedTime = position.recordedTime

    let before = known.source?.image
    var (after, positions) = (known.source, try Self.positions(in: window))
    var (mirror, new) = (StandbyChange.Mirror(), RowCopy.NewKeys())
    let isRedefined = before == nil || positions == nil
    if isRedefined {
      let image =
        window.isCatalogWhole
        ? try await job.perform { try CatalogImage(at: window.end, from: [window.catalog]) }
        : try await source.image(at: window.end, in: job)
      let own = gateway.catalog
      let layout = try await job.perform { RowCopy.Layout(of: image) }
      mirror = try await job.perform { try StandbyChange.Mirror(from: before, to: image, in: own) }
      mirror.lastID = window.lastID
      (after, new) = ((image, layout), layout.newKeys(besides: mirror.storages))
      positions = image.positions.filter { mirror.positions[$0.key] == nil && image.catalog.tables[$0.key] != nil }
    }
    guard let after else { return }

    // These two are no part of the transaction. They do no harm where it fails.
    if isRedefined || !known.isSettled {
      let tablespaces = try given.tablespaces(from: before, to: after.image, in: gateway.catalog)
      if !tablespaces.isEmpty { try await change(.tablespaces(tablespaces, dropping: [])) }
    }
    if let positions, !positions.isEmpty { try await change(.advance(positions)) }

    try await node.transact { [known] transaction in
      if !mirror.isEmpty {
        node.runtime.faults.probe("a standby takes definitions")
        _ = try await transaction.change(.standby(.mirror(mirror)), deadline: nil)
      }
      try await RowCopy(source: source, layout: after.layout, transaction: transaction, job: job)
        .run(since: since, at: window.end, new: new)
      try await store.replace(known.position, by: position, in: transaction)
    }
    if before == nil { logger.notice("the standby has copied its source") }
    known = Known(position: position, source: after, isSettled: known.isSettled && !isRedefined)
  }

  /// How far the sequences have counted that were used in a window.
  /// - Returns: nil where definitions or statistics may have changed, too.
  private static func positions(in window: Window) throws -> [TableID: SequencePosition]? {
    if window.isCatalogWhole { return nil }
    var (positions, entries) = ([TableID: SequencePosition](), VersionRun.Entries(of: window.catalog))
    while try entries.next() {
      switch CatalogRecord.Key(decoding: entries.key) {
      case .sequence(let id)? where !entries.row.isEmpty:
        guard case .sequence(_, let position) = try CatalogRecord.decode(key: .sequence(id), value: entries.row) else {
          continue
        }
        positions[id] = positions[id] ?? position
      case .tablet?, .retired?: continue
      default: return nil
      }
    }
    return positions
  }

  /// Drops the tablespaces that no relation needs any more, and takes the source's statistics.
  private func settle(_ image: CatalogImage) async throws {
    let own = gateway.catalog
    let dropped = own.tablespaces.keys.filter { !image.catalog.hasTablespace($0) }.sorted()
    if !dropped.isEmpty { try await change(.tablespaces([], dropping: dropped)) }
    for object in image.objects {
      guard let found = image.catalog.statistics(of: object), let table = own.tables[object.id],
        own.statistics(of: table)?.rowCount != found.rowCount
      else { continue }
      let statistics = TableStatistics(storage: table.storage, rowCount: found.rowCount, columns: found.columns)
      _ = try await gateway.change(.describe(table.id, statistics), deadline: nil)
    }
  }

  private func change(_ change: StandbyChange) async throws {
    _ = try await gateway.change(.standby(change), deadline: nil)
  }
}
