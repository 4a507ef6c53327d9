import Binder
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The rows of `pg_depend` by which `pg_dump` puts an object behind the types, functions and relations that it needs.
struct Dependencies {
  private enum Class: UInt32 {
    case type = 1247
    case function = 1255
    case relation = 1259
    case columnDefault = 2604
    case cast = 2605
    case constraint = 2606
    case schema = 2615
    case `operator` = 2617
    case rule = 2618
    case installedExtension = 3079
    case policy = 3256
    case statistics = 3381
    case collation = 3456
    case eventTrigger = 3466
    case dictionary = 3600
    case configuration = 3602
    case subscription = 6100
    case publication = 6104
  }
  private typealias Object = (kind: Class, oid: UInt32)

  private let catalog: CatalogSnapshot
  private(set) var rows: [Row] = []

  init(of object: TableDescriptor, _ input: VirtualTables.Input) {
    catalog = input.catalog
    let isTypeObject = object.isComposite || object.collation != nil
    guard object.isRelation || object.isType || object.function != nil || object.auxiliary != nil || isTypeObject
    else { return }
    if object.auxiliary?.isOfReplication == true { return }
    let whole = Self.entry(of: object)
    if let trigger = object.eventTrigger {
      add(whole, on: trigger.function)
      return
    }
    add(whole, on: (.schema, RelationCatalog.schemaOID(object.schema, in: catalog)))
    // `TypeObjectCatalog` has the others of composite types and collations, and those of extensions.
    if isTypeObject { return }
    for needed in object.traits.expiryPolicy?.dependencies ?? [] where needed.relation != object.id {
      add(whole, on: needed.relation)
    }
    for policy in object.traits.securityPolicies {
      add((.policy, object.partIDs[.policy(policy.name)] ?? 0), on: whole, "a")
    }
    addTypes(of: object)
    if object.view != nil { addQuery(of: object, input) }
    if object.isTable || object.partition != nil {
      addParts(of: object)
    } else if let own = object.statisticsObject {
      addReads(of: own, as: whole, needs: catalog.needs(ofAuxiliary: object))
    } else if object.view == nil, object.sequence == nil {
      let targets = object.functionsOfDefaults.union(catalog.references(of: object).map(\.target))
      for target in targets.sorted() { add(whole, on: target) }
    }
    for (place, column) in catalog.columns(of: object).columns.enumerated() where !column.isHidden {
      guard let type = column.domain?.id ?? column.type.ownObject.map({ TableID($0) }) else { continue }
      add(whole, part: place + 1, on: type)
    }
    if let base = object.domain?.type.ownObject { add(whole, on: TableID(base)) }
    for check in object.domain?.checks ?? [] {
      let own: Object = (.constraint, object.partIDs[.constraint(check.name)] ?? 0)
      add(own, on: whole, "a")
      for function in check.expression.recordedFunctions { add(own, on: function) }
    }
  }

  /// Which roles own an object, or are named in its privileges or policies. As in PostgreSQL, the first superuser is left out.
  static let shared = VirtualTable(
    "pg_shdepend", from: .moment, ["dbid", "classid", "objid", "objsubid", "refclassid", "refobjid", "deptype"]
  ) { input in
    var rows: [Row] = []
    func add(_ database: Datum, _ kind: UInt32, _ oid: UInt32, column: Int = 0, _ roles: [RoleID], _ type: String) {
      for role in Set(roles).subtracting([.superuser, .everyone]).sorted() {
        rows.append([
          database, .oid(kind), .oid(oid), .int4(Int32(column)), .oid(1260), .oid(role.rawValue), .text(type),
        ])
      }
    }
    func add(_ database: Datum, _ kind: UInt32, _ oid: UInt32, _ object: TableDescriptor) {
      func others(_ grants: [Grant]) -> [RoleID] {
        grants.flatMap { [$0.grantee, $0.grantor] }.filter { $0 != object.access.owner }
      }
      add(database, kind, oid, [object.access.owner], "o")
      add(database, kind, oid, others(object.access.grants ?? []), "a")
      for (place, column) in object.columns.enumerated() {
        add(database, kind, oid, column: place + 1, others(object.access.columns[column.id] ?? []), "a")
      }
      for policy in object.traits.policies {
        add(database, Class.policy.rawValue, object.partIDs[.policy(policy.name)] ?? 0, policy.roles, "r")
      }
    }
    let (cluster, facts) = (input.dataPlane.cluster.catalog, input.facts)
    let isInOwn = facts.clusterDatabases.contains(facts.database)
    for (oid, name) in ServerCatalog.databases(input.dataPlane, facts) {
      let isOwn = facts.clusterDatabases.contains(name)
      // The cluster's own database has several names.
      if isOwn, name != (isInOwn ? facts.database : facts.clusterDatabases.first) { continue }
      add(.oid(0), 1262, oid, facts.databaseObject(name, in: cluster))
      let catalog =
        name == facts.database ? input.catalog : isOwn ? cluster : DatabaseName(name: name).view(of: cluster)
      for object in catalog.sortedObjects where !object.isShared && !object.isIndex && object.auxiliary?.kind != .cast {
        let whole: Object = object.isSchema ? (.schema, object.id.rawValue) : entry(of: object)
        add(.oid(oid), whole.kind.rawValue, whole.oid, object)
      }
    }
    return rows
  }

  /// The id of the catalog that lists an object, and its own id there.
  static func address(of object: TableDescriptor) -> (classID: UInt32, oid: UInt32) {
    let whole: Object = object.isSchema ? (.schema, object.id.rawValue) : entry(of: object)
    return (whole.kind.rawValue, whole.oid)
  }

  private static func entry(of object: TableDescriptor) -> Object {
    if object.isComposite { return (.type, SQLType(composite: object.id.rawValue).oid) }
    if object.hasOwnType { return (.type, object.ownType.oid) }
    if let kind = object.auxiliary.flatMap({ Class(rawValue: $0.kind.classID) }) { return (kind, object.id.rawValue) }
    if object.collation != nil { return (.collation, object.id.rawValue) }
    if object.extensionName != nil { return (.installedExtension, object.id.rawValue) }
    return (object.function != nil ? .function : object.isType ? .type : .relation, object.id.rawValue)
  }

  private mutating func add(_ user: Object, part: Int = 0, on target: Object, column: Int = 0, _ type: String = "n") {
    let own: Row = [.oid(user.kind.rawValue), .oid(user.oid), .int4(Int32(part))]
    rows.append(own + [.oid(target.kind.rawValue), .oid(target.oid), .int4(Int32(column)), .text(type)])
  }

  private mutating func add(_ user: Object, part: Int = 0, on target: TableID) {
    if let object = catalog.tables[target] { add(user, part: part, on: Self.entry(of: object)) }
  }

  private mutating func addTypes(of object: TableDescriptor) {
    guard object.domain != nil || object.hasRowType else { return }
    let own: Object = (.type, catalog.oid(of: DeclaredType(object.id)))
    if object.hasRowType { add(own, on: Self.entry(of: object), "i") }
    add((.type, catalog.oid(of: DeclaredType(object.id, isArray: true))), on: own, "i")
  }

  private mutating func addReads(of object: StatisticsObject, as whole: Object, needs: [TableID]) {
    let table: Object = (.relation, object.table.rawValue)
    let columns = catalog.tables[object.table].map { catalog.columns(of: $0).columns } ?? []
    if object.columns.isEmpty { add(whole, on: table, "a") }
    for (place, column) in columns.enumerated() where object.reads(column.name) {
      add(whole, on: table, column: place + 1, "a")
    }
    for target in needs where target != object.table { add(whole, on: target) }
  }

  /// The columns that a view reads have their rows already.
  private mutating func addQuery(of view: TableDescriptor, _ input: VirtualTables.Input) {
    let rule: Object = (.rule, view.partIDs[.viewRule] ?? 0)
    for dependency in view.dependencies where dependency.columns.isEmpty { add(rule, on: dependency.relation) }
    guard view.view?.sql.utf8.firstRange(of: "GROUP BY".utf8) != nil else { return }
    let names = NameLog()
    let context = CatalogNames(catalog: catalog, searchPath: [], facts: input.facts).bindingContext
    _ = try? StoredQuery.bind(view, in: context, noting: names)
    for table in names.groupedTables.compactMap({ catalog.tables[$0] }) {
      for key in catalog.listedConstraints(of: table) where key.kind == .primaryKey {
        add(rule, on: (.constraint, key.oid))
      }
    }
  }

  private mutating func addParts(of object: TableDescriptor) {
    let (table, oid) = (catalog.presented(object), object.id.rawValue)
    if let parent = catalog.parent(of: object) { add((.relation, oid), on: (.relation, parent.id.rawValue), "a") }
    for parent in object.traits.parents { add((.relation, oid), on: parent) }
    for own in catalog.listedDefaults(of: object) {
      switch own.value {
      case .expression(let value, _), .generated(let value, _):
        for function in value.recordedFunctions { add((.columnDefault, own.oid), on: function) }
      default: break
      }
    }
    for check in table.checks {
      let own: Object = (.constraint, table.partIDs[.constraint(check.name)] ?? 0)
      for function in check.expression.recordedFunctions { add(own, on: function) }
    }
    for listed in catalog.listedIndexes(of: object) {
      let own: Object = (.relation, listed.oid)
      if let parent = listed.parent {
        add(own, on: (.relation, parent), "P")
        add(own, on: (.relation, oid), "S")
      }
      guard let index = listed.index else { continue }
      for function in index.recordedFunctions { add(own, on: function) }
      if index.isConstraint { continue }
      for key in listed.keys { add(own, on: (.relation, oid), column: (key.column ?? -1) + 1, "a") }
    }
    for listed in catalog.listedConstraints(of: object) {
      let own: Object = (.constraint, listed.oid)
      if let parent = listed.parent, listed.kind != .check {
        add(own, on: (.constraint, parent), "P")
        add(own, on: (.relation, oid), "S")
      }
      guard let key = listed.foreignKey else { continue }
      for position in key.referencedColumns {
        add(own, on: (.relation, key.referencedTable.rawValue), column: position + 1)
      }
    }
  }
}
