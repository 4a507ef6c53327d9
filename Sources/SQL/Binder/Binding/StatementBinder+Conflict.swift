import Expressions
import Plan
import Schema
import Syntax
import Values

/// `ON CONFLICT`: what it does, and which keys it is about.
extension StatementBinder {
  mutating func bindConflict(
    _ syntax: OnConflictSyntax?, _ table: TableDescriptor, _ scope: Scope
  ) throws(SQLError) -> (ConflictAction, ConflictArbiter) {
    guard let syntax else { return (.fail, .primaryKey) }
    let ofValues = takeSubqueries()
    var arbiter = try self.arbiter(of: syntax, table, scope)
    subqueries = ofValues
    guard let assignments = syntax.assignments else { return (.doNothing, arbiter) }
    // The row that it meets may lie in a partition that the statement has no right to.
    if let writtenPartition,
      arbiter.indexes.contains(where: { $0.isGlobal && table.scope(of: $0)?.isOwned(by: writtenPartition) != true })
    {
      throw .unsupported(
        "ON CONFLICT DO UPDATE on a partition by a global key", hint: "Insert into table \"\(table.name)\".",
        at: syntax.location)
    }

    var excluded = scope
    excluded.name = "excluded"
    excluded.hiddenName = nil
    excluded.schema = nil
    excluded.offset = table.columns.count
    for (place, column) in scope.columns.enumerated() {
      excluded.columns[place].value = column.value?.mapColumns { $0 + table.columns.count }
    }
    var binder = self.binder(Scopes([scope, excluded]), clause: "ON CONFLICT DO UPDATE")
    binder.rowsAreMany = true
    let all = try bindAssignments(assignments, table, &binder)
    arbiter.assignsPrimaryKey = all.contains { table.userKeyPositions.contains($0.column) }
    var bound = all.filter { assignment in
      guard table.keyPositions.contains(assignment.column), case .column(let place, _) = assignment.value else {
        return true
      }
      // An equal key may be spelled in another way, and `UPDATE OF` fires for any value.
      let column = table.columns[assignment.column]
      let mayDiffer =
        column.type.kind.equatesOtherBytes || column.type == .numeric
        || [.interval, .float4, .float8, .jsonb].contains(column.type.kind)
        || [.array, .record, .range].contains(column.type.representation)
      let isWatched = table.triggers.contains { $0.columns.contains(column.id) }
      if mayDiffer || isWatched { return true }
      // Libraries set all columns. Rows that meet by this key have it in common already.
      let isProposed = arbiter.hasPrimaryKey && place == table.columns.count + assignment.column
      return place != assignment.column && !isProposed
    }
    let partitionKey = table.regionalRule?.positions ?? context.catalog.allPartitionKeyPositions(of: table)
    if !bound.contains(where: { partitionKey.contains($0.column) }) {
      bound.removeAll { $0.column == table.partitionPosition }
    }
    binder.clause = "WHERE"
    let filter = try syntax.filter.map { condition throws(SQLError) in try binder.bindCondition(condition) }
    absorb(binder)
    return (.update(bound, filter: filter), arbiter)
  }

  /// The keys that a conflict target means: all that are over just the named columns and expressions, as in PostgreSQL.
  private mutating func arbiter(
    of syntax: OnConflictSyntax, _ table: TableDescriptor, _ scope: Scope
  ) throws(SQLError) -> ConflictArbiter {
    let indexes = table.indexes.filter {
      ($0.isUnique || $0.isExclusion) && context.catalog.isDefined($0, of: table.id)
    }
    if let name = syntax.constraint {
      let held = writtenPartition.flatMap { object in
        context.catalog.parts(ofPartition: object).first { $0.part.name == name && $0.part.state != .missing }
      }
      let source = held?.part.source ?? name
      if table.hasUserKey, source == table.primaryKey.constraintName {
        for position in table.userKeyPositions { context.authorize(reading: scope.columns[position]) }
        return ConflictArbiter(hasPrimaryKey: true, indexes: [], isNamed: true)
      }
      let named = indexes.first { index in
        index.name == source
          && (held.map { $0.part.role != .index } ?? (index.isConstraint && table.scope(of: index) == nil))
      }
      guard let index = named else {
        throw SQLError(
          .undefinedObject, "constraint \"\(name)\" for table \"\(table.name)\" does not exist", at: nil)
      }
      guard syntax.assignments == nil || index.isUnique else {
        throw SQLError(.wrongObjectType, "ON CONFLICT DO UPDATE not supported with exclusion constraints")
      }
      for position in index.userKeys(of: table).compactMap(\.column) {
        context.authorize(reading: scope.columns[position])
      }
      return ConflictArbiter(hasPrimaryKey: false, indexes: [index], isNamed: true)
    }
    guard let elements = syntax.elements else {
      guard syntax.assignments == nil else {
        throw SQLError(
          .syntaxError, "ON CONFLICT DO UPDATE requires inference specification or constraint name",
          hint: "For example, ON CONFLICT (column_name).", at: syntax.location)
      }
      return ConflictArbiter(hasPrimaryKey: table.hasUserKey, indexes: indexes, isNamed: false)
    }

    var binder = self.binder(Scopes([scope]), clause: "ON CONFLICT")
    binder.rowsAreMany = true
    var keys: [Expression] = []
    for element in elements { keys.append(try binder.bind(element)) }
    var condition = try syntax.predicate.map { condition throws(SQLError) in try binder.bindCondition(condition) }
    absorb(binder)
    let written = condition
    if let writtenPartition {
      let own = PartitionScope(of: writtenPartition, in: context.catalog).condition(on: table)
      condition = Expression.conjunction((condition?.conjuncts ?? []) + [own])
    }
    func isMeant(_ others: [Expression]) -> Bool {
      others.allSatisfy { other in keys.contains { $0.isEquivalent(to: other) } }
        && keys.allSatisfy { key in others.contains { $0.isEquivalent(to: key) } }
    }
    func inferred(by meaning: (IndexKey) -> Expression = { $0.expression.withoutRecord }) -> ConflictArbiter {
      ConflictArbiter(
        hasPrimaryKey: table.hasUserKey && isMeant(table.userKeyPositions.map { .column($0, table.columns[$0].type) }),
        indexes: indexes.filter {
          $0.isUnique && isMeant($0.userKeys(of: table).map(meaning))
            && table.index($0, hasRowsOf: condition?.conjuncts ?? [])
        },
        isNamed: true)
    }
    var arbiter = inferred()
    if !arbiter.hasPrimaryKey, arbiter.indexes.isEmpty, let syntax = syntax.predicate, let written {
      let spellings = binder.otherSpellings(of: syntax, boundAs: written, for: indexes, on: table)
      condition = Expression.conjunction((condition?.conjuncts ?? []) + spellings)
      arbiter = inferred()
    }
    if !arbiter.hasPrimaryKey, arbiter.indexes.isEmpty, indexes.contains(where: { !$0.recordedFunctions.isEmpty }) {
      // An index has the bodies of functions as they were bound for it, perhaps in another collation than its SQL gets today.
      let own = try Scope(table: table, alias: nil, at: nil)
      keys = zip(elements, keys).map { context.indexKey($0, over: scope) ?? $1 }
      arbiter = inferred { key in
        var stored = context.rebinding(key.expression)
        stored.isStored = true
        let syntax = key.expression.recordedFunctions.isEmpty ? nil : try? context.syntax(of: key.sql)
        return syntax.flatMap { stored.indexKey($0, over: own) } ?? key.expression.withoutRecord
      }
    }
    if !arbiter.hasPrimaryKey, arbiter.indexes.isEmpty {
      // An index from before cluster version 12 may be meant.
      (keys, condition) = (keys.map(\.changingAllLetters), condition?.changingAllLetters)
      arbiter = inferred()
    }
    // A dump creates functions before keys.
    guard arbiter.hasPrimaryKey || !arbiter.indexes.isEmpty || context.isForDefinition else {
      throw SQLError(
        .invalidColumnReference,
        "there is no unique or exclusion constraint matching the ON CONFLICT specification", at: nil)
    }
    return arbiter
  }
}

extension BindingContext {
  /// An expression as a new index would have it; nil where none can.
  fileprivate func indexKey(_ syntax: ExpressionSyntax, over scope: Scope) -> Expression? {
    var context = self
    context.names = nil
    context.calledFunctions = CalledFunctions()
    var binder = ExpressionBinder(
      context: context, scopes: Scopes([scope]), parameters: ParameterTypes(count: 0, given: []))
    return try? binder.bind(syntax)
  }
}

extension ExpressionBinder {
  /// Conditions that follow from that of `ON CONFLICT`, and are spelled otherwise. The catalog shows a predicate in another form than
  /// it was written in, such as `a = 1 OR a = b` for `a IN (1, b)`. An index that was restored from a dump has that form, and so has a
  /// statement that an ORM has made from the catalog.
  fileprivate func otherSpellings(
    of syntax: ExpressionSyntax, boundAs condition: Expression, for indexes: [IndexDescriptor],
    on table: TableDescriptor
  ) -> [Expression] {
    func parts(_ sql: String) -> [Expression]? {
      try? rebound(context.syntax(of: sql), noting: nil, isStored: true).conjuncts
    }
    let deparser = Deparser(columns: table.columns.map(\.name))
    var spellings = parts(storedText(of: syntax, boundAs: condition, by: deparser)) ?? []
    for index in indexes where index.isUnique {
      // Binding another column would ask for the privilege to read it.
      guard let predicate = table.ownPredicate(of: index),
        predicate.expression.columnsUsed.isSubset(of: condition.columnsUsed),
        parts(predicate.sql)?.allSatisfy(condition.conjuncts.imply) == true
      else { continue }
      spellings += table.predicateParts(of: index)
    }
    return spellings
  }
}
