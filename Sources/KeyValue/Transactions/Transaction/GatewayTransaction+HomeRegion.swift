import Keys
import Operations
import Schema
import Values

/// `apus.home_region_only`: a transaction that touches only tablets whose voters are all in its coordinator's region.
extension GatewayTransaction {
  /// Reads of the past go to the nearest replica, wherever the voters are.
  var isHomeRegionOnly: Bool { options.isHomeRegionOnly && options.readTime == nil }

  /// The keys of all tablets that it may touch.
  var homeKeys: [KeyRange] {
    let catalog = gateway.catalog
    return catalog.map.parts(of: .everything).filter { part in
      catalog.isGlobal(part.tablet)
        || catalog.tablets[part.tablet].map { $0.id != .catalog && foreignVoter(of: $0, in: catalog) == nil } ?? false
    }.map(\.range).merged
  }

  /// The same as `requireAtHome` for a read without locks, which may also be of a global table.
  func requireReadableAtHome(_ tablets: some Sequence<TabletDescriptor>, of relation: TableDescriptor) throws(SQLError)
  {
    guard isHomeRegionOnly else { return }
    try requireAtHome(tablets.filter { !gateway.catalog.isGlobal($0.id) }, of: relation)
  }

  /// - Throws: 55000 for a tablet with a voter in another region.
  func requireAtHome(_ tablets: some Sequence<TabletDescriptor>, of relation: TableDescriptor) throws(SQLError) {
    guard isHomeRegionOnly else { return }
    let catalog = gateway.catalog
    for tablet in tablets {
      guard let voter = foreignVoter(of: tablet, in: catalog) else { continue }
      throw SQLError(
        .objectNotInPrerequisiteState,
        "tablet \(tablet.id.rawValue) of relation \"\(relation.name)\" is not in this node's region alone",
        detail: "It has a voter in region \"\(voter.region)\", and apus.home_region_only is on.",
        hint: "Limit the condition to rows of this region, or turn apus.home_region_only off.")
    }
  }

  private func foreignVoter(of tablet: TabletDescriptor, in catalog: CatalogSnapshot) -> NodeDescriptor? {
    tablet.replicas.first { $0.isVoter && !catalog.isInRegion(of: router.node, $0.node) }
      .flatMap { catalog.nodes[$0.node] }
  }
}

extension CatalogSnapshot {
  func isInRegion(of node: NodeID, _ other: NodeID) -> Bool {
    nodes[node]?.region == nodes[other]?.region && nodes[node]?.cloud == nodes[other]?.cloud
  }
}
