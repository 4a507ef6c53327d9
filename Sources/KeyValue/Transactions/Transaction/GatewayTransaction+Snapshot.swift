import Keys
import Mutants
import Operations
import Schema
import Synchronization
import Values

/// The time that a transaction, or a statement of it, reads at.
extension GatewayTransaction {
  /// When the last read was as of, for checkers.
  package var snapshotTime: HybridTime? { state.withLock { $0.lastRead } }

  package func beginStatement(reading scope: (@Sendable () -> [KeyRange])?) {
    guard options.isolation == .readCommitted else { return }
    state.withLock { $0.snapshot = SnapshotState(statementScope: scope) }
  }

  package func suspendStatement(holdingHistory: Bool) -> @Sendable () -> Void {
    guard options.isolation == .readCommitted else { return {} }
    let saved = state.withLock { $0.snapshot }
    guard holdingHistory, !hasFixedSnapshot, let time = saved.time else {
      return { self.state.withLock { $0.snapshot = saved } }
    }
    let hold = gateway.history.register(HistoryRegistry.Scan(time: time, processID: options.processID, transaction: id))
    return { withExtendedLifetime(hold) { self.state.withLock { $0.snapshot = saved } } }
  }

  @discardableResult
  package func takeSnapshot(for use: SnapshotUse) async throws(SQLError) -> TakenSnapshot {
    switch use {
    case .statement: return TakenSnapshot(at: try await snapshot().time)
    case .export: return TakenSnapshot(at: try await exportSnapshot())
    case .newestRows(let keys): return TakenSnapshot(at: try await gateway.snapshotTime(of: keys))
    case .region(let reach): return try await takeRegionalSnapshot(reach) ?? TakenSnapshot()
    case .transactionNear(let keys):
      if let taken = try await takeRegionalSnapshot({ .beginning(keys()) }) { return taken }
      fallthrough
    case .transaction:
      guard options.isolation > .readCommitted, Rule.firstQueryFixesSnapshot.holds else { return TakenSnapshot() }
      // A read-only transaction may be a dump, which goes on to export its snapshot.
      let leavesOut = !options.isReadOnly && state.withLock { !$0.schema.isChanged }
      return TakenSnapshot(at: try await snapshot(leavingOutLostRegions: leavesOut).time)
    }
  }

  /// - Returns: nil where it has a snapshot already, or the keys do not lie in this region.
  private func takeRegionalSnapshot(_ reach: @Sendable () -> SnapshotReach) async throws(SQLError) -> TakenSnapshot? {
    guard options.readTime == nil, !isHomeRegionOnly,
      state.withLock({ $0.snapshot.time == nil && !$0.schema.isChanged }),
      let (reach, scope) = gateway.regionalSnapshots.scope(for: reach, of: self)
    else { return nil }
    // Relations are looked up as of this time, so it must not be before the changes that this node's catalog has.
    let time = max(try await gateway.snapshotTime(of: scope), gateway.clock.now())
    return state.withLock { state in
      guard state.snapshot.time == nil else { return nil }
      if case .beginning(let keys) = reach {
        state.snapshot.take(time, of: scope, proof: SnapshotProof(after: keys))
      } else {
        state.snapshot.take(time, of: nil)
      }
      return TakenSnapshot(at: time, isRegional: true)
    }
  }

  /// Whether a read of a relation in a tablet needs a `SnapshotProof` first.
  func needsProof(for relation: TableDescriptor, in tablet: TabletID) -> Bool {
    guard let scope = state.withLock({ $0.snapshot.proof == nil ? nil : $0.snapshot.scope }) else { return false }
    return !KeySelection.ranges(catalog.ranges(of: relation, in: tablet)).isWithin(scope)
  }

  private func exportSnapshot() async throws(SQLError) -> HybridTime {
    let (time, scope) = try await snapshot()
    if let scope, let proof = state.withLock({ $0.snapshot.proof }) {
      let catalog = gateway.catalog
      let keys = catalog.tables.values.flatMap(catalog.placedRanges).map { KeySelection.ranges([$0.range]) }
      try await proof.cover(keys.filter { !$0.isWithin(scope) }, in: self)
      return time
    }
    guard scope == nil else {
      throw SQLError(
        .featureNotSupported, "the snapshot of one region cannot be exported", hint: "Turn apus.home_region_only off.")
    }
    return time
  }

  /// The time of a read or a search: that of the statement's snapshot, or in `REPEATABLE READ` and above the transaction's.
  /// - Parameter selections: one for each tablet.
  /// - Returns: nil where a `READ COMMITTED` statement looks at one tablet only, whose leader then chooses the time.
  func readTime(of selections: [KeySelection]) async throws(SQLError) -> HybridTime? {
    let isReadCommitted = options.isolation == .readCommitted && options.readTime == nil
    if isReadCommitted, selections.count <= 1, state.withLock({ $0.snapshot.time == nil }) { return nil }
    let (time, scope) = try await snapshot()
    guard let scope, !selections.allSatisfy({ $0.isWithin(scope) }) else { return time }
    if let proof = state.withLock({ $0.snapshot.proof }) {
      try await proof.cover(selections.filter { !$0.isWithin(scope) }, in: self)
      return time
    }
    guard isReadCommitted else {
      throw SQLError(
        .serializationFailure, "could not serialize access because a tablet has moved into this region",
        hint: "Run the transaction again.")
    }
    // The actions of foreign keys read tables that the statement does not name. They need the newest rows, not its snapshot.
    return selections.count > 1 ? try await gateway.snapshotTime(of: selections.compactMap(\.hull)) : nil
  }

  /// The snapshot, taken now if there is none.
  /// - Returns: with it the keys that it is right for; nil for all keys.
  private func snapshot(leavingOutLostRegions: Bool = false) async throws(SQLError) -> (
    time: HybridTime, scope: [KeyRange]?
  ) {
    let (known, fenced) = state.withLock { ($0.snapshot, $0.schema.fenced) }
    if let time = known.time { return (time, known.scope) }
    var scope: [KeyRange]?
    var proof: SnapshotProof?
    let time: HybridTime
    if let fixed = options.readTime {
      time = fixed
    } else if isHomeRegionOnly, known.statementScope == nil {
      let home = homeKeys
      // Relations are looked up as of this time, so it must not be before the changes that this node's catalog has.
      (time, scope) = (max(try await gateway.snapshotTime(of: home), gateway.clock.now()), home)
    } else if let statementScope = known.statementScope {
      let keys = isHomeRegionOnly ? statementScope().flatMap(homeKeys.intersection).merged : statementScope()
      (time, scope) = (try await gateway.snapshotTime(of: keys), keys)
    } else if leavingOutLostRegions, let keys = gateway.regionalSnapshots.survivingKeys(for: self) {
      time = max(try await gateway.snapshotTime(of: keys), gateway.clock.now())
      scope = keys
      proof = SnapshotProof(after: keys)
    } else {
      time = try await gateway.snapshotTime()
    }
    return state.withLock { [scope, proof] state in
      if let known = state.snapshot.time { return (known, state.snapshot.scope) }
      state.snapshot.take(time, of: scope, proof: proof)
      state.schema.noteSnapshot(after: fenced)
      return (time, scope)
    }
  }

  func hasRead(at time: HybridTime) { state.withLock { $0.lastRead = time } }
}
