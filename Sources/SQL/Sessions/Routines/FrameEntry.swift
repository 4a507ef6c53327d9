import Binder
import Keys
import Plan
import Schema
import SessionState
import Values

/// What the session had before it entered a call, and gets back when it leaves it.
final class FrameEntry {
  fileprivate let place: StatementPlace
  fileprivate let function: FunctionContext
  /// Set where the transaction had begun at the data plane.
  fileprivate let transaction: (state: SessionTransaction, statementCount: Int)?
  fileprivate let changeCount: Int
  /// Gives the calling statement its snapshot back, where the function has had others.
  var resumeCaller: (@Sendable () -> Void)?
  fileprivate var restricted: RestrictedOperation?

  fileprivate init(_ session: isolated SQLSession) {
    (place, function, changeCount) = (session.place, session.settings.function, session.settings.changeCount)
    transaction = session.transaction.flatMap { $0.data == nil ? nil : ($0, $0.statementCount) }
  }
}

extension SQLSession {
  /// Makes a call the session's innermost one: its statements get its snapshot, its role and its settings.
  /// The caller has to `leave` it also where this throws.
  func enter(_ frame: RoutineFrame) throws(SQLError) {
    if frame.routine.function.volatility == .volatile { try routines.endRegionalAttempt() }
    let (site, entry, outer) = (frame.site, FrameEntry(self), routines.frames.last)
    if frame.routine.function.volatility != .volatile,
      let caller = site.isOfFormula ? outer.map(formulaAsStatement) : site.statement
    {
      frame.beginning = caller.beginning
      frame.snapshot = caller.hasSnapshot || routines.keepsSnapshot ? .ofCaller : .own
      let inherited = site.triggerDepth == 0 ? outer?.catalogOfSnapshot : nil
      frame.catalogOfSnapshot = inherited ?? (frame.snapshot == .ofCaller ? caller.catalog : nil) ?? catalog
    } else if site.isOfFormula, let outer {
      // Before this function writes.
      _ = formulaAsStatement(of: outer)
    }
    frame.isOfPolicy = site.isOfPolicy || outer?.isOfPolicy == true
    frame.entry = entry
    if frame.snapshot != .ofCaller { entry.resumeCaller = transaction?.data?.suspendStatement(holdingHistory: false) }
    if frame.snapshot == .own { transaction?.data?.beginStatement(reading: nil) }
    // No statement of the function is the first or the last of its transaction.
    place = StatementPlace(isAlone: false, isLast: false)
    entry.transaction?.state.noteStatement()
    routines.frames.append(frame)
    routines.triggerDepth += site.triggerDepth
    if site.around.isRestricted { entry.restricted = RestrictedOperation(in: self) }
    let around = entry.place.callerOfPart ?? entry.function
    settings.function = around
    if site.hasOwnContext {
      settings.function.role = site.context.role ?? site.around.role ?? around.role
      let path = (site.context.searchPath ?? site.around.searchPath).map { [Settings.clause(ofPath: $0)] } ?? []
      try settings.beginCall(with: path + frame.routine.function.traits.settings)
    }
    if frame.routine.function.traits.language == .sql, frame.program.fragments.count > 1 {
      frame.firstPath = searchPath
    }
  }

  /// Nil outside of a function.
  var callingRole: RoleID? {
    guard let frame = routines.frames.last, let entry = frame.entry else { return nil }
    return frame.site.around.role ?? settings.role(in: entry.place.callerOfPart ?? entry.function)
  }

  /// Does nothing for a call that the session has not entered.
  func leave(_ frame: RoutineFrame) {
    guard let entry = frame.entry.take() else { return }
    if frame.site.hasOwnContext { settings.endCall() }
    routines.frames.removeLast()
    routines.triggerDepth -= frame.site.triggerDepth
    (place, settings.function) = (entry.place, entry.function)
    entry.restricted?.end(in: self)
    if let (state, count) = entry.transaction { state.forgetStatements(after: count) }
    // What it did in the transaction must not go when a later statement begins anew.
    if frame.site.isOfFormula, transaction?.data != nil { transaction?.noteStatement() }
    entry.resumeCaller?()
    // The function's own settings end with it.
    if settings.changeCount != entry.changeCount { publishedSettings.current = settings }
  }

  /// The formula that a frame is computing, as the caller of its functions. Nothing was written since the formula began, if this is
  /// the first time that it needs the session.
  func formulaAsStatement(of frame: RoutineFrame) -> CallingStatement {
    if frame.beginningOfFormula == nil { frame.beginningOfFormula = frame.beginning ?? writtenSoFar }
    return CallingStatement(beginning: frame.beginningOfFormula)
  }
}
