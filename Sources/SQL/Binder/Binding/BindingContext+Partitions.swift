import Expressions
import Keys
import Schema
import Syntax
import Values

/// A partition can be named like a table: it stands for the rows of its table that are in it.
extension BindingContext {
  /// A partition as a view of its table.
  package func view(of object: TableDescriptor, _ partition: Partition) -> (TableDescriptor, ViewDefinition)? {
    guard let table = catalog.tables[partition.table] else { return nil }
    var columns = table.visiblePositions(in: object).map { table.columns[$0] }
    var items = columns.map { "t.\(Deparser.quoted($0.name))" }
    if table.column(named: "tableoid") == nil {
      items.append(partition.partitioning == nil ? "'\(object.id.rawValue)'::oid" : "t.tableoid")
      columns.append(
        ColumnDescriptor(
          id: table.nextColumnID, name: "tableoid", type: .oid, isNotNull: true, defaultValue: nil, isHidden: true))
    }
    if showsAddresses, table.column(named: "ctid") == nil {
      items.append("t.ctid")
      columns.append(
        ColumnDescriptor(
          id: table.nextColumnID &+ 1, name: "ctid", type: .text, isNotNull: true, defaultValue: nil, isHidden: true))
    }
    let list = items.joined(separator: ", ")
    let numbers = numbers(of: object).map { "\($0)::int2" }
    let isOwn = numbers.count == 1 ? "= \(numbers[0])" : "IN (\(numbers.joined(separator: ", ")))"
    let sql = "SELECT \(list) FROM \"#\(table.id.rawValue)\" t WHERE t.\(Partitioning.columnName) \(isOwn)"
    var view = object
    view.columns = columns
    return (view, ViewDefinition(sql: sql, dependencies: []))
  }

  /// The partition that an entry of FROM names, and the places of its primary key there; nil for any other entry, or without a key.
  func keyedPartition(_ scope: Scope) -> (TableID, key: [Int])? {
    guard let first = scope.columns.first, let object = catalog.tables[TableID(first.tableOID)],
      let table = object.partition.flatMap({ catalog.tables[$0.table] }),
      // A join has the columns of several entries.
      scope.columns.enumerated().allSatisfy({
        $1.value == nil && $1.tableOID == first.tableOID && $1.attributeNumber == $0 + 1
      }), let key = catalog.presentedInTableOrder(object).immediateKeyPositions
    else { return nil }
    let shown = table.visiblePositions(in: object)
    let places = key.compactMap(shown.firstIndex)
    return places.count == key.count ? (object.id, places) : nil
  }

  /// Of the partitions that have a partition's rows.
  package func numbers(of object: TableDescriptor) -> [Int16] {
    let numbers = catalog.leaves(of: object).compactMap(\.partition?.number).sorted()
    // No row has this one.
    return numbers.isEmpty ? [0] : numbers
  }

  /// The condition of a statement that names a partition.
  package func condition(
    of object: TableDescriptor, and filter: ExpressionSyntax?, on relation: RelationSyntax
  ) -> ExpressionSyntax {
    let column = ExpressionSyntax.column([relation.alias ?? relation.name, Partitioning.columnName], at: nil)
    let type = TypeNameSyntax(names: ["pg_catalog", "int2"], modifiers: [], isArray: false, location: nil)
    let choices = numbers(of: object).map { number in
      let value = ExpressionSyntax.cast(.constant(.integer(Int32(number)), at: nil), type, at: nil)
      return ExpressionSyntax.operation("pg_catalog.=", [column, value], at: nil)
    }
    let own = choices.count == 1 ? choices[0] : .or(choices, at: nil)
    return filter.map { .and([own, $0], at: nil) } ?? own
  }

  /// Whether `ONLY` stands before a partitioned table, which has no rows but those of its partitions.
  func namesNoRows(_ relation: RelationSyntax) -> Bool { relation.isOnly && object(relation)?.isDivided == true }

  /// - Throws: 40001 for a table or partition that has got rows by `ATTACH` since the transaction's snapshot.
  func requireAttachedRows(of relation: RelationSyntax) throws(SQLError) {
    guard !catalog.incomplete.isEmpty, !isInPartition, let object = object(relation),
      catalog.incomplete.contains(object.id)
    else { return }
    throw SQLError(
      .serializationFailure, "a partition of \"\(object.name)\" is newer than the snapshot of the transaction",
      hint: "Run the transaction again.")
  }

  /// Puts the partitioned table in the place of a partition that a statement writes to, under the partition's name.
  package func replacePartition(_ relation: inout RelationSyntax) -> TableDescriptor? {
    guard let found = object(relation), let partition = found.partition, let table = catalog.tables[partition.table]
    else { return nil }
    names?.note(object: found.id, at: relation.location)
    relation.alias = relation.alias ?? found.name
    (relation.schema, relation.name, relation.isOnly) = (table.schema, table.name, false)
    return found
  }
}

extension StatementBinder {
  /// The partition that a change names, or that is below its views. Its table takes the place of its name.
  mutating func partition(writtenAs relation: inout RelationSyntax) throws(SQLError) -> TableDescriptor? {
    try context.requireAttachedRows(of: relation)
    if context.namesNoRows(relation) { written.hasNoRows = true }
    return written.partition ?? context.replacePartition(&relation)
  }

  /// The scope of a statement's target, whose whole row has the order of the partition that the statement names.
  func inWrittenOrder(_ target: Scope, of table: TableDescriptor) -> Scope {
    guard writtenPartition?.partition?.columnOrder.isEmpty == false, target.columns.first?.tableOID == table.id.rawValue
    else { return target }
    var ordered = target
    ordered.partitionOrder = table.visiblePositions(in: writtenPartition).filter(target.columns.indices.contains)
    return ordered
  }

  /// What the stars of RETURNING stand for, with the columns of a partition in its own order.
  func inWrittenOrder(_ items: [TargetSyntax], of table: TableDescriptor?, _ scopes: Scopes, at first: Int = 0)
    -> [TargetSyntax]
  {
    guard let table, writtenPartition?.partition?.columnOrder.isEmpty == false,
      let target = scopes.list[first...].firstIndex(where: { $0.columns.first?.tableOID == table.id.rawValue })
    else { return items }
    let (stored, own) = (table.visiblePositions(in: nil), table.visiblePositions(in: writtenPartition))
    return items.map { item in
      guard case .starColumn(target, let position, _, let at) = item.value, let place = stored.firstIndex(of: position)
      else { return item }
      let name = table.columns[own[place]].name
      return TargetSyntax(
        name: name, value: .starColumn(scope: target, position: own[place], name: name, at: at), location: at)
    }
  }
}

extension TableDescriptor {
  /// The positions of what `*` stands for in the table, or in one of its partitions.
  package func visiblePositions(in object: TableDescriptor?) -> [Int] {
    (object?.partition?.positions(of: self) ?? Array(columns.indices)).filter { !columns[$0].isHidden }
  }

  /// Has a check refuse rows that do not belong to a partition, which has those of these numbers.
  package mutating func requireRows(of object: TableDescriptor, _ numbers: [Int16]) {
    guard let position = partitionPosition else { return }
    let type = Partitioning.columnType
    checks.append(
      CheckConstraint(
        name: "", expression: .inList(.column(position, type), numbers.map { .constant(.int2($0), type) }),
        sql: "new row for relation \"\(object.name)\" violates partition constraint"))
  }

  /// Has an update of a partition, which has the rows of these numbers, refuse to take any out of it.
  func keepingRows(in object: TableDescriptor, _ numbers: [Int16], _ assignments: [Assignment]) -> [Assignment] {
    guard let place = assignments.firstIndex(where: { $0.column == partitionPosition }) else { return assignments }
    let type = Partitioning.columnType
    let row = columns.enumerated().filter { !$0.element.isHidden }.map { position, column in
      let value = assignments.first { $0.column == position }?.value ?? .column(position, column.type)
      return Expression.cast(value, to: .text, isExplicit: true)
    }
    let number = assignments[place].value
    let isOwn = Expression.inList(number, numbers.map { .constant(.int2($0), type) })
    var kept = assignments
    kept[place].value = .when(
      [WhenClause(condition: isOwn, result: number)],
      otherwise: .call(.partitionViolation, [.constant(.text(object.name), .text)] + row, type), type)
    return kept
  }
}
