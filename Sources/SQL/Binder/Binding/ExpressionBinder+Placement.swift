import Expressions
import Keys
import Operations
import PlacementRules
import Schema
import Values

extension ExpressionBinder {
  // MARK: - The table that a row is from

  /// Where a table of FROM has its columns.
  package struct TableSource {
    package var table: TableDescriptor
    package var scope: Scope
  }

  /// The table whose `tableoid` a name is, as every row has one; nil for the name of a column.
  func tableSource(ofTableOID names: [String]) -> TableSource? { tableSource(of: "tableoid", names) }

  /// The table of whose rows a name is a column that PostgreSQL gives to each of them.
  func tableSource(of column: String, _ names: [String]) -> TableSource? {
    // Subqueries, functions and VALUES have no such columns.
    let sources = entries(without: column, names).compactMap { scope -> TableSource? in
      guard let oid = scope.columns.first?.tableOID, let table = context.catalog.tables[TableID(oid)], table.isTable,
        table.columns.count == scope.columns.count
      else { return nil }
      return TableSource(table: table, scope: scope)
    }
    return sources.count == 1 ? sources[0] : nil
  }

  /// Whether the name may mean a system column of a table, a partition or a table of `pg_catalog` in this query's FROM.
  func hasStoredRelation(without column: String, _ names: [String]) -> Bool {
    entries(without: column, names).contains { scope in
      if scope.parent != nil { return true }
      guard let oid = scope.columns.first?.tableOID else { return false }
      guard let object = context.catalog.tables[TableID(oid)] else { return systemTable(of: column, names) != nil }
      // The columns of a subquery name their tables too, but none of them is hidden.
      if object.partition != nil { return scope.columns.contains(where: \.isHidden) }
      return object.isTable && object.columns.count == scope.columns.count
    }
  }

  /// The table of `pg_catalog` of which a name is a system column.
  func systemTable(of column: String, _ names: [String]) -> Scope? {
    let found = entries(without: column, names).filter { scope in
      guard let table = scope.columns.first.flatMap({ context.virtualTables.table(oid: $0.tableOID) }) else {
        return false
      }
      return table.hiddenCount > 0 && table.columns.count == scope.columns.count
    }
    return found.count == 1 ? found[0] : nil
  }

  /// The entries of FROM that a name of this column may mean, and that have no such column of their own.
  private func entries(without column: String, _ names: [String]) -> [Scope] {
    guard names.last == column, names.count <= 2 else { return [] }
    return scopes.list.filter { scope in
      (names.count == 2 ? scope.isNamed && scope.name == names[0] : scope.isOpen) && scope.position(of: column) == nil
    }
  }

  /// `xmin`, by which clients see whether a row was changed since they have read it: in PostgreSQL the transaction that wrote it.
  /// Here it follows from the row's values, so that a change which changes nothing leaves it as it is.
  mutating func rowVersion(_ names: [String], at location: Int?) -> Expression? {
    guard let scope = tableSource(of: "xmin", names)?.scope ?? systemTable(of: "xmin", names) else { return nil }
    for column in scope.columns { context.authorize(reading: column) }
    let values = scope.columns.indices.map { scope.value(at: $0) }
    let version = seen(.call(.rowVersion, values, SQLType(.xid)), named: "xmin", at: location)
    return nulled(version, withoutRowOf: scope, [], at: location)
  }

  /// Of a partitioned table the partition's.
  package mutating func tableOID(of source: TableSource, at location: Int?) -> Expression {
    context.roles.targetReads.note(read: source.scope.columns[0])
    guard let position = source.table.declaredPartitionPosition else {
      return nulled(
        .constant(.oid(source.table.id.rawValue), SQLType(.oid)), withoutRowOf: source.scope, [], at: location)
    }
    let number = seen(source.scope.value(at: position), named: "tableoid", at: location)
    let clauses = context.catalog.partitions(of: source.table).compactMap { object in
      object.partition.map { partition in
        WhenClause(
          condition: .inList(number, [.constant(.int2(partition.number), Partitioning.columnType)]),
          result: .constant(.oid(object.id.rawValue), SQLType(.oid)))
      }
    }
    return clauses.isEmpty ? .constant(.null, SQLType(.oid)) : .when(clauses, otherwise: nil, SQLType(.oid))
  }

  /// `yb_is_local_table(tableoid)`: a condition on partitions, so that the others are not read.
  package mutating func isLocal(_ source: TableSource, at location: Int?) -> Expression {
    guard let position = source.table.partitionPosition else {
      return .constant(.bool(context.isLocal(source.table)), .boolean)
    }
    let number = seen(source.scope.value(at: position), named: "tableoid", at: location)
    let local = context.catalog.partitions(of: source.table).filter { context.isLocal($0) }.compactMap { object in
      object.partition.map { Expression.constant(.int2($0.number), Partitioning.columnType) }
    }
    return local.isEmpty ? .constant(.bool(false), .boolean) : .inList(number, local)
  }
}

extension BindingContext {
  /// Whether a table's leaders are to be in the region of the session's node.
  package func isLocal(_ table: TableDescriptor) -> Bool {
    guard let rule = catalog.tablespaces[table.tablespace]?.rule,
      let node = catalog.nodes[ProcessID.node(of: facts.processID)]
    else { return false }
    return rule.leads(inRegionOf: node.place)
  }
}
