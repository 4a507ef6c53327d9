import Keys
import Schema
import Syntax
import Values

/// A statement or an object whose privileges have been checked. Only this file can make one.
///
/// An action resolves a name once, has the object authorized, and works on the result. So it cannot reach an object that the check has
/// not seen, such as a child or the holder of a foreign key.
struct Authorized<Value> {
  let value: Value

  fileprivate init(_ value: Value) { self.value = value }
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
      try rights.requireOwnership(of: object)
    }
    return Authorized(table)
  }

  /// For `REINDEX` and `REFRESH`.
  func authorize(maintaining object: TableDescriptor) throws(SQLError) -> Authorized<TableDescriptor> {
    if !rights.maintains(object) { try rights.requireOwnership(of: object) }
    return Authorized(object)
  }

  func authorize(creatingIn schema: String) throws(SQLError) -> Authorized<String> {
    if !rights.isSuperuser { try requireCreation(in: schema) }
    return Authorized(schema)
  }

  func authorize(placingIn tablespace: TableID) throws(SQLError) -> Authorized<TableID> {
    if tablespace != databaseTablespace {
      try rights.require(.create, on: shown(catalog.tablespaceObject(tablespace)))
    }
    return Authorized(tablespace)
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
    return Authorized(object.id)
  }

  /// For a table that is attached, or a partition that is detached. The owner of a parent may detach any of its partitions.
  func authorize(replacing object: TableDescriptor) throws(SQLError) -> Authorized<TableID> {
    try rights.requireOwnership(of: object.partition.flatMap { catalog.tables[$0.parent ?? $0.table] } ?? object)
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
    return Authorized(Truncated(object: object, sequences: sequences))
  }

  /// A regional table may stay in the tablespaces that it has.
  func authorize(_ layout: RegionLayout, of table: TableDescriptor) throws(SQLError) -> Authorized<RegionLayout> {
    let held = table.isRegional ? catalog.partitions(of: table).map(\.tablespace) : []
    for tablespace in layout.tablespaces where !held.contains(tablespace) { _ = try authorize(placingIn: tablespace) }
    return Authorized(layout)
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
