import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A statement of a transaction as a call of its tablet's leader, which runs on the caller's loop (`HeldTablet` in `Tablet`).
///
/// Each function returns nil, with nothing done, wherever a request would wait or fail, or is needed for another reason.
struct LeaderCall {
  private let transaction: GatewayTransaction
  /// The node's catalog, and the transaction's view of it.
  private let newest: CatalogSnapshot
  private let catalog: CatalogSnapshot
  private let placed: PlacedRelation
  private let tablet: TabletID
  private let host: TabletHost

  /// - Returns: how many of the first mutations it has made.
  static func write(startOf mutations: ArraySlice<TableMutation>, in transaction: GatewayTransaction) -> Int {
    let all = mutations.span
    for place in all.indices where write(all[place], in: transaction) == nil { return place }
    return all.count
  }

  /// - Parameter source: yields the primary keys that take the place of the mutation's selection.
  static func write(_ given: TableMutation, keysFrom source: TableRead? = nil, in transaction: GatewayTransaction)
    -> MutationResult?
  {
    guard
      let call = LeaderCall(
        on: given.table, version: given.schemaVersion, using: given.filterColumns, in: transaction,
        at: { source?.selection.firstKey ?? given.firstKey(in: $0) }), !given.needsCatalog
    else { return nil }
    let recordsSteps = call.newest.recordsSteps(of: call.relation)
    let selection = given.selection
    var searches = given.hasFoundKeys
    if case .ranges? = selection { searches = true }
    let result = call.run(over: selection, keysFrom: source, writes: true, searches: searches) { tablet in
      if given.recordsSteps == recordsSteps { return tablet.write(given, keysFrom: source) }
      var mutation = given
      mutation.recordsSteps = recordsSteps
      return tablet.write(mutation, keysFrom: source)
    }
    guard let result else { return nil }
    if source == nil, case .ranges(let ranges)? = selection { call.note(reading: .ranges(ranges), of: call.relation) }
    return result
  }

  static func lock(_ lock: KeyLock, in transaction: GatewayTransaction) -> [LockedRow]? {
    guard
      let call = LeaderCall(
        on: lock.relation.id, version: lock.relation.version, using: lock.columns, in: transaction,
        at: { _ in lock.keys.first }), lock.schemaVersion == lock.relation.version
    else { return nil }
    var rows: [LockedRow] = []
    let result = call.lock(.points(lock.keys), lock.locking, keysFrom: nil, isNewest: lock.isNewest) {
      $0.lock(lock, into: &rows)
    }
    return result == nil ? nil : rows
  }

  /// - Parameter isNewest: whether it sees what is committed now, whatever the transaction's snapshot is.
  static func lock(
    _ read: TableRead, _ locking: RowLocking, keysFrom source: TableRead? = nil, isNewest: Bool = false,
    in transaction: GatewayTransaction
  ) -> MutationResult? {
    guard
      let call = LeaderCall(
        on: read.table, version: read.schemaVersion, using: read.columnsUsed, in: transaction,
        at: { _ in (source ?? read).selection.firstKey }), !read.needsCatalog,
      // Rows that fail its condition are not locked, so a serializable transaction would have to know their keys.
      source == nil || transaction.options.isolation != .serializable
    else { return nil }
    return call.lock(read.selection, locking, keysFrom: source, isNewest: isNewest) {
      $0.lock(read, locking, keysFrom: source)
    }
  }

  /// Nil unless the tablet of the first key lives on this loop, and no change of the relation is in the way.
  /// - Parameter columns: those that the statement reads. A snapshot has to have them.
  private init?(
    on id: TableID, version: UInt32, using columns: @autoclosure () -> [Int], in transaction: GatewayTransaction,
    at firstKey: (TableDescriptor) -> [UInt8]?
  ) {
    let router = transaction.router
    let newest = router.catalog.current
    let catalog = transaction.view(of: newest)
    guard transaction.options.readTime == nil, !transaction.isHomeRegionOnly,
      let placed = catalog.placed(id),
      placed.relation.version == version, !placed.hasDeadKeys,
      let tablet = placed.tablet ?? firstKey(placed.relation).flatMap(catalog.map.tablet),
      case let host = router.tablets.host(of: tablet), host.loop.isCurrent,
      host.onOwnLoop(with: tablet, { $0.leads($1) }), !Task.isCancelled,
      !router.runtime.faults.perturb("carry out a statement in steps"),
      transaction.gateway.isWritable(id, by: transaction), (try? transaction.requireUsable(placed.relation)) != nil,
      (try? transaction.requireSnapshot(has: columns(), of: placed.relation)) != nil
    else { return nil }
    self.transaction = transaction
    self.newest = newest
    self.catalog = catalog
    self.tablet = tablet
    self.host = host
    self.placed = placed
  }

  private var relation: TableDescriptor { _read { yield placed.relation } }

  private func lock(
    _ selection: KeySelection, _ locking: RowLocking, keysFrom source: TableRead?, isNewest: Bool,
    work: (HeldTablet) -> CallOutcome
  ) -> MutationResult? {
    if isNewest {
      guard (try? transaction.requireAttachedRows(of: relation, readsNewest: true)) != nil else { return nil }
    } else if locking.strength == .update, relation.keyLayout.hasProxyLocks {
      // `LockedReferences` has more to lock.
      return nil
    }
    let result = run(
      over: selection, keysFrom: source, writes: false, searches: true, isNewest: isNewest, work: work)
    if result != nil, !locking.onlyLooks(at: selection, isNewest: isNewest) { note(reading: selection, of: relation) }
    return result
  }

  /// - Parameters:
  ///   - selection: nil for an insert, which looks at the newest versions of its keys.
  ///   - searches: whether the rows are those of the snapshot, also at `READ COMMITTED`.
  private func run(
    over selection: KeySelection?, keysFrom source: TableRead?, writes: Bool, searches: Bool, isNewest: Bool = false,
    work: (HeldTablet) -> CallOutcome
  ) -> MutationResult? {
    // Keys of other relations may lie between those of its partitions.
    if case .ranges? = selection, catalog.isPartitioned(relation) { return nil }
    let sourceRelation = source.flatMap { try? transaction.table(of: $0) }
    if let source {
      guard let sourceRelation, !source.needsCatalog, !transaction.seesOwnCatalog,
        !sourceRelation.isStraddled(by: source.selection)
      else { return nil }
    }
    let isolation = isNewest ? .readCommitted : transaction.options.isolation
    let usesSnapshot = !isNewest && (searches || isolation != .readCommitted)
    // The lock keeps the transaction's other statements out, so the call needs no place among the running ones.
    let result = transaction.state.withLock { state -> MutationResult? in
      guard var context = state.contextOfCall(in: tablet, of: transaction.id, isolation, newest),
        transaction.borrowing?.hasNumbers(after: context.statement) != false
      else { return nil }
      if usesSnapshot {
        guard state.snapshot.time != nil || isolation == .readCommitted,
          (source?.selection ?? selection).map(state.snapshot.covers) != false,
          source == nil || state.snapshot.proof == nil
        else { return nil }
        context.readTime = state.snapshot.time
      }
      // Only the first statement in a tablet needs its descriptor.
      let descriptor = context.epoch == nil ? catalog.tablets[tablet] : nil
      guard context.epoch != nil || descriptor != nil,
        let answer = host.call(tablet, about: relation.id, for: context, work)
      else { return nil }
      if let descriptor { state.participants.join(descriptor) }
      state.note(answer, to: context, in: tablet, using: relation, writes: writes)
      return answer.result
    }
    guard let result else { return nil }
    RoundTripMeter.current?.countAnswered()
    if let source, let sourceRelation { note(reading: source.selection, of: sourceRelation) }
    return result
  }

  private func note(reading selection: KeySelection, of relation: TableDescriptor) {
    guard transaction.options.isolation == .serializable, let descriptor = catalog.tablets[tablet] else { return }
    transaction.note(reading: [(descriptor, selection)], of: relation)
  }
}

extension GatewayTransaction.State {
  /// Nil while a request may be on its way to the tablet, or a split may have brought a part of the transaction there.
  fileprivate func contextOfCall(
    in tablet: TabletID, of id: TransactionID, _ isolation: IsolationLevel, _ catalog: CatalogSnapshot
  ) -> TransactionContext? {
    guard isActive, statements.isIdle else { return nil }
    let next = statements.last + 1
    var context = TransactionContext(
      id: id, isolation: isolation, readTime: nil, statement: next, oldestRunning: next, lastKept: 0, epoch: nil,
      lockTimeoutMilliseconds: 0)
    participants.address(&context, to: tablet)
    if context.epoch != nil { return context }
    return participants.contains(tablet) || participants.all.contains { $0.isReshaped(in: catalog) } ? nil : context
  }

  fileprivate mutating func note(
    _ answer: MutateAnswer, to context: TransactionContext, in tablet: TabletID,
    using relation: TableDescriptor, writes: Bool
  ) {
    precondition(answer.rest == nil, "a call has left rows")
    statements.noteCall(context.statement)
    lastRead = context.readTime ?? lastRead
    if writes { relations.note(writing: relation, by: context.statement) }
    relations.note(using: relation.id, writes: writes, by: context.statement)
    participants.touch(relation.id, writes: writes, in: tablet)
    let isKnown = participants.note(answer, to: context, in: tablet)
    precondition(isKnown, "a call of \(context.id) has begun a second epoch in \(tablet)")
  }
}

extension TableMutation {
  /// Nil for an insert.
  var selection: KeySelection? {
    switch mutation {
    case .update(let selection, _, _), .delete(let selection, _): selection
    case .insert: nil
    }
  }

  fileprivate func firstKey(in relation: TableDescriptor) -> [UInt8]? {
    guard case .insert(let rows, _) = mutation else { return selection?.firstKey }
    return rows.first.flatMap { try? relation.documentKey(for: $0) }
  }
}

extension RowLocking {
  /// A look at keys that only waits decides nothing: its caller goes on to claim them, lock them, or read them in the snapshot.
  func onlyLooks(at selection: KeySelection, isNewest: Bool) -> Bool {
    if case .points = selection { isNewest && policy == .waitOnly } else { false }
  }
}
