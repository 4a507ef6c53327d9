import Backups
import CatalogChanges
import Keys
import MVCC
import Mutants
import Node
import Operations
import Schema
import Transactions
import Values

/// Gives an old primary the rows and definitions that it had at the fork. This is a window that runs backwards, with the cluster's own
/// history as its source.
struct Rewind: RowSupply {
  let divergence: Divergence

  var node: NodeCore { divergence.node }

  /// One transaction, which also sets the position.
  func run(from stopped: Position?, to following: Position, _ given: SourceSettings) async throws {
    let common = divergence.common
    let job = divergence.job
    try await divergence.requireKept()
    let own = node.gateway.catalog
    let layout = try await job.perform { RowCopy.Layout(of: common) }
    let mirror = try await job.perform { try StandbyChange.Mirror(backFrom: divergence.latest, to: common, in: own) }
    let tablespaces = try given.tablespaces(from: divergence.latest, to: common, in: own)
    if !tablespaces.isEmpty {
      _ = try await node.gateway.change(.standby(.tablespaces(tablespaces, dropping: [])), deadline: nil)
    }
    try await node.transact { transaction in
      _ = try await transaction.change(.standby(.mirror(mirror)), deadline: nil)
      try await RowCopy(source: self, layout: layout, transaction: transaction, job: job)
        .run(since: divergence.latest.time, at: common.time, new: layout.newKeys(besides: mirror.storages))
      try await divergence.requireKept()
      try await PositionStore(node: node).replace(stopped, by: following, in: transaction)
    }
  }

  func rows(firstOf ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime) async throws -> Rows {
    guard since != nil else {
      node.runtime.faults.probe("an old primary copies a relation from its history")
      return Rows(written: try await divergence.commonRows(firstOf: &ranges))
    }
    var written = VersionRun()
    var deleted = VersionRun()
    for change in try await divergence.changes(firstOf: &ranges) where change.old != change.new {
      if change.old.isEmpty {
        deleted.append(change.key, time: time, row: change.new)
      } else if Rule.rewindsRestoreRows.holds {
        written.append(change.key, time: time, row: change.old)
      }
    }
    return Rows(written: written.bytes, deleted: deleted.bytes)
  }
}

extension StandbyChange.Mirror {
  /// A relation keeps its storage only where its rows have kept their form: the new primary may give the id of a lost column, or the
  /// number of a lost partition, another meaning. Indexes go with their table, as their entries may hold its keys.
  fileprivate init(backFrom latest: CatalogImage, to common: CatalogImage, in own: CatalogSnapshot) throws(SQLError) {
    try self.init(from: nil, to: common, in: own)
    func hasKeptForm(_ old: TableDescriptor) -> Bool {
      guard let new = latest.catalog.tables[old.id], new.isStored else { return false }
      var mixed = old
      mixed.storage = new.storage
      mixed.partitionStorages = new.partitionStorages
      mixed.columns = new.columns
      mixed.primaryKey = new.primaryKey
      mixed.keyLayout = new.keyLayout
      mixed.tablespace = new.tablespace
      return mixed.encoded == old.encoded
        && common.catalog.partitions(of: old).map(\.partition?.number)
          == latest.catalog.partitions(of: new).map(\.partition?.number)
    }
    let kept = Set(objects.filter { $0.isStored && hasKeptForm($0) }.map(\.id))
    for relation in objects where kept.isSuperset(of: [relation.id, relation.indexedTable ?? relation.id]) {
      for storage in [relation.storage] + relation.storages { storages[storage] = storage }
      splits[relation.id] = nil
    }
  }
}
