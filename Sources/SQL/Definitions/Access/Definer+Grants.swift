import Binder
import Keys
import Schema
import SessionState
import Syntax
import Values

/// `GRANT`, `REVOKE` and `ALTER DEFAULT PRIVILEGES`.
extension Definer {
  /// The objects that the statement changes.
  func objects(after change: PrivilegesSyntax, on targets: [AccessTargetSyntax]) async throws(SQLError)
    -> [TableDescriptor]
  {
    var (objects, hasBuiltIn): ([TableDescriptor], Bool) = ([], false)
    for target in targets {
      guard let object = try await object(target) else {
        hasBuiltIn = true
        try requireHeldByAll(change, target)
        continue
      }
      if case .members(_, let routines) = target {
        try bindingContext().requireUsage(ofSchema: object.name)
        objects += catalog.objects(in: object.name).filter { member in
          !member.isIndex && member.accessClass == change.objects
            && (routines == .routine || member.function?.traits.isProcedure == (routines == .procedure))
        }
      } else {
        objects.append(object)
      }
    }
    let grantees = try grantees(of: change)
    let (whole, columns) = try change.privileges(in: facts.dialect)
    if hasBuiltIn { try rights.requireSuperuser(to: "grant privileges on built-in objects") }
    var changed: [TableDescriptor] = []
    var seen: Set<TableName> = []
    for var object in objects where seen.insert(TableName(schema: object.schema, name: object.name)).inserted {
      if change.objects == .sequence, object.sequence == nil {
        throw SQLError(.wrongObjectType, "\"\(object.name)\" is not a sequence")
      }
      let before = object.access
      if let whole { try await apply(change, whole, for: grantees, to: &object) }
      for (name, privileges) in columns {
        guard let column = catalog.shape(of: object).column(named: name), !column.isHidden else {
          throw SQLError(.undefinedColumn, "column \"\(name)\" of relation \"\(object.name)\" does not exist")
        }
        try await apply(change, privileges, column: column, for: grantees, to: &object)
      }
      if object.access != before { changed.append(object) }
    }
    return changed
  }

  /// Built-in objects keep no grants. A statement may only give what all roles have already.
  private func requireHeldByAll(_ change: PrivilegesSyntax, _ target: AccessTargetSyntax) throws(SQLError) {
    var isHeld = change.isGrant && !change.isOption
    if case .relation(let relation) = target {
      let anyone = rights.of(.everyone)
      isHeld =
        isHeld && ["pg_catalog", "sys"].allSatisfy { anyone.allowsReading(systemRelation: relation.name, in: $0) }
    }
    let held: Privileges = [.select, .usage, .execute]
    let (whole, columns) = try change.privileges(in: facts.dialect)
    guard isHeld, held.isSuperset(of: columns.reduce(whole ?? []) { $0.union($1.privileges) }) else {
      throw .unsupported(
        "changing the privileges on a built-in object",
        hint: "All roles may use it, but for what needs a superuser or pg_monitor. Grant a view or function over it.")
    }
  }

  func grantees(of change: PrivilegesSyntax) throws(SQLError) -> [RoleID] {
    if let grantor = change.grantor, try role(grantor).id != settings.role {
      throw SQLError(.featureNotSupported, "grantor must be current user")
    }
    return try change.grantees.map { syntax throws(SQLError) in
      if case .everyone = syntax { .everyone } else { try role(syntax).id }
    }
  }

  private func apply(
    _ change: PrivilegesSyntax, _ named: Privileges, column: ColumnDescriptor? = nil, for grantees: [RoleID],
    to object: inout TableDescriptor
  ) async throws(SQLError) {
    let isAll = change.items.allSatisfy { $0.name == nil }
    let valid = column == nil ? object.accessClass.nameable : .ofColumns
    let name = shown(object).function?.name ?? shown(object).name
    if !isAll, !valid.isSuperset(of: named) {
      guard object.sequence != nil else {
        throw SQLError("0LP01", "invalid privilege type \(named.subtracting(valid).names[0]) for table")
      }
      let text = "sequence \"\(name)\" only supports USAGE, SELECT, and UPDATE privileges"
      try await notice(SQLError("0LP01", text), .warning)
    }
    let wanted = isAll ? valid.subtracting(change.beyondAll(in: facts.dialect)) : named.intersection(valid)
    let (grantor, options) = grantor(of: wanted, on: object, column: column?.id)
    let subject = column.map { "column \"\($0.name)\" of relation \"\(name)\"" }
    if options.isEmpty, rights.privileges(on: object, column: column?.id).isDisjoint(with: valid), !rights.owns(object)
    {
      // PostgreSQL calls each relation but a sequence a table here.
      let kind = object.accessClass == .table ? "table" : object.kindName
      throw .denied("permission denied for \(subject ?? "\(kind) \(name)")")
    }
    if options.isEmpty || options != wanted && !isAll {
      let (state, verb): (SQLState, String) = change.isGrant ? ("01007", "were granted") : ("01006", "could be revoked")
      let text = "\(options.isEmpty ? "no" : "not all") privileges \(verb) for \(subject ?? "\"\(name)\"")"
      try await notice(SQLError(state, text), .warning)
    }
    var access = object.access
    let edit = GrantEdit(change: change, grantees: grantees, grantor: grantor, owner: access.owner, rights: rights)
    if let column {
      access.columns[column.id] = try edit.applied(options, to: access.columns[column.id] ?? [])
    } else {
      access.grants = try edit.applied(options, to: object.grants)
      // What a table loses, its columns lose, too.
      for (id, grants) in access.columns where !change.isGrant {
        let own = self.grantor(of: wanted.intersection(.ofColumns), on: object, column: id)
        var edit = edit
        edit.grantor = own.role
        access.columns[id] = try edit.applied(own.options, to: grants)
      }
    }
    access.columns = access.columns.filter { !$0.value.isEmpty }
    object.access = access
  }

  /// The role in whose name the privileges are granted, and those of them that it may grant: the owner where that is possible,
  /// else the role with the most grant options among those that the current role inherits from.
  private func grantor(of wanted: Privileges, on object: TableDescriptor, column: UInt16?) -> (
    role: RoleID, options: Privileges
  ) {
    grantor(
      of: wanted, by: object.grants + (column.flatMap { object.access.columns[$0] } ?? []), owner: object.access.owner)
  }

  func grantor(of wanted: Privileges, by grants: [Grant], owner: RoleID) -> (role: RoleID, options: Privileges) {
    let rights = rights
    if rights.isSuperuser || rights.role == owner { return (owner, wanted) }
    var best = (role: rights.role, options: Privileges())
    for role in rights.inherited {
      let own = grants.filter { $0.grantee == role }.reduce(Privileges()) { $0.union($1.options) }
      let options = role == owner ? wanted : wanted.intersection(own)
      if options.rawValue.nonzeroBitCount > best.options.rawValue.nonzeroBitCount { best = (role, options) }
    }
    return best
  }

  // MARK: Default privileges

  /// The record of the database, with the change.
  func database(after change: PrivilegesSyntax, creators: [RoleSyntax], schemas names: [String]) throws(SQLError)
    -> TableDescriptor
  {
    let grantees = try grantees(of: change)
    let (whole, columns) = try change.privileges(in: facts.dialect)
    guard columns.isEmpty, let whole else { throw SQLError("0LP01", "default privileges cannot be set for columns") }
    if change.items.contains(where: { $0.name != nil }), !change.objects.nameable.isSuperset(of: whole) {
      throw SQLError(
        "0LP01", "invalid privilege type \(whole.subtracting(change.objects.nameable).names[0]) for relation")
    }
    let schemas: [TableID?] = try names.map { name throws(SQLError) in
      guard let schema = catalog.schema(named: name) else {
        throw SQLError("3F000", "schema \"\(name)\" does not exist")
      }
      return schema.id
    }
    if change.objects == .schema, !schemas.isEmpty {
      throw SQLError("0LP01", "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS")
    }
    var database = facts.databaseObject(in: catalog)
    var all = catalog.defaultGrants(of: database)
    for syntax in creators.isEmpty ? [.current] : creators {
      let creator = try role(syntax)
      if !rights.hasPrivileges(of: creator.id) { try requireMembership(of: creator) }
      let edit = GrantEdit(change: change, grantees: grantees, grantor: creator.id, owner: creator.id, rights: rights)
      for schema in schemas.isEmpty ? [nil] : schemas {
        let standard = schema == nil ? change.objects.standardGrants(owner: creator.id) : []
        let place = all.firstIndex { $0.creator == creator.id && $0.schema == schema && $0.objects == change.objects }
        let old = place.map { all.remove(at: $0).grants } ?? standard
        let grants = try edit.applied(whole.intersection(change.objects.nameable), to: old).sorted {
          $0.grantee < $1.grantee
        }
        if grants == standard { continue }
        all.insert(
          .init(creator: creator.id, schema: schema, objects: change.objects, grants: grants), at: place ?? all.count)
      }
    }
    database.database?.defaults = all
    return database
  }
}

/// What one GRANT or REVOKE does to a list of grants.
struct GrantEdit {
  var change: PrivilegesSyntax
  var grantees: [RoleID]
  var grantor: RoleID
  var owner: RoleID
  var rights: Rights

  func applied(_ privileges: Privileges, to old: [Grant]) throws(SQLError) -> [Grant] {
    var grants = old
    for grantee in grantees {
      let options = change.isOption ? privileges : []
      guard change.isGrant else {
        let taken = Grant(change.isOption ? [] : privileges, options: options, to: grantee, by: grantor)
        try grants.remove(taken, cascade: change.cascade) { rights.options(of: $0, in: $1, owner: owner) }
        continue
      }
      if change.isOption {
        guard grantee != .everyone else { throw SQLError("0LP01", "grant options can only be granted to roles") }
        try requireNoCircle(privileges, to: grantee, in: grants)
      }
      grants.add(Grant(privileges, options: options, to: grantee, by: grantor))
    }
    return grants
  }

  /// The grantor must have its options otherwise than through the grantee.
  private func requireNoCircle(_ privileges: Privileges, to grantee: RoleID, in grants: [Grant]) throws(SQLError) {
    var left = grants
    for grant in grants where grant.grantee == grantee && !grant.options.isEmpty {
      try left.remove(grant, cascade: true) { rights.options(of: $0, in: $1, owner: owner) }
    }
    let lost = rights.options(of: grantor, in: grants, owner: owner).subtracting(
      rights.options(of: grantor, in: left, owner: owner))
    guard lost.isDisjoint(with: privileges) else {
      throw SQLError("0LP01", "grant options cannot be granted back to your own grantor")
    }
  }
}

extension Rights {
  /// The grant options that another role has by a list.
  func options(of role: RoleID, in grants: [Grant], owner: RoleID) -> Privileges {
    let other = of(role)
    return other.hasPrivileges(of: owner) ? Privileges(rawValue: .max) : other.options(in: grants)
  }
}

extension PrivilegesSyntax {
  /// What `ALL` leaves out.
  fileprivate func beyondAll(in dialect: Dialect) -> Privileges { isGrant && dialect < .postgres18 ? .maintain : [] }

  /// Those on the whole object, nil where it names columns alone; and those on columns.
  func privileges(in dialect: Dialect) throws(SQLError) -> (
    Privileges?, [(name: String, privileges: Privileges)]
  ) {
    var whole: Privileges?
    var columns: [(name: String, privileges: Privileges)] = []
    for item in items {
      guard item.columns.isEmpty || objects == .table else {
        throw SQLError("0LP01", "column privileges are only valid for relations")
      }
      // ON TABLE may name a sequence.
      let valid = !item.columns.isEmpty ? .ofColumns : objects.nameable.union(objects == .table ? .usage : [])
      var privileges = valid.subtracting(beyondAll(in: dialect))
      if let name = item.name {
        guard let named = Privileges(named: name) else {
          throw SQLError(.syntaxError, "unrecognized privilege type \"\(name)\"")
        }
        guard valid.contains(named) else {
          let kind =
            !item.columns.isEmpty
            ? "column" : objects == .table ? "relation" : objects == .largeObject ? "large object" : "\(objects)"
          throw SQLError("0LP01", "invalid privilege type \(named == .temporary ? "TEMP" : named.names[0]) for \(kind)")
        }
        privileges = named
      }
      if item.columns.isEmpty { whole = privileges.union(whole ?? []) }
      for name in item.columns {
        if let place = columns.firstIndex(where: { $0.name.utf8.elementsEqual(name.utf8) }) {
          columns[place].privileges.formUnion(privileges)
        } else {
          columns.append((name, privileges))
        }
      }
    }
    return (whole, columns)
  }
}
