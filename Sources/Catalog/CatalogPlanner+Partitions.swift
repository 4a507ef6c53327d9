import Keys
import Schema
import Values

/// Partitions of tables: each is a range of keys in the table and in its indexes, in tablets where its tablespace says.
extension CatalogPlanner {
  /// Makes a partition. From here on new rows go there that are its own.
  func add(_ object: inout TableDescriptor, to plan: inout Plan, counters: inout CatalogCounters) throws(SQLError) {
    guard var partition = object.partition, var table = catalog.tables[partition.table],
      let last = table.partitioning?.lastNumber
    else { throw SQLError(.undefinedTable, "the partitioned table was dropped by another statement") }
    guard !table.isFrozen else { throw .beingRewritten(table.name) }
    // A partition that was rolled back leaves its tablets behind for a moment. Under the same number they would count again.
    let relations = [table] + table.indexes.compactMap { catalog.tables[$0.relation] }
    let free = (last..<Int16.max).lazy.map { $0 + 1 }.first { number in
      relations.compactMap { try? $0.keyRange(prefix: [.int2(number)], lower: nil, upper: nil) }
        .flatMap(catalog.tablets(in:)).allSatisfy { $0.table == nil }
    }
    guard let free else {
      throw SQLError(.programLimitExceeded, "table \"\(table.name)\" had \(last) partitions, and cannot have another")
    }
    partition.number = free
    object.kind = .partition(partition)
    table.partitioning?.lastNumber = partition.number
    table.setPartitions(catalog.partitions(of: table) + [object])
    if let parent = partition.parent.flatMap({ catalog.tables[$0]?.partition }) {
      table.extendScopes(of: parent.number, to: partition.number)
    }
    table.version += 1
    plan.put(table)
    for relation in relations {
      try addTablets(of: [object], for: relation, to: &plan, counters: &counters)
    }
  }

  /// Tablets for what partitions have of a relation. Those in the cluster's own tablespace share the tablet that is there.
  func addTablets(
    of partitions: [TableDescriptor], for relation: TableDescriptor, to plan: inout Plan,
    counters: inout CatalogCounters
  ) throws(SQLError) {
    for object in partitions where object.tablespace != TablespaceDescriptor.clusterID {
      // One that is divided again has no rows of its own.
      guard let number = object.partition?.number, object.partition?.partitioning == nil else { continue }
      let range = try relation.keyRange(prefix: [.int2(number)], lower: nil, upper: nil)
      plan.puts += try makeTablets(for: relation.id, [range], in: object.tablespace, counters: &counters).map {
        .tablet($0)
      }
    }
  }

  /// Has no new rows go to partitions that are dropped.
  func forgetPartitions(_ gone: Set<TableID>, in plan: inout Plan) throws(SQLError) {
    let tables = Set(gone.compactMap { catalog.tables[$0]?.partition?.table }).subtracting(gone)
    for id in tables.sorted() {
      var table = try table(id, after: plan)
      table.setPartitions(catalog.partitions(of: table).filter { !gone.contains($0.id) })
      table.partitionParts.removeAll { gone.contains($0.partition) }
      if !isForTransaction { refuseEarlierSnapshots(of: &table) }
      table.version += 1
      plan.put(table)
    }
  }

  /// The table has lost a partition. Earlier snapshots would miss its rows, also in the indexes.
  func refuseEarlierSnapshots(of table: inout TableDescriptor) {
    table.readableFrom = time
    for position in table.indexes.indices { table.indexes[position].readableFrom = time }
  }

  /// Puts a partition into another tablespace.
  func move(partition object: TableDescriptor, to tablespace: TableID) -> Plan {
    var plan = Plan()
    if object.tablespace == tablespace { return plan }
    var moved = object
    moved.tablespace = tablespace
    plan.put(moved)
    return plan
  }
}
