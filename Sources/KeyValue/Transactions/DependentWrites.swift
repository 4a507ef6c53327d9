import Expressions
import Keys
import Schema
import Synchronization
import Tablet
import Values

/// Carries out single requests within one transaction, and nothing that would follow from them.
package protocol RequestCarrier: Sendable {
  var options: TransactionOptions { get }
  /// What expressions see that are evaluated at the gateway.
  var evaluation: EvaluationContext { get }
  /// Rows as the running statement sees them.
  func read(_ read: TableRead, locking: RowLocking?, deadline: Deadline?) async throws(SQLError) -> any RowBatches
  /// Rows as they are committed now, and locked: constraints are no matter of snapshots.
  func readNewest(
    _ read: TableRead, locking: RowLocking, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches
  /// A mutation of one table's rows alone: neither indexes nor foreign keys follow it.
  func mutateAlone(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult
  /// The same for any number of rows: changes that `early` gets are not in the result.
  func mutateAlone(
    _ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult

  /// Mutations of the entries of a table's indexes, in this order.
  func mutateEntries(_ mutations: [TableMutation], deadline: Deadline?) async throws(SQLError)
  /// Leaves values of a deferred foreign key to the end of the transaction.
  /// - Returns: false where they are to be judged at once.
  func `defer`(
    _ values: [[Datum]], of key: ForeignKey, in table: TableID, isReferencedGone: Bool
  ) throws(SQLError) -> Bool
  /// Whether duplicates in a unique index of a table are looked for later.
  func defersDuplicates(in index: IndexDescriptor, of table: TableID) -> Bool
  /// Remembers entries that were written without a look for duplicates, by their document keys.
  func deferDuplicates(among entries: [[UInt8]], in index: TableID, of table: TableID) throws(SQLError)
}

/// Takes the changes of a large statement in parts, while that runs, so that they need not all be in memory.
package struct EarlyChanges: Sendable {
  /// A part has about so many rows of one tablet.
  var rowCount: Int
  var take: @Sendable ([RowChange]) async throws(SQLError) -> Void
}

extension RequestCarrier {
  package func mutateAlone(
    _ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult {
    try await mutateAlone(mutation, deadline: deadline)
  }

  package func mutateEntries(_ mutations: [TableMutation], deadline: Deadline?) async throws(SQLError) {
    for mutation in mutations { _ = try await mutateAlone(mutation, deadline: deadline) }
  }
}

/// A mutation with all that follows from it in other relations: entries of indexes, look-ups of foreign keys, and what
/// happens to rows that refer to a key which goes away.
///
/// Constraints are judged when the statement has changed its rows, as the SQL standard has it for constraints that are
/// not deferred. (PostgreSQL judges unique ones row by row, and refuses some statements that this accepts.)
package struct DependentWrites: Sendable {
  let catalog: CatalogSnapshot
  let carrier: any RequestCarrier
  let deadline: Deadline?
  /// See `TableMutation`.
  private var skipsForeignKeys = false
  private var actionWriter: (@Sendable (TableMutation) async throws(SQLError) -> MutationResult)?

  package init(in catalog: CatalogSnapshot, through carrier: any RequestCarrier, deadline: Deadline?) {
    self.catalog = catalog
    self.carrier = carrier
    self.deadline = deadline
  }

  /// - Throws: 23505 and 23503, by the names of the index or constraint; what the requests throw.
  package func mutate(_ mutation: TableMutation, of table: TableDescriptor) async throws(SQLError) -> MutationResult {
    var writes = self
    (writes.skipsForeignKeys, writes.actionWriter) = (mutation.skipsForeignKeys, mutation.actionWriter)
    let written = try await writes.write(mutation, of: table)
    let actions = try await written.actions + writes.actions(following: written.changes, of: table)
    guard let postpone = mutation.postponeAction,
      mutation.isAction || actions.contains(where: { $0.kind != .noAction && $0.kind != .restrict })
    else {
      try await writes.execute(all: actions)
      return written.result
    }
    for action in actions.filter({ $0.kind != .noAction }) + actions.filter({ $0.kind == .noAction }) {
      postpone(
        PostponedAction(of: action.key.name, action) { [writes] all throws(SQLError) in
          try await writes.execute(all: all.compactMap { $0.work as? ReferenceAction })
        })
    }
    return written.result
  }

  /// Mutations of one table, and then what follows from all of them.
  package func mutate(
    together parts: [TableMutation], of table: TableDescriptor
  ) async throws(SQLError) -> [MutationResult] {
    var results: [MutationResult] = []
    var (changes, earlier): ([RowChange], [ReferenceAction]) = ([], [])
    for part in parts {
      let written = try await write(part, of: table)
      results.append(written.result)
      changes += written.changes
      earlier += written.actions
    }
    try await execute(all: earlier + actions(following: changes, of: table))
    return results
  }

  /// The result of a mutation, the changes that other relations have to follow, and the actions of those that they have followed.
  private typealias Written = (result: MutationResult, changes: [RowChange], actions: [ReferenceAction])

  private func write(_ mutation: TableMutation, of table: TableDescriptor) async throws(SQLError) -> Written {
    if case .update(let selection, let filter, let assignments) = mutation.mutation,
      table.hasKeyColumn(among: assignments)
    {
      return try await move(mutation, selection, filter, assignments, of: table)
    }
    return try await writeInPlace(mutation, of: table)
  }

  private func writeInPlace(_ mutation: TableMutation, of table: TableDescriptor) async throws(SQLError) -> Written {
    let hasDependents = catalog.hasDependents(table)
    var asked = mutation
    if hasDependents { asked.wantsChanges = true }
    var (result, earlier): (MutationResult, [ReferenceAction]) = (.none, [])
    if hasDependents, !mutation.wantsChanges, let rowCount = Self.earlyRowCount(of: mutation, table) {
      let gathered = Mutex<[ReferenceAction]>([])
      let early = EarlyChanges(rowCount: rowCount) { changes throws(SQLError) in
        let actions = try await actions(following: changes, of: table)
        gathered.withLock { $0 += actions }
      }
      result = try await carrier.mutateAlone(asked, early: early, deadline: deadline)
      earlier = gathered.withLock { $0 }
    } else {
      result = try await carrier.mutateAlone(asked, deadline: deadline)
    }
    let changes = hasDependents ? result.changes : []
    if !mutation.wantsChanges { result.changes = [] }
    return (result, changes, earlier)
  }

  /// The gateway works on so many changed rows at a time. Its loop also drives consensus.
  static let rowsPerPart = 20_000
  /// It judges the constraints of so many together.
  private static let judgedRowsMax = 500_000

  /// After how many rows the indexes follow a mutation that is still running; nil for one that cannot be so large. A unique key may
  /// pass from one row to another only within a part, so the parts are large where that can happen.
  private static func earlyRowCount(of mutation: TableMutation, _ table: TableDescriptor) -> Int? {
    let (small, large) = (rowsPerPart, judgedRowsMax)
    switch mutation.mutation {
    case .insert: return nil
    case .update(.points(let keys), _, _) where keys.count <= small: return nil
    case .delete(.points(let keys), _) where keys.count <= small: return nil
    case .delete: return small
    case .update(_, _, let assignments):
      let assigned = assignments.map(\.column)
      return table.indexes.contains { $0.isUnique && !$0.columnsUsed(of: table).isDisjoint(with: assigned) }
        ? large : small
    }
  }

  /// An update of key columns: all rows leave their old keys, which may be in other tablets than the new ones, and then come
  /// back at those. To whatever follows from it, it is an update.
  private func move(
    _ mutation: TableMutation, _ selection: KeySelection, _ filter: Expression?, _ assignments: [Assignment],
    of table: TableDescriptor
  ) async throws(SQLError) -> Written {
    let assignments = try RowAssignments(assignments, columnCount: table.columns.count)
    var part = mutation
    (part.mutation, part.returning, part.wantsChanges) = (.delete(selection, filter: filter), nil, true)
    part.movesRows = true
    var changes = try await carrier.mutateAlone(part, deadline: deadline).changes
    if changes.isEmpty { return (.none, [], []) }
    var result = MutationResult.none
    let evaluation = carrier.evaluation.stopping { Task.isCancelled }
    for start in stride(from: 0, to: changes.count, by: Self.rowsPerPart) {
      var rows: [Row] = []
      for index in start..<min(start + Self.rowsPerPart, changes.count) {
        guard let old = changes[index].old else {
          throw SQLError(.internalError, "a delete did not say what it deleted")
        }
        let new = try assignments.apply(to: old, seeing: old, evaluation)
        changes[index].new = new
        rows.append(new)
      }
      part = mutation
      (part.mutation, part.wantsChanges, part.movesRows) = (.insert(rows: rows, onConflict: .fail), false, false)
      result.add(try await carrier.mutateAlone(part, deadline: deadline))
    }
    if mutation.wantsChanges { result.changes = changes }
    return (result, changes, [])
  }

  /// Actions lead to further ones. As in PostgreSQL, these wait for all actions of the level before.
  private func execute(all actions: [ReferenceAction]) async throws(SQLError) {
    var stack = Array(actions.reversed())
    var nextLevel: [ReferenceAction] = []
    // NO ACTION looks at the end of the statement: another action may take the referring rows away, too.
    var leftToEnd: [ReferenceAction] = []
    var lookup = ReferenceLookup()
    while true {
      if stack.isEmpty { (stack, nextLevel) = (Array(nextLevel.reversed()), []) }
      guard let action = stack.popLast() else {
        guard let served = lookup.takeServed() else { break }
        stack = try await execute(served).reversed()
        continue
      }
      if action.kind != .noAction {
        nextLevel += try await execute(action, at: try await lookup.keys(for: action, self))
      } else if try !carrier.defer(action.keys.map(\.old), of: action.key, in: action.child.id, isReferencedGone: true)
      {
        leftToEnd.merge(action)
      } else if action.keys.count > Self.rowsPerPart / 2 {
        await Task.yield()
      }
    }
    for action in leftToEnd { _ = try await execute(action) }
  }

  /// Maintains the indexes and checks the foreign keys of changed rows.
  /// - Returns: what has to happen to the rows that refer to them, in order.
  private func actions(following changes: [RowChange], of table: TableDescriptor) async throws(SQLError)
    -> [ReferenceAction]
  {
    if changes.isEmpty { return [] }
    let exclusions = try await lockExclusions(for: changes, of: table)
    let parts =
      changes.count <= Self.rowsPerPart
      ? [changes]
      : stride(from: 0, to: changes.count, by: Self.rowsPerPart).map { Array(changes[$0...].prefix(Self.rowsPerPart)) }
    try await followInIndexes(parts, of: table)
    for (exclusion, rows) in exclusions { try await exclusion.check(rows, reading: newestRows) }
    if table.skipsForeignKeys || skipsForeignKeys { return [] }
    for part in parts { try await requireReferenced(part, of: table) }
    var actions: [ReferenceAction] = []
    for child in catalog.referencing(table.id) {
      for key in child.foreignKeys where key.referencedTable == table.id {
        actions += await self.actions(of: key, in: child, following: parts, of: table)
      }
    }
    return actions
  }

  private func actions(
    of key: ForeignKey, in child: TableDescriptor, following parts: [[RowChange]], of table: TableDescriptor
  ) async -> [ReferenceAction] {
    var all: [GoneKeys] = []
    var stillThere: Set<[UInt8]> = []
    for part in parts {
      let gone = GoneKeys(part, of: key, from: table, in: child)
      all.append(gone)
      stillThere.formUnion(gone.stillThere)
      if parts.count > 1 { await Task.yield() }
    }
    // Keys may change places, so one action gives all referring rows their new ones.
    let updated = key.onUpdate == .cascade ? [all.flatMap(\.updated)] : all.map(\.updated)
    var actions: [ReferenceAction] = []
    for (kind, lists) in [(key.onDelete, all.map(\.deleted)), (key.onUpdate, updated)] {
      for keys in lists {
        // Under NO ACTION it is enough that another row has the key now.
        let left = kind == .noAction ? keys.filter { !stillThere.contains($0.encoded) } : keys
        if !left.isEmpty {
          actions.append(ReferenceAction(kind: kind, table: table, child: child, key: key, keys: left))
        }
        if parts.count > 1 { await Task.yield() }
      }
    }
    return actions
  }

  /// All entries that go away do so before the first new one comes, as a unique key may pass from one part to another.
  private func followInIndexes(_ parts: [[RowChange]], of table: TableDescriptor) async throws(SQLError) {
    let deferred = Set(
      table.indexes.filter { $0.isUnique && carrier.defersDuplicates(in: $0, of: table.id) }.map(\.relation))
    var later: [[TableMutation]] = []
    for part in parts {
      let (removals, additions) = try IndexMaintenance.mutations(
        following: part, of: table, in: catalog, deferred: deferred)
      if parts.count == 1 { return try await mutateEntries(removals + additions, of: table, deferred: deferred) }
      try await mutateEntries(removals, of: table, deferred: deferred)
      later.append(additions)
      await Task.yield()
    }
    for additions in later { try await mutateEntries(additions, of: table, deferred: deferred) }
  }

  private func mutateEntries(
    _ mutations: [TableMutation], of table: TableDescriptor, deferred: Set<TableID>
  ) async throws(SQLError) {
    if mutations.isEmpty { return }
    do throws(SQLError) {
      try await carrier.mutateEntries(mutations, deadline: deadline)
      for mutation in mutations where deferred.contains(mutation.table) {
        guard case .insert(let entries, _) = mutation.mutation, let relation = catalog.tables[mutation.table] else {
          continue
        }
        var keys: [[UInt8]] = []
        for entry in entries { keys.append(try relation.documentKey(for: entry)) }
        try carrier.deferDuplicates(among: keys, in: relation.id, of: table.id)
      }
    } catch  where error.state == .undefinedTable {
      // An index was dropped: the statement has to be planned anew.
      throw Gateway.changed(table.name)
    } catch {
      throw error.renamed(to: table)
    }
  }

  // MARK: - What the rows refer to

  private func requireReferenced(_ changes: [RowChange], of table: TableDescriptor) async throws(SQLError) {
    for key in table.foreignKeys {
      var keys = try ReferencedKeys(of: key, on: table, in: catalog)
      for change in changes {
        guard let new = change.new else { continue }
        if let old = change.old, key.isKept(from: old, to: new, of: table) { continue }
        try keys.add(new)
      }
      guard let read = keys.read else { continue }
      // What is there is locked, so that only what is missing has to be looked at again.
      let found = try await lockReferenced(read, isOfSameTable: key.referencedTable == table.id)
      let absent = try keys.absent(from: found)
      guard let first = absent.first else { continue }
      guard try carrier.defer(absent.map(key.values), of: key, in: table.id, isReferencedGone: false) else {
        throw keys.missing(for: first)
      }
    }
  }

  /// A leader keeps a limited number of a transaction's locks in memory. Beyond that the rows are written again as they are, which
  /// also keeps them from being deleted, and can spill.
  /// - Parameter isOfSameTable: the running statement may still change these rows, so no later one may write them.
  func lockReferenced(_ read: TableRead, isOfSameTable: Bool) async throws(SQLError) -> [Row] {
    do throws(SQLError) {
      return try await rows(of: read, locking: ReferencedKeys.locking)
    } catch  where error.state == .outOfMemory && !isOfSameTable {
      guard case .rows(let keyColumns, _) = read.pipeline.output else { throw error }
      let rewrite = TableMutation(
        table: read.table, schemaVersion: read.schemaVersion, mutation: .update(read.selection, filter: nil, []),
        returning: keyColumns)
      return try await carrier.mutateAlone(rewrite, deadline: deadline).returned
    }
  }

  func rows(of read: TableRead, locking: RowLocking) async throws(SQLError) -> [Row] {
    let batches = try await carrier.readNewest(read, locking: locking, deadline: deadline)
    var rows: [Row] = []
    while let batch = try await batches.next() { rows += batch }
    return rows
  }

  // MARK: - What refers to the rows

  /// - Parameter keys: those of the referring rows, where they are known.
  /// - Returns: the actions that follow from it, in order.
  private func execute(_ action: ReferenceAction, at keys: [[UInt8]]? = nil) async throws(SQLError) -> [ReferenceAction]
  {
    if keys?.isEmpty == true { return [] }
    let parts = keys == nil ? try action.parts(in: catalog, carrier.evaluation) : [action.rows]
    let (child, key) = (action.child, action.key)
    switch action.kind {
    case .noAction, .restrict:
      for rows in parts {
        guard let row = try await first(of: rows, key, in: child) else { continue }
        throw action.table.stillReferenced(by: row, key, in: child)
      }
      return []
    case .cascade where action.keys[0].new == nil:
      return try await mutate(child, parts, at: keys) { .delete($0, filter: $1.condition) }
    case .cascade:
      return try await mutate(child, parts) {
        .update($0, filter: $1.condition, child.completing($1.assignmentsOfNewKeys))
      }
    case .setNull:
      let assignments = child.completing(
        action.columnsSet.map { Assignment(column: $0, value: .constant(.null, child.columns[$0].type)) })
      return try await mutate(child, parts, at: keys) { .update($0, filter: $1.condition, assignments) }
    case .setDefault:
      let assignments = child.completing(try defaults(of: action.columnsSet, in: child))
      // A row whose default is the very key that went away still has it.
      var check = action
      check.kind = .restrict
      return try await mutate(child, parts) { .update($0, filter: $1.condition, assignments) } + [check]
    }
  }

  /// A row that refers to one of the keys. It has only the columns of the foreign key, and the number of its partition.
  func first(
    of rows: ReferencingRows, _ key: ForeignKey, in child: TableDescriptor
  ) async throws(SQLError) -> Row? {
    guard let selection = try await selection(of: rows) else { return nil }
    let positions = key.columns + [child.partitionPosition].compactMap(\.self)
    let projection = positions.map { Expression.column($0, child.columns[$0].type) }
    func found(limit: Int?) async throws(SQLError) -> [Row] {
      try await self.rows(
        of: TableRead(
          table: child.id, schemaVersion: child.version, selection: selection,
          pipeline: RowPipeline(filter: rows.condition, output: .rows(projection: projection, limit: limit)),
          isOrdered: false), locking: ReferencedKeys.locking)
    }
    // All of them, as a first one may be gone when its lock is free; only of too many one is enough.
    let referring: [Row]
    do throws(SQLError) {
      referring = try await found(limit: nil)
    } catch {
      guard error.state == .programLimitExceeded else { throw error }
      referring = try await found(limit: 1)
      if referring.isEmpty { throw error }
    }
    return referring.first.map { child.row(of: $0, at: positions) }
  }

  /// Changes the referring rows.
  /// - Returns: the actions that follow from that.
  private func mutate(
    _ child: TableDescriptor, _ parts: [ReferencingRows], at keys: [[UInt8]]? = nil,
    _ mutation: (KeySelection, ReferencingRows) -> Mutation
  ) async throws(SQLError) -> [ReferenceAction] {
    var (changes, earlier, heldBytes): ([RowChange], [ReferenceAction], Int) = ([], [], 0)
    for rows in parts {
      // Constraints are judged for all parts together, as far as those of one large mutation are.
      if changes.count >= Self.judgedRowsMax || heldBytes > HeldRows.grantedBytes / 2 {
        earlier += try await actions(following: changes, of: child)
        (changes, heldBytes) = ([], 0)
      }
      let written = try await write(child, rows, at: keys, mutation)
      heldBytes += written.changes.sizeEstimate
      changes += written.changes
      earlier += written.actions
    }
    return try await earlier + actions(following: changes, of: child)
  }

  private func write(
    _ child: TableDescriptor, _ rows: ReferencingRows, at keys: [[UInt8]]?,
    _ mutation: (KeySelection, ReferencingRows) -> Mutation
  ) async throws(SQLError) -> Written {
    let found = if let keys { KeySelection?.some(.points(keys)) } else { try await selection(of: rows) }
    guard let selection = found else { return (.none, [], []) }
    let referring = TableRead(
      table: child.id, schemaVersion: child.version, selection: selection,
      pipeline: RowPipeline(filter: rows.condition, output: .rows(projection: [], limit: nil)), isOrdered: false)
    // Above READ COMMITTED the transaction's snapshot may be older than some of the rows.
    let meant =
      carrier.options.isolation > .readCommitted
      ? try await self.rows(of: referring, locking: RowLocking(strength: .update, policy: .wait)).count : 0
    var seen = 0
    var action = TableMutation(
      table: child.id, schemaVersion: child.version, mutation: mutation(selection, rows), returning: nil)
    let (result, changes, earlier): Written
    if !catalog.needsSession(toWrite: child) {
      (result, changes, earlier) = try await write(action, of: child)
    } else if let actionWriter {
      // A trigger may skip rows, which the result then does not count.
      if meant > 0 {
        let batches = try await carrier.read(referring, locking: nil, deadline: deadline)
        while let batch = try await batches.next() { seen += batch.count }
      }
      let following = Mutex<[PostponedAction]>([])
      action.postponeAction = { next in following.withLock { $0.append(next) } }
      let own = try await actionWriter(action)
      let postponed = following.withLock { $0 }
      (result, changes, earlier) = (own, [], postponed.compactMap { $0.work as? ReferenceAction })
    } else {
      throw SQLError(
        .featureNotSupported, "this statement cannot fire the triggers of table \"\(child.name)\"",
        hint: "Delete or update the rows that refer to the changed ones first.")
    }
    guard max(seen, result.affectedCount) >= meant else {
      throw SQLError(
        .serializationFailure, "could not serialize access due to concurrent update",
        detail: "Rows that refer to a key which goes away are newer than the transaction's snapshot.",
        hint: "Run the transaction again.")
    }
    return (result, changes, earlier)
  }

  private func defaults(of positions: [Int], in child: TableDescriptor) throws(SQLError) -> [Assignment] {
    var assignments: [Assignment] = []
    for position in positions {
      let column = child.columns[position]
      switch column.defaultValue {
      case nil: assignments.append(Assignment(column: position, value: .constant(.null, column.type)))
      case .expression(let value, _): assignments.append(Assignment(column: position, value: value))
      case .generated: throw SQLError(.internalError, "a foreign key sets a generated column")
      case .nextValue, .identity, .rowID:
        throw SQLError(
          .featureNotSupported, "SET DEFAULT of column \"\(column.name)\", which has a sequence, is not supported")
      }
    }
    return assignments
  }

  /// Where the referring rows are: by the key or an index of their table, or anywhere in it. Nil for nowhere.
  private func selection(of rows: ReferencingRows) async throws(SQLError) -> KeySelection? {
    switch try rows.path(in: catalog) {
    case .ranges(let ranges): return .ranges(ranges)
    case .index(let read, let table):
      var keys: [[UInt8]] = []
      for values in try await self.rows(of: read, locking: ReferencedKeys.locking) {
        keys.append(try table.documentKey(keyValues: values))
      }
      keys.sort(by: KeyRange.isLess)
      return keys.isEmpty ? nil : .points(keys)
    }
  }
}

extension TableDescriptor {
  /// A row that has nothing but these values.
  func row(of values: [Datum], at positions: [Int]) -> Row {
    var row = Row(repeating: .null, count: columns.count)
    for (position, value) in zip(positions, values) { row[position] = value }
    return row
  }

  /// 23503 for a key of this table that went away.
  func stillReferenced(by row: Row, _ key: ForeignKey, in child: TableDescriptor) -> SQLError {
    var error = SQLError(
      .foreignKeyViolation,
      "update or delete on table \"\(name)\" violates foreign key constraint \"\(key.name)\" on table \"\(child.name)\"",
      detail:
        "\(shownKey(key.referencedColumns, key.values(in: row))) is still referenced from table \"\(child.name)\"."
    )
    (error.schema, error.table, error.constraint) = (child.schema, child.name, key.name)
    error.partition = key.scope?.numbers.first
    return error
  }
}

extension SQLError {
  /// A broken rule of an index's relation is one of its table.
  func renamed(to table: TableDescriptor) -> SQLError {
    guard state == .uniqueViolation else { return self }
    var error = self
    (error.schema, error.table) = (table.schema, table.name)
    return error
  }
}
