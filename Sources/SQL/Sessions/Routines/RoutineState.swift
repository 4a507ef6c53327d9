import Binder
import Keys
import Schema
import SessionState
import Values

/// What a session knows of the functions that it runs.
final class RoutineState {
  private var catalog: CatalogSnapshot?
  private var catalogNumber = 0
  private var compiled: [CompiledRoutine.Key: CompiledRoutine] = [:]
  private var former: [CompiledRoutine.Key: FormerStatements] = [:]
  private var triggers = SmallDictionary<TriggerCalls.Kind, PreparedTrigger>()
  /// The one that was made last.
  var environment: RoutineEnvironment?
  /// The functions that are running and have needed the session, the innermost last.
  var frames: [RoutineFrame] = []
  var triggerDepth = 0
  /// That of the innermost event trigger that is running.
  var event: EventTriggerRun.Event?
  /// That of the session, but for the time of `apus_check`.
  var author = StatementAuthor.client
  /// Whether a `RestrictedOperation` is running.
  var isRestricted = false
  let lockedVersions = LockedVersions()
  /// Whether the statement that a function is starting may end the transaction.
  var allowsTransactionEnd = false
  /// The portals of the running `FOR` loops, which outlive a `COMMIT`.
  var loopPortals: [Portal] = []
  var unnamedPortalCount = 0
  /// What its functions may do on the session's loop before others get a turn (`RoutineMachine.fuel`).
  var fuel = RoutineMachine.fuelOnLoop
  /// How many statements have read the snapshot of a function's caller.
  var sharedReadCount = 0
  var regionalAttempt: RegionalAttempt?

  private static let countMax = 1_000

  deinit { evictAll() }

  /// Whether a statement runs again after `SQLError.snapshotMiss`.
  var isInRegionalAttempt: Bool { regionalAttempt == .begun || regionalAttempt == .hasSnapshot }

  /// Comes before each step that must not happen twice.
  /// - Throws: `SQLError.snapshotMiss` where the attempt could still miss, so that the statement begins anew before that step.
  func endRegionalAttempt() throws(SQLError) {
    if regionalAttempt == .hasSnapshot { throw .snapshotMiss }
    if regionalAttempt == .begun { regionalAttempt = nil }
  }

  /// Whether the running statement belongs to a function whose statements all read one snapshot.
  var keepsSnapshot: Bool { frames.last.map { $0.snapshot != .forEachStatement } ?? false }

  /// The session calls this where it may change what a `RoutineEnvironment` holds.
  func doubtEnvironment() { environment?.isCurrent = false }

  /// Forgets the functions of another catalog, but for their statements.
  @discardableResult
  func number(of current: CatalogSnapshot) -> Int {
    if catalog !== current {
      if let catalog {
        for (key, routine) in compiled { former[key] = FormerStatements(of: routine, key, compiledIn: catalog) }
      }
      former = former.count < Self.countMax ? former.compactMapValues { $0.carried(to: current) } : [:]
      catalog = current
      catalogNumber += 1
      doubtEnvironment()
      evictAll()
    }
    return catalogNumber
  }

  /// - Parameter context: made only where it has to compile.
  func routine(
    _ key: CompiledRoutine.Key, in current: CatalogSnapshot, _ context: @autoclosure () -> BindingContext,
    _ compile: (BindingContext) throws(SQLError) -> CompiledRoutine
  ) throws(SQLError) -> CompiledRoutine {
    number(of: current)
    if let known = compiled[key] { return known }
    if compiled.count >= Self.countMax { evictAll() }
    let earlier = former.removeValue(forKey: key)
    var context = context()
    if let earlier { context.shapes = earlier.shapes }
    let made = try compile(context)
    if let earlier, earlier.statements.count == made.statements.count { made.statements = earlier.statements }
    compiled[key] = made
    return made
  }

  /// - Precondition: `number(of:)` was called for the session's catalog.
  func trigger(_ kind: TriggerCalls.Kind, on table: TableDescriptor, _ prepare: () throws(SQLError) -> PreparedTrigger)
    throws(SQLError) -> PreparedTrigger
  {
    if let known = triggers[kind], known.table.isUnchangedCopy(of: table) { return known }
    let made = try prepare()
    if triggers.count < Self.countMax { triggers[kind] = made }
    return made
  }

  private func evictAll() {
    triggers = [:]
    for routine in compiled.values { routine.evict() }
    compiled = [:]
  }
}
