import Binder
import CatalogChanges
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Turns `PARTITION BY …` into the way in which rows are divided.
struct PartitionKeyBuilder {
  let context: BindingContext
  /// For its columns.
  let table: TableDescriptor

  func partitioning(_ syntax: PartitioningSyntax) throws(SQLError) -> Partitioning {
    guard syntax.strategy != .list || syntax.keys.count == 1 else {
      throw SQLError("42P17", "cannot use \"list\" partition strategy with more than one column", at: syntax.location)
    }
    var partitioning = Partitioning(strategy: syntax.strategy, columns: [])
    for given in syntax.keys {
      let key = try self.key(given, at: syntax.location)
      if let column = key.expression.columnsUsed.sorted().map({ table.columns[$0] }).first(where: \.isGenerated) {
        throw SQLError(
          "42P17", "cannot use generated column in partition key",
          detail: "Column \"\(column.name)\" is a generated column.", at: syntax.location)
      }
      try KeyEncoder.requireOrder(of: key.expression.type)
      if syntax.strategy == .range, context.ordersJSONByLanguage(in: key.expression.type) {
        throw .unsupportedOrderOfJSON(in: "PARTITION BY RANGE over jsonb", at: syntax.location)
      }
      if syntax.strategy == .hash { try requireHash(of: key.expression.type.kind, at: syntax.location) }
      // A column with a collation of its own is kept as an expression.
      let column = key.sql.isEmpty ? key.column : nil
      partitioning.columns.append(column.map { table.columns[$0].id } ?? 0)
      if column == nil { partitioning.expressions.append(key) }
    }
    return partitioning
  }

  /// - Returns: a key without SQL for a plain column.
  private func key(_ syntax: ExpressionSyntax, at location: Int?) throws(SQLError) -> IndexKey {
    if let idle = try IdleCollation(syntax, over: table, clause: "partition key expressions", context) {
      var key = try key(idle.operand, at: location)
      if idle.isShown, let position = key.column { key.sql = Deparser.quoted(table.columns[position].name) }
      return idle.shown(in: key)
    }
    if case .column(let names, _) = syntax, names.count == 1 {
      guard let position = table.columns.firstIndex(where: { $0.name == names[0] && !$0.isHidden }) else {
        throw SQLError(.undefinedColumn, "column \"\(names[0])\" named in partition key does not exist", at: location)
      }
      return IndexKey(expression: .column(position, table.columns[position].type), sql: "", isDescending: false)
    }
    var binder = try ExpressionBinder(over: table, clause: "partition key expressions", context)
    try SystemColumns.requireNone(in: syntax, over: table)
    let bound = try binder.bind(syntax)
    guard bound.countsAsImmutable else {
      throw SQLError("42P17", "functions in partition key expression must be marked IMMUTABLE")
    }
    guard bound.readsColumns else { throw SQLError("42P17", "cannot use constant expression as partition key") }
    let sql = binder.storedText(of: syntax, boundAs: bound, by: Deparser(columns: table.columns.map(\.name)))
    let stored = binder.stored(bound)
    // Nothing would keep these from being dropped or replaced.
    guard stored.recordedFunctions.isEmpty, !sql.contains("\"#"), !stored.contains(where: { $0.type.ownObject != nil })
    else {
      throw .unsupported(
        "a function, type or collation of a user or an extension in the expression of a partition key", at: location)
    }
    var key = IndexKey(expression: stored, sql: sql, isDescending: false)
    if key.column != nil { key.sql = "" }
    return key
  }

  private func requireHash(of kind: TypeKind, at location: Int?) throws(SQLError) {
    let hashed: [TypeKind] = [
      .int2, .int4, .int8, .text, .varchar, .uuid, .date, .time, .timestamp, .timestampTZ, .boolean, .bytea, .numeric,
      .float4, .float8, .char, .name, .oid,
    ]
    if hashed.contains(kind) { return }
    throw .unsupported("PARTITION BY HASH over a column of this type", at: location)
  }
}

extension TableDescriptor {
  /// Equal keys have to lie in the same partition.
  /// - Parameter positions: the columns of a primary key or of a unique index.
  func requirePartitionKeys(_ partitionings: [Partitioning], among positions: [Int], _ kind: String) throws(SQLError) {
    for key in partitionings.flatMap({ keys(of: $0) }) {
      guard let position = key.column else {
        throw SQLError(
          .featureNotSupported, "unsupported \(kind) constraint with partition key definition",
          detail: "\(kind) constraints cannot be used when partition keys include expressions.")
      }
      if positions.contains(position) { continue }
      throw SQLError(
        .featureNotSupported, "unique constraint on partitioned table must include all partitioning columns",
        detail: "\(kind) constraint lacks column \"\(columns[position].name)\" which is part of the partition key.",
        hint: "UNIQUE (…) WITH (global) holds over all partitions. Each new value then asks all of them.")
    }
  }

  /// Has the expressions by which its rows are divided name a column anew.
  mutating func renameInPartitionKey(_ column: String, to new: String) {
    guard var key = partitioning ?? partition?.partitioning else { return }
    for place in key.expressions.indices {
      key.expressions[place].sql = StoredExpression.renaming(column, to: new, in: key.expressions[place].sql)
    }
    if partition == nil { partitioning = key } else { partition?.partitioning = key }
  }
}

extension SQLError {
  static var deferrableGlobalKey: SQLError { .unsupported("a deferrable global key") }
}

extension TableBuilder {
  /// Puts the number of the partition in front of a new table's key.
  static func partitioning(
    _ syntax: PartitioningSyntax, of table: inout TableDescriptor, hasUserKey: Bool, _ context: BindingContext
  ) throws(SQLError) -> Partitioning {
    let partitioning = try PartitionKeyBuilder(context: context, table: table).partitioning(syntax)
    if hasUserKey { try table.requirePartitionKeys([partitioning], among: table.keyPositions, "PRIMARY KEY") }
    guard table.primaryKey.hashColumnCount == 0 else {
      throw .unsupported(
        "a hashed key of a partitioned table", hint: "Leave HASH out: the partitions spread the rows.",
        at: syntax.location)
    }
    table.addPartitionColumn()
    return partitioning
  }
}

extension TableDescriptor {
  /// Puts the hidden column with the number of a row's partition in front of the key.
  mutating func addPartitionColumn() {
    let position = columns.count
    columns.append(
      ColumnDescriptor(
        id: nextColumnID, name: Partitioning.columnName, type: Partitioning.columnType, isNotNull: true,
        defaultValue: .generated(.constant(.null, Partitioning.columnType), sql: ""), isHidden: true))
    primaryKey.columns.insert(KeyColumn(column: position, descending: false), at: 0)
  }
}

extension ConstraintBuilder {
  /// The index of a partitioned table is divided as the table is.
  func ledByPartition(_ index: inout NewIndex) throws(SQLError) {
    guard let position = table.partitionPosition, index.keys.first?.column != position else { return }
    if index.isUnique, table.isRegional {
      if index.deferral.isDeferrable { throw .unsupported("a deferrable unique key of a regional table") }
      index.method = .btree(index.method, of: index.keys, isGlobal: true)
    }
    if index.isUnique && index.method?.isGlobal != true || index.method?.isExclusion == true {
      let columns = index.descriptor(relation: TableID(0), state: .ready).equalColumns
      try table.requirePartitionKeys(
        context.catalog.partitionings(below: table), among: columns, index.isUnique ? "UNIQUE" : "EXCLUDE")
    }
    guard index.hashColumnCount == 0 else {
      throw .unsupported(
        "a hashed index of a partitioned table", hint: "Leave HASH out: the partitions spread the entries.")
    }
    index.keys = table.partitionKey + index.keys
  }
}

extension IndexDescriptor {
  /// The columns in which two rows are equal if they conflict.
  var equalColumns: [Int] {
    guard isExclusion, let method else { return keys.compactMap(\.column) }
    return zip(keys.suffix(method.keys.count), method.keys).compactMap { $1.exclusionOperator == "=" ? $0.column : nil }
  }
}
