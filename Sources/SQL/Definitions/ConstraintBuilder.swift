import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Turns what a statement says of a table's indexes and constraints into those to be made.
struct ConstraintBuilder {
  let context: BindingContext
  /// As it is, or as it will be with the statement's own columns, indexes and constraints so far.
  var table: TableDescriptor
  /// Names of relations that the same statement takes.
  var takenNames: TextSet = []

  /// PostgreSQL's limit (`INDEX_MAX_KEYS`).
  static let keyColumnCountMax = 32

  // MARK: - Names

  /// PostgreSQL's `ChooseRelationName`: parts joined by `_`, a number behind them where that is taken.
  func freeName(_ parts: [String], _ suffix: String, isTaken: (String) -> Bool) -> String {
    DerivedName.of(table.name, parts, suffix, isTaken: isTaken)
  }

  private func isRelation(_ name: String) -> Bool {
    takenNames.contains(name) || name == table.name
      || context.catalog.relation(schema: table.schema, name: name) != nil
  }

  // MARK: - Indexes

  func index(_ syntax: CreateIndexSyntax) throws(SQLError) -> NewIndex {
    var keys: [IndexKey] = []
    var names: [String] = []
    var hashCount = 0
    let at = syntax.relation.location
    for (position, key) in syntax.keys.enumerated() {
      if key.isHashed {
        guard hashCount == position else {
          throw SQLError(.invalidTableDefinition, "hashed columns must come first in an index", at: at)
        }
        hashCount += 1
      }
      var made = try self.key(key, at: at, isOrdered: syntax.method == .btree)
      made.nullsFirst = key.nullsFirst ?? key.isDescending
      keys.append(made)
      names.append(made.column.map { table.columns[$0].name } ?? key.expression.columnName ?? "expr")
    }
    let includes = try self.includes(syntax.includes, at: at)
    try checkCount(keys.count + includes.count)
    let method = try IndexMethod(syntax, keys: keys, in: context.catalog)
    let isExclusion = method?.isExclusion ?? false
    let name =
      syntax.name
      ?? freeName(names + includes.map { table.columns[$0].name }, isExclusion ? "excl" : "idx") { isRelation($0) }
    var new = NewIndex(
      name: name, isUnique: syntax.isUnique, nullsAreEqual: syntax.nullsAreEqual, isConstraint: isExclusion, keys: keys,
      includes: includes, predicate: try predicate(syntax.filter), hashColumnCount: hashCount,
      sharding: .range(splits: []),
      tablespace: try tablespace(named: syntax.tablespace))
    new.method = method
    return try made(new, syntax.split, syntax.splitRows)
  }

  /// An exclusion constraint's index.
  func exclusion(_ constraint: ConstraintSyntax, _ syntax: CreateIndexSyntax, _ deferral: ConstraintDeferral)
    throws(SQLError) -> NewIndex
  {
    guard !table.isRegional, table.partitioning == nil || context.dialect >= .postgres18 else {
      let kind = table.isRegional ? "regional" : "partitioned"
      throw SQLError(.featureNotSupported, "exclusion constraints are not supported on \(kind) tables")
    }
    if let name = constraint.name { try requireFree(name, at: constraint.location) }
    var new = try index(constraint.temporalKey.map { key throws(SQLError) in try named(syntax, as: key) } ?? syntax)
    new.deferral = deferral
    new.method?.isTemporal = constraint.temporalKey != nil
    new.isPrimaryKey = constraint.temporalKey == .primary
    return new
  }

  /// The index of a key `WITHOUT OVERLAPS` has the name of any other key's.
  private func named(_ syntax: CreateIndexSyntax, as key: ConstraintSyntax.TemporalKey) throws(SQLError)
    -> CreateIndexSyntax
  {
    let names = syntax.keys.compactMap(\.expression.columnName)
    let period = table.columns[try position(of: names.last ?? "", at: nil)]
    guard period.type.kind.rangeSubtype != nil || period.type.kind.rangeOfParts != nil else {
      throw SQLError(
        .datatypeMismatch, "column \"\(period.name)\" in WITHOUT OVERLAPS is not a range or multirange type")
    }
    var index = syntax
    index.name =
      syntax.name
      ?? freeName(key == .primary ? [] : names + syntax.includes, key == .primary ? "pkey" : "key", isTaken: isRelation)
    return index
  }

  /// A UNIQUE constraint's index.
  func unique(
    _ constraint: ConstraintSyntax, columns names: [String], includes: [String], nullsAreEqual: Bool,
    deferral: ConstraintDeferral = .never
  ) throws(SQLError) -> NewIndex {
    var keys: [IndexKey] = []
    for name in names {
      let position = try self.position(of: name, at: constraint.location)
      if keys.contains(where: { $0.column == position }) {
        throw SQLError(
          .duplicateColumn, "column \"\(name)\" appears twice in unique constraint", at: constraint.location)
      }
      keys.append(try columnKey(position, at: constraint.location))
    }
    let includes = try self.includes(includes, at: constraint.location)
    try checkCount(keys.count + includes.count)
    let name =
      constraint.name
      ?? freeName(names + includes.map { table.columns[$0].name }, "key") {
        isRelation($0) || table.constraintNames.contains($0)
      }
    if constraint.name != nil {
      if table.index(named: name) != nil { throw SQLError(.duplicateTable, "relation \"\(name)\" already exists") }
      try requireFree(name, at: constraint.location)
    }
    var new = NewIndex(
      name: name, isUnique: true, nullsAreEqual: nullsAreEqual, isConstraint: true, keys: keys, includes: includes,
      hashColumnCount: 0, sharding: .range(splits: []), tablespace: try tablespace(named: constraint.tablespace))
    new.deferral = deferral
    new.method = try IndexMethod(constraint, keys: keys)
    if new.method?.isGlobal == true, deferral.isDeferrable { throw .deferrableGlobalKey }
    return try made(new, nil, [])
  }

  /// A primary key that can be deferred is a unique index over columns that are NOT NULL.
  func primaryKey(
    _ constraint: ConstraintSyntax, columns: [String], _ deferral: ConstraintDeferral
  ) throws(SQLError) -> NewIndex {
    var constraint = constraint
    constraint.name = constraint.name ?? DerivedName.of(table.name, [], "pkey")
    var new = try unique(
      constraint, columns: columns, includes: constraint.keyIncludes, nullsAreEqual: false, deferral: deferral)
    new.isPrimaryKey = true
    return new
  }

  /// Nil for an index that lies where its table does.
  private func tablespace(named name: String?) throws(SQLError) -> TableID? {
    guard let name else { return nil }
    guard table.partitioning == nil else {
      throw .unsupported(
        "TABLESPACE for an index of a partitioned table", hint: "Leave it out: its entries lie where the rows do.")
    }
    return try context.authorize(placingIn: try context.catalog.tablespaceID(named: name)).value
  }

  private func made(
    _ new: NewIndex, _ split: ShardingSyntax.Split?, _ rows: [[ExpressionSyntax]]
  ) throws(SQLError) -> NewIndex {
    if isRelation(new.name), context.catalog.relation(schema: table.schema, name: new.name) == nil {
      throw SQLError(.duplicateTable, "relation \"\(new.name)\" already exists")
    }
    let read = (new.keys.map(\.expression) + [new.predicate?.expression].compactMap { $0 }).flatMap(\.columnsUsed)
    for position in read + new.includes { try table.columns[position].requireStored(for: "an index") }
    var new = new
    try ledByPartition(&new)
    if table.partitioning != nil {
      guard split == nil else { throw .unsupported("SPLIT for an index of a partitioned table") }
      return new
    }
    let relation = new.relation(TableID(0), of: table, storage: table.storage)
    new.sharding = try ShardingBuilder(
      context: context, key: relation.primaryKey, columns: relation.columns, kind: "indexes"
    ).build(split, rows)
    return new
  }

  private func checkCount(_ count: Int) throws(SQLError) {
    guard count <= Self.keyColumnCountMax else {
      throw SQLError(
        SQLState(code: "54011"), "cannot use more than \(Self.keyColumnCountMax) columns in an index")
    }
  }

  private func key(_ syntax: IndexKeySyntax, at location: Int?, isOrdered: Bool) throws(SQLError) -> IndexKey {
    if case .column(let names, _) = syntax.expression, names.count == 1 {
      var key = try columnKey(try position(of: names[0], at: location), at: location, isOrdered: isOrdered)
      key.isDescending = syntax.isDescending
      return key
    }
    if let idle = try IdleCollation(syntax.expression, over: table, clause: "index expressions", context) {
      var plain = syntax
      plain.expression = idle.operand
      return idle.shown(in: try key(plain, at: location, isOrdered: isOrdered))
    }
    var binder = try ExpressionBinder(over: table, clause: "index expressions", context)
    try SystemColumns.requireNone(in: syntax.expression, over: table)
    let bound = try binder.bind(syntax.expression)
    try FunctionCatalog.requireCollation(of: bound.type.kind)
    let value = try context.immutable(bound, in: "index expression", at: syntax.expression.location)
    do {
      if isOrdered { try context.catalog.requireOrder(ofIndexKey: bound.type) }
    } catch { throw error.at(syntax.expression.location) }
    let sql = binder.storedText(of: syntax.expression, boundAs: bound, by: deparser)
    return IndexKey(expression: binder.stored(value), sql: sql, isDescending: syntax.isDescending)
  }

  private func columnKey(_ position: Int, at location: Int?, isOrdered: Bool = true) throws(SQLError) -> IndexKey {
    let column = table.columns[position]
    do {
      if isOrdered { try context.catalog.requireOrder(ofIndexKey: column.type) }
    } catch { throw error.at(location) }
    return IndexKey(
      expression: .column(position, column.type), sql: Deparser.quoted(column.name), isDescending: false)
  }

  private func predicate(_ syntax: ExpressionSyntax?) throws(SQLError) -> IndexPredicate? {
    guard let syntax else { return nil }
    var binder = try ExpressionBinder(over: table, clause: "index predicates", context)
    try SystemColumns.requireNone(in: syntax, over: table)
    let bound = try binder.bindCondition(syntax)
    let condition = try context.immutable(bound, in: "index predicate", at: syntax.location)
    return IndexPredicate(
      expression: binder.stored(condition), sql: binder.storedText(of: syntax, boundAs: bound, by: deparser))
  }

  private var deparser: Deparser { Deparser(columns: table.columns.map(\.name)) }

  private func includes(_ names: [String], at location: Int?) throws(SQLError) -> [Int] {
    var positions: [Int] = []
    for name in names { positions.append(try position(of: name, at: location)) }
    return positions
  }

  func position(of name: String, at location: Int?) throws(SQLError) -> Int {
    guard let position = table.position(ofColumnNamed: name), !table.columns[position].isHidden else {
      try SystemColumns.requireNone(name, in: table, at: location)
      throw SQLError(.undefinedColumn, "column \"\(name)\" named in key does not exist", at: location)
    }
    return position
  }

  // MARK: - Foreign keys

  /// - Parameter column: the column that the constraint stands with, if it stands with one.
  func foreignKey(
    _ constraint: ConstraintSyntax, _ syntax: ForeignKeySyntax, column: String?
  ) throws(SQLError) -> NewForeignKey {
    let names = column.map { [$0] } ?? syntax.columns
    var columns: [Int] = []
    for name in names {
      guard let position = table.position(ofColumnNamed: name), !table.columns[position].isHidden else {
        try SystemColumns.requireNone(name, in: table, at: constraint.location)
        throw SQLError(
          .undefinedColumn, "column \"\(name)\" referenced in foreign key constraint does not exist",
          at: constraint.location)
      }
      columns.append(position)
    }
    let referenced = try self.referenced(syntax.referenced)
    guard table.isTemporary == referenced.isTemporary else {
      let kind = table.isTemporary ? "temporary" : "permanent"
      throw SQLError(
        .invalidTableDefinition, "constraints on \(kind) tables may reference only \(kind) tables")
    }
    var positions: [Int] = []
    if syntax.referencedColumns.isEmpty {
      if referenced.indexes.contains(where: { $0.isPrimaryKey && $0.deferral.isDeferrable }) {
        throw SQLError(
          .objectNotInPrerequisiteState,
          "cannot use a deferrable primary key for referenced table \"\(referenced.name)\"")
      }
      guard let key = referenced.immediateKeyPositions else {
        throw SQLError(
          .undefinedObject, "there is no primary key for referenced table \"\(referenced.name)\"",
          at: constraint.location)
      }
      positions = key
    }
    if syntax.hasPeriod, syntax.onUpdate != .noAction || syntax.onDelete != .noAction {
      let event = syntax.onUpdate == .noAction ? "DELETE" : "UPDATE"
      throw SQLError(.featureNotSupported, "unsupported ON \(event) action for foreign key constraint using PERIOD")
    }
    for name in syntax.referencedColumns {
      guard let position = referenced.position(ofColumnNamed: name), !referenced.columns[position].isHidden else {
        try SystemColumns.requireNone(name, in: referenced, at: constraint.location)
        throw SQLError(
          .undefinedColumn, "column \"\(name)\" referenced in foreign key constraint does not exist",
          at: constraint.location)
      }
      positions.append(position)
    }
    positions = try context.authorize(referringTo: positions, of: referenced).value
    guard columns.count == positions.count else {
      throw SQLError(
        "42830", "number of referencing and referenced columns for foreign key disagree", at: constraint.location)
    }
    let isTaken = { (name: String) in table.constraintNames.contains(name) }
    let name = constraint.name ?? freeName(names, "fkey", isTaken: isTaken)
    if constraint.name != nil { try requireFree(name, at: constraint.location) }
    for (column, position) in zip(columns, positions) {
      try table.columns[column].requireReferable(to: referenced.columns[position], by: name, at: constraint.location)
    }
    for position in columns { try table.columns[position].requireStored(for: "a foreign key") }
    if columns.contains(where: { table.columns[$0].isGenerated }) {
      let setting: [ReferentialAction] = [.setNull, .setDefault]
      let event =
        (setting + [.cascade]).contains(syntax.onUpdate) ? "UPDATE" : setting.contains(syntax.onDelete) ? "DELETE" : nil
      if let event {
        throw SQLError(
          .syntaxError, "invalid ON \(event) action for foreign key constraint containing generated column")
      }
    }
    var key = NewForeignKey(
      name: name, columns: columns, referencedTable: referenced.id == table.id ? nil : referenced.id,
      referencedColumns: positions,
      referencedIndex: try keyIndex(
        of: positions, in: referenced, hasPeriod: syntax.hasPeriod, at: constraint.location),
      onDelete: syntax.onDelete, onUpdate: syntax.onUpdate, isMatchFull: syntax.isMatchFull,
      deferral: syntax.deferral)
    key.isEnforced = constraint.isEnforced
    key.hasPeriod = syntax.hasPeriod
    for name in syntax.columnsSetOnDelete {
      guard let place = columns.firstIndex(of: try position(of: name, at: constraint.location)) else {
        throw SQLError(
          .invalidColumnReference, "column \"\(name)\" referenced in ON DELETE SET action must be part of foreign key")
      }
      if !key.placesSetOnDelete.contains(place) { key.placesSetOnDelete.append(place) }
    }
    guard let object = key.referencedTable.flatMap({ context.catalog.tables[$0] }), object.partition != nil else {
      return key
    }
    guard !key.hasPeriod else {
      throw .unsupported("a foreign key with PERIOD to a partition", hint: "Refer to the partitioned table.")
    }
    return try self.key(key, toPartition: object, at: syntax.referenced.location)
  }

  private func referenced(_ relation: RelationSyntax) throws(SQLError) -> TableDescriptor {
    // The table may not be in the catalog yet. Its name means it, unless the search path leads to another one first.
    let searched = table.isTemporary ? [] : context.searchPath.schemas
    let schema =
      relation.schema
      ?? searched.first { $0 == table.schema || context.catalog.relation(schema: $0, name: relation.name) != nil }
    if relation.name == table.name, schema ?? table.schema == table.schema { return table }
    switch try context.relation(relation) {
    case .table(let table): return table
    case .query(let object, _) where object.partition != nil:
      return context.catalog.presentedInTableOrder(context.catalog.tables[object.id] ?? object)
    case .view, .query:
      throw SQLError(
        .wrongObjectType, "referenced relation \"\(relation.name)\" is not a table", at: relation.location)
    }
  }

  /// The unique index over just these columns; nil if they are the primary key.
  private func keyIndex(of positions: [Int], in table: TableDescriptor, hasPeriod: Bool, at location: Int?)
    throws(SQLError) -> String?
  {
    let wanted = Set(positions)
    if wanted.count == positions.count {
      let key = table.userKeyPositions
      if table.hasUserKey, !hasPeriod, key.count == wanted.count, Set(key) == wanted { return nil }
      let matching = table.indexes.filter { index in
        let keys = index.userKeys(of: table)
        let isOfKind = hasPeriod ? index.isTemporal && keys.last?.column == positions.last : index.isUnique
        return isOfKind && index.predicate == nil && context.catalog.isDefined(index, of: table.id)
          && keys.count == wanted.count
          && Set(keys.compactMap(\.column)) == wanted
      }
      let isPlain = table.partitioning == nil && context.catalog.tables[table.id]?.partition == nil
      let local = matching.filter { isPlain || !$0.isGlobal }
      let fitting = local.isEmpty ? matching.filter(\.isPrimaryKey) + matching : local
      if let index = fitting.first(where: { $0.deferral == .never }) ?? fitting.first {
        guard index.deferral == .never else {
          throw SQLError(
            .objectNotInPrerequisiteState,
            "cannot use a deferrable unique constraint for referenced table \"\(table.name)\"", at: location)
        }
        return index.name
      }
    }
    throw SQLError(
      "42830", "there is no unique constraint matching given keys for referenced table \"\(table.name)\"",
      at: location)
  }

  private func requireFree(_ name: String, at location: Int?) throws(SQLError) {
    if table.constraintNames.contains(name) {
      throw SQLError(
        .duplicateObject, "constraint \"\(name)\" for relation \"\(table.name)\" already exists", at: location)
    }
  }

  // MARK: - Checks

  /// For a check with `NO INHERIT`.
  func requireUndivided() throws(SQLError) {
    guard table.isDivided else { return }
    throw SQLError(.invalidTableDefinition, "cannot add NO INHERIT constraint to partitioned table \"\(table.name)\"")
  }

  func check(
    _ constraint: ConstraintSyntax, _ condition: ExpressionSyntax
  ) throws(SQLError) -> CheckConstraint {
    var binder = try ExpressionBinder(over: table, clause: "check constraints", context)
    binder.storesRoutines = true
    // The binder knows `tableoid` only of a table that exists.
    if table.id == TableID(0) { try SystemColumns.requireNone(in: condition, over: table) }
    if constraint.isUninherited { try requireUndivided() }
    var bound = try binder.bindUnsettled(condition)
    guard bound.type.kind == .boolean || bound.type.kind == .unknown else {
      throw SQLError(
        .datatypeMismatch,
        "argument of CHECK must be type boolean, not type \(TypeCatalog.format(bound.type))", at: condition.location)
    }
    bound = try binder.coerce(bound, to: .boolean, .implicit, at: condition.location)
    try binder.requireNoSlots(at: condition.location)
    let used = bound.columnsUsed.sorted()
    let middle = used.count == 1 ? table.columns[used[0]].name : nil
    let ofPartitions = context.catalog.partitions(of: table).flatMap(\.checks).map(\.name)
    let isTaken = { (name: String) in table.constraintNames.contains(name) || ofPartitions.contains(name) }
    if let name = constraint.name, isTaken(name) {
      let what = table.checks.contains { $0.name == name } ? "check constraint \"\(name)\"" : "constraint \"\(name)\""
      throw SQLError(.duplicateObject, "\(what) already exists", at: constraint.location)
    }
    let suffix = constraint.checkedColumn == nil ? "check" : "not_null"
    let name = constraint.name ?? freeName(middle.map { [$0] } ?? [], suffix, isTaken: isTaken)
    let sql = binder.storedText(of: condition, boundAs: bound, by: deparser)
    var check = CheckConstraint(name: name, expression: binder.stored(bound.leftToSession), sql: "CHECK (\(sql))")
    check.isInheritable = !constraint.isUninherited
    check.isEnforced = constraint.isEnforced
    check.isValidated = constraint.isEnforced
    check.isNotNull = constraint.checkedColumn != nil
    if check.isNotNull, used.contains(where: { table.columns[$0].isNotNull || table.notNullCheck(at: $0) != nil }) {
      let state: SQLState = table.id == TableID(0) ? .syntaxError : .objectNotInPrerequisiteState
      throw SQLError(state, "column \"\(middle ?? "")\" has a not-null constraint already")
    }
    return check
  }
}

extension TypeKind {
  static let integers: Set<TypeKind> = [.int2, .int4, .int8]

  /// Whether a foreign key of this type can look up a key of that one: each value equals at most one value of the other type.
  fileprivate func isReferable(to other: TypeKind) -> Bool {
    let texts: Set<TypeKind> = [.text, .varchar, .name]
    let families: [Set<TypeKind>] = [Self.integers, texts, [.float4, .float8], [.date, .timestamp]]
    return self == other || families.contains { $0.isSuperset(of: [self, other]) }
      || Self.integers.contains(self) && [.numeric, .float4, .float8].contains(other)
      || self == .char && texts.contains(other) || texts.contains(self) && other == .char
      || self == .citext && (other == .text || other == .varchar)
  }
}

extension ColumnDescriptor {
  /// - Throws: 42804 where PostgreSQL cannot compare the two columns of a foreign key, 0A000 where only it can.
  func requireReferable(to other: ColumnDescriptor, by key: String, at location: Int?) throws(SQLError) {
    let isLoose = [type.kind, other.type.kind].contains(where: \.isNondeterministic)
    if !type.kind.hasSameOrder(as: other.type.kind), isLoose {
      throw .unsupported(
        "a foreign key between a nondeterministic collation and another one",
        hint: "Give both columns the same collation.",
        at: location)
    }
    if type.kind.isReferable(to: other.type.kind) { return }
    let (own, referenced) = (TypeCatalog.format(type), TypeCatalog.format(other.type))
    let isOfTimes = Set<TypeKind>([.date, .timestamp, .timestampTZ]).isSuperset(of: [type.kind, other.type.kind])
    if isOfTimes || FunctionCatalog.canCoerce(type.kind, to: other.type.kind, .implicit) {
      throw .unsupported(
        "a foreign key from \(own) to \(referenced)", hint: "Give both columns the same type.", at: location)
    }
    throw SQLError(
      .datatypeMismatch, "foreign key constraint \"\(key)\" cannot be implemented",
      detail: "Key columns \"\(name)\" and \"\(other.name)\" are of incompatible types: \(own) and \(referenced).",
      at: location)
  }
}

extension CatalogSnapshot {
  /// An index also takes a value of a composite type with plain fields.
  func requireOrder(ofIndexKey type: SQLType) throws(SQLError) {
    if type.kind == .record, let object = type.composite.flatMap({ tables[TableID($0)] }), object.isComposite,
      object.visibleColumns.allSatisfy({ KeyEncoder.takesField(of: $0.type) })
    {
      return
    }
    try KeyEncoder.requireOrder(of: type)
  }
}

extension PrimaryKey {
  /// The key with the `INCLUDE` of its constraint.
  func including(_ names: [String], of columns: [ColumnDescriptor]) throws(SQLError) -> Self {
    var key = self
    key.includes = try names.map { name throws(SQLError) in
      guard let position = columns.firstIndex(where: { $0.name == name && !$0.isHidden }) else {
        throw SQLError(.undefinedColumn, "column \"\(name)\" named in key does not exist")
      }
      return position
    }
    return key
  }
}

extension ColumnDescriptor {
  /// - Throws: 0A000 for a virtual column, as PostgreSQL could not restore such a definition.
  func requireStored(for user: String) throws(SQLError) {
    if isVirtual {
      throw .unsupported("\(user) on the virtual generated column \"\(name)\"", hint: "Declare it STORED.")
    }
  }
}
