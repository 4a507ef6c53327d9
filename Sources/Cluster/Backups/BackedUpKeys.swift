import Keys
import Schema
import SessionState

/// The keys that a backup reads, by the tablespace that decides where they may go.
package struct BackedUpKeys: Sendable {
  /// Under the cluster's tablespace also stand the keys of others that neither name places nor have a destination.
  package private(set) var byTablespace: [TableID: [KeyRange]] = [:]

  /// All relations that a snapshot from `start` on may see. Those of open transactions count: their bulk writes are committed
  /// before they are.
  /// - Parameter isWanted: asked of each relation.
  package init(in catalog: CatalogSnapshot, from start: HybridTime, where isWanted: (TableDescriptor) -> Bool) {
    let retired = catalog.retired.values.filter { $0.until > start }.sorted { $0.until > $1.until }
    let states =
      Array(catalog.tables.values) + catalog.pending.values.flatMap { $0.states.compactMap(\.table) }
      + retired.flatMap { [$0.relation] + $0.partitions + $0.indexes }
    let partitioned = Set(states.filter { $0.partitioning != nil }.map(\.id))
    let leaves = Dictionary(grouping: states.filter { $0.partition != nil && !$0.isDivided }) { $0.partition?.table }
    var seen: Set<KeyRange> = []
    func add(_ range: KeyRange?, in id: TableID) {
      guard let range, catalog.hasTablespace(id), seen.insert(range).inserted else { return }
      let isApart = catalog.tablespaces[id].map { $0.rule.confines || $0.backupDestination != nil } ?? false
      byTablespace[isApart ? id : TablespaceDescriptor.clusterID, default: []].append(range)
    }
    for relation in states where relation.isStored && relation.isLasting && isWanted(relation) {
      let table = relation.indexedTable ?? relation.id
      guard partitioned.contains(table) else {
        add(relation.wholeRange, in: relation.tablespace)
        continue
      }
      for leaf in leaves[table] ?? [] {
        let range = leaf.partition.flatMap {
          try? relation.keyRange(prefix: [.int2($0.number)], lower: nil, upper: nil)
        }
        add(range, in: leaf.tablespace)
      }
    }
    byTablespace = byTablespace.mapValues(\.merged)
  }

  package var all: [KeyRange] { byTablespace.values.flatMap { $0 }.merged }
}
