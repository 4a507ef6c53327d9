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
  package func attach(
    _ relation: RelationSyntax, _ bound: PartitionSyntax.Bound, to table: TableDescriptor
  ) async throws(SQLError) {
    guard table.partitioning != nil else { throw SQLError("42P17", "table \"\(table.name)\" is not partitioned") }
    let changes = try attachment()
    let context = bindingContext()
    if context.object(relation)?.partition != nil {
      throw SQLError(.wrongObjectType, "\"\(relation.name)\" is already a partition")
    }
    let given = try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: [])).table(relation)
    if given.partitioning != nil { throw .unsupported("a partition with partitions", at: relation.location) }
    if let user = context.catalog.referencing(given.id).first(where: { $0.id != given.id }) {
      throw .unsupported(
        "attaching a table that table \"\(user.name)\" refers to", hint: "Drop its foreign key first.",
        at: relation.location)
    }
    try requireColumns(of: table, in: given)
    let former = "apus_attached_\(given.id.rawValue)"
    try await changes.redefine(given.id) { $0.name = former }
    var partition = CreateTableSyntax(
      relation: RelationSyntax(schema: given.schema, name: given.name), columns: [], constraints: [], options: [],
      ifNotExists: false)
    partition.tablespace = context.catalog.tablespaces[given.tablespace]?.name ?? TablespaceDescriptor.clusterName
    let parent = RelationSyntax(schema: table.schema, name: table.name)
    try await createPartition(partition, PartitionSyntax(table: parent, bound: bound))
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
    try await session.runPart("DROP TABLE \(Self.quoted(given.schema, former))")
  }

  func detach(
    _ relation: RelationSyntax, from table: TableDescriptor
  ) async throws(SQLError) {
    guard table.partitioning != nil else { throw SQLError("42P17", "table \"\(table.name)\" is not partitioned") }
    let changes = try attachment()
    let catalog = changes.catalog
    guard let object = bindingContext().object(relation), object.partition?.table == table.id else {
      throw SQLError(
        .undefinedTable, "relation \"\(relation.name)\" is not a partition of relation \"\(table.name)\"")
    }
    if object.partition?.parent != nil || object.partition?.partitioning != nil {
      throw .unsupported("detaching a partition within another one, or one that has some", at: relation.location)
    }
    if let user = catalog.referencing(table.id).first {
      throw .unsupported(
        "detaching a partition of a table that table \"\(user.name)\" refers to", hint: "Drop its foreign key first.",
        at: relation.location)
    }
    // From here on others wait with writing: what they write later would stay behind.
    try await changes.redefine(table.id) { _ in }
    let former = "apus_detached_\(object.id.rawValue)"
    try await changes.redefine(object.id) { $0.name = former }
    let name = Self.quoted(object.schema, object.name)
    let tablespace = catalog.tablespaces[object.tablespace]?.name ?? TablespaceDescriptor.clusterName
    try await session.runPart(
      """
      CREATE TABLE \(name) (LIKE \(Self.quoted(table.schema, table.name)) INCLUDING ALL EXCLUDING IDENTITY)
        TABLESPACE \(Deparser.quoted(tablespace))
      """)
    try await copyRows(from: former, to: object.name, in: object.schema, columnsOf: table)
    for constraint in catalog.listedConstraints(of: table) where constraint.kind == .foreignKey {
      let definition = constraint.definition(in: catalog) { id in
        catalog.tables[id].map { Self.quoted($0.schema, $0.name) } ?? ""
      }
      try await session.runPart(
        "ALTER TABLE \(name) ADD CONSTRAINT \(Deparser.quoted(constraint.name)) \(definition)")
    }
    try await session.runPart("DROP TABLE \(Self.quoted(object.schema, former))")
  }

  private func attachment() throws(SQLError) -> SchemaChanges {
    let changes = try schemaChanges("ALTER TABLE", isOneStep: false)
    guard changes.transaction?.hasSnapshot != true else {
      throw .unsupported(
        "attaching or detaching a partition in a transaction whose snapshot may be older than some of its rows",
        hint: "Do it in a READ COMMITTED transaction.")
    }
    return changes
  }

  /// - Throws: 42804, as PostgreSQL says it.
  private func requireColumns(of table: TableDescriptor, in given: TableDescriptor) throws(SQLError) {
    for column in given.visibleColumns where !table.visibleColumns.contains(where: { $0.name == column.name }) {
      throw SQLError(
        .datatypeMismatch,
        "table \"\(given.name)\" contains column \"\(column.name)\" not found in parent \"\(table.name)\"",
        detail: "The new partition may contain only the columns present in parent.")
    }
    for column in table.visibleColumns {
      guard let own = given.visibleColumns.first(where: { $0.name == column.name }) else {
        throw SQLError(.datatypeMismatch, "child table is missing column \"\(column.name)\"")
      }
      guard own.type == column.type else {
        throw SQLError(
          .datatypeMismatch, "child table \"\(given.name)\" has different type for column \"\(column.name)\"")
      }
    }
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
