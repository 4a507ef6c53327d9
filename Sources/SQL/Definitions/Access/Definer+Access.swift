import Binder
import CatalogChanges
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Statements about roles, owners and privileges: each computes the descriptors that it changes, and stores them together.
extension Definer {
  package var rights: Rights { facts.rights(of: settings.role, in: catalog) }

  func change(_ syntax: AccessSyntax) async throws(SQLError) {
    let command = syntax.command
    try session.requireWritable(command)
    switch syntax {
    case .createRole(let name, let options, let memberships):
      try await createRole(name, options, memberships: memberships)
    case .alterRole(let role, let options): try await store([try await altered(role, options)], by: command)
    case .renameRole(let name, let new): try await store([try renamed(role: name, to: new)], by: command)
    case .dropRoles(let roles, let ifExists): try await dropRoles(roles, ifExists: ifExists)
    case .membership(let change, _):
      try await store(try await MembershipChange(change, by: self).members(), by: command)
    case .setting(let role, let database, let setting):
      let holder = try holder(of: setting, role: role, database: database)
      if let database { try await DialectChange(of: database, by: self).check(holder) }
      try await store([holder], by: command)
    case .alterDatabase(let name, let options): try await store([try altered(database: name, options)], by: command)
    case .renameDatabase(let name, let new): try await renameDatabase(name, to: new)
    case .comment(let name, let isOfRole, let text): try await comment(onShared: name, isOfRole: isOfRole, text)
    case .largeObjectComment(let id, let text): try await LargeObjectDefiner(definer: self).comment(on: id, text)
    case .privileges(let change, let targets) where change.objects == .largeObject:
      for case .largeObject(let id) in targets { try await LargeObjectDefiner(definer: self).apply(change, to: id) }
    case .changeOwner(.largeObject(let id), let role, _):
      try await LargeObjectDefiner(definer: self).changeOwner(of: id, to: role)
    case .privileges(let change, let targets):
      try await store(try await objects(after: change, on: targets), by: command)
    case .defaultPrivileges(let change, let creators, let schemas):
      try await store([try database(after: change, creators: creators, schemas: schemas)], by: command)
    case .changeOwner(let target, let role, _):
      guard let object = try await object(target) else { throw .unsupported("another owner for a built-in object") }
      try await store(try await owned(object, by: role), by: command)
    case .reassignOwned(let roles, let new):
      let objects = try reassigned(from: roles, to: new)
      try await LargeObjectDefiner(definer: self).reassign(from: roles, to: new)
      try await store(objects, by: command)
    case .dropOwned(let roles, let cascade): try await dropOwned(by: roles, cascade: cascade)
    }
  }

  /// Stores the access of objects, and shared objects whole.
  /// - Parameter changes: of a statement that has further steps.
  func store(_ given: [TableDescriptor], by command: String, in changes: SchemaChanges? = nil) async throws(SQLError) {
    let objects = try markingFormerRolesOfBearers(given).map { object throws(SQLError) in
      try authorize(storingAccessOf: object).value
    }
    if objects.isEmpty { return }
    let isAccessAlone = !objects.contains(where: \.isShared)
    let changes =
      if let changes { changes } else { try schemaChanges(command, isOneStep: isAccessAlone || objects.count == 1) }
    if isAccessAlone, changes.transaction == nil {
      try await changes.change(.setAccess(Dictionary(objects.map { ($0.id, $0.access) }) { _, last in last }))
      return
    }
    for object in objects {
      if object.isShared, changes.catalog.tables[object.id] == nil {
        try await changes.change(.createObject(object))
        continue
      }
      try await changes.redefine(object.id) { stored in
        stored.access = object.access
        if object.isShared { (stored.name, stored.kind, stored.comments) = (object.name, object.kind, object.comments) }
      }
    }
  }

  // MARK: Names

  /// - Throws: 42704 where there is no such role. `PUBLIC` is none.
  func role(_ syntax: RoleSyntax) throws(SQLError) -> TableDescriptor {
    let id: RoleID =
      switch syntax {
      case .named(let name): try facts.role(named: name, in: catalog)
      case .current: settings.role
      case .session: settings.sessionRole
      case .everyone: throw SQLError(.undefinedObject, "role \"public\" does not exist")
      }
    guard let role = catalog.roleObject(id) else {
      throw SQLError(.undefinedObject, "role \(id.rawValue) was concurrently dropped")
    }
    return role
  }

  func requireMembership(of role: TableDescriptor) throws(SQLError) {
    guard !rights.maySet(role: role.id) else { return }
    throw .denied("must be \(facts.dialect < .postgres18 ? "member of role" : "able to SET ROLE") \"\(role.name)\"")
  }

  func database(named name: String) throws(SQLError) -> TableDescriptor {
    guard databaseNames.contains(where: { $0.utf8.elementsEqual(name.utf8) }) else {
      throw SQLError(.invalidCatalogName, "database \"\(name)\" does not exist")
    }
    return facts.databaseObject(name, in: catalog)
  }

  /// Nil for a built-in object, which has no record.
  func object(_ target: AccessTargetSyntax) async throws(SQLError) -> TableDescriptor? {
    let context = bindingContext()
    switch target {
    case .relation(let relation):
      try context.requireUsage(ofSchema: relation.schema)
      if let found = context.object(relation), found.isIndex {
        throw SQLError(.wrongObjectType, "\"\(found.name)\" is an index")
      }
      return switch try context.relation(relation) {
      case .table(let object), .query(let object, _): catalog.tables[object.id]
      case .view: nil
      }
    case .function(let name):
      try context.requireUsage(ofSchema: name.name.schema)
      let isBuiltIn =
        name.name.schema ?? "pg_catalog" == "pg_catalog" && !FunctionCatalog.functions(named: name.name.name).isEmpty
      return isBuiltIn ? try? function(name) : try function(name)
    case .type(.collation, let name): return try await collationOrExtension(name, .collation, ifExists: false)
    case .type(let type, let name):
      try context.requireUsage(ofSchema: name.schema)
      return try await object(name, type, ifExists: false)
    case .schema(let name), .members(let name, _):
      if context.virtualTables.hasSchema(name) { return nil }
      return try await object(RelationSyntax(name: name), .schema, ifExists: false)
    case .database(let name): return try database(named: name)
    case .tablespace(let name): return catalog.tablespaceObject(try catalog.tablespaceID(named: name))
    case .largeObject: throw SQLError(.internalError, "a large object has no descriptor")
    case .language(let name):
      guard ["sql", "plpgsql"].contains(name) else {
        throw SQLError(.undefinedObject, "language \"\(name)\" does not exist")
      }
      return nil
    }
  }

  /// The object under the name that messages have for it.
  func shown(_ object: TableDescriptor) -> TableDescriptor {
    var shown = object
    shown.name = object.plainName
    if case .shared(.tablespace(let id)) = object.kind {
      shown.name = catalog.tablespaces[id]?.name ?? TablespaceDescriptor.clusterName
    } else if object.database != nil, object.name == facts.record(ofDatabase: facts.database) {
      shown.name = facts.database
    }
    return shown
  }
}

extension SQLError {
  package static func denied(_ message: String) -> SQLError { SQLError(.insufficientPrivilege, message) }
}

extension CatalogChange {
  /// The same change, by which a role owns what it creates, with its default privileges.
  func made(by rights: Rights, in catalog: CatalogSnapshot) -> CatalogChange {
    switch self {
    case .createTable(var table, let ifNotExists):
      let schema = catalog.schema(named: table.name.schema)?.id
      table.access = rights.access(ofNew: .table, in: schema)
      table.sequenceAccess = rights.access(ofNew: .sequence, in: schema)
      return .createTable(table, ifNotExists: ifNotExists)
    case .createObject(var object) where !object.isShared && object.storedAccess == nil:
      let owner = object.sequenceOwner.flatMap { catalog.tables[$0.table] }?.access.owner ?? rights.role
      object.access = rights.of(owner).access(ofNew: object.accessClass, in: catalog.schema(named: object.schema)?.id)
      return .createObject(object)
    default: return self
    }
  }
}
