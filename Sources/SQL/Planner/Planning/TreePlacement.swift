import Keys
import Plan
import Schema

/// Finds the tablets whose leaders may run a tree.
struct TreePlacement {
  let catalog: CatalogSnapshot

  func place(_ tree: inout QueryTree) {
    var relations: [TableID: (relation: TableDescriptor, isPartitioned: Bool)] = [:]
    for scan in tree.root.scans {
      var read = scan.access.searches.map(\.relation)
      if case .index(let path) = scan.access { read.append(path.table) }
      for relation in read { relations[relation.id] = (relation, scan.access.table.partitioning != nil) }
    }
    var (all, common): ([TabletID: TabletDescriptor], Set<TabletID>?) = ([:], nil)
    for (relation, isPartitioned) in relations.values {
      let own = catalog.parts(of: relation).map(\.tablet)
      for tablet in own { all[tablet.id] = tablet }
      let tablets = Set(own.map(\.id))
      // The partitions of one place share a tablet. The other tablets of a relation have nothing in common with any.
      let mayShare = tablets.count == 1 || isPartitioned || relations.count == 1
      common = mayShare ? common?.intersection(tablets) ?? tablets : []
    }
    tree.choosesTablet = all.count > 1
    // Tablespaces are there to keep rows apart.
    tree.readsSeveralTablets =
      all.count > 1 && catalog.clusterVersion >= ClusterVersion.nodeReads
      && Set(all.values.map { catalog.tablespace(of: $0) }).count == 1
    if !tree.readsSeveralTablets { tree.tablets = common?.sorted() ?? [] }
  }
}
