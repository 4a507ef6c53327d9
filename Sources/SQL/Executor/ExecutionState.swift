import Operations
import Plan
import Runtime
import SessionState

/// The parts of an `Executor` that seldom change. They lie behind one reference, as each run of a loop copies its executor.
final class ExecutionState: @unchecked Sendable {
  // `@unchecked`: an executor changes only a state that no other one has.

  struct Parts: Sendable {
    let session: Executor.Session
    var limits: ExecutionLimits
    var sequenceValues: SequenceValues
    var counters: ExecutionCounters?
    var commonRows: CommonRows
    var ownStatistics: OwnStatistics?
    var loadPermission: LoadPermission?
    var rowLockFlag: RowLockFlag?
    var cursorLink: LockingCursor.Link?
    var budget: RowBudget?
    var calls: (any SessionCalls)?
    var writing: WritingStatement?
  }

  fileprivate var parts: Parts

  init(_ parts: Parts) { self.parts = parts }
}

extension Executor {
  private mutating func ownState() -> ExecutionState {
    if !isKnownUniquelyReferenced(&state) { state = ExecutionState(state.parts) }
    return state
  }

  package mutating func forgetCommonRows() {
    let own = ownState()
    if isKnownUniquelyReferenced(&own.parts.commonRows), own.parts.commonRows.isUnused { return }
    own.parts.commonRows = CommonRows()
  }

  package var session: Session { state.parts.session }
  package var limits: ExecutionLimits {
    get { state.parts.limits }
    set { ownState().parts.limits = newValue }
  }
  var sequenceValues: SequenceValues {
    get { state.parts.sequenceValues }
    set { ownState().parts.sequenceValues = newValue }
  }
  package var counters: ExecutionCounters? {
    get { state.parts.counters }
    set { ownState().parts.counters = newValue }
  }
  /// Rows of WITH that several places read.
  package var commonRows: CommonRows {
    get { state.parts.commonRows }
    set { ownState().parts.commonRows = newValue }
  }
  /// Those of its transaction, which system views show.
  package var ownStatistics: OwnStatistics? {
    get { state.parts.ownStatistics }
    set { ownState().parts.ownStatistics = newValue }
  }
  package var loadPermission: LoadPermission? {
    get { state.parts.loadPermission }
    set { ownState().parts.loadPermission = newValue }
  }
  /// Set for a statement that may have `FOR UPDATE` or its kin.
  package var rowLockFlag: RowLockFlag? {
    get { state.parts.rowLockFlag }
    set { ownState().parts.rowLockFlag = newValue }
  }
  /// Set for the query of a `LockingCursor`.
  var cursorLink: LockingCursor.Link? {
    get { state.parts.cursorLink }
    set { ownState().parts.cursorLink = newValue }
  }
  /// Set while a query runs on the session's loop.
  var budget: RowBudget? {
    get { state.parts.budget }
    set { ownState().parts.budget = newValue }
  }
  /// Set for a statement that may call functions of the session.
  package var calls: (any SessionCalls)? {
    get { state.parts.calls }
    set { ownState().parts.calls = newValue }
  }
  /// Set for a statement that changes rows.
  package var writing: WritingStatement? {
    get { state.parts.writing }
    set { ownState().parts.writing = newValue }
  }
}
