import Keys
import Schema
import Values

/// The colocation groups of the relations that a restore, a branch or a standby copies.
struct AdoptedGroups {
  private let planner: CatalogPlanner
  private let order: CatalogPlanner.StorageOrder
  private var groups: [ColocationKey: GroupID] = [:]
  /// The groups whose files a branch shares.
  private let origins: Set<GroupID>
  /// Their copies.
  private var links: [GroupID: GroupID] = [:]

  init(of objects: [TableDescriptor], _ order: CatalogPlanner.StorageOrder, by planner: CatalogPlanner) {
    self.planner = planner
    self.order = order
    origins = Set(order.linked.compactMap { GroupID(startOf: $0.lower) })
    for object in objects {
      guard let key = object.colocationKey, let old = order.originals[object.id] else { continue }
      groups[key] = groups[key] ?? order.kept[old.storage]?.group
    }
  }

  /// A new storage for the copy of a relation; nil where that is to lie in no group's tablets.
  /// - Parameter table: of an index, the copy of its table, with its storage.
  mutating func storage(
    for copy: TableDescriptor, of table: TableDescriptor?, in plan: inout CatalogPlanner.Plan,
    counters: inout CatalogCounters
  ) throws(SQLError) -> StorageID? {
    guard let old = order.originals[copy.id], old.storage.group != nil || order.convertsGroups else { return nil }
    let group =
      if let table {
        table.isColocated(with: copy) || old.storage.group != nil && table.tablespace == copy.tablespace
          ? table.storage.group : nil
      } else {
        try group(ofTable: copy, from: old.storage.group, in: &plan, counters: &counters)
      }
    guard let group else { return nil }
    // A link shows each member under the number that it has in the origin.
    let isLinked = old.storage.group.flatMap { links[$0] } == group && order.linked.contains(old.wholeRange)
    return isLinked ? group.storage(old.storage.index) : counters.drawStorage(in: group)
  }

  private mutating func group(
    ofTable copy: TableDescriptor, from origin: GroupID?, in plan: inout CatalogPlanner.Plan,
    counters: inout CatalogCounters
  ) throws(SQLError) -> GroupID? {
    if let origin, origins.contains(origin) {
      links[origin] = links[origin] ?? planner.link(origin, for: copy.tablespace, in: &plan, counters: &counters)
      if let linked = links[origin] { return linked }
    }
    guard let key = copy.colocationKey, copy.primaryKey.hashColumnCount == 1 else { return nil }
    groups[key] = groups[key] ?? planner.catalog.host(for: copy)?.storage.group
    if let known = groups[key] { return known }
    let hashes = (order.splits[copy.id] ?? []).compactMap { HashBound.hash(at: copy.storage.keyPrefix + $0) }
    let tablespace = order.defersPlacement ? TablespaceDescriptor.clusterID : copy.tablespace
    groups[key] = try planner.foundGroup(splitAt: hashes, in: tablespace, &plan, counters: &counters)
    return groups[key]
  }
}
