import Keys
import Schema
import Values

/// Partitions of tables: each is a range of keys in the table and in its indexes, in tablets where its tablespace says.
extension CatalogPlanner {
  /// Makes a partition. From here on new rows go there that are its own.
  func add(_ object: inout TableDescriptor, to plan: inout Plan, counters: inout CatalogCounters) throws(SQLError) {
    guard var partition = object.partition, var table = catalog.tables[partition.table], table.partitioning != nil
    else { throw SQLError(.undefinedTable, "the partitioned table was dropped by another statement") }
    guard !table.isFrozen else { throw .beingRewritten(table.name) }
    partition.number = try drawNumber(of: &table)
    object.kind = .partition(partition)
    // What drops the objects of a role must not find it.
    if partition.isRegion { object.storedAccess = nil }
    table.setPartitions(catalog.partitions(of: table) + [object])
    if let parent = partition.parent.flatMap({ catalog.tables[$0]?.partition }) {
      table.extendScopes(of: parent.number, to: partition.number)
    }
    try addKeys(of: object, to: &table, in: &plan, counters: &counters)
    table.version += 1
    plan.put(table)
    if let parent = partition.parent.flatMap({ catalog.tables[$0] }), passesOnMark(parent, of: table) {
      object.skipsForeignKeys = true
    }
    if table.skipsForeignKeys || object.skipsForeignKeys { try enableForeignKeys(of: table, in: object.id, &plan) }
  }

  /// Whether a new partition gets the triggers from above as disabled ones, because its parent has them so.
  private func passesOnMark(_ parent: TableDescriptor, of table: TableDescriptor) -> Bool {
    // Earlier releases left the mark of a divided partition behind when they enabled its table.
    parent.skipsForeignKeys && !table.skipsForeignKeys && catalog.passesOnEnabledTrigger(parent)
      && (catalog.partitions(within: parent).isEmpty
        || catalog.partitions(of: table).contains { $0.skipsForeignKeys && !$0.isDivided })
  }

  /// Makes the foreign keys from and to a table work in a new partition, which is under `DISABLE TRIGGER ALL`.
  private func enableForeignKeys(of table: TableDescriptor, in partition: TableID, _ plan: inout Plan) throws(SQLError)
  {
    for id in Set([table.id] + catalog.referencing(table.id).map(\.id)).sorted() {
      var user = try self.table(id, after: plan)
      for (place, key) in user.foreignKeys.enumerated() {
        if id == table.id { user.foreignKeys[place].enabledIn.referring.append(partition) }
        if key.referencedTable == table.id { user.foreignKeys[place].enabledIn.referenced.append(partition) }
      }
      if id != table.id { user.version += 1 }
      plan.put(user)
    }
  }

  /// Gives a partition with a new number its storages and its tablets, in its table and in each index.
  private func addKeys(
    of object: TableDescriptor, to table: inout TableDescriptor, in plan: inout Plan, counters: inout CatalogCounters
  ) throws(SQLError) {
    let numbers = catalog.numbersWithStorage([object])
    counters.drawStorages(for: &table, of: nil, partitions: numbers)
    try addTablets(of: [object], for: table, to: &plan, counters: &counters)
    for index in table.indexes {
      var relation = try self.table(index.relation, after: plan)
      if !numbers.isEmpty, table.index(index, covers: numbers[0]) {
        counters.drawStorages(for: &relation, of: table, partitions: numbers)
        relation.version += 1
        plan.put(relation)
      }
      try addTablets(of: [object], for: relation, to: &plan, counters: &counters)
    }
  }

  private func relations(of table: TableDescriptor) -> [TableDescriptor] {
    [table] + table.indexes.compactMap { catalog.tables[$0.relation] }
  }

  private func drawNumber(of table: inout TableDescriptor) throws(SQLError) -> Int16 {
    let (last, relations) = (table.partitioning?.lastNumber ?? 0, relations(of: table))
    // A partition that was rolled back leaves its tablets behind for a moment. Under the same number they would count again.
    let free = (last..<Int16.max).lazy.map { $0 + 1 }.first { number in
      relations.compactMap { try? $0.keyRange(prefix: [.int2(number)], lower: nil, upper: nil) }
        .flatMap(catalog.tablets(in:)).allSatisfy { $0.table == nil }
    }
    guard let free else {
      throw SQLError(.programLimitExceeded, "table \"\(table.name)\" had \(last) partitions, and cannot have another")
    }
    table.partitioning?.lastNumber = free
    return free
  }

  /// The partitions among some objects go on under new numbers, which no row has.
  /// - Precondition: none of them is divided again, and their tables are not among them.
  func empty(partitions objects: [TableDescriptor], _ plan: inout Plan, counters: inout CatalogCounters)
    throws(SQLError)
  {
    for id in Set(objects.compactMap(\.partition?.table)).sorted() {
      var table = try table(id, after: plan)
      guard !table.isFrozen else { throw .beingRewritten(table.name) }
      var (all, lost): ([TableDescriptor], [Int16]) = (catalog.partitions(of: table), [])
      for place in all.indices where objects.contains(where: { $0.id == all[place].id }) {
        guard let old = all[place].partition?.number else { continue }
        let new = try drawNumber(of: &table)
        table.moveScopes(from: old, to: new)
        all[place].partition?.number = new
        all[place].version += 1
        plan.put(all[place])
        try addKeys(of: all[place], to: &table, in: &plan, counters: &counters)
        try follow(all[place], to: new, in: &plan)
        lost.append(old)
      }
      try put(table, with: all, losing: lost, in: &plan)
    }
  }

  /// Tells the foreign keys that refer to a partition its new number. They belong to other tables.
  private func follow(_ object: TableDescriptor, to number: Int16, in plan: inout Plan) throws(SQLError) {
    for (known, key) in catalog.foreignKeys(toRowsOf: object, besides: []) where key.referencedPartition != nil {
      var user = try table(known.id, after: plan)
      for place in user.foreignKeys.indices where user.foreignKeys[place].name == key.name {
        user.foreignKeys[place].referencedPartition?.number = number
      }
      user.version += 1
      plan.put(user)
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
      table.partitionParts.removeAll { gone.contains($0.partition) }
      for place in table.foreignKeys.indices {
        table.foreignKeys[place].enabledIn.referring.removeAll(where: gone.contains)
      }
      let all = catalog.partitions(of: table)
      let lost = all.filter { gone.contains($0.id) }.compactMap(\.partition?.number)
      try put(table, with: all.filter { !gone.contains($0.id) }, losing: lost, in: &plan)
    }
  }

  /// Writes a table that goes on without the rows of some numbers.
  private func put(
    _ given: TableDescriptor, with partitions: [TableDescriptor], losing lost: [Int16], in plan: inout Plan
  ) throws(SQLError) {
    var table = given
    table.setPartitions(partitions)
    if !isForTransaction, let base = catalog.tables[table.id], let number = lost.first {
      retire(base, losing: number, for: &table, in: &plan)
    }
    for number in lost { table.partitionStorages[number] = nil }
    table.version += 1
    plan.put(table)
    // A plan that reads only an index names the old numbers, too.
    for index in table.indexes {
      var relation = try self.table(index.relation, after: plan)
      for number in lost { relation.partitionStorages[number] = nil }
      relation.version += 1
      plan.put(relation)
    }
  }

  /// A table has lost the rows of a partition, or got those of a table. Earlier snapshots read it as it was: with the new state they
  /// would miss these rows, or see them too early.
  func retire(_ base: TableDescriptor, losing number: Int16, for table: inout TableDescriptor, in plan: inout Plan) {
    table.readableFrom = time
    for position in table.indexes.indices { table.indexes[position].readableFrom = time }
    // With other storage it is retired whole.
    guard base.storage == table.storage else { return }
    plan.puts.append(.retired(RetiredRelation(base, losing: number, until: time, in: catalog)))
  }

  /// Nothing is known of where the rows of a regional table lie, once another foreign key is to place them.
  func forgetAlignments(in plan: inout Plan) {
    // A standby takes several steps of its source at once.
    for place in plan.puts.indices where !catalog.isStandby {
      guard case .table(var table) = plan.puts[place], table.regionalRule?.alignedFrom != nil,
        let earlier = catalog.tables[table.id]
      else { continue }
      if let old = earlier.parentKey, let new = table.parentKey, old.referencedTable == new.referencedTable,
        old.columns == new.columns, old.referencedColumns == new.referencedColumns
      {
        continue
      }
      table.partitioning?.regional?.alignedFrom = nil
      plan.puts[place] = .table(table)
    }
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
