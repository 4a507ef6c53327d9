import Backups
import Catalog
import CatalogChanges
import Coding
import Keys
import MVCC
import Node
import Operations
import PlacementRules
import Runtime
import Schema
import Synchronization
import Transactions
import Values

/// Answers the standbys of this cluster. It keeps nothing for them but their slots, so any node answers any request.
final class SourceService: Sendable {
  private let node: NodeCore
  private let settings: StandbyService.Settings
  private let kept = Mutex<(version: UInt64, keys: BackedUpKeys, all: [KeyRange])?>(nil)

  /// A slot moves in such steps, as each one is a write to the catalog.
  private static let slotStepMicroseconds: UInt64 = 2_000_000
  /// An answer that finds few rows ends before the standby stops waiting for it.
  private static let answerNanoseconds: UInt64 = 5_000_000_000
  private var gateway: Gateway { node.gateway }

  init(on node: NodeCore, settings: StandbyService.Settings) { (self.node, self.settings) = (node, settings) }

  func answer(_ request: SourceRequest) async throws -> [UInt8] {
    guard request.source ?? node.lineage == node.lineage else {
      throw SQLError.refusal("another cluster answers at the address of the source")
    }
    if let time = request.recordedTime, try await !node.timeline.contains(time) { throw SQLError.anotherHistory }
    switch request.question {
    case .introduce:
      return try Introduction(
        lineage: node.lineage, clusterVersion: gateway.catalog.clusterVersion, isStandby: gateway.catalog.isStandby,
        time: try await gateway.timeForBackup().rawValue,
        takeover: node.takeover
      ).json
    case .register:
      try await StandbySlot(of: request.standby, on: node).create()
      return []
    case .window(let since): return try await window(since: since, for: request.standby).encoded()
    case .catalog(let time): return try await gateway.exportCatalog(since: nil, at: try await past(time)).run
    case .rows(let ranges, let since, let time):
      return try await rows(of: ranges, since: since, at: try await past(time)).encoded()
    case .stop:
      _ = try await StandbySlot(of: request.standby, on: node).requireValid()
      return try await WriteStop(node: node).run(for: request.standby).json
    }
  }

  /// A read at a later time would move the clocks of this cluster there.
  private func past(_ time: HybridTime) async throws -> HybridTime {
    if time <= node.clock.latest() { return time }
    guard time <= (try await gateway.timeForBackup()) else {
      throw SQLError(.serializationFailure, "the standby asks for a time that its source has not reached")
    }
    return time
  }

  private func window(since: HybridTime?, for standby: UInt64) async throws -> Window {
    let slot = StandbySlot(of: standby, on: node)
    let known = try await slot.requireValid()
    let end = try await settings.endOfWindow(node)
    guard since ?? .zero <= end else {
      throw SQLError(.serializationFailure, "the standby is ahead of its source")
    }
    if let since, since.microseconds > known.confirmed.time.microseconds + Self.slotStepMicroseconds {
      await slot.advance(known, to: since)
    }
    let (run, isWhole) = try await gateway.exportCatalog(since: since, at: end)
    let catalog = run.isEmpty ? gateway.catalog : try await node.catalog(asNewAs: end)
    try await node.timeline.record(through: end)
    return Window(
      end: end, clusterVersion: catalog.clusterVersion, lastID: catalog.drawn.table, catalog: run,
      isCatalogWhole: isWhole)
  }

  // MARK: Rows

  private func rows(of wanted: [KeyRange], since: HybridTime?, at time: HybridTime) async throws -> Rows {
    try requireAllowed(wanted)
    var (ranges, rows) = (wanted, Rows())
    let (clock, end) = (node.runtime.clock, node.runtime.clock.monotonicNanoseconds() + Self.answerNanoseconds)
    while !ranges.isEmpty, rows.written.count + rows.deleted.count < settings.answerBytes,
      clock.monotonicNanoseconds() < end
    {
      let batch = try await gateway.export(firstOf: &ranges, since: since, at: time, withFormerRows: since != nil)
      guard since != nil else {
        rows.written += batch.bytes
        continue
      }
      guard !batch.isWhole else { throw SQLError.snapshotTooOld }
      let net = try NetChanges(of: batch.bytes)
      rows.written += net.written
      rows.deleted += net.deleted
    }
    rows.resume = ranges.first?.lower
    // Tablets let go of the rows of a relation that the catalog has forgotten, and do not say so.
    let catalog = try await node.catalog(asNewAs: try await gateway.timeForBackup())
    guard wanted.subtracting(keptKeys(in: catalog).all).isEmpty else {
      throw SQLError(.undefinedTable, "the source has dropped a table while the standby read it")
    }
    return rows
  }

  private func keptKeys(in catalog: CatalogSnapshot) -> (keys: BackedUpKeys, all: [KeyRange]) {
    if let known = kept.withLock({ $0 }), known.version == catalog.version { return (known.keys, known.all) }
    let keys = BackedUpKeys(in: catalog, from: .zero) { _ in true }
    let all = keys.all
    kept.withLock { $0 = (catalog.version, keys, all) }
    return (keys, all)
  }

  private func requireAllowed(_ ranges: [KeyRange]) throws(SQLError) {
    let catalog = gateway.catalog
    guard catalog.hasConfiningRule else { return }
    for (id, placed) in keptKeys(in: catalog).keys.byTablespace.sorted(by: { $0.key < $1.key })
    where ranges.subtracting(placed) != ranges {
      try node.requireAllowed(rowsOf: id, side: "source", hint: "Name a node in --from that its rule allows.")
    }
  }
}

extension NodeCore {
  /// - Throws: 55000 where the rule of one of this cluster's tablespaces forbids this node.
  func requireAllowed(rowsOf id: TableID, side: String, hint: String) throws(SQLError) {
    let catalog = gateway.catalog
    guard let tablespace = catalog.tablespaces[id], let place = catalog.nodes[configuration.node]?.place,
      tablespace.rule.forbids(place)
    else { return }
    throw .refusal(
      "the rows of tablespace \"\(tablespace.name)\" may not pass through node \(configuration.node.rawValue) of the \(side)",
      hint: hint)
  }
}
