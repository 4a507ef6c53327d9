import Backups
import Keys
import MVCC
import Node
import Schema
import Transactions
import Values

/// Where an old primary, which has ended its writes, parts from the cluster that has taken over.
package struct Fork: Codable, Sendable, Equatable {
  /// The old primary's last raw hybrid time that both have.
  package var time: UInt64
  /// The id of its `Stop`. Once it has taken writes again, an earlier report of lost ones is incomplete.
  var stop: UInt64

  func requireCurrent(_ position: Position?) throws(SQLError) {
    guard position?.state == .stopped(id: stop) else { throw .standbyChanged }
  }
}

/// What this cluster has committed after a time, read from its own history.
struct Divergence: Sendable {
  /// The net effect on one key. A packed row is empty where the key has none.
  struct Change {
    var key: [UInt8]
    var old: ArraySlice<UInt8> = []
    var new: ArraySlice<UInt8>
  }

  let node: NodeCore
  let job: Job
  /// The definitions at that time.
  let common: CatalogImage
  let latest: CatalogImage

  init(since time: UInt64, on node: NodeCore) async throws {
    let job = Job(on: node.runtime)
    func image(at time: HybridTime) async throws -> CatalogImage {
      let run = try await Self.readingHistory { try await node.gateway.exportCatalog(since: nil, at: time).run }
      return try await job.perform { try CatalogImage(at: time, from: [run]) }
    }
    self.node = node
    self.job = job
    common = try await image(at: HybridTime(rawValue: time))
    latest = try await image(at: try await node.gateway.timeForBackup())
    for id in Set([common, latest].flatMap(\.keys.byTablespace.keys)).sorted() {
      try node.requireAllowed(rowsOf: id, side: "old primary", hint: "Run the command at a node that all rules allow.")
    }
  }

  /// Reads the first changes of sorted ranges, and takes what these cover off them.
  /// - Parameter areNew: whether no relation had these keys at the common time. A bulk write may have filled them before it.
  func changes(firstOf ranges: inout [KeyRange], areNew: Bool = false) async throws -> [Change] {
    let batch = try await node.gateway.export(
      firstOf: &ranges, since: areNew ? nil : common.time, at: latest.time, withFormerRows: !areNew)
    guard areNew || !batch.isWhole else { throw Self.collected }
    return try await job.perform {
      var changes: [Change] = []
      var entries = VersionRun.Entries(of: batch.bytes)
      while try entries.next() {
        if entries.key == changes.last?.key {
          // Only a former row that ends the key's versions is that of the common time.
          changes[changes.count - 1].old = entries.time == .zero ? entries.row : []
        } else {
          changes.append(Change(key: entries.key, new: entries.row))
        }
      }
      return changes
    }
  }

  /// The same for the rows as of the common time, as a `VersionRun`. They count only if `requireKept` passes afterwards.
  func commonRows(firstOf ranges: inout [KeyRange]) async throws -> [UInt8] {
    try await Self.readingHistory { try await node.gateway.export(firstOf: &ranges, since: nil, at: common.time).bytes }
  }

  /// Tablets let go of the rows of a relation that the catalog has forgotten, and do not say so.
  func requireKept() async throws {
    let catalog = try await node.catalog(asNewAs: try await node.gateway.timeForBackup())
    let kept = BackedUpKeys(in: catalog, from: .zero) { _ in true }
    guard let gone = common.keys.all.subtracting(kept.all).first else { return }
    let relation = common.objects.first { $0.isStored && $0.holds(gone.lower) }
    throw SQLError.historyIsGone("The rows that \"\(relation?.name ?? "")\" had then are erased.")
  }

  private static var collected: SQLError { .historyIsGone("It has collected the old versions of its rows.") }

  private static func readingHistory(_ read: () async throws -> [UInt8]) async throws -> [UInt8] {
    do { return try await read() } catch let error as SQLError where error.state == SQLError.snapshotTooOld.state {
      throw collected
    }
  }
}

extension SQLError {
  static func historyIsGone(_ detail: String) -> SQLError {
    SQLError.refusal(
      "this cluster lacks its history since the failover", detail: detail,
      hint: "Dump the data that you need. Then give --replace alone: this cluster copies the source again."
    ).with(.lacksHistory)
  }
}
