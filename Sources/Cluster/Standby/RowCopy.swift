import Backups
import KeyValueLayer
import Keys
import MVCC
import Mutants
import Node
import Operations
import Runtime
import Schema
import Transactions
import Values

/// Has the rows of a window.
protocol RowSupply: Sendable {
  /// The node that takes them.
  var node: NodeCore { get }

  /// Reads the first rows of sorted ranges, and takes what these cover off them.
  /// - Parameter since: the time whose rows the node has; nil for none.
  func rows(firstOf ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime) async throws -> Rows
}

/// Brings the rows of one window into a transaction that has the source's definitions as of its end. It holds one answer of the source
/// in memory at a time.
struct RowCopy: Sendable {
  /// The source's keys as of one catalog.
  struct Layout: Sendable {
    /// By tablespace, where that has a rule which names places.
    fileprivate let ranges: [(tablespace: TableID, ranges: [KeyRange])]
    fileprivate let relations: [StorageID: TableDescriptor]

    init(of image: CatalogImage) {
      ranges = image.keys.byTablespace.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
      let stored = image.catalog.tables.values.filter(\.isStored)
      relations = Dictionary(stored.flatMap { relation in relation.storages.map { ($0, relation) } }) { first, _ in
        first
      }
    }

    func newKeys(besides kept: [StorageID: StorageID]) -> NewKeys {
      let new = relations.filter { kept[$0.key] == nil }
      return NewKeys(
        all: new.keys.map(\.wholeRange).merged,
        hidden: new.filter { kept[$0.value.storage] == nil }.keys.map(\.wholeRange).merged)
    }
  }

  /// The keys of the storages that the standby does not have. They are copied whole.
  struct NewKeys: Sendable {
    var all: [KeyRange] = []
    /// Those that no snapshot from before the commit can read, so they are written in bulk. Such a snapshot does read a new partition
    /// of an old table.
    var hidden: [KeyRange] = []
  }

  let source: any RowSupply
  let layout: Layout
  let transaction: any Transaction
  let job: Job

  private static let runBytesMax = 4 << 20
  private var node: NodeCore { source.node }

  func run(since: HybridTime?, at time: HybridTime, new: NewKeys) async throws {
    for (tablespace, all) in layout.ranges {
      try node.requireAllowed(
        rowsOf: tablespace, side: "standby", hint: "One node of a standby has to be allowed by all its rules.")
      var (changed, visible) = (all.subtracting(new.all), all.subtracting(new.hidden))
      var hidden = all.subtracting(visible)
      visible = visible.subtracting(changed)
      let start = Rule.standbysCopyNewStorages.holds ? nil : since
      while !hidden.isEmpty { try await load(try await source.rows(firstOf: &hidden, since: start, at: time).written) }
      while !visible.isEmpty { try await write(try await source.rows(firstOf: &visible, since: start, at: time)) }
      while !changed.isEmpty { try await write(try await source.rows(firstOf: &changed, since: since, at: time)) }
    }
  }

  private func load(_ rows: [UInt8]) async throws {
    if rows.isEmpty { return }
    guard let ingester = node.gateway.ingester(for: transaction.id) else { throw SQLError.transactionLost }
    for (relation, run) in try await job.perform({ try runs(of: rows) }) {
      guard try await ingester.ingest(run, into: relation.id, deadline: nil).isEmpty else {
        throw SQLError(.dataCorrupted, "two rows of \"\(relation.name)\" have one key")
      }
    }
  }

  private func write(_ rows: Rows) async throws {
    if rows.written.isEmpty, rows.deleted.isEmpty { return }
    let batch = try await job.perform {
      var batch = WriteBatch()
      for (relation, run) in try runs(of: rows.deleted) where Rule.standbysDeleteRows.holds {
        var (keys, entries) = ([[UInt8]](), SortedRun.Entries(of: run))
        while entries.next() { keys.append(entries.key) }
        batch.delete(keys, from: relation)
      }
      for (relation, run) in try runs(of: rows.written) {
        let codec = RowCodec(table: relation).codec(of: StorageID(startOf: run.firstKey))
        var (values, entries) = ([Row](), SortedRun.Entries(of: run))
        while entries.next() {
          let row = Array(entries.row)
          values.append(try codec.decode(row.span))
        }
        batch.put(values, into: relation)
      }
      return batch
    }
    try await KeyValueTransaction(transaction, deadline: nil).write(batch)
  }

  /// The rows of a `VersionRun` under the standby's keys. Each run lies in one storage.
  private func runs(of rows: [UInt8]) throws -> [(relation: TableDescriptor, run: SortedRun)] {
    var (storages, entries) = ([StorageID](), VersionRun.Entries(of: rows))
    while try entries.next() {
      if case let storage = StorageID(startOf: entries.key), storage != storages.last { storages.append(storage) }
    }
    let relations = Dictionary(storages.compactMap { layout.relations[$0] }.map { ($0.id, $0) }) { first, _ in first }
    return try Rekeyer(Array(relations.values), ids: relations.mapValues(\.id), in: transaction.catalog)
      .runs(of: rows, bytesMax: Self.runBytesMax)
  }
}
