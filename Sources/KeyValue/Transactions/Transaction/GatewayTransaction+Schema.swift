import Catalog
import CatalogChanges
import Keys
import MVCC
import Mutants
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// Changes of the catalog as part of a transaction (the page of `Catalog` has the design).
extension GatewayTransaction {
  package var catalog: CatalogSnapshot { view(of: gateway.catalog) }

  func view(of newest: CatalogSnapshot) -> CatalogSnapshot {
    followsNewestCatalog && !changesSchema ? newest : ownView(of: newest)
  }

  @inline(never)
  private func ownView(of newest: CatalogSnapshot) -> CatalogSnapshot {
    let newer = newerIndexes(in: newest)
    let children = newerChildren(in: newest)
    return state.withLock { state in
      let time = catalogTime(state, newest)
      guard state.schema.isChanged || time != nil || !newer.isEmpty || !children.isEmpty else { return newest }
      if let view = state.schema.view, view.version == newest.version { return view }
      // A statement relies on its own changes until its next request tells it that they are lost.
      if let view = state.schema.view, state.isActive, !state.schema.fenced.isEmpty, !hasChanges(in: newest) {
        return view
      }
      let isReadOnly = options.isReadOnly || options.readTime != nil
      var view =
        if let time { newest.asOf(time, isReadOnly: isReadOnly, isPast: options.readTime != nil) } else {
          newest.view(of: id)
        }
      if let past = options.chosenTime { view = newest.reading(view, asOf: past) }
      // A transaction that may change definitions would store these names.
      if options.readTime != nil { view = view.withFormerNames }
      let avoided = newer + state.schema.outdated.flatMap { view.tables[$0]?.indexes.map(\.relation) ?? [] }
      if !avoided.isEmpty { view = view.avoiding(avoided) }
      // A definition has to reach all children.
      if !children.isEmpty, !state.schema.isChanged { view = view.detaching(children) }
      state.schema.keep(view)
      return view
    }
  }

  package func hasOwnCatalog(by cause: CatalogDifference) -> Bool { cause == .changes ? changesSchema : seesOwnCatalog }

  var seesOwnCatalog: Bool {
    if followsNewestCatalog, !changesSchema { return false }
    let newest = gateway.catalog
    return state.withLock { $0.schema.isChanged || catalogTime($0, newest) != nil } || !newerIndexes(in: newest).isEmpty
      || !newerChildren(in: newest).isEmpty
  }

  /// Those that were created after its snapshot. None where it has to be as if it ran when it commits: it gets 40001 for them.
  private func newerChildren(in newest: CatalogSnapshot) -> [TableID] {
    let isFixed = options.isolation == .repeatableRead || options.isReadOnly && options.isolation > .readCommitted
    guard options.readTime != nil || isFixed && newest.version != firstCatalogVersion else { return [] }
    let time = options.readTime ?? state.withLock { $0.snapshot.time }
    return time.map { ChildTimes.children(of: newest, after: $0) } ?? []
  }

  /// Those that lack entries at the time of its snapshot.
  private func newerIndexes(in newest: CatalogSnapshot) -> [TableID] {
    guard options.readTime != nil || options.isolation > .readCommitted && newest.version != firstCatalogVersion else {
      return []
    }
    return IndexTimes.indexes(of: newest, after: earliestRead)
  }

  /// The time that relations are looked up at which were dropped or emptied since: that of the snapshot. Not where the
  /// transaction has to be as if it ran when it commits, nor where there are none. A read of the past also needs it where rights may have changed.
  private func catalogTime(_ state: State, _ newest: CatalogSnapshot) -> HybridTime? {
    if state.schema.isChanged || !Rule.snapshotsKeepEmptiedTables.holds { return nil }
    if let past = options.chosenTime, newest.mayHaveOtherRights(at: past) { return past }
    let isFixed =
      options.isolation == .repeatableRead || options.isReadOnly && options.isolation > .readCommitted
    return (options.readTime ?? (isFixed ? state.snapshot.time : nil)).flatMap { $0 < newest.lastRetired ? $0 : nil }
  }

  var changesSchema: Bool { state.withLock { $0.schema.isChanged } }

  package var hasSnapshot: Bool {
    options.isolation > .readCommitted && state.withLock { $0.snapshot.time != nil }
  }

  @discardableResult
  package func confirm(_ assumption: TransactionAssumption, deadline: Deadline?) async throws(SQLError) -> Bool {
    switch assumption {
    case .locks:
      let tablets = participants
      if tablets.count > 1 { try await confirm(tablets) }
      return true
    case .snapshot(let table, asksTablets: true): return try await confirmSnapshot(of: table, deadline: deadline)
    case .snapshot(let table, asksTablets: false): return !mayMissRows(of: table)
    }
  }

  private func mayMissRows(of table: TableID) -> Bool {
    hasSnapshot && !state.withLock { $0.schema.snapshotHasAllRows(of: table) }
  }

  private func confirmSnapshot(of id: TableID, deadline: Deadline?) async throws(SQLError) -> Bool {
    let newest = gateway.catalog
    // Only the transaction itself has written to a table that it has made or emptied.
    guard mayMissRows(of: id), let table = newest.tables[id], catalog.tables[id]?.storage == table.storage else {
      return true
    }
    if state.withLock({ $0.schema.outdated.contains(id) }) { return false }
    _ = try self.table(id, version: catalog.tables[id]?.version ?? table.version)
    var reads = SerializableReads()
    reads.add(TabletShares(of: table, in: newest).shares(of: .ranges([table.wholeRange])), of: table, in: newest)
    do throws(SQLError) {
      try await ReadValidation(ReadSet(reads.byTablet), of: self).run(deadline: deadline)
    } catch  where error.state == .serializationFailure {
      state.withLock { $0.schema.noteOutdated(id) }
      return false
    }
    state.withLock { $0.schema.noteUnchanged(id) }
    return true
  }

  /// - Returns: nil where a new statement's snapshot has all rows that are committed now.
  func beginCurrentRead(_ read: TableRead) async throws(SQLError) -> HybridTime? {
    // The snapshot of the statement before may miss the last rows that others wrote.
    beginStatement(reading: nil)
    guard mayMissRows(of: read.table) else { return nil }
    return try await gateway.snapshotTime(of: [read.selection.hull].compactMap { $0 })
  }

  /// - Throws: 40001 where a change was bound to a table of the snapshot whose columns have other types now.
  private func requireCurrentTypes(for change: CatalogChange) throws(SQLError) {
    guard hasSnapshot, !changesSchema else { return }
    let (seen, newest) = (catalog, gateway.catalog)
    for id in Gateway.tablesWritten(under: change, in: seen).sorted() {
      guard let old = seen.tables[id], let new = newest.tables[id] else { continue }
      if zip(old.columns, new.columns).contains(where: { $0.type != $1.type }) { throw Self.tooNew(new) }
    }
  }

  package func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult {
    try requireActive()
    try requireCurrentTypes(for: change)
    // The view of an imported snapshot gives such a table its former parents, and a change that was made from it would store them.
    if let moved = catalog.past?.tablesWithOtherParents.first { throw Self.tooNew(moved) }
    try await gateway.awaitUsers(before: change, by: self, deadline: deadline)
    try await TabletStatement.joinCatalog(self, deadline: deadline)
    let before = gateway.catalog
    if hasLostChanges { throw .transactionLost }
    let outcome: CatalogChangeOutcome
    do throws(SQLError) {
      outcome = try await gateway.perform(change, for: self, deadline: deadline)
    } catch {
      if error.state == .statementCompletionUnknown { state.withLock { $0.schema.doubtLastChange() } }
      // The catalog's leader may have given the transaction up while this node was not heard. It has then judged this change
      // without the earlier ones. The classes of errors for connections, retries, resources and cancels hold in either case.
      let mayNeedEarlierChanges = !["08", "40", "53", "57"].contains(error.state.code.prefix(2))
      guard mayNeedEarlierChanges, state.withLock({ !$0.schema.fenced.isEmpty }) else { throw error }
      if hasLostChanges { throw .transactionLost }
      guard case .done(.status(.aborted))? = await gateway.step(.status, of: id, in: .catalog) else { throw error }
      router.runtime.faults.probe("a transaction hears from the catalog's leader that it was given up")
      throw .transactionLost
    }
    // The view of an adoption may take long to make, so its caller makes that on another thread.
    let after = if case .adopt = change { gateway.catalog } else { catalog }
    guard keepsChanges(of: before, in: gateway.catalog) else { throw .transactionLost }
    // Either the change had nothing to do, or it is lost already. Only the catalog's leader can tell.
    if !hasChanges(in: after) {
      guard case .done(.status(let status))? = await gateway.step(.status, of: id, in: .catalog) else {
        throw .transactionLost
      }
      if case .aborted = status { throw .transactionLost }
    }
    try await fenceOwn(in: after, deadline: deadline)
    if case .inheritIDs(let ids) = change.unwrapped { inheritWrites(ids) }
    if case .transferStorage(let transfers) = change.unwrapped {
      for transfer in transfers { inheritWrites([transfer.source: transfer.target]) }
    }
    return outcome.result
  }

  /// A bulk write has to know that the transaction has rows in a table, whatever id that had then.
  private func inheritWrites(_ ids: [TableID: TableID]) {
    state.withLock { state in
      for (old, new) in ids {
        guard let writes = state.relations.writesRows(of: old) else { continue }
        state.relations.note(using: new, writes: writes, by: state.statements.last)
      }
      state.participants.inheritRows(ids)
    }
  }

  private func hasChanges(in catalog: CatalogSnapshot) -> Bool { catalog.pending.values.contains { $0.owner == id } }

  /// A leader of the catalog that has dropped the transaction's changes still takes later ones, which then stand alone.
  private func keepsChanges(of before: CatalogSnapshot, in after: CatalogSnapshot) -> Bool {
    before.pending.allSatisfy { object, earlier in
      guard earlier.owner == id else { return true }
      return after.pending[object].map { $0.owner == id && $0.states[0].statement == earlier.states[0].statement }
        ?? false
    }
  }

  /// Whether all that it had changed is gone, as a leader of the catalog was lost. Then it misses tables that it has made itself.
  var hasLostChanges: Bool {
    state.withLock { !$0.schema.fenced.isEmpty } && !hasChanges(in: gateway.catalog)
  }

  /// Others' transactions that wrote to what this one changes end; from here on they wait (`Gateway.awaitWritable`).
  private func fenceOwn(in view: CatalogSnapshot, deadline: Deadline?) async throws(SQLError) {
    let catalog = gateway.catalog
    let mine = view.pending.filter { $0.value.owner == id }.map(\.key).sorted()
    let fenced = state.withLock { $0.schema.fenced }
    let tables = mine.filter { !fenced.contains($0) }.compactMap { catalog.tables[$0] }
    try await gateway.fence(tables, owner: id, deadline: deadline)
    state.withLock { $0.schema.fence(mine) }
  }

  /// The number of the statement that the next change belongs to.
  func beginSchemaStatement() -> UInt32 {
    state.withLock { state in
      let statement = state.statements.draw()
      state.schema.noteChange(by: statement)
      return statement
    }
  }

  /// Drops the changes of statements after the mark.
  func rollBackSchema(to mark: SavepointMark) async throws(SQLError) {
    let (last, unsettled) = state.withLock { ($0.schema.lastChange, $0.schema.unsettledChange) }
    // Such a change could arrive behind the rollback, and the commit would publish it.
    guard unsettled <= mark.sequence else { throw .transactionLost }
    // This node's catalog cannot tell: it may lack the change yet.
    guard last > mark.sequence else { return }
    let catalog = gateway.catalog
    if mark.releasesTables { prepareRelease(after: mark, in: catalog) }
    let outcome = try await gateway.ask(
      .rollBack(id, to: mark.sequence, releasesTables: mark.releasesTables), deadline: soon)
    await gateway.services.catalogReached(outcome.version)
    // What was written to tables that are not made in the end is gone with them.
    let made = catalog.pending.filter { $0.value.owner == id && catalog.tables[$0.key] == nil }.keys
    let left = gateway.catalog
    state.withLock { state in
      for table in made where left.pending[table] == nil { state.relations.forgetWrites(to: table) }
      state.schema.rollBack(to: mark.releasesTables ? mark.sequence : nil) { left.pending[$0]?.owner == id }
    }
  }

  /// A released table has its former definition under a new version, and the rows that the transaction wrote before the mark are
  /// right under that one. This comes before the rollback, whose answer waits for the writers of older versions.
  private func prepareRelease(after mark: SavepointMark, in catalog: CatalogSnapshot) {
    state.withLock { state in
      for (table, pending) in catalog.pending where pending.owner == id {
        let kept = pending.states.last { $0.statement <= mark.sequence }
        guard let restored = kept == nil ? catalog.tables[table] : kept?.table else { continue }
        state.relations.restore(storageOf: restored) { known in pending.states.contains { $0.table?.storage == known } }
        guard kept == nil else { continue }
        state.schema.release(table)
        state.relations.restore(version: pending.restoredVersion, of: table)
      }
    }
  }

  package func ingest(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    try requireActive()
    // At a higher level it would not see the rows itself.
    guard options.isolation == .readCommitted, gateway.catalog.isPrivate(mutation.table, to: id),
      gateway.catalog.transferredStorages(to: mutation.table, by: id).isEmpty
    else { return nil }
    let catalog = catalog
    let table = try table(mutation.table, version: mutation.schemaVersion)
    guard !catalog.hasDependents(table) else { return nil }
    let isFirst = state.withLock { state in
      // Rows that it has written or locked there would stand in its own way.
      guard !state.participants.hasRows(of: table.id) else { return false }
      state.statements.drawIrrevocable()
      return true
    }
    guard isFirst else { return nil }
    return try await gateway.insert(mutation, into: table, in: catalog, deadline: deadline)
  }

  // MARK: Waiting for others' changes

  func willLock(_ table: TableDescriptor, deadline: Deadline?) async throws(SQLError) {
    try await gateway.awaitWritable(table.id, for: self, deadline: deadline)
    _ = try self.table(table.id, version: table.version)
    state.withLock { $0.relations.note(using: table.id, writes: false, by: $0.statements.last + 1) }
  }

  /// A statement begins to wait before it has sent anything: with a number of its own, so that an interrupt takes back
  /// nothing of the statement before. `timeout` is its `lock_timeout`, in milliseconds.
  func beginWaiting() -> (statement: UInt32, timeout: UInt64) {
    state.withLock { ($0.statements.begin(), $0.lockTimeoutMilliseconds) }
  }

  func endWaiting(_ statement: UInt32) { _ = state.withLock { $0.statements.end(statement) } }

  // MARK: Tables

  /// A table as the transaction sees it, if that is what the caller means.
  /// - Throws: 40001 where the table was made or emptied after the transaction's snapshot, or emptied by another one after this
  ///   one has written to it, or seen its rows. (A snapshot that is only just younger than the plan to empty a table may have
  ///   found them yet.)
  func table(_ id: TableID, version: UInt32) throws(SQLError) -> TableDescriptor {
    let table: TableDescriptor
    do throws(SQLError) {
      table = try gateway.table(id, version: version, in: catalog)
    } catch {
      if hasLostChanges { throw .transactionLost }
      if error.state == .undefinedTable, !changesSchema, let newer = gateway.catalog.tables[id] {
        throw Self.tooNew(newer)
      }
      throw error
    }
    try requireUsable(table)
    return table
  }

  /// The checks of `table(_:version:)`, for a table of the transaction's catalog.
  func requireUsable(_ table: TableDescriptor) throws(SQLError) {
    let id = table.id
    if hasLostChanges { throw .transactionLost }
    if options.isolation > .readCommitted || options.readTime != nil { try requireSameTable(as: table) }
    let known = state.withLock { state in
      if options.isolation > .readCommitted { state.relations.note(table.storage, of: id) }
      return state.relations.storage(of: id)
    }
    if let storage = known, storage != table.storage,
      gateway.catalog.pending[id]?.owner != self.id
    {
      throw Gateway.changed(table.name)
    }
    if options.isolation > .readCommitted || options.readTime != nil,
      earliestRead < table.readableFrom,
      // No plan reads such an index at the snapshot, and writers have to keep it up.
      !table.isIndex || !catalog.incomplete.contains(id)
    {
      throw Self.tooNew(table)
    }
    try requireAttachedRows(of: table, readsNewest: false)
  }

  /// - Throws: 40001 where the transaction sees a partition in today's table whose rows came there after its snapshot.
  func requireAttachedRows(of relation: TableDescriptor, readsNewest: Bool) throws(SQLError) {
    guard options.isolation > .readCommitted else { return }
    let newest = gateway.catalog
    guard newest.isPartitioned(relation),
      let snapshot = state.withLock({ readsNewest || catalogTime($0, newest) == nil ? $0.snapshot.time : nil }),
      newest.parentsOfAttached(since: snapshot).contains(relation.indexedTable ?? relation.id)
    else { return }
    throw Self.tooNew(relation)
  }

  /// A further read of a running statement, such as a cursor's, under the version that its table has by now, if that yields the
  /// same rows.
  /// - Parameter locks: whether it gets the newest rows, and not those of the snapshot.
  func continued(_ read: TableRead, locks: Bool = false) -> TableRead {
    let newest = gateway.catalog
    guard let table = newest.tables[read.table], table.version != read.schemaVersion,
      let snapshot = locks ? .max : state.withLock({ $0.snapshot.time }),
      newest.letsRead(table, plannedAt: read.schemaVersion, asOf: snapshot),
      newest.pending[read.table]?.owner != id, catalog.tables[read.table]?.version == table.version
    else { return read }
    var later = read
    later.schemaVersion = table.version
    return later
  }

  /// For such a read of a relation that has lost its storage after the statement's snapshot: its former state, which had all rows
  /// until then. That is an index that was dropped, or at `READ COMMITTED` any relation of a table that has moved while it served.
  func formerRelation(of read: TableRead) -> TableDescriptor? {
    let newest = gateway.catalog
    let now = newest.tables[read.table]
    guard now?.version != read.schemaVersion, let snapshot = state.withLock({ $0.snapshot.time }) else {
      return nil
    }
    if let now {
      let table = now.indexedTable ?? now.id
      let isMoved = newest.tables[table].map { $0.storage.group != nil || $0.primaryKey.hashesTags } ?? false
      guard !hasFixedSnapshot, isMoved, newest.pending[table]?.owner != id else { return nil }
    } else if changesSchema || catalog.tables[read.table] != nil {
      return nil
    }
    return newest.retired.values.first { former in
      let old = former.relation
      return old.id == read.table && (old.isIndex || now != nil) && snapshot < former.until
        && (old.version == read.schemaVersion || newest.letsRead(old, plannedAt: read.schemaVersion, asOf: snapshot))
    }?.relation
  }

  /// - Throws: also 40001 where the read needs a column that was filled after the snapshot.
  func table(of read: TableRead) throws(SQLError) -> TableDescriptor {
    let table = try table(read.table, version: read.schemaVersion)
    try requireSnapshot(has: read.columnsUsed, of: table)
    return table
  }

  /// The same for the condition by which a change finds its rows. A row that was filled since cannot be changed anyway.
  func table(of mutation: TableMutation) throws(SQLError) -> TableDescriptor {
    let table = try table(mutation.table, version: mutation.schemaVersion)
    try requireSnapshot(has: mutation.filterColumns, of: table)
    return table
  }

  func requireSnapshot(has columns: @autoclosure () -> [Int], of table: TableDescriptor) throws(SQLError) {
    guard options.isolation > .readCommitted || options.readTime != nil else { return }
    let time = earliestRead
    guard table.columns.contains(where: { time < $0.readableFrom }) else { return }
    let used = columns()
    for (position, column) in table.columns.enumerated() where time < column.readableFrom && used.contains(position) {
      throw SQLError(
        .serializationFailure,
        "column \"\(column.name)\" of table \"\(table.name)\" is newer than the snapshot of the transaction",
        hint: "Run the transaction again, or read as of a later time.")
    }
  }

  /// - Throws: 40001 where the table has taken the name of one that the transaction has used. The snapshot would lose its rows.
  private func requireSameTable(as relation: TableDescriptor) throws(SQLError) {
    guard state.withLock({ $0.relations.storage(of: relation.id) == nil }),
      let table = catalog.tables[relation.indexedTable ?? relation.id], gateway.catalog.pending[table.id]?.owner != id
    else { return }
    guard state.withLock({ $0.schema.noteName(of: table) }) else { throw Self.tooNew(table) }
  }

  static func tooNew(_ table: TableDescriptor) -> SQLError {
    SQLError(
      .serializationFailure, "table \"\(table.name)\" is newer than the snapshot of the transaction",
      hint: "Run the transaction again, or read as of a later time.")
  }

  /// What was written is right only for the schema that it was written under (`Gateway.requireCatalog`); and for the
  /// transaction's own changes of it.
  func requireUnchanged(_ written: [(relation: TableID, version: UInt32)]) throws(SQLError) {
    let catalog = gateway.catalog
    let required = gateway.requiredCatalog
    for (table, version) in written where catalog.pending[table]?.owner != id {
      if let known = required.tables[table] {
        if version < known.version, version < required.oldestWritableVersion(of: known) {
          throw Gateway.changed(known.name)
        }
      } else if catalog.tables[table] == nil, table.rawValue <= required.drawn.table {
        throw hasLostChanges ? .transactionLost : Gateway.dropped
      }
    }
  }

  /// Whether it has written to a table under an older version than this, and may still commit it.
  func isOlder(than catalog: CatalogSnapshot) -> Bool {
    let now = router.now
    return state.withLock { state in
      let isOlder = state.relations.writtenVersions.contains { table, version in
        catalog.pending[table]?.owner != id
          && catalog.tables[table].map { version < catalog.oldestWritableVersion(of: $0) } ?? true
      }
      guard isOlder else { return false }
      let since = state.olderSince ?? now
      state.olderSince = since
      return now - since < router.settings.schemaTimeoutNanoseconds
    }
  }
}

extension Gateway {
  /// The catalog's own tablet, which is in no catalog.
  var catalogTablet: TabletDescriptor {
    TabletDescriptor(
      id: .catalog, table: nil, lower: CatalogRecord.lower, upper: CatalogRecord.upper,
      replicas: services.catalogMembers.map { ReplicaDescriptor(node: $0, replica: UInt64($0.rawValue)) })
  }
}
