import CatalogChanges
import Coding
import Keys
import PlacementRules
import Schema
import Values

/// Takes in the objects of a restore or a branch, with new, empty storage.
extension CatalogPlanner {
  func adopt(_ adoption: Adoption, counters: inout CatalogCounters) throws(SQLError) -> Plan {
    let ids = adoption.addingPartitionIndexes(to: drawIDs(for: adoption, counters: &counters))
    let renumbering = Renumbering { ids[TableID($0)]?.rawValue ?? $0 }
    var plan = Plan()
    plan.defersPlacement = adoption.defersPlacement
    for old in adoption.tablespaces {
      if !adoption.defersPlacement,
        let obstacle = VoterChoice(rule: old.rule, nodes: catalog.placementNodes).impossibility
      {
        throw .impossible(old.name, obstacle)
      }
      guard catalog.tablespace(named: old.name) == nil else { throw .staleChange }
      plan.puts.append(
        .tablespace(try TablespaceDescriptor(id: ids[old.id] ?? old.id, name: old.name, options: old.options)))
    }
    var (objects, positions): ([TableDescriptor], [CatalogRecord]) = ([], [])
    for old in adoption.objects {
      guard var object = try? old.renumbered(by: renumbering) else {
        throw SQLError(.dataCorrupted, "the definition of \"\(old.name)\" cannot be read")
      }
      // Also that of a sequence, which names its counter.
      object.storage = StorageID(table: 0)
      if case .shared(.tablespace(let id)) = object.kind { object.name = String(id.rawValue) }
      if let taken = catalog.relation(schema: object.schema, name: object.name), taken.id != object.id {
        throw Self.duplicate(object.name)
      }
      if let position = adoption.positions[old.id] { positions.append(.sequence(object.id, position)) }
      objects.append(object)
    }
    // Tablets are placed by the new rules, and by the new partitions.
    var planner = self
    if !adoption.defersPlacement {
      planner.catalog = catalog.applying(Plan(putting: plan.puts + objects.map { .table($0) }))
    }
    var order = StorageOrder(
      originals: Dictionary(adoption.objects.map { (ids[$0.id] ?? $0.id, $0) }) { first, _ in first })
    order.splits = Dictionary(adoption.splits.map { (ids[$0.key] ?? $0.key, $0.value) }) { first, _ in first }
    (order.linked, order.defersPlacement) = (adoption.linked, adoption.defersPlacement)
    order.convertsGroups = adoption.linked.isEmpty
    try planner.put(objects, withStorages: order, in: &plan, counters: &counters)
    // Last, as each relation searches the plan from its start for the shared tablet.
    plan.puts += positions
    return plan
  }

  /// Says which storages the copies of relations get. The fields are those of `Adoption`, by the ids of the copies.
  struct StorageOrder {
    var originals: [TableID: TableDescriptor]
    var splits: [TableID: [[UInt8]]] = [:]
    var linked: [KeyRange] = []
    var defersPlacement = false
    /// Whether colocated relations with tablets of their own get those of a group. On a standby they must not: its source may put
    /// one of them into another tablespace, and keep its storage.
    var convertsGroups = false
    /// The copies of storages that are there already.
    var kept: [StorageID: StorageID] = [:]
  }

  /// Puts objects from elsewhere, and gives the relations among them their storages and tablets.
  func put(
    _ objects: [TableDescriptor], withStorages order: StorageOrder, in plan: inout Plan, counters: inout CatalogCounters
  ) throws(SQLError) {
    let byID = Dictionary(objects.map { ($0.id, $0) }) { first, _ in first }
    var made: [TableID: TableDescriptor] = [:]
    var groups = AdoptedGroups(of: objects, order, by: self)
    for var object in objects.filter({ !$0.isIndex }) + objects.filter(\.isIndex) {
      defer { plan.puts.append(.table(object)) }
      guard object.isStored, let old = order.originals[object.id] else { continue }
      let table = object.indexedTable.flatMap { byID[$0] ?? catalog.tables[$0] } ?? object
      let links = order.linked.filter { old.holds($0.lower) }
      let own = links.isEmpty ? order.splits[object.id] : []
      let group = !object.isIndex || table.isColocated(with: object) ? table.colocationKey : nil
      let shares = table.partitioning == nil && own == nil && group == nil && !order.defersPlacement
      let indexed = object.indexedTable.flatMap { made[$0] ?? catalog.tables[$0] }
      var storage = order.kept[old.storage]
      if storage == nil { storage = try groups.storage(for: object, of: indexed, in: &plan, counters: &counters) }
      object.storage =
        storage ?? counters.drawStorage(sharing: shares ? object.tablespace : nil, behind: indexed?.storage)
      // A scan meets the partitions of the copy in the same order.
      let partitions = object.partitionStorages.all.sorted { $0.storage.id < $1.storage.id }
      object.partitionStorages = PartitionStorages()
      for (number, storage) in partitions {
        let id =
          order.kept[storage.id] ?? counters.drawStorage(sharing: nil, behind: indexed?.storage(ofPartition: number))
        object.partitionStorages[number] = PartitionStorage(id, columns: storage.columns)
      }
      made[object.id] = object
      if object.storage.group != nil { continue }
      if old.storages.contains(where: { order.kept[$0] != nil }) {
        let added = catalog.partitions(of: table).filter { partition in
          partition.partition.map { order.kept[old.storage(ofPartition: $0.number)] == nil } ?? false
        }
        try addTablets(of: added, for: object, to: &plan, counters: &counters)
        continue
      }
      var placed = object
      if order.defersPlacement { placed.tablespace = TablespaceDescriptor.clusterID }
      // A colocated relation outside of its group's tablets has tablets of its own, however few.
      let isWhole = group != nil && own == nil
      try addTablets(
        for: placed, of: table, isWhole ? .hash(tabletCount: 1) : .range(splits: own ?? []),
        to: &plan, counters: &counters)
      for range in links where old.storage.group == nil {
        link(object.storage(like: range.lower, of: old), of: object, to: range, in: &plan, counters: &counters)
      }
    }
  }

  /// The new id of each old one. Built-in objects have the same id in every cluster.
  private func drawIDs(for adoption: Adoption, counters: inout CatalogCounters) -> [TableID: TableID] {
    let parts = adoption.objects.flatMap(\.partIDs.values).map { TableID($0) }
    let own = Set(adoption.objects.map(\.id) + adoption.tablespaces.map(\.id) + parts).filter {
      $0.rawValue > CatalogCounters.initial.table && adoption.known[$0] == nil
    }.sorted()
    var ids = adoption.known
    if own.allSatisfy({ $0.rawValue > counters.table }) {
      counters.table = own.last?.rawValue ?? counters.table
      return ids
    }
    for id in own {
      counters.table += 1
      ids[id] = TableID(counters.table)
    }
    return ids
  }
}

extension Adoption {
  /// Adds the indexes that partitions have from above. These have no records: their ids follow from those of the partitions.
  /// - Parameter ids: the new id of each old one.
  package func addingPartitionIndexes(to ids: [TableID: TableID]) -> [TableID: TableID] {
    let originals = objects.filter { $0.partitioning != nil || $0.partition != nil }
    let renumbering = Renumbering { ids[TableID($0)]?.rawValue ?? $0 }
    let copies = originals.compactMap { try? $0.renumbered(by: renumbering) }
    let before = CatalogSnapshot(version: 0, tables: ObjectTable(originals), tablets: [:], nodes: [:])
    let after = CatalogSnapshot(version: 0, tables: ObjectTable(copies), tablets: [:], nodes: [:])
    var all = ids
    for original in originals {
      guard let copy = ids[original.id].flatMap({ after.tables[$0] }) else { continue }
      for (old, new) in zip(before.parts(ofPartition: original), after.parts(ofPartition: copy))
      where old.part.role.isIndex && !old.isOwn {
        // Their OIDs lie among those of enumerations, so `Renumbering.oid` asks for the id that such a type would have.
        let (from, to) = ((old.indexOID - TypeKind.enumerationBase) / 2, (new.indexOID - TypeKind.enumerationBase) / 2)
        if all[TableID(from)] == nil { all[TableID(from)] = TableID(to) }
      }
    }
    return all
  }
}
