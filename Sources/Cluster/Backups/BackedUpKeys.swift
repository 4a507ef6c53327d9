import Keys
import Schema

/// The keys that a backup reads, by the tablespace that decides where they may go.
package struct BackedUpKeys: Sendable {
  /// Under the cluster's tablespace also stand the keys of others that neither name places nor have a destination.
  package private(set) var byTablespace: [TableID: [KeyRange]] = [:]

  /// All relations that a snapshot from `start` on may see. Those of open transactions count: their bulk writes are committed
  /// before they are.
  /// - Parameter isWanted: asked of each relation.
  package init(in catalog: CatalogSnapshot, from start: HybridTime, where isWanted: (TableDescriptor) -> Bool) {
    let retired = catalog.retired.values.filter { $0.until > start }.sorted { $0.until > $1.until }
    let current = Array(catalog.tables.values)
    let pending = catalog.pending.values.flatMap { $0.states.reversed().compactMap(\.table) }
    let states = current + pending + retired.flatMap { [$0.relation] + $0.partitions + $0.indexes }
    let partitioned = Set(states.filter { $0.partitioning != nil }.map(\.id))
    let regional = Set(states.filter(\.isRegional).map(\.id))
    let leaves = Self.leaves(among: states)
    // A table that becomes regional, or gets another placement, has other partitions under the same numbers.
    var regions: [StorageID: [TableDescriptor]] = [:]
    let pendingLeaves = Self.leaves(among: pending)
    for state in pending { regions[state.storage] = pendingLeaves[state.indexedTable ?? state.id] }
    for state in current where state.isStored { regions[state.storage] = nil }
    for old in retired where regional.contains(old.relation.indexedTable ?? old.relation.id) {
      let table = retired.last {
        $0.relation.id == old.relation.indexedTable ?? old.relation.id && $0.until >= old.until
      }
      regions[old.relation.storage] = table?.partitions
    }
    var seen: Set<KeyRange> = []
    func add(_ range: KeyRange?, in id: TableID) {
      guard let range, catalog.hasTablespace(id), seen.insert(range).inserted else { return }
      let isApart = catalog.tablespaces[id].map { $0.rule.confines || $0.backupDestination != nil } ?? false
      byTablespace[isApart ? id : TablespaceDescriptor.clusterID, default: []].append(range)
    }
    for relation in states where relation.isStored && relation.isLasting && isWanted(relation) {
      let table = relation.indexedTable ?? relation.id
      let isRegional = regional.contains(table)
      guard isRegional ? relation.columns[relation.keyPositions[0]].isPartitionNumber : partitioned.contains(table)
      else {
        add(relation.wholeRange, in: relation.tablespace)
        continue
      }
      for leaf in (isRegional ? regions[relation.storage] ?? [] : []) + (leaves[table] ?? []) {
        let range = leaf.partition.flatMap {
          try? relation.keyRange(prefix: [.int2($0.number)], lower: nil, upper: nil)
        }
        add(range, in: leaf.tablespace)
      }
    }
    byTablespace = byTablespace.mapValues(\.merged)
  }

  /// By their tables.
  private static func leaves(among objects: [TableDescriptor]) -> [TableID?: [TableDescriptor]] {
    Dictionary(grouping: objects.filter { $0.partition != nil && !$0.isDivided }) { $0.partition?.table }
  }

  package var all: [KeyRange] { byTablespace.values.flatMap { $0 }.merged }
}
