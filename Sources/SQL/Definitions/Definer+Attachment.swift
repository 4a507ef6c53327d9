import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import SystemCatalog
import Values

/// `ALTER TABLE … ATTACH PARTITION` and `DETACH PARTITION`.
///
/// Each is one transaction, in which the table or partition makes way for a successor (`Succession`). Others can read meanwhile, and
/// wait with writing.
extension Definer {
  /// - Parameter parent: a partitioned table, or a partition that is divided again.
  func attach(
    _ relation: RelationSyntax, _ bound: PartitionSyntax.Bound, to parent: TableDescriptor, isOnly: Bool
  ) async throws(SQLError) {
    let changes = try attachment(to: parent)
    let table = try await changes.hold(try changes.table(parent.partition?.table ?? parent.id))
    let given = try await changes.hold(try attached(relation, to: table))
    try await requireNoPendingChecks(of: [given.id], for: "ALTER TABLE", changes)
    let isEmpty = try await changes.isEmpty(given)
    // pg_dump attaches empty tables, with ONLY. In dumps of earlier releases they have no checks.
    let comparison = AttachedTable(
      given: catalog.presented(given), table: catalog.presentedInTableOrder(parent), catalog: catalog,
      mayLackRules: isOnly && isEmpty, dialect: facts.dialect)
    let place = try PartitionBuilder(
      context: bindingContext(), table: table, parent: parent.partition == nil ? nil : parent, name: given.name
    ).partition(bound)
    try comparison.requireAllOfTheTable()
    try comparison.requireNothingToLose()
    if catalog.referencing(given.id).first != nil { throw Self.referencedTable(at: relation.location) }
    // With new storage for an empty table, earlier snapshots can go on with the partitioned one.
    let succession = try await Succession(of: given, mayKeepRows: !isEmpty, by: self, changes)
    do throws(SQLError) {
      try await succession.attach(to: parent, within: place.bound)
    } catch {
      guard error.cause == .outsidePartition else { throw error }
      throw .outsideBounds(of: given)
    }
  }

  private func attached(_ relation: RelationSyntax, to table: TableDescriptor) throws(SQLError) -> TableDescriptor {
    let context = bindingContext()
    if let object = try target(relation)?.value {
      if object.partition != nil { throw SQLError(.wrongObjectType, "\"\(object.name)\" is already a partition") }
      guard object.syntaxType == .table else { throw SQLError(.wrongObjectType, "\"\(object.name)\" is not a table") }
    }
    let given = try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: [])).table(relation)
    if catalog.hasFamily(given) {
      let role = given.traits.parents.isEmpty ? "parent" : "child"
      throw SQLError(.wrongObjectType, "cannot attach inheritance \(role) as partition")
    }
    if given.isRegional { throw .unsupported("attaching a regional table") }
    if given.id == table.id { throw SQLError(.duplicateTable, "circular inheritance not allowed") }
    try table.requirePersistence(ofPartitionIn: given.schema, to: "attach")
    return given
  }

  func detach(_ relation: RelationSyntax, from parent: TableDescriptor, isConcurrent: Bool) async throws(SQLError) {
    let changes = try attachment(to: parent)
    // From here on others wait with writing: what they write later would stay behind.
    let table = try await changes.hold(try changes.table(parent.partition?.table ?? parent.id))
    guard let found = bindingContext().object(relation), let partition = found.partition,
      partition.parent ?? partition.table == parent.id
    else {
      throw SQLError(
        .undefinedTable, "relation \"\(relation.name)\" is not a partition of relation \"\(parent.name)\"")
    }
    if isConcurrent, catalog.children(of: parent).contains(where: { $0.partition?.condition == nil }) {
      throw SQLError(
        .objectNotInPrerequisiteState, "cannot detach partitions concurrently when a default partition exists")
    }
    let leaves = catalog.leaves(of: found)
    if leaves.flatMap({ catalog.foreignKeys(toRowsOf: $0, besides: []) }).contains(where: {
      $0.key.referencedPartition != nil
    }) {
      throw Self.referencedTable(at: nil)
    }
    let bounds = isConcurrent ? conditions(of: found) : []
    let succession = try await Succession(of: try await changes.lock(found.id), mayKeepRows: true, by: self, changes)
    try await withoutForeignKeys(to: table.id, losesRows: true, changes) { () async throws(SQLError) in
      try await succession.detach()
    }
    if let condition = Expression.conjunction(bounds) { try await keep(condition, of: table, in: found.id, changes) }
  }

  /// What the lists and ranges of a partition, and of those above it, say of its rows.
  private func conditions(of object: TableDescriptor) -> [Expression] {
    guard let partition = object.partition else { return [] }
    let above = catalog.parent(of: object).map(conditions) ?? []
    if case .hash = partition.bound { return above }
    // A check lets NULL pass.
    if case .inList(let key, _)? = partition.condition, let condition = partition.condition {
      return above + [.not(.isNull(key)), condition]
    }
    return above + (partition.condition?.conjuncts ?? [])
  }

  /// `DETACH … CONCURRENTLY` leaves the bounds of a partition behind as a check.
  private func keep(
    _ condition: Expression, of former: TableDescriptor, in id: TableID, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let table = try changes.table(id)
    let own = condition.mapColumns(table.positions(ofColumnsOf: former))
    if table.checks.contains(where: { $0.expression.isSame(as: own) }) { return }
    let read = own.columnsUsed.map { table.columns[$0].name }
    let name = ConstraintBuilder(context: bindingContext(), table: table)
      .freeName(read.count == 1 ? read : [], "check") { table.constraintNames.contains($0) }
    let text = Deparser(columns: table.columns.map(\.name)).text(own)
    try await changes.change(
      .alterTable(id, .addCheck(CheckConstraint(name: name, expression: own, sql: "CHECK (\(text))"))))
  }

  private static func referencedTable(at location: Int?) -> SQLError {
    .unsupported(
      "attaching or detaching a table that a foreign key refers to",
      hint: "Drop the foreign key first, and add it again afterwards.", at: location)
  }

  private func attachment(to parent: TableDescriptor) throws(SQLError) -> SchemaChanges {
    guard parent.isDivided else { throw SQLError("42P17", "table \"\(parent.name)\" is not partitioned") }
    return try schemaChanges("ALTER TABLE", isOneStep: false)
  }

  /// Drops the foreign keys that refer to a table for a step of the transaction, and adds them again.
  /// - Parameter losesRows: whether the referring rows have to be checked again.
  func withoutForeignKeys(
    to id: TableID, losesRows: Bool, _ changes: SchemaChanges, _ step: () async throws(SQLError) -> Void
  ) async throws(SQLError) {
    let table = try changes.table(id)
    let users = changes.catalog.foreignKeys(to: table, besides: [])
    for (user, key) in users {
      try await requireNoPendingChecks(of: key.name, in: user, changes)
      try await changes.change(.alterTable(user.id, .dropForeignKey(key.name)))
    }
    try await step()
    for (user, key) in users {
      // That of a partition has left with it.
      let numbers = changes.catalog.partitions(of: user).compactMap(\.partition?.number)
      guard key.scope?.numbers.first.map(numbers.contains) ?? true else { continue }
      try await changes.addAgain(key, as: key.definition(to: table), from: user.id)
      guard key.isValidated else { continue }
      if losesRows {
        try await validateForeignKey(key.name, of: user.id, changes)
      } else {
        try await changes.change(.alterTable(user.id, .validateForeignKey(key.name)))
      }
    }
  }
}
