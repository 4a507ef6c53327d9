import Backups
import CatalogChanges
import Keys
import Node
import Operations
import Runtime
import Schema
import Transactions
import Values

/// Ends the writes of a primary, and makes it a standby without a source.
struct WriteStop {
  let node: NodeCore

  private static let timeoutNanoseconds: UInt64 = 20_000_000_000
  private var gateway: Gateway { node.gateway }

  /// A second call goes on where the first one has failed.
  /// - Parameter standby: the lineage of the cluster that takes its place.
  func run(for standby: UInt64) async throws -> Stop {
    // The standby has neither its slot nor its progress, and `fenceWriters` takes them from this cluster, too.
    if let busy = gateway.catalog.tables.objects(.subscription).first(where: { $0.subscription?.slot != nil }) {
      throw SQLError.refusal(
        "subscription \"\(busy.plainName)\" of the old primary would lose its position", detail: "Nothing was changed.",
        hint: "Finish or drop it first, or disable it and set its slot_name to NONE.")
    }
    _ = try await gateway.change(.standby(.begin), deadline: nil)
    let store = PositionStore(node: node)
    var position = try await store.read()
    if position == nil {
      position = Position(.stopped(id: node.runtime.random.next()), source: standby)
      try await fenceWriters { try await store.replace(nil, by: position, in: $0) }
    }
    guard case .stopped(let id)? = position?.state, position?.source == standby else {
      throw SQLError.refusal("the old primary has already given way to another cluster")
    }
    let time = try await gateway.timeForBackup()
    return Stop(id: id, time: time.rawValue, lastID: try await node.catalog(asNewAs: time).drawn.table)
  }

  /// Gives every relation a new version, so that its tablets refuse the writes that are still on their way. It also drops what the
  /// standby does not have: temporary tables and unfinished indexes.
  private func fenceWriters(_ record: (any Transaction) async throws -> Void) async throws {
    let giveUp = node.runtime.clock.monotonicNanoseconds() + Self.timeoutNanoseconds
    while !gateway.catalog.pending.isEmpty {
      guard node.runtime.clock.monotonicNanoseconds() < giveUp, await node.runtime.sleep(nanoseconds: 20_000_000) else {
        throw SQLError.refusal(
          "the old primary takes no more writes, but an open transaction there has changed a definition",
          hint: "End it, and run the command again.")
      }
    }
    let time = try await gateway.timeForBackup()
    let (run, own) = (try await gateway.exportCatalog(since: nil, at: time).run, try await node.catalog(asNewAs: time))
    let mirror = try await Job(on: node.runtime).perform {
      let image = try CatalogImage(at: time, from: [run])
      var mirror = try StandbyChange.Mirror(from: image, to: image, in: own)
      mirror.objects = image.objects
      // New counters: otherwise the nodes would use their cached values after a later promotion.
      for object in mirror.objects { mirror.positions[object.id] = image.position(of: object) }
      return mirror
    }
    try await node.transact { transaction in
      if !mirror.isEmpty { _ = try await transaction.change(.standby(.mirror(mirror)), deadline: nil) }
      try await record(transaction)
    }
  }
}
