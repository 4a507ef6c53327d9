import Binder
import CatalogChanges
import Keys
import Schema
import Synchronization
import Syntax
import Values

/// A statement or an object whose privileges have been checked. Only this file can make one.
///
/// An action resolves a name once, has the object authorized, and works on the result. So it cannot reach an object that the check has
/// not seen, such as a child or the holder of a foreign key. ``SchemaChanges`` sends only a change that ``Clearance`` has authorized.
struct Authorized<Value> {
  let value: Value

  fileprivate init(_ value: Value) { self.value = value }
}

/// Remembers the objects that the checks in this file have returned to a statement, and holds its changes to that ``ChangeScope``.
final class Clearance: Sendable {
  private let scope: Mutex<ChangeScope>

  init(in catalog: CatalogSnapshot) { scope = Mutex(ChangeScope(from: catalog)) }

  func authorize(_ change: CatalogChange, by rights: Rights, in catalog: CatalogSnapshot) throws(SQLError)
    -> Authorized<CatalogChange>
  {
    if !rights.isSuperuser {
      try scope.withLock { scope throws(SQLError) in try scope.admit(change, by: rights, in: catalog) }
    }
    return Authorized(change)
  }

  /// A change that only raises an object's version, and so locks it. It needs no right, as the object stays what it is.
  func authorize(locking id: TableID, in catalog: CatalogSnapshot) -> Authorized<CatalogChange>? {
    catalog.tables[id].map { Authorized(.redefine($0)) }
  }

  fileprivate func begin(in catalog: CatalogSnapshot) { scope.withLock { $0 = ChangeScope(from: catalog) } }

  fileprivate func add(_ object: TableDescriptor) { scope.withLock { $0.add(checked: object.id) } }
}

/// A table or partition that `TRUNCATE` empties.
struct Truncated {
  /// How the statement has come to it.
  enum Reach { case named, child, foreignKey }

  let object: TableDescriptor
  /// Those that `RESTART IDENTITY` restarts.
  let sequences: [TableDescriptor]
}

/// Each of these throws 42501 where PostgreSQL does.
extension Definer {
  func authorize(_ syntax: StatementSyntax) throws(SQLError) -> Authorized<StatementSyntax> {
    clearance.begin(in: catalog)
    try requirePrivileges(for: syntax)
    return Authorized(syntax)
  }

  func authorize(altering table: TableDescriptor, by alterations: [AlterationSyntax], isOnly: Bool) throws(SQLError)
    -> Authorized<TableDescriptor>
  {
    if rights.isSuperuser { return Authorized(table) }
    for alteration in alterations { try requirePrivileges(for: alteration, of: table) }
    let shown = table.partition == nil ? table : catalog.presented(table)
    return try authorize(changing: table, withPartitions: !isOnly && alterations.contains { $0.recurses(from: shown) })
  }

  /// - Parameter withPartitions: for a change of columns or checks. The partitions share these, and each may have another owner.
  func authorize(changing table: TableDescriptor, withPartitions: Bool = false) throws(SQLError) -> Authorized<
    TableDescriptor
  > {
    for object in [table] + (withPartitions ? catalog.partitions(below: table) : []) {
      try rights.requireOwnership(of: shown(object))
      clearance.add(object)
    }
    return Authorized(table)
  }

  func authorize(addingTriggerTo table: TableDescriptor) throws(SQLError) -> Authorized<TableDescriptor> {
    try rights.require(.trigger, on: table)
    clearance.add(table)
    return Authorized(table)
  }

  /// For the descriptor that `GRANT`, `REVOKE` or a change of the owner has computed. The grants in it follow from the role's own.
  func authorize(storingAccessOf object: TableDescriptor) throws(SQLError) -> Authorized<TableDescriptor> {
    if let stored = catalog.tables[object.id], !stored.isShared, stored.access.owner != object.access.owner {
      try rights.requireOwnership(of: shown(stored))
    }
    clearance.add(object)
    return Authorized(object)
  }

  /// For `REINDEX` and `REFRESH`.
  func authorize(maintaining object: TableDescriptor) throws(SQLError) -> Authorized<TableDescriptor> {
    if !rights.maintains(object) { try rights.requireOwnership(of: object) }
    clearance.add(object)
    return Authorized(object)
  }

  /// For `REINDEX` of a schema, or with nil of the database. The right covers the tables of all owners.
  func authorize(maintaining tables: [TableDescriptor], in schema: TableDescriptor?) throws(SQLError) -> Authorized<
    [TableDescriptor]
  > {
    if !rights.owns(ownDatabase), !rights.hasPrivileges(of: .maintain) {
      try rights.requireOwnership(of: schema ?? ownDatabase)
    }
    tables.forEach(clearance.add)
    return Authorized(tables)
  }

  func authorize(creatingIn schema: String) throws(SQLError) -> Authorized<String> {
    if !rights.isSuperuser { try requireCreation(in: schema) }
    return Authorized(schema)
  }

  func authorize(placingIn tablespace: TableID) throws(SQLError) -> Authorized<TableID> {
    try bindingContext().authorize(placingIn: tablespace)
  }

  /// For a tablespace that follows from a table. Every owner may make a reference table, and add partitions to it.
  func authorize(following tablespace: TableID) throws(SQLError) -> Authorized<TableID> {
    let isReference = catalog.tablespaces[tablespace]?.name == TablespaceDescriptor.referenceName
    return isReference ? Authorized(tablespace) : try authorize(placingIn: tablespace)
  }

  /// The owner of a schema may drop all that is in it. What depends on the object needs no privilege.
  func authorize(dropping object: TableDescriptor) throws(SQLError) -> Authorized<TableID> {
    if object.isSchema || catalog.schema(named: object.schema).map(rights.owns) != true {
      try rights.requireOwnership(of: shown(object))
    }
    clearance.add(object)
    return Authorized(object.id)
  }

  /// For a table that is attached, or a partition that is detached. The owner of a parent may detach any of its partitions.
  func authorize(replacing object: TableDescriptor) throws(SQLError) -> Authorized<TableID> {
    try rights.requireOwnership(of: object.partition.flatMap { catalog.tables[$0.parent ?? $0.table] } ?? object)
    clearance.add(object)
    return Authorized(object.id)
  }

  /// The privilege on a named table covers its children and partitions, but not their sequences.
  func authorize(truncating object: TableDescriptor, as reach: Truncated.Reach, restartsIdentity: Bool)
    throws(SQLError) -> Authorized<Truncated>
  {
    if reach != .child { try rights.require(.truncate, on: object) }
    for partition in reach == .foreignKey ? catalog.partitions(below: object) : [] {
      try rights.require(.truncate, on: partition)
    }
    let sequences = restartsIdentity ? catalog.sequences(of: object.id) : []
    for sequence in sequences { try rights.requireOwnership(of: sequence) }
    clearance.add(object)
    return Authorized(Truncated(object: object, sequences: sequences))
  }

  /// A regional table may stay in the tablespaces that it has.
  func authorize(_ layout: RegionLayout, of table: TableDescriptor) throws(SQLError) -> Authorized<RegionLayout> {
    let held = table.isRegional ? catalog.partitions(of: table).map(\.tablespace) : []
    for tablespace in layout.tablespaces where !held.contains(tablespace) { _ = try authorize(placingIn: tablespace) }
    return Authorized(layout)
  }
}

/// The checks of objects that a definition only refers to. The builders call them with what they have resolved.
extension BindingContext {
  func authorize(placingIn tablespace: TableID) throws(SQLError) -> Authorized<TableID> {
    if tablespace != facts.databaseObject(in: catalog).tablespace {
      var shown = catalog.tablespaceObject(tablespace)
      shown.name = catalog.tablespaces[tablespace]?.name ?? TablespaceDescriptor.clusterName
      try rights.require(.create, on: shown)
    }
    return Authorized(tablespace)
  }

  /// For `LIKE`. A view of the session has no record, and is open to all.
  func authorize(copying source: TableDescriptor) throws(SQLError) -> Authorized<TableDescriptor> {
    if let object = catalog.tables[source.id] { try rights.require(.select, on: object) }
    return Authorized(source)
  }

  /// For a foreign key. A table that the statement creates is not in the catalog yet, and needs no right.
  func authorize(referringTo positions: [Int], of table: TableDescriptor) throws(SQLError) -> Authorized<[Int]> {
    guard let object = catalog.tables[table.id] else { return Authorized(positions) }
    let shape = catalog.shape(of: object)
    for column in positions.map({ shape.column(named: table.columns[$0].name)?.id }) {
      guard rights.has(.references, on: object, column: column) else { throw .permissionDenied(for: object) }
    }
    return Authorized(positions)
  }
}

extension AlterationSyntax {
  /// Whether it also changes the partitions of a table.
  fileprivate func recurses(from table: TableDescriptor) -> Bool {
    func isNullable(_ name: String) -> Bool { table.column(named: name)?.isNotNull == false }
    switch self {
    case .addColumn(let column, _): return table.column(named: column.name) == nil
    case .dropColumn(let name, _, _): return table.column(named: name) != nil
    case .setNotNull(let name, let isNotNull): return !isNotNull || isNullable(name)
    case .setDefault, .setType, .setExpression, .dropExpression: return true
    case .tune(_, let recurses): return recurses
    case .dropConstraint(let name, _, _): return table.checks.contains { $0.name == name }
    case .addConstraint(let constraint):
      switch constraint.kind {
      case .check, .notNull: return true
      case .primaryKey(let names, _), .deferrablePrimaryKey(let names, _): return names.contains(where: isNullable)
      default: return false
      }
    case .validateConstraint, .alterConstraint, .skipForeignKeys, .enableTrigger, .addIdentity, .dropIdentity,
      .setIdentity, .setTrait, .changeOwner, .setTablespace, .split, .distribute, .inherit, .noInherit,
      .attachPartition, .detachPartition, .attachIndex:
      return false
    }
  }
}
