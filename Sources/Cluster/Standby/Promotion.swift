import Backups
import CatalogChanges
import Keys
import Node
import Runtime
import Schema
import Transactions
import Values

/// `apus standby promote`. It can be run again after any failure.
struct Promotion {
  let node: NodeCore
  let settings: StandbyService.Settings

  /// The lost transactions of a failover may have shown values of sequences to clients.
  private static let skippedValues: Int64 = 10_000
  /// The source takes no writes while the standby catches up.
  private static let lagSecondsMax = 10.0
  private static let timeoutNanoseconds: UInt64 = 60_000_000_000

  private var store: PositionStore { PositionStore(node: node) }

  /// - Parameter source: only a planned switch asks it.
  func run(stopping source: Source?, isPlanned: Bool) async throws {
    let stop = isPlanned ? try await drain(source) : nil
    let sealed = try await store.change { try await seal($0, after: stop) }
    guard case .promoted(let takeover) = sealed.state else { return }
    // A source without a timeline cannot rewind.
    if let takeover, takeover.stop != nil || sealed.isRecorded == true {
      try await StandbySlot(of: takeover.source, on: node).create(at: HybridTime(rawValue: takeover.ownTime))
    }
    try await node.set(.takeover, to: try takeover?.json)
    try await node.set(.source, to: nil)
    try await node.set(.sourceFailure, to: nil)
    try await settings.willPromote()
    let isLossless = takeover == nil || takeover?.stop != nil
    let lastID = isLossless ? takeover?.stop?.lastID ?? 0 : node.gateway.catalog.drawn.table + settings.skippedIDs
    let end = StandbyChange.end(lastID: lastID, skipping: isLossless ? 0 : Self.skippedValues)
    _ = try await node.gateway.change(.standby(end), deadline: nil)
  }

  /// From this position no follower commits.
  private func seal(_ position: Position?, after stop: Stop?) async throws -> Position {
    var sealed = position ?? Position(.stopped(id: 0), source: 0)
    switch sealed.state {
    case .promoted: break
    case .stopped: sealed.state = .promoted(nil)
    case .following:
      guard let time = sealed.time else { throw Self.stillCopying }
      let now = try await node.gateway.timeForBackup()
      sealed.state = .promoted(Takeover(source: sealed.source, sourceTime: time, ownTime: now.rawValue, stop: stop))
    }
    return sealed
  }

  /// Ends the source's writes, and waits for the last ones.
  /// - Returns: nil where an earlier attempt has done so.
  private func drain(_ source: Source?) async throws -> Stop? {
    let position = try await store.read()
    if case .promoted? = position?.state { return nil }
    guard var source, let position, position.state == .following else {
      throw SQLError.refusal("the standby has no source", hint: "Promote it without --planned.")
    }
    guard let lag = position.lagSeconds(on: node) else { throw Self.stillCopying }
    guard lag <= Self.lagSecondsMax else {
      throw SQLError.refusal(
        "the standby is \(Int(lag)) s behind its source", detail: "Nothing was changed.",
        hint: "Wait until it has caught up; see apus standby status.")
    }
    source.lineage = position.source
    source.recordedTime = position.recordedTime
    let stop = try await source.stop()
    let giveUp = node.runtime.clock.monotonicNanoseconds() + Self.timeoutNanoseconds
    while try await store.read()?.time ?? 0 < stop.time {
      guard node.runtime.clock.monotonicNanoseconds() < giveUp, await node.runtime.sleep(nanoseconds: 50_000_000) else {
        throw SQLError.refusal(
          "the source takes no more writes, but the standby has not got the last ones",
          hint: "Run the command again, or give the source its writes back with apus standby promote there.")
      }
    }
    return stop
  }

  private static var stillCopying: SQLError {
    .refusal("the standby has not ended its first copy", hint: "See apus standby status.")
  }
}
