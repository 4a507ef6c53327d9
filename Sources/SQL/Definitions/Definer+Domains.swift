import Executor
import Expressions
import Keys
import Operations
import Schema
import Syntax
import Values

/// `CREATE DOMAIN` and `ALTER DOMAIN`.
extension Definer {
  package func createDomain(_ given: CreateDomainSyntax) async throws(SQLError) {
    var syntax = given
    try await session.placeTemporary(&syntax.name)
    let changes = try schemaChanges("CREATE DOMAIN")
    let context = bindingContext()
    do throws(SQLError) {
      let schema = try schema(ofNewType: syntax.name)
      let domain = try DomainBuilder(context: context, name: syntax.name.name).build(syntax)
      try await changes.change(.createObject(TableDescriptor(.domain(domain), schema: schema, name: syntax.name.name)))
    } catch { throw error.located(in: sourceText) }
  }

  package func alterDomain(
    _ name: RelationSyntax, _ change: DomainChangeSyntax
  ) async throws(SQLError) {
    let changes = try schemaChanges("ALTER DOMAIN", isOneStep: false)
    guard let found = try await target(name, .domain, ifExists: false)?.value, var domain = found.domain else { return }
    let builder = DomainBuilder(context: bindingContext(), name: found.name)
    func place(of constraint: String) throws(SQLError) -> Int {
      if let place = domain.checks.firstIndex(where: { $0.name == constraint }) { return place }
      throw SQLError(
        .undefinedObject, "constraint \"\(constraint)\" of domain \"\(found.name)\" does not exist")
    }
    /// What the values that are there have to keep from now on.
    var added: ColumnDomain.Rule?
    do throws(SQLError) {
      switch change {
      case .setDefault(let value):
        domain.defaultValue = try value.flatMap { value throws(SQLError) in
          try builder.value(value, of: domain.type)
        }
      case .setNotNull(let isNotNull):
        if isNotNull, !domain.isNotNull { added = ColumnDomain.Rule(domain: found.id, check: nil) }
        domain.isNotNull = isNotNull
      case .addConstraint(let constraint):
        guard case .check(let condition) = constraint.kind else {
          throw .unsupported("this constraint of a domain", at: constraint.location)
        }
        var check = try builder.check(constraint, condition, of: domain)
        check.isValidated = !constraint.skipsValidation
        domain.checks.append(check)
        if !constraint.skipsValidation { added = ColumnDomain.Rule(domain: found.id, check: check) }
      case .dropConstraint(DerivedName.of(found.name, [], "not_null"), _)
      where domain.isNotNull && facts.dialect >= .postgres18:
        domain.isNotNull = false
      case .dropConstraint(let constraint, let ifExists):
        if ifExists, !domain.checks.contains(where: { $0.name == constraint }) {
          return try await skip("constraint \"\(constraint)\" of domain \"\(found.name)\" does not exist")
        }
        domain.checks.remove(at: try place(of: constraint))
      case .validateConstraint(let constraint):
        let place = try place(of: constraint)
        domain.checks[place].isValidated = true
        added = ColumnDomain.Rule(domain: found.id, check: domain.checks[place])
      case .renameConstraint(let constraint, let new):
        guard !domain.checks.contains(where: { $0.name == new }) else {
          throw SQLError(.duplicateObject, "constraint \"\(new)\" for domain \(found.name) already exists")
        }
        domain.checks[try place(of: constraint)].name = new
      }
    } catch { throw error.located(in: sourceText) }
    switch change {
    case .setDefault:
      try await keepDefaults(over: found.id, changes)
      if domain.base.flatMap(changes.catalog.columnDomain)?.defaultValue != nil {
        domain.defaultValue = domain.defaultValue ?? .null(of: domain.type)
      }
    case .setNotNull, .addConstraint, .dropConstraint: try requireNoStoredCast(to: found.id, changes.catalog)
    case .validateConstraint, .renameConstraint: break
    }
    let changed = domain
    try await changes.redefine(found.id) { object in
      object.domain = changed
      if case .dropConstraint(let name, _) = change { object.comments[.constraint(name)] = nil }
      if case .renameConstraint(let name, let new) = change { object.renameParts(ofConstraint: name, to: new) }
    }
    try await spread(found.id, added, changes)
  }

  /// A domain keeps the default that its base had when it was created. Until the base gets another one, it has no copy of it.
  private func keepDefaults(over base: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let catalog = changes.catalog
    for object in catalog.sortedObjects {
      guard let domain = object.domain, let type = domain.base, type.id == base, domain.defaultValue == nil else {
        continue
      }
      let kept = catalog.columnDomain(type)?.defaultValue ?? .null(of: domain.type)
      try await changes.redefine(object.id) { $0.domain?.defaultValue = kept }
    }
  }

  /// A cast in a stored expression has a copy of the domain's rules.
  private func requireNoStoredCast(to domain: TableID, _ catalog: CatalogSnapshot) throws(SQLError) {
    if let object = catalog.firstCast(to: domain) {
      throw .unsupported(
        "other constraints for a domain that the definition of \(object.shownKind) casts to",
        hint: "Drop the default, check, index or generated column first, and add it again afterwards.")
    }
  }

  /// Gives the columns of a domain, and of those over it, its rules as they are now.
  func spread(
    _ domain: TableID, _ added: ColumnDomain.Rule?, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let catalog = changes.catalog
    var changed: [(table: TableID, columns: [UInt16])] = []
    for table in catalog.sortedObjects where table.isTable || table.isComposite {
      let ids = table.columns.filter { column in
        column.domain.map { catalog.isDomain($0.id, over: domain) } ?? false
      }.map(\.id)
      if ids.isEmpty { continue }
      if added != nil { try requireNoStoredRows(of: table) }
      if table.isTable { changed.append((table.id, ids)) }
      try await changes.redefine(table.id) { table in
        for id in ids {
          guard let position = table.position(ofColumn: id), let own = table.columns[position].domain else { continue }
          table.columns[position].domain = catalog.columnDomain(own.type)
        }
      }
    }
    // No transaction writes to any of them any more: one snapshot has all of their rows.
    guard let added else { return }
    for (table, ids) in changed {
      guard let current = changes.catalog.tables[table] else { continue }
      for id in ids {
        guard let position = current.position(ofColumn: id) else { continue }
        for rule in current.columns[position].domain?.rules ?? []
        where rule.domain == added.domain && rule.check?.name == added.check?.name {
          try await requireAll(current, position, keep: rule, changes)
        }
      }
    }
  }

  /// - Throws: 23502 or 23514 where a stored value breaks the rule.
  func requireAll(
    _ table: TableDescriptor, _ position: Int, keep rule: ColumnDomain.Rule, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let column = table.columns[position]
    let value = Expression.column(position, column.type)
    var executor = executor
    executor.transaction = changes.transaction
    let isTestedHere = rule.isForElements || rule.conditionForSession != nil
    var suspect = isTestedHere ? nil : rule.violation(by: value).foldConstants(executor.evaluation)
    if suspect?.needsCatalog == true { suspect = nil }
    let rows = try await changes.read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
        pipeline: RowPipeline(filter: suspect, output: .rows(projection: [value], limit: nil)), isOrdered: false))
    var isBroken = false
    while !isBroken, let batch = try await rows.next() {
      for row in batch where try await executor.isBroken(rule, by: row[0]) { isBroken = true }
    }
    guard isBroken else { return }
    let what = rule.check == nil ? "null values" : "values that violate the new constraint"
    var error = SQLError(
      rule.check == nil ? .notNullViolation : .checkViolation,
      "column \"\(column.name)\" of table \"\(table.name)\" contains \(what)")
    (error.schema, error.table, error.column) = (table.schema, table.name, column.name)
    throw error
  }
}

extension CatalogSnapshot {
  /// An object with a stored expression that casts to a domain.
  func firstCast(to domain: TableID) -> TableDescriptor? {
    sortedObjects.first { $0.recordedObjects.contains { isDomain($0, over: domain) } }
  }

  /// Whether one domain is another, or over it.
  fileprivate func isDomain(_ id: TableID, over other: TableID) -> Bool {
    id == other || (tables[id]?.domain?.base.map { isDomain($0.id, over: other) } ?? false)
  }
}

extension DefaultValue {
  /// Overrides the default of a domain's base.
  fileprivate static func null(of type: SQLType) -> DefaultValue { .expression(.constant(.null, type), sql: "NULL") }
}

extension TableDescriptor {
  /// The functions and domains that its stored expressions have recorded.
  fileprivate var recordedObjects: [TableID] {
    let values = columns.map(\.defaultValue) + (partition?.ownDefaults.map(\.value) ?? []) + [domain?.defaultValue]
    var all = (domain?.checks ?? checks).flatMap(\.expression.recordedFunctions) + indexes.flatMap(\.recordedFunctions)
    for case .expression(let value, _)? in values { all += value.recordedFunctions }
    for case .generated(let value, _)? in values { all += value.recordedFunctions }
    return all
  }
}
