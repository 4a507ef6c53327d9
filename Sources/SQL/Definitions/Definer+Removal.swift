import Binder
import CatalogChanges
import Expressions
import Keys
import Mutants
import Operations
import Schema
import Syntax
import Values

/// Statements that take all rows of tables or partitions away: `TRUNCATE`, and a `DROP` that reaches partitions.
extension Definer {
  /// Empties tables, which get new storage, and partitions, which get new numbers.
  func truncate(_ relations: [RelationSyntax], cascade: Bool, restartsIdentity: Bool) async throws(SQLError) {
    try session.requireWritable("TRUNCATE TABLE")
    var reached: [Authorized<Truncated>] = []
    for relation in relations {
      let object: TableDescriptor
      do throws(SQLError) { object = try truncated(relation) } catch { throw error.located(in: sourceText) }
      reached.add(try authorize(truncating: object, as: .named, restartsIdentity: restartsIdentity))
      let below =
        object.partition == nil ? bindingContext().descendants(of: object, named: relation) : catalog.leaves(of: object)
      for child in below {
        reached.add(try authorize(truncating: child, as: .child, restartsIdentity: restartsIdentity))
      }
    }
    let mayFire = !catalog.tables.ids(.hasTruncateTrigger).isEmpty
    let mayReachPartitions =
      !reached.partitions.isEmpty || cascade && catalog.tables.objects(.partitioned).contains(where: \.hasScopedKeys)
    let changes = try schemaChanges("TRUNCATE TABLE", isOneStep: !restartsIdentity && !mayReachPartitions && !mayFire)
    var unvisited = reached.ids[...]
    while let id = unvisited.popFirst() {
      // The lock keeps other transactions from adding a foreign key or a row.
      if let table = try changes.table(id).partition?.table { try await changes.lock(table) }
      let object = try changes.table(id)
      while let user = changes.catalog.holdersOfKeys(
        toRowsOf: object, besides: Set(reached.ids), countsAll: cascade
      ).first {
        guard cascade else { throw .cannotTruncate(object.name, referencedBy: user.name) }
        try await notice(SQLError(SQLState(code: "00000"), "truncate cascades to table \"\(user.name)\""), .notice)
        reached.add(try authorize(truncating: user, as: .foreignKey, restartsIdentity: restartsIdentity))
        unvisited.append(user.id)
      }
    }
    let catalog = changes.catalog
    let all = reached
    let tables = all.tables
    let divided = Set(all.partitions.compactMap(\.partition?.table)).sorted()
    try await requireNoPendingChecks(of: tables + divided, for: "TRUNCATE", changes)
    try await session.writing(executor).truncate(tables.compactMap { catalog.tables[$0] }) { () throws(SQLError) in
      try await empty(all, changes)
    }
  }

  private func empty(_ reached: [Authorized<Truncated>], _ changes: SchemaChanges) async throws(SQLError) {
    let tables = reached.tables
    let partitions = reached.partitions
    let catalog = changes.catalog
    var emptied = tables
    for object in Set(partitions.map(\.id)).sorted().compactMap({ catalog.tables[$0] }) {
      guard let table = object.partition?.table, !tables.contains(table) else { continue }
      if try await isWorthNewNumber(object, isWithOthers: tables.count + partitions.count > 1, changes) {
        emptied.append(object.id)
        continue
      }
      try await deleteRows(of: object, changes)
      try await requireNoNewerRows(in: object, changes)
    }
    if !emptied.isEmpty { try await changes.change(.truncate(emptied)) }
    for sequence in reached.flatMap(\.value.sequences) where Rule.restartsIdentity.holds {
      try await changes.change(.restartSequence(sequence.id, .before(sequence.sequence?.start ?? 1)))
    }
  }

  /// The table or partition that `TRUNCATE` names.
  private func truncated(_ relation: RelationSyntax) throws(SQLError) -> TableDescriptor {
    let context = bindingContext()
    if let object = context.object(relation) {
      guard object.syntaxType == .table else { throw SQLError(.wrongObjectType, "\"\(object.name)\" is not a table") }
      if relation.isOnly, object.isDivided {
        throw SQLError(
          .wrongObjectType, "cannot truncate only a partitioned table",
          hint: "Do not specify the ONLY keyword, or use TRUNCATE ONLY on the partitions directly.")
      }
    }
    if case .query(let object, _) = try context.relation(relation), object.partition != nil { return object }
    return try StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: [])).table(relation)
  }

  // MARK: - DROP

  /// Drops objects. Partitions that go with them take their rows along, unless their table goes, too.
  func drop(_ objects: [Authorized<TableID>], cascade: Bool, by command: String) async throws(SQLError) {
    var seen: Set<TableID> = []
    let ids = objects.map(\.value).filter { seen.insert($0).inserted }
    if ids.isEmpty { return }
    func partitions(_ dependents: Dependents) -> [TableDescriptor] {
      dependents.gone.sorted().compactMap { catalog.tables[$0] }.filter { object in
        object.partition.map { !dependents.gone.contains($0.table) } ?? false
      }
    }
    let expected = Dependents(of: ids, in: catalog)
    let divided = Set(partitions(expected).compactMap(\.partition?.table)).sorted()
    // Readers have to leave an index before it goes: a transaction sees to that.
    let changes = try schemaChanges(
      command, isOneStep: divided.isEmpty && expected.indexes.isEmpty && expected.columns.isEmpty)
    for id in divided { try await changes.lock(id) }
    try await requireNoPendingChecks(of: divided, for: command, changes)
    if !divided.isEmpty {
      let found = Dependents(of: ids, in: catalog)
      // Otherwise the catalog refuses.
      for object in cascade || found.names.isEmpty ? partitions(found) : [] {
        try await dropKeys(to: object, with: found.gone, cascade: cascade, changes)
      }
      try await dropOwnParts(of: partitions(found), changes)
    }
    let dependents = divided.isEmpty ? expected : Dependents(of: ids, in: catalog)
    try await requireNoPendingEvents(ofDropped: dependents.gone.sorted(), for: command, changes)
    if cascade { try await noticeDependents(of: ids, catalog) }
    if cascade { try await dropColumns(among: dependents, changes) }
    do throws(SQLError) { try await changes.change(.dropObjects(ids, cascade: cascade)) } catch {
      var error = error
      if let lines = error.detail?.split(separator: "\n", omittingEmptySubsequences: false) {
        error.detail = catalog.withoutCopies(lines.map { String($0) }, of: dependents).joined(separator: "\n")
      }
      throw error
    }
  }

  /// A partition is dropped without a look at its rows, so no foreign key may refer to them.
  private func dropKeys(
    to object: TableDescriptor, with gone: Set<TableID>, cascade: Bool, _ changes: SchemaChanges
  ) async throws(SQLError) {
    for (user, key) in changes.catalog.foreignKeys(toRowsOf: object, besides: []) {
      let owner = changes.catalog.partitions(of: user).first { key.scope?.isOwned(by: $0) == true } ?? user
      if !gone.contains(owner.id) {
        let shown = "constraint \(key.name) on table \(owner.name)"
        guard cascade else { throw .hasDependents("table \(object.name)", dependents: [shown]) }
        try await notice(SQLError(SQLState(code: "00000"), "drop cascades to \(shown)"), .notice)
      }
      try await changes.change(.alterTable(user.id, .dropForeignKey(key.name)))
    }
  }

  // MARK: - Rows of a partition

  /// A table has 32,767 numbers for its whole life. So `TRUNCATE` spends none on a few rows, and leaves half to new partitions.
  private func isWorthNewNumber(_ object: TableDescriptor, isWithOthers: Bool, _ changes: SchemaChanges)
    async throws(SQLError) -> Bool
  {
    let table = try changes.table(of: object)
    guard let partition = object.partition else { return false }
    // The catalog empties what a partition refers to only together with it.
    if isWithOthers, table.hasScopedKeys { return true }
    // A subscriber has to get a TRUNCATE.
    if changes.catalog.publications.contains(where: { changes.catalog.published(object, by: $0) != nil }) {
      return true
    }
    guard table.partitioning?.lastNumber ?? 0 < Int16.max / 2 else { return false }
    let hasAllRows = try await changes.transaction?.confirm(.snapshot(of: table.id, asksTablets: false), deadline: nil)
    if hasAllRows == false { return true }
    var read = TableRead(anyRowOf: table, in: try table.range(of: partition))
    read.pipeline.output = .rows(projection: [], limit: Self.deletedRowsMax + 1)
    let rows = try await changes.read(read)
    var count = 0
    while let batch = try await rows.next() { count += batch.count }
    return count > Self.deletedRowsMax
  }

  private static var deletedRowsMax: Int { 100 }

  /// A partition is one range of keys in its table and one in each index. The tablets delete these, so no row comes to this node.
  private func deleteRows(of object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    guard let transaction = changes.transaction else {
      throw SQLError(.internalError, "the rows of a partition are deleted outside of a transaction")
    }
    for (relation, range) in changes.catalog.placedRanges(of: object) {
      transaction.beginStatement(reading: nil)
      _ = try await transaction.write(
        TableMutation(
          table: relation, schemaVersion: try changes.table(relation).version,
          mutation: .delete(.ranges([range]), filter: nil), returning: nil), deadline: changes.deadline)
    }
  }

  /// - Throws: 40001 where a partition has rows that the transaction's snapshot does not see.
  private func requireNoNewerRows(in object: TableDescriptor, _ changes: SchemaChanges) async throws(SQLError) {
    guard let partition = object.partition, let transaction = changes.transaction,
      try await !transaction.confirm(.snapshot(of: partition.table, asksTablets: false), deadline: nil)
    else { return }
    let table = try changes.table(partition.table)
    let rows = try await transaction.read(
      TableRead(anyRowOf: table, in: try table.range(of: partition)), seeing: .newest(),
      locking: RowLocking(strength: .keyShare, policy: .wait), deadline: changes.deadline)
    guard try await rows.next() != nil else { return }
    throw SQLError.concurrentUpdate(
      detail: "Partition \"\(object.name)\" has rows that are newer than the transaction's snapshot.",
      hint: "Run the transaction again.")
  }
}

extension Definer {
  /// The deferred triggers of a table would never fire once it is gone.
  func requireNoPendingEvents(ofDropped tables: [TableID], for command: String, _ changes: SchemaChanges)
    async throws(SQLError)
  {
    if let table = tables.first(where: session.hasDeferredTriggers).flatMap({ changes.catalog.tables[$0] }) {
      throw SQLError("55006", "cannot \(command) \"\(table.name)\" because it has pending trigger events")
    }
    try await requireNoPendingChecks(of: tables, for: command, changes)
  }
}

extension [Authorized<Truncated>] {
  fileprivate var tables: [TableID] { map(\.value.object).filter { $0.partition == nil }.map(\.id) }
  /// Those that are not divided again.
  fileprivate var partitions: [TableDescriptor] {
    map(\.value.object).filter { $0.partition != nil && $0.partition?.partitioning == nil }
  }
  fileprivate var ids: [TableID] { tables + partitions.map(\.id) }

  fileprivate mutating func add(_ new: Element) {
    if !contains(where: { $0.value.object.id == new.value.object.id }) { append(new) }
  }
}
