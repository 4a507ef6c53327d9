import Keys
import Planner
import Schema
import Syntax
import SystemCatalog
import Values

/// `ALTER TABLE … ATTACH PARTITION` and `DETACH PARTITION`.
///
/// The rows of a partition lie among those of its table. So these statements copy them, in one transaction: a table with the
/// partition's name takes the partition's place, or the other way. Others can read meanwhile, and wait with writing.
extension Definer {
  /// - Parameter parent: a partitioned table, or a partition that is divided again.
  func attach(
    _ relation: RelationSyntax, _ bound: PartitionSyntax.Bound, to parent: TableDescriptor, isOnly: Bool
  ) async throws(SQLError) {
    let changes = try attachment(to: parent)
    let table = try await changes.lock(parent.partition?.table ?? parent.id)
    let given = try await changes.lock(try attached(relation, to: table).id)
    try await requireNoPendingChecks(of: [given.id], for: "ALTER TABLE", changes)
    // pg_dump attaches empty tables, with ONLY. In a dump of Apus they have no checks.
    let isOfDump = isOnly ? try await changes.isEmpty(given) : false
    let comparison = AttachedTable(given: given, table: table, catalog: catalog, mayLackRules: isOfDump)
    let place = try PartitionBuilder(
      context: bindingContext(), table: table, parent: parent.partition == nil ? nil : parent, name: given.name
    ).partition(bound)
    try comparison.requireAllOfTheTable()
    try comparison.requireNothingOfItsOwn(besides: BoundImplication(place, of: table, bindingContext()))
    try requireNoDependents(of: given, for: "attaching")
    let former = "apus_attached_\(given.id.rawValue)"
    try await changes.redefine(given.id) { $0.name = former }
    var partition = CreateTableSyntax(
      relation: RelationSyntax(schema: given.schema, name: given.name), columns: [], constraints: [], options: [],
      ifNotExists: false)
    partition.tablespace = tablespaceName(of: given)
    partition.partitioning = given.partitioning.map { partitioning in
      PartitioningSyntax(
        strategy: partitioning.strategy, columns: given.partitionKeyPositions.map { given.columns[$0].name },
        location: nil)
    }
    try await createPartition(
      partition, PartitionSyntax(table: RelationSyntax(schema: parent.schema, name: parent.name), bound: bound))
    try await redefineSuccessor(of: given, changes) { made in
      made.partition?.ownDefaults = comparison.ownDefaults
      made.checks = comparison.ownChecks
    }
    do throws(SQLError) {
      try await copyRows(from: former, to: given.name, in: given.schema, columnsOf: table)
    } catch {
      let isOutside =
        error.message.hasSuffix("violates partition constraint") || error.message.hasPrefix("no partition of relation")
      guard error.state == .checkViolation, isOutside else { throw error }
      var violation = SQLError(
        .checkViolation, "partition constraint of relation \"\(given.name)\" is violated by some row")
      (violation.schema, violation.table) = (given.schema, given.name)
      throw violation
    }
    try await drop([given.id], cascade: false, by: "ALTER TABLE")
  }

  private func attached(_ relation: RelationSyntax, to table: TableDescriptor) throws(SQLError) -> TableDescriptor {
    let context = bindingContext()
    if let object = context.object(relation) {
      if object.partition != nil { throw SQLError(.wrongObjectType, "\"\(object.name)\" is already a partition") }
      guard object.syntaxType == .table else { throw SQLError(.wrongObjectType, "\"\(object.name)\" is not a table") }
    }
    let given = try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: [])).table(relation)
    if given.id == table.id { throw SQLError(.duplicateTable, "circular inheritance not allowed") }
    try table.requirePersistence(ofPartitionIn: given.schema, to: "attach")
    guard context.catalog.partitions(of: given).isEmpty else {
      throw .unsupported(
        "attaching a table that has partitions", hint: "Attach the table first, and its partitions afterwards.",
        at: relation.location)
    }
    return given
  }

  func detach(_ relation: RelationSyntax, from parent: TableDescriptor) async throws(SQLError) {
    let changes = try attachment(to: parent)
    // From here on others wait with writing: what they write later would stay behind.
    let table = try await changes.lock(parent.partition?.table ?? parent.id)
    guard let found = bindingContext().object(relation), let partition = found.partition,
      partition.parent ?? partition.table == parent.id
    else {
      throw SQLError(
        .undefinedTable, "relation \"\(relation.name)\" is not a partition of relation \"\(parent.name)\"")
    }
    let object = try await changes.lock(found.id)
    if partition.partitioning != nil {
      throw .unsupported(
        "detaching a partition that is divided again", hint: "Detach its partitions.", at: relation.location)
    }
    if let user = catalog.referencing(table.id).first {
      throw .unsupported(
        "detaching a partition of a table that table \"\(user.name)\" refers to", hint: "Drop its foreign key first.",
        at: relation.location)
    }
    try requireNoDependents(of: object, for: "detaching")
    let former = "apus_detached_\(object.id.rawValue)"
    try await changes.redefine(object.id) { $0.name = former }
    let name = Self.quoted(object.schema, object.name)
    try await session.runPart(
      """
      CREATE TABLE \(name) (LIKE \(Self.quoted(object.schema, former))
        INCLUDING ALL EXCLUDING IDENTITY EXCLUDING COMMENTS EXCLUDING CONSTRAINTS)
        TABLESPACE \(Deparser.quoted(tablespaceName(of: object)))
      """)
    try await copyRows(from: former, to: object.name, in: object.schema, columnsOf: table)
    // Behind the rows: some may break a check that is NOT VALID.
    try await redefineSuccessor(of: object, changes) { made in
      let places = table.columns.map { made.position(ofColumnNamed: $0.name) ?? 0 }
      made.checks = table.checks
      for place in made.checks.indices {
        made.checks[place].expression = made.checks[place].expression.mapColumns { places[$0] }
      }
    }
    for check in object.checks where !table.constraintNames.contains(check.name) {
      try await session.runPart(
        "ALTER TABLE \(name) ADD CONSTRAINT \(Deparser.quoted(check.name)) CHECK (\(check.condition))"
          + (check.isValidated ? "" : " NOT VALID"))
    }
    let catalog = catalog
    for constraint in catalog.listedConstraints(of: table) where constraint.kind == .foreignKey {
      let definition = constraint.definition(in: catalog) { id in
        catalog.tables[id].map { Self.quoted($0.schema, $0.name) } ?? ""
      }
      try await session.runPart("ALTER TABLE \(name) ADD CONSTRAINT \(Deparser.quoted(constraint.name)) \(definition)")
    }
    try await drop([object.id], cascade: false, by: "ALTER TABLE")
  }

  private func attachment(to parent: TableDescriptor) throws(SQLError) -> SchemaChanges {
    guard parent.isDivided else { throw SQLError("42P17", "table \"\(parent.name)\" is not partitioned") }
    let changes = try schemaChanges("ALTER TABLE", isOneStep: false)
    guard changes.transaction?.hasSnapshot != true else {
      throw .unsupported(
        "attaching or detaching a partition in a transaction whose snapshot may be older than some of its rows",
        hint: "Do it in a READ COMMITTED transaction.")
    }
    return changes
  }

  /// Another object takes the name, so nothing may refer to this one.
  private func requireNoDependents(of object: TableDescriptor, for action: String) throws(SQLError) {
    guard let dependent = Dependents(of: [object.id], in: catalog).names.first else { return }
    throw .unsupported(
      "\(action) a table that \(dependent) depends on", hint: "Drop that first, and create it again afterwards.")
  }

  /// Changes the object that has taken the name of another, and gives it that one's comment, owner and grants.
  private func redefineSuccessor(
    of former: TableDescriptor, _ changes: SchemaChanges, _ body: (inout TableDescriptor) -> Void
  ) async throws(SQLError) {
    guard let made = changes.catalog.relation(schema: former.schema, name: former.name) else {
      throw SQLError(.undefinedTable, "relation \"\(former.name)\" was dropped by another statement")
    }
    var access = former.access
    access.columns = [:]
    for column in changes.catalog.shape(of: former).visibleColumns {
      guard let own = changes.catalog.shape(of: made).column(named: column.name) else { continue }
      access.columns[own.id] = former.access.columns[column.id]
    }
    try await changes.redefine(made.id) { made in
      (made.comments[.whole], made.access) = (former.comments[.whole], access)
      body(&made)
    }
  }

  private func tablespaceName(of object: TableDescriptor) -> String {
    catalog.tablespaces[object.tablespace]?.name ?? TablespaceDescriptor.clusterName
  }

  private func copyRows(
    from former: String, to name: String, in schema: String, columnsOf table: TableDescriptor
  ) async throws(SQLError) {
    let columns = table.visibleColumns.filter { !$0.isGenerated }.map { Deparser.quoted($0.name) }
    let list = columns.joined(separator: ", ")
    try await session.runPart(
      """
      INSERT INTO \(Self.quoted(schema, name)) (\(list)) OVERRIDING SYSTEM VALUE
        SELECT \(list) FROM \(Self.quoted(schema, former))
      """)
  }

  private static func quoted(_ schema: String, _ name: String) -> String {
    "\(Deparser.quoted(schema)).\(Deparser.quoted(name))"
  }
}
