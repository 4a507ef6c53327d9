import Binder
import CatalogChanges
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// What the statements about text search objects, operators, casts, publications, subscriptions, statistics objects and event triggers
/// have in common.
extension Definer {
  func define(_ syntax: AuxiliarySyntax) async throws(SQLError) {
    switch syntax {
    case .create(let name, let attributes):
      let changes = try schemaChanges(syntax.command)
      let (schema, plain) = (try targetSchema(of: name.names), name.names.last ?? "")
      let own =
        switch name.kind {
        case .configuration: try configuration(named: plain, attributes)
        case .dictionary: try dictionary(named: plain, attributes)
        default: try self.operator(named: plain, attributes)
        }
      try requireFree(own, in: schema)
      try await changes.change(.createObject(TableDescriptor(own, schema: schema)))
    case .createCast(let name, let function, let context):
      let changes = try schemaChanges(syntax.command)
      let own = try cast(between: try operandTypes(name.types), by: function, context)
      try requireFree(own, in: "pg_catalog")
      try await changes.change(.createObject(TableDescriptor(own, schema: "pg_catalog")))
    case .createStatistics(let syntax): try await create(syntax)
    case .createEventTrigger(let syntax): try await create(syntax)
    case .change(let name, let change):
      guard let object = try await auxiliary(name, ifExists: false) else { return }
      _ = try authorize(changing: object)
      try await apply(change, to: object, by: syntax.command)
    case .drop(let names, let ifExists, let cascade):
      try session.requireWritable(syntax.command)
      var dropped: [Authorized<TableID>] = []
      for name in names {
        guard let object = try await auxiliary(name, ifExists: ifExists) else { continue }
        _ = try authorize(changing: object)
        dropped.append(try authorize(dropping: object))
      }
      try await drop(dropped, cascade: cascade, by: syntax.command)
    }
  }

  func targetSchema(of names: [String]) throws(SQLError) -> String {
    let name = RelationSyntax(schema: names.dropLast().last, name: names.last ?? "")
    if bindingContext().isTemporary(new: name) { throw .unsupported("such an object in pg_temp") }
    let schema = try TableBuilder.targetSchema(name, bindingContext())
    try requireCreation(in: schema)
    return schema
  }

  private func requireFree(_ own: Auxiliary, in schema: String) throws(SQLError) {
    let name = own.objectName.utf8
    guard catalog.auxiliaries.contains(where: { $0.schema == schema && $0.own.objectName.utf8.elementsEqual(name) })
    else { return }
    // Migrations catch these codes of PostgreSQL.
    throw SQLError(
      own.kind == .operator
        ? "42723" : own.kind == .cast || own.kind == .statistics ? .duplicateObject : .uniqueViolation,
      "\(own.kind.rawValue) \(own.shownName) already exists")
  }

  /// Nil, after a notice, for a missing object that the statement may skip.
  ///
  /// It may skip any statistics object: earlier releases accepted `CREATE STATISTICS` and kept nothing, and an application's later
  /// migrations still name these objects.
  private func auxiliary(_ name: AuxiliarySyntax.Name, ifExists: Bool) async throws(SQLError) -> TableDescriptor? {
    do throws(SQLError) { return try auxiliary(name) } catch {
      guard ifExists || name.kind == .statistics, error.state == .undefinedObject || error.state == .undefinedFunction
      else { throw error }
      try await skip(error.message)
      return nil
    }
  }

  /// - Throws: 42704 or 42883 where there is none, 42501 for a built-in one.
  private func auxiliary(_ name: AuxiliarySyntax.Name) throws(SQLError) -> TableDescriptor {
    if name.kind == .publication { return try publication(named: name.names.last ?? "") }
    if name.kind == .subscription { return try subscription(named: name.names.last ?? "") }
    if name.kind == .eventTrigger { return try eventTrigger(named: name.names.last ?? "") }
    let context = bindingContext()
    try context.requireUsage(ofSchema: name.names.dropLast().last)
    if name.kind == .statistics {
      if let object = context.searchObject(.statistics, named: name.names) { return object }
      throw SQLError(.undefinedObject, "statistics object \"\(name.names.joined(separator: "."))\" does not exist")
    }
    if name.kind == .configuration || name.kind == .dictionary {
      guard let object = catalog.tables[try searchObject(name.kind, named: name.names)] else {
        throw .denied("permission denied: \"\(name.names.last ?? "")\" is a built-in \(name.kind.rawValue)")
      }
      return object
    }
    let types = try operandTypes(name.types)
    let fitting = catalog.auxiliaries.filter { _, _, own in
      let given = own.operatorDefinition?.operands ?? own.castDefinition.map { [$0.source, $0.target] }
      return own.kind == name.kind && own.name == name.names.last ?? "" && given == types
    }
    for schema in name.kind == .cast ? ["pg_catalog"] : context.searchPath.schemas(for: name.names) {
      if let object = fitting.first(where: { $0.schema == schema }).flatMap({ catalog.tables[$0.id] }) { return object }
    }
    var words = types.map(TypeCatalog.format)
    guard name.kind == .operator else {
      throw SQLError(.undefinedObject, "cast from type \(words.joined(separator: " to type ")) does not exist")
    }
    words.insert(name.names.joined(separator: "."), at: max(0, words.count - 1))
    throw SQLError(.undefinedFunction, "operator does not exist: \(words.joined(separator: " "))")
  }

  private func apply(_ change: AuxiliarySyntax.Change, to object: TableDescriptor, by command: String)
    async throws(SQLError)
  {
    guard var own = object.auxiliary else { return }
    var schema = object.schema
    switch change {
    case .owner(let role):
      try requireOwner(try self.role(role).id, ofPublication: object)
      try requireOwner(try self.role(role).id, ofSubscription: object)
      try requireOwner(try self.role(role).id, ofEventTrigger: object)
      return try await store(try await owned(object, by: role), by: command)
    case .comment(let text): return try await schemaChanges(command).redefine(object.id) { $0.comments[.whole] = text }
    case .rename(let name) where own.kind == .publication:
      try requireFree(publication: name)
      own.name = name
    case .rename(let name) where own.kind == .subscription:
      try requireFree(subscription: name)
      own.name = name
    case .rename(let name) where own.kind == .eventTrigger:
      try requireFree(eventTrigger: name)
      own.name = name
    case .firing(let firing):
      guard var trigger = object.eventTrigger else { return }
      trigger.firing = firing
      own.definition = .eventTrigger(trigger)
    case .rename(let name):
      own.name = name
      try requireCreation(in: schema)
      try requireFree(own, in: schema)
    case .move(let name):
      schema = try targetSchema(of: [name, own.name])
      if schema != object.schema { try requireFree(own, in: schema) }
    case .target(let target): own = try await changed(own, target: target)
    case .options, .map, .replace, .unmap:
      own = try await changed(own, by: change)
      try requireNoCopies(of: object)
    }
    try await schemaChanges(command).redefine(object.id) { [own, schema] in
      ($0.schema, $0.name, $0.kind) = (schema, own.objectName, .auxiliary(own))
    }
  }

  /// Stored expressions hold a copy of the definition, and stored values follow from it.
  private func requireNoCopies(of object: TableDescriptor) throws(SQLError) {
    let users = Dependents(of: [object.id], in: catalog)
    var holders: [TableDescriptor] = users.indexes + users.columns.map(\.table) + users.defaults.map(\.table)
    holders += users.checks.map(\.table) + users.triggers.map(\.table)
    guard let holder = holders.first else { return }
    throw .unsupported(
      "a change of \(object.shownKind), which the definition of \(holder.shownKind) uses,",
      hint: "Drop the index, generated column, default or check first, and add it again afterwards.")
  }
}

extension [AuxiliarySyntax.Attribute] {
  subscript(name: String) -> AuxiliarySyntax.Attribute? { last { $0.name == name } }

  /// - Throws: 42601 for an attribute of another name.
  func requireOnly(_ names: Set<String>, as what: String) throws(SQLError) {
    guard let other = first(where: { !names.contains($0.name) }) else { return }
    throw SQLError(.syntaxError, "\(what) \"\(other.name)\" not recognized")
  }
}
