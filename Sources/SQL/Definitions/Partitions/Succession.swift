import Binder
import CatalogChanges
import Expressions
import Keys
import Plan
import Schema
import Syntax
import SystemCatalog
import Values

/// A table becomes a partition, or a partition a table, with all partitions below it.
///
/// Each object makes way for an empty successor of its name, and views and sequences turn to the successors. When the former objects
/// are gone, the successors get their ids, indexes, constraints, triggers and policies (`Succession+Parts.swift`), and last their
/// storages (`Succession+Rows.swift`).
struct Succession {
  struct Member {
    /// As the catalog held it.
    var object: TableDescriptor
    /// As users saw it.
    var shown: TableDescriptor
    /// Nil where it is divided, or its rows have to be copied.
    var rows: StoredRows?
    var indexComments: TextMap<String> = [:]
    /// Whether it was under `DISABLE TRIGGER ALL`, and its successor stays so.
    var isDisabled = false
    /// The names of the foreign keys that it had from above.
    var inheritedKeys: [String] = []
    /// Its triggers, without the copies of those from above.
    var triggers: [TriggerDescriptor] = []
    /// The states of its row triggers, also of those from above.
    var triggerStates: TextMap<TriggerDescriptor.Enabling> = [:]
  }

  let definer: Definer
  let changes: SchemaChanges
  /// Each before those below it.
  let members: [Member]
  /// False where nothing is gained by it.
  let mayKeepRows: Bool
  /// Whether the former table had the mark of `DISABLE TRIGGER ALL`.
  private let wasTableDisabled: Bool

  static func formerName(of object: TableDescriptor) -> String { "apus_former_\(object.id.rawValue)" }

  /// Takes the names from the objects.
  init(of top: TableDescriptor, mayKeepRows: Bool, by definer: Definer, _ changes: SchemaChanges) async throws(SQLError)
  {
    (self.definer, self.changes, self.mayKeepRows) = (definer, changes, mayKeepRows)
    let catalog = changes.catalog
    let wasTableDisabled = try changes.table(of: top).skipsForeignKeys
    self.wasTableDisabled = wasTableDisabled
    members = catalog.fromTheTop([top] + catalog.partitions(below: top)).map { object in
      var member = Member(object: object, shown: catalog.presented(object))
      member.rows = object.isDivided ? nil : StoredRows(of: object, in: catalog)
      member.indexComments[member.shown.primaryKey.constraintName] = member.shown.comments[.primaryKeyIndex]
      for index in object.indexes {
        member.indexComments[index.name] = catalog.tables[index.relation]?.comments[.whole]
      }
      for held in catalog.parts(ofPartition: object) {
        if held.part.role.isIndex { member.indexComments[held.part.name] = held.part.indexComment }
        if held.part.role == .foreignKey, held.part.state == .attached { member.inheritedKeys.append(held.part.name) }
      }
      member.triggers = object.triggers.filter { !catalog.isCopy($0, in: object) }
      for trigger in catalog.rowTriggers(of: object) {
        member.triggerStates[trigger.name] = catalog.enabling(ofTrigger: trigger.name, in: object)
      }
      // The object's own triggers have switches of their own.
      let needsMark = top.isDivided || member.shown.foreignKeys.contains { !$0.enabledIn.referring.contains(object.id) }
      member.isDisabled = needsMark && (wasTableDisabled || object.skipsForeignKeys)
      return member
    }
    for member in members {
      try await changes.redefine(member.object.id) { object in
        object.name = Self.formerName(of: object)
        // A copy needs all rows.
        object.traits.hasRowSecurity = false
      }
    }
  }

  func attach(to parent: TableDescriptor, within bound: Partition.Bound) async throws(SQLError) {
    try await createPartition(for: members[0], below: parent, within: bound)
    try await finish()
  }

  func detach() async throws(SQLError) {
    let top = members[0]
    var sql =
      "CREATE TABLE \(Self.quoted(top.object.name, of: top)) (LIKE \(Self.quoted(Self.formerName(of: top.object), of: top))"
    sql += " INCLUDING DEFAULTS INCLUDING GENERATED"
    // Rows that stay in the order of their row ids go on with an index for their key.
    let keepsRowIDs = !top.shown.hasUserKey && members.allSatisfy { $0.object.isDivided || $0.rows != nil }
    if !keepsRowIDs, let key = top.shown.keyAndIndexes.first(where: { $0.isPrimaryKey && !$0.deferral.isDeferrable }) {
      let names = key.keys.compactMap { part in
        part.column.map { Deparser.quoted(top.shown.columns[$0].name) + (part.isDescending ? " DESC" : "") }
      }
      sql += ", CONSTRAINT \(Deparser.quoted(key.name)) PRIMARY KEY (\(names.joined(separator: ", ")))"
      let includes = key.includes.map { Deparser.quoted(top.shown.columns[$0].name) }
      if !includes.isEmpty { sql += " INCLUDE (\(includes.joined(separator: ", ")))" }
    }
    sql += ")"
    if let (strategy, keys) = top.partitionKey {
      sql += " PARTITION BY \(strategy) (\(keys.map { "(\($0))" }.joined(separator: ", ")))"
    }
    let tablespace = changes.catalog.tablespaces[top.object.tablespace]?.name ?? TablespaceDescriptor.clusterName
    try await definer.session.runPart(sql + " TABLESPACE \(Deparser.quoted(tablespace))")
    // The partitions below a divided one have their own marks.
    if top.isDisabled, wasTableDisabled || !top.object.isDivided {
      try await changes.redefine(try successor(of: top).id) { $0.skipsForeignKeys = true }
    }
    try await finish()
  }

  /// - Precondition: the first member has its successor.
  private func finish() async throws(SQLError) {
    for member in members.dropFirst() {
      guard let partition = member.object.partition,
        let parent = members.first(where: { $0.object.id == partition.parent ?? partition.table })
      else { continue }
      try await createPartition(for: member, below: try successor(of: parent), within: partition.bound)
    }
    for member in members where member.isDisabled { try await passOnDisabledKeys(of: member) }
    let top = members[0]
    let keepsRows = try canKeepRows()
    if keepsRows { try await numberColumns() } else { try await copyRows() }
    for member in members {
      try await passOnAccessAndComments(of: member)
      try await passOnSequences(of: member)
      try await changes.passOnPublications(of: member.object.id, to: try successor(of: member).id)
      try await changes.passOnStatisticsObjects(of: member.object.id, to: try successor(of: member).id)
    }
    try await passOnReaders()
    if let dependent = Dependents(of: [top.object.id], in: changes.catalog).names.first {
      throw .unsupported(
        "attaching or detaching a table that \(dependent) depends on",
        hint: "Drop that first, and create it again afterwards.")
    }
    try await definer.drop([try definer.authorize(replacing: top.object)], cascade: false, by: "ALTER TABLE")
    var ids: [TableID: TableID] = [:]
    for member in members { ids[try successor(of: member).id] = member.object.id }
    try await changes.change(.inheritIDs(ids))
    var keys: [UnprovenKey] = []
    for member in members {
      keys += try await passOnParts(of: member)
      try await passOnTriggers(of: member)
      try await passOnPolicies(of: member)
    }
    for member in members {
      try await changes.copyTriggers(to: try successor(of: member).id) { member.triggerStates[$0] }
    }
    if keepsRows { try await transferRows() }
    let table = try changes.table(of: try successor(of: top)).id
    for key in keys {
      guard let number = key.partition else {
        try await definer.validateForeignKey(key.name, of: table, changes)
        continue
      }
      // Copies were checked as any new rows are, unless the key is disabled for them.
      guard keepsRows || members.contains(where: \.isDisabled) else { continue }
      try await definer.requireReferenced(by: key.name, of: table, in: PartitionScope(numbers: [number]), changes)
    }
  }

  func successor(of member: Member) throws(SQLError) -> TableDescriptor {
    guard let made = changes.catalog.relation(schema: member.object.schema, name: member.object.name) else {
      throw SQLError(.undefinedTable, "relation \"\(member.object.name)\" was dropped by another statement")
    }
    return made
  }

  static func quoted(_ name: String, of member: Member) -> String {
    "\(Deparser.quoted(member.object.schema)).\(Deparser.quoted(name))"
  }

  private func createPartition(
    for member: Member, below parent: TableDescriptor, within bound: Partition.Bound
  ) async throws(SQLError) {
    let table = try changes.table(of: parent)
    let builder = PartitionBuilder(
      context: definer.bindingContext(), table: table, parent: parent.partition == nil ? nil : parent,
      name: member.object.name)
    var partition = try builder.partition(within: bound)
    if let (strategy, keys) = member.partitionKey {
      let given = try StoredQuery.parse("SELECT \(keys.joined(separator: ", "))").items.map(\.value)
      partition.partitioning = try definer.partitioning(
        PartitioningSyntax(strategy: strategy, keys: given, location: nil), below: parent, isStored: true)
    }
    var order: [Int] = []
    for own in member.shown.visibleColumns {
      let position = try table.requirePosition(of: own.name)
      let column = table.columns[position]
      order.append(position)
      // Rows that name the partition take their numbers from the table's identity, too.
      if column.isGenerated || column.defaultValue?.isIdentity ?? false && own.defaultValue == nil { continue }
      // An identity that is not the partition's own stays with the table that it leaves.
      let isForeign = own.defaultValue?.isIdentity ?? false && !owns(own.defaultValue?.sequence, member)
      partition.setDefault(isForeign ? nil : own.defaultValue, of: column)
    }
    if order != order.sorted() {
      partition.columnOrder = order
    }
    var object = TableDescriptor(.partition(partition), schema: member.object.schema, name: member.object.name)
    object.tablespace = member.object.tablespace
    // The mark of a divided partition would disable the triggers from above in later partitions.
    let needsMark = !member.object.isDivided || member.object.partition != nil && member.object.skipsForeignKeys
    object.skipsForeignKeys = member.isDisabled && needsMark && !table.skipsForeignKeys
    try await definer.create(partition: object, besides: builder.siblings, changes)
  }

  private func owns(_ sequence: TableID?, _ member: Member) -> Bool {
    sequence.flatMap { changes.catalog.tables[$0] }?.sequenceOwner?.table == member.object.id
  }

  // MARK: - What belongs to the objects, or refers to them

  private func passOnAccessAndComments(of member: Member) async throws(SQLError) {
    let made = try successor(of: member)
    var access = member.object.access
    var comments: [ObjectPart: String] = [:]
    (access.columns, comments[.whole]) = ([:], member.object.comments[.whole])
    for column in member.shown.visibleColumns {
      guard let own = changes.catalog.shape(of: made).column(named: column.name) else { continue }
      access.columns[own.id] = member.object.access.columns[column.id]
      comments[.column(own.id)] = member.object.comments[.column(column.id)]
    }
    try await changes.redefine(made.id) { [access, comments] in ($0.access, $0.comments) = (access, comments) }
  }

  private func passOnSequences(of member: Member) async throws(SQLError) {
    let made = try successor(of: member)
    let shape = changes.catalog.shape(of: made)
    for sequence in changes.catalog.sequences(of: member.object.id) {
      guard let owner = sequence.sequenceOwner, let column = member.shown.column(id: owner.column),
        let position = shape.position(ofColumnNamed: column.name)
      else { continue }
      if owner.isIdentity, made.isTable {
        try await changes.redefine(made.id) { $0.columns[position].defaultValue = column.defaultValue }
      }
      let new = SequenceOwner(table: made.id, column: shape.columns[position].id, isIdentity: owner.isIdentity)
      try await changes.redefine(sequence.id) { $0.kind = .sequence(owner: new) }
    }
  }

  /// Stored SQL names relations by their ids.
  private func passOnReaders() async throws(SQLError) {
    var successors: [TableID: TableID] = [:]
    for member in members {
      successors[member.object.id] = try successor(of: member).id
      try await definer.protectOldViews(reading: try changes.table(member.object.id), changes)
    }
    let readers = changes.catalog.tables.values.filter { $0.dependencies.contains { successors[$0.relation] != nil } }
    for id in readers.map(\.id).sorted() {
      try await changes.redefine(id) { [successors] reader throws(SQLError) in
        func turned(_ sql: String) -> String {
          successors.reduce(sql) { $0.replacing("\"#\($1.key.rawValue)\"", with: "\"#\($1.value.rawValue)\"") }
        }
        if let view = reader.view { reader.view?.sql = turned(view.sql) }
        if var function = reader.function {
          function.body = turned(function.body)
          reader.kind = .function(function)
        }
        reader.dependencies = reader.dependencies.map {
          ViewDefinition.Dependency(relation: successors[$0.relation] ?? $0.relation, columns: [], names: $0.names)
        }
        let (names, context) = (NameLog(), definer.bindingContext())
        _ = try StoredQuery.bind(reader, in: context, noting: names)
        reader.dependencies = names.dependencies(in: context.catalog, keeping: reader.dependencies)
      }
    }
  }
}

extension Succession.Member {
  /// With its columns and expressions as SQL.
  fileprivate var partitionKey: (strategy: Partitioning.Strategy, keys: [String])? {
    (object.partition?.partitioning ?? object.partitioning).map { ($0.strategy, shown.keys(of: $0).map(\.sql)) }
  }
}
