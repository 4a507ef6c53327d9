import CatalogChanges
import Keys
import Schema
import Values

/// Objects without rows, and changes that are made by giving an object another descriptor.
extension CatalogPlanner {
  /// - Throws: 3F000 unless there is a schema of this name.
  func requireSchema(_ name: String) throws(SQLError) {
    // The system keeps tables of its own in `sys`, which has no record.
    guard catalog.schema(named: name) == nil, name != "sys" else { return }
    throw SQLError(SQLState(code: "3F000"), "schema \"\(name)\" does not exist")
  }

  private func requireFree(_ name: String, in schema: String) throws(SQLError) {
    guard catalog.relation(schema: schema, name: name) != nil else { return }
    if schema.isEmpty { throw SQLError(SQLState(code: "42P06"), "schema \"\(name)\" already exists") }
    throw Self.duplicate(name)
  }

  func create(_ object: TableDescriptor, counters: inout CatalogCounters) throws(SQLError) -> Plan {
    try requireFree(object.name, in: object.schema)
    if !object.isSchema, !object.isShared, !object.isExtensionOfCatalog { try requireSchema(object.schema) }
    var object = object
    if object.isSchema, object.name == TableDescriptor.publicSchema.name,
      catalog.tables[TableDescriptor.publicSchema.id]?.name.isEmpty ?? false
    {
      object.id = TableDescriptor.publicSchema.id
      object.version = (catalog.tables[object.id]?.version ?? 0) + 1
    } else if !TableDescriptor.builtInRoles.contains(where: { object.role != nil && $0.id == object.id }) {
      counters.table += 1
      object.id = TableID(counters.table)
      guard object.rangeType == nil || counters.table <= TypeKind.rangeObjectMax else {
        throw SQLError(.programLimitExceeded, "a range type needs an object id of at most \(TypeKind.rangeObjectMax)")
      }
    }
    var plan = Plan()
    if object.partition != nil { try add(&object, to: &plan, counters: &counters) }
    plan.put(object)
    if let sequence = object.sequence {
      plan.puts.append(.sequence(object.id, .before(sequence.start)))
    }
    return plan
  }

  /// Makes the sequence of a column, and has the column take values of it.
  func add(
    _ new: NewSequence, to table: inout TableDescriptor, access: ObjectAccess, plan: inout Plan,
    counters: inout CatalogCounters
  ) throws(SQLError) {
    guard let position = table.position(ofColumn: new.column), let value = table.columns[position].defaultValue else {
      throw SQLError(.internalError, "sequence \"\(new.name)\" is for a column that does not take its values")
    }
    try requireFree(new.name, in: table.schema)
    counters.table += 1
    let id = TableID(counters.table)
    var sequence = new.descriptor(id, of: table.id, schema: table.schema, isIdentity: value.isIdentity)
    sequence.access = access
    plan.put(sequence)
    plan.puts.append(.sequence(id, .before(new.sequence.start)))
    table.columns[position].defaultValue = value.taking(from: id)
  }

  func restart(_ id: TableID, at position: SequencePosition) throws(SQLError) -> Plan {
    guard var sequence = catalog.tables[id], sequence.sequence != nil else {
      throw SQLError(.undefinedTable, "the sequence was dropped by another statement")
    }
    sequence.version += 1
    var plan = Plan()
    plan.put(sequence)
    plan.puts.append(.sequence(id, position))
    return plan
  }

  /// Keeps what ANALYZE found. A table that is gone meanwhile, or that a transaction alone sees, needs it from nobody.
  func describe(_ id: TableID, _ statistics: TableStatistics) -> Plan {
    var plan = Plan()
    guard let table = catalog.tables[id], table.storage == statistics.storage else { return plan }
    // It may have got its rule since it was sampled.
    plan.puts.append(.statistics(id, catalog.storable(statistics, of: table)))
    return plan
  }

  func setAccess(_ objects: [TableID: ObjectAccess]) throws(SQLError) -> Plan {
    var plan = Plan()
    for (id, access) in objects.sorted(by: { $0.key < $1.key }) {
      var object = try table(id, after: Plan())
      object.access = access
      plan.puts.append(.table(object))
    }
    return plan
  }

  // MARK: Another descriptor

  func redefine(_ object: TableDescriptor) throws(SQLError) -> Plan {
    guard let old = catalog.tables[object.id] else {
      throw SQLError(.undefinedTable, "\"\(object.name)\" was dropped by another statement")
    }
    guard !old.isFrozen else { throw .beingRewritten(old.name) }
    guard old.version == object.version else { throw .changedMeanwhile(old.name) }
    if old.standsForDatabase, old.name != object.name { return try renameDatabase(from: old.name, to: object.name) }
    var (new, plan) = (object, Plan())
    let isMoved = old.schema != new.schema || old.name != new.name
    if isMoved {
      if old.schema != new.schema, catalog.relation(schema: new.schema, name: new.name) != nil {
        throw SQLError(.duplicateTable, "relation \"\(new.name)\" already exists in schema \"\(new.schema)\"")
      }
      try requireFree(new.name, in: new.schema)
      if !new.isSchema, !new.isShared, !new.isExtensionOfCatalog { try requireSchema(new.schema) }
    }
    new.version += 1
    plan.put(new)
    if new.isSchema, isMoved {
      for var member in catalog.objects(in: old.name) {
        member.schema = new.name
        plan.puts.append(.table(member))
      }
    }
    if old.isTable { try follow(new, from: old, plan: &plan) }
    return plan
  }

  /// What belongs to a table follows it.
  private func follow(_ new: TableDescriptor, from old: TableDescriptor, plan: inout Plan) throws(SQLError) {
    if old.isRegional, old.schema != new.schema || old.name != new.name {
      for var region in catalog.partitions(of: old) {
        region.schema = new.schema
        region.name = catalog.regionName(of: new.name, in: region.tablespace)
        region.version += 1
        plan.put(region)
      }
    }
    for index in old.indexes {
      guard var relation = catalog.tables[index.relation] else { continue }
      guard let kept = new.index(relation: index.relation) else {
        if let (user, key) = catalog.foreignKey(on: index, of: old), user.id != new.id || new.hasForeignKey(key.name) {
          throw SQLError.hasDependents(
            "index \(index.name)", dependents: ["constraint \(key.name) on table \(user.name)"])
        }
        remove(relation, from: &plan)
        retire(relation, in: &plan)
        continue
      }
      let columns = kept.layout(of: new).columns
      let isSameShape = relation.columns.elementsEqual(columns) { $0.type == $1.type && $0.name == $1.name }
      if relation.name == kept.name, relation.schema == new.schema, isSameShape { continue }
      if relation.name != kept.name || relation.schema != new.schema { try requireFree(kept.name, in: new.schema) }
      (relation.name, relation.schema, relation.columns) = (kept.name, new.schema, columns)
      relation.primaryKey.constraintName = kept.name
      relation.version += 1
      plan.put(relation)
    }
    for var sequence in catalog.sequences(of: old.id) {
      guard let owner = sequence.sequenceOwner else { continue }
      guard let column = new.column(id: owner.column), !column.isHidden, column.defaultValue?.sequence == sequence.id
      else {
        // That of a dropped column, or of one that is an identity no more. A serial's stays with its column.
        if owner.isIdentity || new.column(id: owner.column)?.isHidden ?? true { remove(sequence, from: &plan) }
        continue
      }
      if sequence.schema == new.schema { continue }
      sequence.schema = new.schema
      plan.put(sequence)
    }
    // Writers of a table that is not referred to any more need not look for its users.
    let before = Set(old.foreignKeys.map(\.referencedTable))
    for id in before.subtracting(new.foreignKeys.map(\.referencedTable)).subtracting([new.id]).sorted() {
      var referenced = try table(id, after: plan)
      referenced.version += 1
      plan.put(referenced)
    }
  }

  // MARK: The end of objects

  func drop(_ ids: [TableID], cascade: Bool) throws(SQLError) -> Plan {
    var plan = Plan()
    if ids.isEmpty { return plan }
    for id in ids where catalog.tables[id] == nil {
      throw SQLError(.undefinedTable, "an object was dropped by another statement")
    }
    let dependents = Dependents(of: ids, in: catalog)
    guard cascade || dependents.names.isEmpty else {
      throw dependents.refusal(of: ids.count == 1 ? catalog.tables[ids[0]] : nil)
    }
    if let (table, column) = dependents.columns.first {
      throw SQLError(
        .featureNotSupported, "DROP … CASCADE of what a column needs is not supported",
        hint: "Drop column \(column.name) of table \(table.name) first.")
    }
    for (user, key) in dependents.foreignKeys {
      var user = try table(user.id, after: plan)
      user.foreignKeys.removeAll { $0.name == key.name }
      user.version += 1
      plan.put(user)
    }
    for (user, column) in dependents.defaults {
      var user = try table(user.id, after: plan)
      if let position = user.position(ofColumn: column.id) { user.columns[position].defaultValue = nil }
      user.partition?.setDefault(nil, of: column)
      user.version += 1
      plan.put(user)
    }
    for (user, check) in dependents.checks {
      guard user.isTable else {
        throw SQLError(
          .featureNotSupported, "DROP … CASCADE of what a domain needs is not supported",
          hint: "Drop constraint \(check.name) of domain \(user.name) first.")
      }
      var user = try table(user.id, after: plan)
      user.checks.removeAll { $0.name == check.name }
      user.version += 1
      plan.put(user)
    }
    for (user, policy) in dependents.policies {
      var user = try table(user.id, after: plan)
      user.traits.policies.removeAll { $0.name == policy.name }
      user.comments[.policy(policy.name)] = nil
      user.version += 1
      plan.put(user)
    }
    for (user, name) in dependents.triggers {
      var user = try table(user.id, after: plan)
      user.removeTrigger(named: name)
      user.version += 1
      plan.put(user)
    }
    for index in dependents.indexes {
      guard let id = index.indexedTable else { continue }
      plan.put(try TableAlteration.dropIndex(relation: index.id).applied(to: try table(id, after: plan), in: catalog))
    }
    try forgetPartitions(dependents.gone, in: &plan)
    let gone = dependents.gone.sorted().compactMap { catalog.tables[$0] }
    // Tables that they referred to need not look after them any more.
    for id in Set(gone.flatMap(\.foreignKeys).map(\.referencedTable)).subtracting(dependents.gone).sorted() {
      var referenced = try table(id, after: plan)
      referenced.version += 1
      plan.put(referenced)
    }
    for schema in gone where schema.standsForDatabase { forgetOrigin(schema, dropping: dependents.gone, in: &plan) }
    remove(gone, from: &plan)
    for object in gone { retire(object, in: &plan) }
    return plan
  }

  func remove(_ object: TableDescriptor, from plan: inout Plan) { remove([object], from: &plan) }

  /// Looks through the plan once, however many they are.
  func remove(_ objects: [TableDescriptor], from plan: inout Plan) {
    var keys: [CatalogRecord.Key] = []
    for object in objects {
      if object.id == TableDescriptor.publicSchema.id {
        // Without a record it would be there.
        var dropped = object
        dropped.name = ""
        dropped.version += 1
        plan.put(dropped)
        continue
      }
      // Its tablets stay until no transaction needs them any more (`CatalogService.sweep`).
      keys.append(.table(object.id))
      if object.sequence != nil { keys.append(.sequence(object.id)) }
      if catalog.statistics[object.id] != nil { keys.append(.statistics(object.id)) }
    }
    var removed = Set(plan.removals)
    for key in keys where removed.insert(key).inserted { plan.removals.append(key) }
    // The same step may have changed them before.
    let ids = Set(objects.map(\.id)).subtracting([TableDescriptor.publicSchema.id])
    plan.puts.removeAll { if case .table(let table) = $0 { ids.contains(table.id) } else { false } }
  }
}

extension TableDescriptor {
  /// `pg_catalog` has no record.
  var isExtensionOfCatalog: Bool {
    isOfNoSchema && (schema == "pg_catalog" || schema.hasSuffix("\u{1f}pg_catalog"))
  }

  fileprivate func hasForeignKey(_ name: String) -> Bool { foreignKeys.contains { $0.name == name } }
}

extension SQLError {
  static func changedMeanwhile(_ name: String) -> SQLError {
    SQLError(
      .objectNotInPrerequisiteState, "\"\(name)\" was changed by another statement", hint: "Run the statement again.")
  }
}
