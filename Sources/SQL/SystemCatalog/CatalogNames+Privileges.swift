import Binder
import Keys
import Plan
import Schema
import SessionState
import Values

/// `has_table_privilege` and its kin (PostgreSQL manual, 9.26.2).
extension CatalogNames {
  /// - Returns: NULL for an id that no object has.
  /// - Throws: for a name that no role, object or privilege has.
  func hasPrivilege(_ function: String, _ given: [Datum]) throws(SQLError) -> Datum {
    var arguments = given[...]
    guard case .text(let list)? = arguments.popLast() else { return .null }
    let column = function == "has_column_privilege" ? arguments.popLast() : nil
    guard let named = arguments.popLast() else { return .null }
    let rights = facts.rights(of: try arguments.first.map(role) ?? roles.current, in: catalog)
    if function == "pg_has_role" { return try has(role: try role(named), list, rights) }
    let kind = function.dropFirst("has_".count).dropLast("_privilege".count)
    if kind == "parameter" {
      for (word, _) in try Self.items(list.lowercased().replacing("alter system", with: "set")) where word != "set" {
        throw Self.unrecognized(word, in: list)
      }
      // No privilege on a setting can be granted.
      return .bool(rights.isSuperuser)
    }
    let isOfColumns = kind.hasSuffix("column")
    guard let object = try object(named, of: isOfColumns ? "table" : kind) else { return .null }
    let valid =
      isOfColumns ? .ofColumns : kind == "table" ? AccessClass.table.nameable : object.accessClass.privileges
    var columns: [UInt16?] = [nil]
    if let column {
      guard let id = try self.column(column, of: object) else { return .null }
      columns = [id]
    } else if isOfColumns {
      columns += catalog.shape(of: object).visibleColumns.map(\.id)
    }
    var isHeld = false
    for (word, isOption) in try Self.items(list) {
      if word == "rule", kind == "table" { continue }
      guard let wanted = Privileges(named: word), valid.contains(wanted) else {
        throw Self.unrecognized(word, in: list)
      }
      isHeld =
        isHeld || rights.isSuperuser
        || columns.contains {
          (isOption ? rights.options(on: object, column: $0) : rights.privileges(on: object, column: $0)).contains(
            wanted)
        }
    }
    return .bool(isHeld)
  }

  /// `acldefault`.
  func standardGrants(_ arguments: [Datum]) throws(SQLError) -> Datum {
    guard case .text(let letter)? = arguments.first, case .oid(let owner)? = arguments.last else { return .null }
    // Columns have no grants. Languages have those of types; foreign wrappers and servers those of their owner alone.
    let grants: [Grant]? =
      switch letter {
      case "c": []
      case "s": AccessClass.sequence.standardGrants(owner: RoleID(owner))
      case "l": AccessClass.type.standardGrants(owner: RoleID(owner))
      case "F", "S": [Grant(.usage, to: RoleID(owner), by: RoleID(owner))]
      case "L": [Grant([.select, .update], to: RoleID(owner), by: RoleID(owner))]
      default: AccessClass(rawValue: letter)?.standardGrants(owner: RoleID(owner))
      }
    guard grants != nil else { throw SQLError(.invalidParameterValue, "unrecognized objtype abbreviation: \(letter)") }
    return facts.acl(grants, in: catalog)
  }

  private func role(_ value: Datum) throws(SQLError) -> RoleID {
    if case .oid(let oid) = value { return RoleID(oid) }
    guard case .text(let name) = value, name != "public" else { return .everyone }
    return try facts.role(named: name, in: catalog)
  }

  private func has(role: RoleID, _ list: String, _ rights: Rights) throws(SQLError) -> Datum {
    var isHeld = false
    for (word, isOption) in try Self.items(list) {
      let holds: (RoleID) -> Bool =
        switch word {
        case "member": rights.isMember(of:)
        case "usage": rights.inherits(from:)
        case "set" where facts.dialect >= .postgres18: rights.maySet(role:)
        default: throw Self.unrecognized(word, in: list)
        }
      isHeld = isHeld || (isOption ? rights.isAdmin(of: role) : holds(role))
    }
    return .bool(isHeld)
  }

  // MARK: Objects

  /// A built-in object gets a descriptor with the grants that it stands for.
  private func object(_ named: Datum, of kind: Substring) throws(SQLError) -> TableDescriptor? {
    func builtIn(_ kind: ObjectKind, _ privileges: Privileges) -> TableDescriptor {
      var object = TableDescriptor(kind, schema: "pg_catalog", name: "")
      object.access = ObjectAccess(owner: .superuser, grants: [Grant(privileges, to: .everyone, by: .superuser)])
      return object
    }
    switch kind {
    case "table", "sequence":
      guard let oid = try id(of: named, as: .regclass) else { return nil }
      let found = catalog.tables[TableID(oid)]
      if kind == "sequence", found?.sequence == nil {
        throw SQLError(.wrongObjectType, "\"\(name(of: oid, as: .regclass) ?? "")\" is not a sequence")
      }
      guard let view = views.table(oid: oid) else { return found ?? builtIn(.table, []) }
      let isOpen = facts.rights(of: .everyone, in: catalog).allowsReading(systemRelation: view.name, in: view.schema)
      var object = builtIn(.table, isOpen ? .select : [])
      object.name = view.name
      object.columns = view.columns.enumerated().map {
        ColumnDescriptor(id: UInt16($0 + 1), name: $1.name, type: $1.type, isNotNull: false, defaultValue: nil)
      }
      return object
    case "schema":
      // The name stands here as it is, without quotes.
      var quoted = named
      if case .text(let name) = named { quoted = .text(Deparser.quoted(name)) }
      return try id(of: quoted, as: .regnamespace).map { catalog.tables[TableID($0)] ?? builtIn(.schema, .usage) }
    case "function":
      let any = FunctionDescriptor(
        name: "", parameters: [], result: .text, returnsSet: false, columns: [], body: "", isStrict: false,
        volatility: .volatile)
      return try id(of: named, as: .regprocedure).map {
        catalog.tables[TableID($0)] ?? builtIn(.function(any), .execute)
      }
    case "type":
      return try id(of: named, as: .regtype).map { oid in
        let id = TypeCatalog.kind(oid: oid)?.ownObject.map { TableID($0) } ?? catalog.declaredType(oid: oid)?.id
        return id.flatMap { catalog.tables[$0] }.flatMap { $0.isType ? $0 : nil } ?? builtIn(.enumeration([]), .usage)
      }
    case "database": return try database(named)
    case "server", "foreign_data_wrapper":
      guard case .text(let name) = named else { return nil }
      throw SQLError(
        .undefinedObject, "\(kind == "server" ? "server" : "foreign-data wrapper") \"\(name)\" does not exist")
    case "tablespace":
      if case .text(let name) = named {
        let id =
          name == TablespaceDescriptor.clusterName
          ? TablespaceDescriptor.clusterID : catalog.tablespace(named: name)?.id
        guard let id else { throw SQLError(.undefinedObject, "tablespace \"\(name)\" does not exist") }
        return catalog.tablespaceObject(id)
      }
      guard case .oid(let oid) = named, catalog.hasTablespace(TableID(oid)) else { return nil }
      return catalog.tablespaceObject(TableID(oid))
    default:
      if case .text(let name) = named, !["sql", "plpgsql", "c", "internal"].contains(name) {
        throw SQLError(.undefinedObject, "language \"\(name)\" does not exist")
      }
      return builtIn(.enumeration([]), .usage)
    }
  }

  private func database(_ named: Datum) throws(SQLError) -> TableDescriptor? {
    let all = databases()
    if case .oid(let oid) = named {
      return all.first { $0.oid == oid }.map { facts.databaseObject($0.name, in: catalog) }
    }
    guard case .text(let name) = named else { return nil }
    guard all.contains(where: { $0.name == name }) else {
      throw SQLError(.invalidCatalogName, "database \"\(name)\" does not exist")
    }
    return facts.databaseObject(name, in: catalog)
  }

  private func id(of object: Datum, as type: TypeKind) throws(SQLError) -> UInt32? {
    if case .text(let name) = object { return try objectID(of: name, as: type) }
    guard case .oid(let oid) = object, name(of: oid, as: type) != nil else { return nil }
    return oid
  }

  /// - Returns: nil where there is none; 0 for one that has no grants of its own.
  private func column(_ named: Datum, of object: TableDescriptor) throws(SQLError) -> UInt16? {
    let columns = catalog.shape(of: object).columns
    if case .int2(let number) = named {
      // Negative numbers are system columns. Indexes and sequences do not list their columns here.
      if number < 0 || columns.isEmpty { return number == 0 ? nil : 0 }
      return number == 0 ? nil : columns.dropFirst(Int(number) - 1).first.flatMap { $0.isHidden ? nil : $0.id }
    }
    guard case .text(let wanted) = named, !columns.isEmpty else { return 0 }
    guard let found = columns.first(where: { $0.name == wanted }) else {
      throw SQLError(.undefinedColumn, "column \"\(wanted)\" of relation \"\(object.name)\" does not exist")
    }
    return found.isHidden ? nil : found.id
  }

  // MARK: Lists of privileges

  private static func items(_ list: String) throws(SQLError) -> [(word: String, isOption: Bool)] {
    try list.split(separator: ",", omittingEmptySubsequences: false).map { item throws(SQLError) in
      let words = item.lowercased().split(whereSeparator: \.isWhitespace).map(String.init)
      let options: [[String]] = [[], ["with", "grant", "option"], ["with", "admin", "option"]]
      guard let first = words.first, options.contains(Array(words.dropFirst())) else {
        throw unrecognized(item.lowercased(), in: list)
      }
      return (first, words.count > 1)
    }
  }

  private static func unrecognized(_ word: String, in list: String) -> SQLError {
    let item = list.split(separator: ",").first { $0.lowercased().contains(word) } ?? ""
    return SQLError(.invalidParameterValue, "unrecognized privilege type: \"\(item.drop(while: \.isWhitespace))\"")
  }
}
