import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

/// Turns CREATE TABLE into a table to be made.
struct TableBuilder {
  let context: BindingContext
  private let syntax: CreateTableSyntax
  private var columns: [ColumnDescriptor] = []
  private var sequences: [NewSequence] = []
  private var indexes: [NewIndex] = []
  private var foreignKeys: [NewForeignKey] = []
  private var key: (name: String?, columns: [String], orders: [ShardingSyntax.KeyOrder], at: Int?)?
  private var keyIncludes: [String] = []
  /// An index keeps the primary key, as it can be deferred.
  private var hasDeferrableKey = false
  private var comments: [ObjectPart: String] = [:]
  private var inherited = InheritedParts()
  /// How many columns the statement has defined so far.
  private var ownColumnCount = 0

  /// PostgreSQL's limit is 1,600; ours keeps a row's offsets small.
  static let columnCountMax = 1_000
  static let tabletCountMax = 1_000
  /// The column that is the key of a table without one.
  static let rowIDName = "apus_row_id"

  static func build(_ syntax: CreateTableSyntax, context: BindingContext) throws(SQLError) -> (NewTable, InheritedParts)
  {
    var builder = TableBuilder(syntax.withoutRepeatedKeys, context)
    let table = try builder.build()
    return (table, builder.inherited)
  }

  /// A column for a table that is there, with the sequence that its values come from, if they do. Constraints that name it
  /// are left to the caller.
  static func addedColumn(
    _ column: ColumnSyntax, to table: TableDescriptor, context: BindingContext
  ) throws(SQLError) -> (ColumnDescriptor, NewSequence?) {
    guard table.column(named: column.name) == nil else {
      throw SQLError(
        .duplicateColumn, "column \"\(column.name)\" of relation \"\(table.name)\" already exists",
        at: column.location)
    }
    var builder = TableBuilder(
      CreateTableSyntax(
        relation: RelationSyntax(schema: table.schema, name: table.name), columns: [column], constraints: [],
        options: [], ifNotExists: false), context)
    try builder.add(column)
    guard var made = builder.columns.first else { throw SQLError(.internalError, "a column without a descriptor") }
    try context.catalog.requireNestable(made.type, in: table)
    if let name = made.notNullName, table.constraintNames.contains(name) || table.notNullConstraint(named: name) != nil
    {
      throw .constraintExists(name, on: table.name)
    }
    made.id = table.nextColumnID
    var sequence = builder.sequences.first
    sequence?.column = made.id
    return (made, sequence)
  }

  private init(_ syntax: CreateTableSyntax, _ context: BindingContext) {
    self.syntax = syntax
    self.context = context
  }

  private var tableName: String { syntax.relation.name }

  private mutating func build() throws(SQLError) -> NewTable {
    let schema = try Self.targetSchema(syntax.relation, context)
    try Self.check(syntax.options)
    inherited = try InheritedParts(of: syntax, in: context)
    columns = inherited.columns
    for place in 0...syntax.columns.count {
      for like in syntax.likes where like.place == place { try copyColumns(like) }
      if place < syntax.columns.count { try add(syntax.columns[place]) }
    }
    try inherited.requireNoConflicts()
    guard columns.count <= Self.columnCountMax else {
      throw SQLError(SQLState(code: "54011"), "tables can have at most \(Self.columnCountMax) columns")
    }
    for constraint in syntax.constraints { try add(constraint, of: nil) }
    var primaryKey = try makeKey()
    var partitioning: Partitioning?
    if let given = syntax.partitioning {
      var table = TableDescriptor(
        id: TableID(0), schema: schema, name: tableName, version: 1, columns: columns, primaryKey: primaryKey,
        checks: [], storage: StorageID(table: 0), sequences: [])
      partitioning = try Self.partitioning(given, of: &table, hasUserKey: key != nil, context)
      (columns, primaryKey) = (table.columns, table.primaryKey)
    }
    primaryKey = try primaryKey.including(keyIncludes, of: columns)
    primaryKey = try HashTagOption(syntax.options).key(primaryKey, of: columns, in: context.catalog)
    if partitioning != nil, self.syntax.split != nil {
      throw .unsupported("SPLIT for a partitioned table", at: syntax.relation.location)
    }
    try addGenerated(schema, primaryKey)
    var constraints = ConstraintBuilder(
      context: context,
      table: TableDescriptor(
        id: TableID(0), schema: schema, name: tableName, version: 1, columns: columns, primaryKey: primaryKey,
        checks: [], storage: StorageID(table: 0), sequences: []))
    constraints.table.partitioning = partitioning
    constraints.table.checks = inherited.checks
    for like in syntax.likes { try copyConstraints(like, to: &constraints) }
    try addConstraints(to: &constraints)
    let sharding = ShardingBuilder(context: context, key: primaryKey, columns: columns, kind: "tables")
    var made = NewTable(
      name: TableName(schema: schema, name: tableName), columns: columns, primaryKey: primaryKey,
      checks: constraints.table.checks, sequences: sequences,
      sharding: try sharding.build(syntax.split, syntax.splitRows), indexes: indexes, foreignKeys: foreignKeys)
    made.comments = comments
    made.partitioning = partitioning
    return made
  }

  // MARK: - LIKE

  private mutating func copyColumns(_ like: TableLikeSyntax) throws(SQLError) {
    let source = try context.source(of: like)
    // What a partition has of its own is named after it. While it is detached, it has a passing name.
    let isPartition = context.catalog.tables[source.id]?.partition != nil
    let notNulls = context.catalog.listedNotNulls(of: source, in: context.dialect).filter {
      !isPartition || $0.parent != nil
    }
    for column in source.visibleColumns {
      if columns.contains(where: { $0.name == column.name && !$0.isInherited }) {
        throw SQLError(
          .duplicateColumn, "column \"\(column.name)\" specified more than once", at: like.relation.location)
      }
      var copied = ColumnDescriptor(
        id: UInt16(columns.count + 1), name: column.name, type: column.type, isNotNull: column.isNotNull,
        defaultValue: nil)
      copied.isVirtual = column.isVirtual && like.options.contains(.generated)
      copied.notNullName = notNulls.first { $0.table.columns[$0.columns[0]].id == column.id }?.name
      (copied.domain, copied.collation) = (column.domain, column.collation)
      switch column.defaultValue {
      case .expression, .nextValue: if like.options.contains(.defaults) { copied.defaultValue = column.defaultValue }
      case .generated where like.options.contains(.generated): copied.defaultValue = .toBeGenerated
      case .identity(let always, let sequence) where like.options.contains(.identity):
        copied.defaultValue = .identity(always: always, sequence: TableID(0))
        try addSequence(for: copied, options: [])
        if let known = context.catalog.tables[sequence]?.sequence { sequences[sequences.count - 1].sequence = known }
      default: break
      }
      if like.options.contains(.comments), let comment = source.comments[.column(column.id)] {
        comments[.column(copied.id)] = comment
      }
      columns.append(copied)
      try mergeLastColumn(hasDefault: copied.defaultValue != nil)
    }
    guard like.options.contains(.indexes), source.isTable, source.hasUserKey else { return }
    guard key == nil else {
      throw SQLError(
        .invalidTableDefinition, "multiple primary keys for table \"\(tableName)\" are not allowed",
        at: like.relation.location)
    }
    let names = source.userKeyPositions.map { source.columns[$0].name }
    let columns = source.primaryKey.columns.filter { $0.column != source.partitionPosition }
    let orders = columns.enumerated().map { place, column -> ShardingSyntax.KeyOrder in
      place < source.primaryKey.hashColumnCount ? .hash : column.descending ? .descending : .unspecified
    }
    key = (nil, names, orders, like.relation.location)
    keyIncludes = source.primaryKey.includes.filter(source.columns.indices.contains).map { source.columns[$0].name }
  }

  /// Checks, generated columns and indexes, over the columns of their names.
  private mutating func copyConstraints(
    _ like: TableLikeSyntax, to builder: inout ConstraintBuilder
  ) throws(SQLError) {
    let source = try context.source(of: like)
    let made = columns
    let places = source.columns.map { column in made.firstIndex { $0.name == column.name } ?? 0 }
    func moved(_ expression: Expression) -> Expression { expression.mapColumns { places[$0] } }
    // A partition that is being detached gets its checks later, and its rows may break one that is NOT VALID.
    let copiesNotNulls = source.name != Succession.formerName(of: source)
    for given in source.checks where given.isNotNull && copiesNotNulls || like.options.contains(.constraints) {
      var check = given
      check.expression = moved(given.expression)
      check.isValidated = given.isEnforced
      check.isInherited = false
      if !check.isInheritable { try builder.requireUndivided() }
      try add(named: check.name, to: &builder) { _ in check }
    }
    if like.options.contains(.generated) {
      for column in source.visibleColumns {
        guard case .generated(let value, let sql)? = column.defaultValue,
          let place = columns.firstIndex(where: { $0.name == column.name })
        else { continue }
        columns[place].defaultValue = .generated(moved(value), sql: sql)
      }
    }
    guard like.options.contains(.indexes) else { return }
    for index in source.indexes where context.catalog.isDefined(index, of: source.id) {
      let keys = index.userKeys(of: source).map {
        IndexKey(
          expression: moved($0.expression), sql: $0.sql, isDescending: $0.isDescending, nullsFirst: $0.nullsFirst)
      }
      // The copy is in no colocation group, for which alone such an index is hashed.
      let relation = context.catalog.tables[index.relation].flatMap { source.isColocated(with: $0) ? nil : $0 }
      let hashCount = relation?.primaryKey.hashColumnCount ?? 0
      let names = keys.map { key in key.column.map { made[$0].name } ?? "expr" }
      var copied = NewIndex(
        name: context.freeRelationName(
          tableName, index.isPrimaryKey ? [] : names,
          index.isPrimaryKey
            ? "pkey" : index.isExclusion ? "excl" : index.isConstraint ? "key" : "idx",
          schema: builder.table.schema
        ) { name in builder.takenNames.contains(name) }, isUnique: index.isUnique, nullsAreEqual: index.nullsAreEqual,
        isConstraint: index.isConstraint, keys: keys, includes: index.includes.map { places[$0] },
        predicate: index.predicate.map { IndexPredicate(expression: moved($0.expression), sql: $0.sql) },
        hashColumnCount: hashCount, sharding: hashCount > 0 ? .hash(tabletCount: nil) : .range(splits: []))
      (copied.deferral, copied.isPrimaryKey) = (index.deferral, index.isPrimaryKey)
      copied.method = index.method
      try builder.ledByPartition(&copied)
      builder.takenNames.insert(copied.name)
      builder.table.indexes.append(copied.descriptor(relation: TableID(0), state: .ready))
      indexes.append(copied)
    }
  }

  /// The columns that are computed from others.
  private mutating func addGenerated(_ schema: String, _ key: PrimaryKey) throws(SQLError) {
    for column in syntax.columns {
      for constraint in column.constraints {
        guard case .generated(let value) = constraint.kind,
          let position = columns.firstIndex(where: { $0.name == column.name })
        else { continue }
        let table = TableDescriptor(
          id: TableID(0), schema: schema, name: tableName, version: 1, columns: columns, primaryKey: key, checks: [],
          storage: StorageID(table: 0), sequences: [])
        columns[position].defaultValue = try DefaultBuilder(context: context)
          .generated(value, for: columns[position], of: table)
      }
    }
  }

  /// The constraints that may name any column: unique ones first, as foreign keys may refer to them.
  private mutating func addConstraints(to builder: inout ConstraintBuilder) throws(SQLError) {
    let all =
      syntax.columns.flatMap { column in column.constraints.map { ($0, Optional(column.name)) } }
      + syntax.constraints.map { ($0, nil) }
    for (constraint, column) in all {
      switch constraint.kind {
      case .check(let condition):
        try add(named: constraint.name, to: &builder) { builder throws(SQLError) in
          try builder.check(constraint, condition)
        }
      case .unique(let names, let includes, let nullsAreEqual, let deferral):
        let index = try builder.unique(
          constraint, columns: column.map { [$0] } ?? names, includes: includes, nullsAreEqual: nullsAreEqual,
          deferral: deferral)
        builder.takenNames.insert(index.name)
        // Of foreign keys to it, only the name is kept until the index has a relation.
        builder.table.indexes.append(index.descriptor(relation: TableID(0), state: .ready))
        indexes.append(index)
      case .exclusion(let syntax, let deferral):
        let index = try builder.exclusion(constraint, syntax, deferral)
        builder.takenNames.insert(index.name)
        builder.table.indexes.append(index.descriptor(relation: TableID(0), state: .ready))
        indexes.append(index)
      case .deferrablePrimaryKey(let names, let deferral):
        let index = try builder.primaryKey(constraint, columns: column.map { [$0] } ?? names, deferral)
        builder.takenNames.insert(index.name)
        builder.table.indexes.append(index.descriptor(relation: TableID(0), state: .ready))
        indexes.append(index)
      default: break
      }
    }
    for (constraint, column) in all {
      guard case .foreignKey(let key) = constraint.kind else { continue }
      let made = try builder.foreignKey(constraint, key, column: column)
      // There for its name, so that the next one gets another.
      builder.table.foreignKeys.append(
        ForeignKey(
          name: made.name, columns: made.columns, referencedTable: TableID(0),
          referencedColumns: made.referencedColumns, referencedIndex: nil))
      foreignKeys.append(made)
    }
  }

  /// Adds a check, which takes the place of an inherited one of its name.
  private mutating func add(
    named name: String?, to builder: inout ConstraintBuilder,
    check: (ConstraintBuilder) throws(SQLError) -> CheckConstraint
  ) throws(SQLError) {
    guard let place = builder.table.checks.firstIndex(where: { $0.name == name && $0.isInherited }) else {
      let own = try check(builder)
      return builder.table.checks.append(own)
    }
    let known = builder.table.checks.remove(at: place)
    let merged = try inherited.merged(try check(builder), into: known, of: tableName)
    builder.table.checks.insert(merged, at: place)
  }

  static func targetSchema(_ relation: RelationSyntax, _ context: BindingContext) throws(SQLError) -> String {
    if let own = context.temporarySchema, relation.schema == own { return own }
    let schema = relation.schema ?? context.creationSchema
    guard let schema else {
      throw SQLError(SQLState(code: "3F000"), "no schema has been selected to create in", at: relation.location)
    }
    // The statements that can make a temporary object have named its schema by now.
    if relation.schema == nil, !context.schemaExists(schema) { throw .unsupported("such an object in pg_temp") }
    guard context.schemaExists(schema) else {
      throw SQLError(SQLState(code: "3F000"), "schema \"\(schema)\" does not exist", at: relation.location)
    }
    guard !context.virtualTables.hasSchema(schema), !schema.utf8.starts(with: "pg_".utf8) else {
      throw SQLError(.insufficientPrivilege, "permission denied for schema \(schema)", at: relation.location)
    }
    return schema
  }

  static func check(_ options: [OptionSyntax]) throws(SQLError) {
    for option in options where !option.isOfExpiry {
      switch option.name {
      // How full a page is to be made: there are no pages to fill here.
      case "fillfactor":
        // pg_dump quotes the number.
        guard (10...100).contains(where: { option.value == .number($0) || option.value == .text(String($0)) }) else {
          throw SQLError(
            .invalidParameterValue, "value out of bounds for option \"fillfactor\"",
            detail: "Valid values are between \"10\" and \"100\".")
        }
      case let name where name.hasPrefix("autovacuum_") || TreeReader.storageOptions.contains(name): break
      case HashTag.parameter: break
      case "oids" where (try? StatementBinder.isOn(option)) == false: break
      default:
        throw SQLError(.invalidParameterValue, "unrecognized parameter \"\(option.name)\"")
      }
    }
  }

  // MARK: - Columns

  private mutating func add(_ column: ColumnSyntax) throws(SQLError) {
    if columns.contains(where: { $0.name == column.name && !$0.isInherited }) {
      throw SQLError(
        .duplicateColumn, "column \"\(column.name)\" specified more than once", at: column.location)
    }
    try SystemColumns.requireOther(than: column.name, at: column.location)
    if column.name == Self.rowIDName || column.name == Partitioning.columnName && syntax.partitioning != nil {
      throw SQLError(SQLState(code: "42939"), "column name \"\(column.name)\" is reserved", at: column.location)
    }
    let isSerial = column.isSerial
    var descriptor = ColumnDescriptor(
      id: UInt16(columns.count + 1), name: column.name, type: try context.type(column.type),
      isNotNull: isSerial, defaultValue: nil)
    descriptor.domain = context.domain(column.type)
    (descriptor.type, descriptor.collation) = try context.collate(
      column: column.type, by: column.collation, at: column.location)
    try Self.requireStorable(descriptor.type, in: column.name, at: column.location)
    if isSerial {
      descriptor.defaultValue = .nextValue(of: TableID(0))
      try addSequence(for: descriptor, options: [])
    }
    columns.append(descriptor)
    for constraint in column.constraints { try add(constraint, of: columns.count - 1) }
    if columns[columns.count - 1].isNotNull, let null = column.constraints.first(where: \.saysNull) {
      throw SQLError(
        .syntaxError,
        "conflicting NULL/NOT NULL declarations for column \"\(column.name)\" of table \"\(tableName)\"",
        at: null.location)
    }
    try mergeLastColumn(
      hasDefault: columns[columns.count - 1].defaultValue != nil || column.constraints.contains(where: \.isDefault))
  }

  /// Makes one column of the one that was just added and an inherited one of its name.
  private mutating func mergeLastColumn(hasDefault: Bool) throws(SQLError) {
    ownColumnCount += 1
    guard let own = columns.last, let place = columns.firstIndex(where: { $0.name == own.name && $0.isInherited })
    else { return }
    columns.removeLast()
    columns[place] = try inherited.merged(
      own, hasDefault: hasDefault, into: columns[place], isMoved: place + 1 != ownColumnCount)
    let id = columns[place].id
    for number in sequences.indices where sequences[number].column == own.id { sequences[number].column = id }
    if let comment = comments.removeValue(forKey: .column(own.id)) { comments[.column(id)] = comment }
  }

  static func requireStorable(_ type: SQLType, in column: String, at location: Int?) throws(SQLError) {
    guard TypeCatalog.entry(type.kind).type == "p", type.composite == nil else { return }
    throw SQLError(
      .invalidTableDefinition, "column \"\(column)\" has pseudo-type \(TypeCatalog.format(type))", at: location)
  }

  private mutating func addSequence(for column: ColumnDescriptor, options: [OptionSyntax]) throws(SQLError) {
    let new = try NewSequence(for: column, options, in: context) {
      context.freeRelationName(tableName, [column.name], "seq", schema: schema) { name in
        sequences.contains { $0.name == name }
      }
    }
    sequences.append(new)
  }

  private var schema: String { (try? Self.targetSchema(syntax.relation, context)) ?? "" }

  // MARK: - Constraints

  private mutating func add(_ constraint: ConstraintSyntax, of column: Int?) throws(SQLError) {
    switch constraint.kind {
    case .exclusion(let index, _) where constraint.temporalKey == .primary:
      // The rows do not lie in that key, either.
      try add(ConstraintSyntax(.deferrablePrimaryKey(index.keys.compactMap(\.expression.columnName), .never)), of: nil)
    case .null, .timing, .check, .unique, .foreignKey, .exclusion: break
    case .usingIndex:
      throw SQLError(.featureNotSupported, "cannot use an existing index in CREATE TABLE", at: constraint.location)
    case .generated:
      guard let column else { break }
      guard columns[column].defaultValue == nil else {
        throw SQLError(
          .syntaxError,
          "both default and generation expression specified for column \"\(columns[column].name)\" of table \"\(tableName)\"",
          at: constraint.location)
      }
      columns[column].defaultValue = .toBeGenerated
      columns[column].isVirtual = constraint.isVirtual
    case .notNull:
      guard let column = column ?? columns.firstIndex(where: { $0.name == constraint.column }) else {
        throw SQLError(
          .undefinedColumn, "column \"\(constraint.column ?? "")\" of relation \"\(tableName)\" does not exist",
          at: constraint.location)
      }
      columns[column].isNotNull = true
      if let name = constraint.name, context.dialect >= .postgres18 {
        try nameNotNull(of: column, name, by: constraint)
      }
    case .defaultValue(let value): if let column { try setDefault(value, of: column, at: constraint.location) }
    case .identity(let always, let options):
      guard let column else { break }
      try SequenceBuilder.requireIdentityType(
        columns[column].type, domain: columns[column].domain, at: constraint.location)
      if columns[column].defaultValue != nil {
        throw SQLError(
          .syntaxError,
          "both default and identity specified for column \"\(columns[column].name)\" of table \"\(tableName)\"",
          at: constraint.location)
      }
      columns[column].defaultValue = .identity(always: always, sequence: TableID(0))
      columns[column].isNotNull = true
      try addSequence(for: columns[column], options: options)
    case .primaryKey(let names, let orders):
      guard key == nil, !hasDeferrableKey else {
        throw SQLError(
          .invalidTableDefinition, "multiple primary keys for table \"\(tableName)\" are not allowed",
          at: constraint.location)
      }
      key = (constraint.name, column.map { [columns[$0].name] } ?? names, orders, constraint.location)
      keyIncludes = constraint.keyIncludes
    case .deferrablePrimaryKey(let names, _):
      guard key == nil, !hasDeferrableKey else {
        throw SQLError(
          .invalidTableDefinition, "multiple primary keys for table \"\(tableName)\" are not allowed",
          at: constraint.location)
      }
      hasDeferrableKey = true
      for position in columns.indices where column == position || names.contains(columns[position].name) {
        columns[position].isNotNull = true
      }
    case .unsupported(let what): throw .unsupported(what, at: constraint.location)
    }
  }

  private mutating func nameNotNull(of column: Int, _ name: String, by constraint: ConstraintSyntax) throws(SQLError) {
    if let other = columns[column].notNullName, other != name {
      throw SQLError(
        constraint.column == nil ? .internalError : .syntaxError,
        "conflicting not-null constraint names \"\(other)\" and \"\(name)\"")
    }
    columns[column].notNullName = name
    guard columns.count(where: { $0.notNullName == name }) == 1 else { throw .constraintExists(name, on: tableName) }
  }

  private mutating func setDefault(
    _ value: ExpressionSyntax, of column: Int, at location: Int?
  ) throws(SQLError) {
    if columns[column].defaultValue != nil {
      throw SQLError(
        .syntaxError,
        "multiple default values specified for column \"\(columns[column].name)\" of table \"\(tableName)\"",
        at: location)
    }
    columns[column].defaultValue = try DefaultBuilder(context: context).value(value, for: columns[column])
  }

  // MARK: - Key and tablets

  private mutating func makeKey() throws(SQLError) -> PrimaryKey {
    // The key of a renamed table keeps its name.
    let (schema, tables) = (schema, context.catalog.tables)
    let name = context.freeRelationName(tableName, [], "pkey", schema: schema) { name in
      !tables.ids(.primaryKey(.init(schema: schema, name: name))).isEmpty
    }
    guard let key else {
      return Self.rowIDKey(name: hasDeferrableKey ? "\(tableName)_rows" : name, of: &columns, isSpread: isSpread)
    }
    return try Self.primaryKey(
      name: key.name ?? name, columns: key.columns, orders: key.orders, of: &columns, isSpread: isSpread, at: key.at)
  }

  /// Whether the statement says how many tablets there are to be, and not where they begin.
  private var isSpread: Bool { if case .tablets = syntax.split { true } else { false } }

  /// The key of a table without one: a hidden column behind the others.
  /// - Parameter isSpread: the rows are to be spread over tablets, so it is hashed.
  static func rowIDKey(name: String, of columns: inout [ColumnDescriptor], isSpread: Bool) -> PrimaryKey {
    columns.append(
      ColumnDescriptor(
        id: UInt16(columns.count + 1), name: Self.rowIDName, type: .uuid, isNotNull: true, defaultValue: .rowID,
        isHidden: true))
    return PrimaryKey(
      constraintName: name, hashColumnCount: isSpread ? 1 : 0,
      columns: [KeyColumn(column: columns.count - 1, descending: false)])
  }

  /// A key over named columns, which become NOT NULL. Where nothing else is said they ascend.
  /// - Parameter isSpread: the rows are to be spread over tablets, so the first column is hashed unless it has an order.
  static func primaryKey(
    name: String, columns names: [String], orders: [ShardingSyntax.KeyOrder], of columns: inout [ColumnDescriptor],
    isSpread: Bool, at location: Int?
  ) throws(SQLError) -> PrimaryKey {
    var keyColumns: [KeyColumn] = []
    var hashCount = 0
    for (index, column) in names.enumerated() {
      guard let position = columns.firstIndex(where: { $0.name == column && !$0.isHidden }) else {
        throw SQLError(.undefinedColumn, "column \"\(column)\" named in key does not exist", at: location)
      }
      if keyColumns.contains(where: { $0.column == position }) {
        throw SQLError(
          .duplicateColumn, "column \"\(column)\" appears twice in primary key constraint", at: location)
      }
      do {
        try KeyEncoder.requireOrder(of: columns[position].type)
      } catch { throw error.at(location) }
      try columns[position].requireStored(for: "a primary key")
      let order = index < orders.count ? orders[index] : .unspecified
      let isHashed = order == .hash || (isSpread && order == .unspecified && index == 0)
      if isHashed {
        guard hashCount == index else {
          throw SQLError(
            .invalidTableDefinition, "hashed columns must come first in the primary key", at: location)
        }
        hashCount += 1
      }
      columns[position].isNotNull = true
      keyColumns.append(KeyColumn(column: position, descending: order == .descending))
    }
    return PrimaryKey(constraintName: name, hashColumnCount: hashCount, columns: keyColumns)
  }
}

extension BindingContext {
  /// PostgreSQL's `ChooseRelationName`: a name that no relation of the schema has, with a number behind it if need be.
  func freeRelationName(
    _ table: String, _ columns: [String], _ suffix: String, schema: String, isTaken: (String) -> Bool = { _ in false }
  ) -> String {
    DerivedName.of(table, columns, suffix) { isTaken($0) || catalog.relation(schema: schema, name: $0) != nil }
  }
}

extension ColumnSyntax {
  var isSerial: Bool { type.names.count == 1 && TypeCatalog.isSerial(type.names[0]) }
}

extension ConstraintSyntax {
  fileprivate var isDefault: Bool { if case .defaultValue = kind { true } else { false } }
  fileprivate var saysNull: Bool { if case .null = kind { true } else { false } }
}

extension DefaultValue {
  /// Marks a generated column until all columns are known, and its expression can be bound.
  fileprivate static let toBeGenerated = generated(.constant(.null, .text), sql: "")
}

extension BindingContext {
  func source(of like: TableLikeSyntax) throws(SQLError) -> TableDescriptor {
    switch try relation(like.relation) {
    case .table(let table), .query(let table, _):
      return withDomains(catalog.presented(try authorize(copying: table).value))
    case .view: throw .unsupported("LIKE a system view", at: like.relation.location)
    }
  }
}
