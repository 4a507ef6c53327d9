import Expressions
import Mutants
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// The statements of a session's open transaction with their answers, for a `Replay`. Lives on the session's loop.
///
/// ```
///        a transaction's first statement        stop(reason)
/// none -----------------------------------> on ---------------> stopped
///   ^                                        |                     |
///   +---------- the transaction ends --------+---------------------+
/// ```
final class Recording {
  /// One Execute, or one statement of a simple query.
  struct Call {
    let statement: CachedStatement
    let parameters: [Datum]
    let sentText: String?
    /// Set for an Execute.
    let execute: (name: String, rowsMax: Int, columns: [ResultColumn]?)?
    let portalNumber: UInt64
    /// `Portals.nextNumber` before the call.
    let nextPortalNumber: UInt64
    /// Whether an earlier call has started its portal.
    let continues: Bool
    /// The portals that the client has closed before their end, since the last call.
    let abandoned: [UInt64]
    let time: Int64
    let isAlone: Bool
    /// Whether it has made or removed a prepared statement, which no rollback undoes.
    var changesPrepared = false
    /// What its `COPY FROM` had read when it failed.
    var input: [UInt8]?
  }

  enum Ending: Equatable {
    case succeeded(ExecuteOutcome)
    indirect case failed(SQLError)
  }

  struct Step {
    /// Nil where another request has failed, such as a Parse.
    let call: Call?
    let shown: ShownResult
    let ending: Ending
    /// The number of the transaction's draws up to its end.
    let drawCount: Int
  }

  /// The session before the transaction's first statement.
  struct Start {
    let catalog: CatalogSnapshot
    let nextPortalNumber: UInt64
    let seededRandom: SetSeedRandom?
    let unnamedPortalCount: Int
  }

  private enum State {
    case none
    case on(Start)
    case stopped(ReplayOutcome)
  }

  let sink = RecordingSink()
  let draws = Draws()
  private var state = State.none
  private(set) var steps: [Step] = []
  private(set) var running: Call?
  /// Set while a replay runs the steps again. It records nothing.
  var isReplaying = false
  /// Whether `EXECUTE` has named a prepared statement, which a replay would look up again.
  var namesPreparedStatement = false
  /// Whether a statement has changed a definition. A replay gives new objects other ids.
  var hasDefined = false
  private var byteCount = 0
  private let memory: MemoryShare

  private static let bytesMax = 16 << 20
  private static let bytesPerStep = 256
  /// So much does not count against the node's memory, whose counter all sessions share.
  private static let uncountedBytes = 64 << 10

  init(memory: MemoryBudget?) { self.memory = MemoryShare(of: memory) }

  var start: Start? { if case .on(let start) = state { start } else { nil } }

  /// Why it has stopped.
  var obstacle: ReplayOutcome? { if case .stopped(let reason) = state { reason } else { nil } }

  private var isOn: Bool { if case .on = state { true } else { false } }

  // MARK: Transactions

  /// Call it before a transaction's first statement.
  func begin(in session: isolated SQLSession) {
    // The sessions of Apus itself have their own retries.
    guard session.facts.author == .client, session.commitGuard == nil else { return }
    state = .on(
      Start(
        catalog: session.dataPlane.catalog, nextPortalNumber: session.portals.nextNumber,
        seededRandom: session.seededRandom, unnamedPortalCount: session.routines.unnamedPortalCount))
    namesPreparedStatement = false
    hasDefined = false
    _ = sink.take()
    session.portals.hasUsedHeld = false
    session.sequenceValues.mark()
    draws.begin()
  }

  /// The transaction cannot be replayed any more.
  func stop(_ reason: ReplayOutcome) {
    guard isOn else { return }
    forget()
    state = .stopped(reason)
  }

  /// The transaction has ended, or some of it is committed.
  func end() {
    if isOn { forget() }
    state = .none
  }

  private func forget() {
    steps.removeAll(keepingCapacity: steps.count <= 64)
    running = nil
    draws.end()
    if byteCount > Self.uncountedBytes { memory.hold(0) }
    byteCount = 0
  }

  /// A prepared statement is removed.
  func noteRemoval() { if namesPreparedStatement, !isReplaying { stop(.sideEffect) } }

  /// The running call is about to make or remove one.
  func noteChangeOfPrepared() { running?.changesPrepared = true }

  // MARK: Statements

  /// - Parameter execute: nil for a statement of a simple query.
  /// - Returns: the sink for the call.
  func willCall(
    _ portal: Portal, execute: (name: String, rowsMax: Int)?, for client: any ResultSink,
    in session: isolated SQLSession
  ) -> any ResultSink {
    let abandoned = session.portals.takeAbandoned()
    if session.transaction == nil {
      end()
      if session.place.isAlone, session.place.isLast, portal.statement.restartsByItself { return client }
      begin(in: session)
    }
    guard isOn else {
      // The transaction's cursors and deferred triggers may have the sink.
      if sink.client != nil { sink.client = client }
      return client
    }
    guard isFit(session) else { return client }
    running = Call(
      statement: portal.statement, parameters: portal.parameters, sentText: portal.sentText,
      execute: execute.map { ($0.name, $0.rowsMax, portal.columns) }, portalNumber: portal.number,
      nextPortalNumber: session.portals.nextNumber, continues: portal.isStarted || portal.rows != nil,
      abandoned: abandoned,
      time: session.statementTime,
      isAlone: session.place.isAlone)
    sink.client = client
    return sink
  }

  /// Stops where the session's state rules a replay out.
  func isFit(_ session: isolated SQLSession) -> Bool {
    if !session.settings.replays { stop(.disabled) }
    if session.portals.hasUsedHeld { stop(.sideEffect) }
    return isOn
  }

  /// The running call has ended, or a request has failed.
  func note(_ ending: Ending, in session: isolated SQLSession) {
    let shown = sink.take()
    guard isOn, let transaction = session.transaction else { return }
    // A statement that is the last of its implicit transaction may have committed by itself.
    if transaction.phase == .implicit, transaction.data == nil, session.place.isLast { return end() }
    if let data = transaction.data, data.options.isolation > .readCommitted { return stop(.isolation) }
    // A replay skips such a statement, which may have moved a cursor that outlives its savepoint.
    if ending.dependsOnTiming, let number = transaction.savepoints.last?.session.portalNumber,
      session.portals.contains(where: { $0.number < number && $0.rows != nil && !($0.isStarted && $0.isAtEnd) })
    {
      return stop(.sideEffect)
    }
    let call = running.take()
    // `COMMIT AND CHAIN` has begun this recording.
    if call == nil, case .succeeded = ending { return }
    if shown.isInputTooLarge { return stop(.tooLarge) }
    byteCount += Self.bytesPerStep + (call?.byteCount ?? 0) + (shown.input?.count ?? 0)
    guard byteCount <= Self.uncountedBytes || byteCount <= Self.bytesMax && memory.holds(byteCount) else {
      return stop(.tooLarge)
    }
    steps.append(Step(call: call, shown: shown, ending: ending, drawCount: draws.count))
  }

  /// The running call has failed. Stops where it cannot run again, or where the client holds ids that a replay would change.
  func admitReplay(in session: isolated SQLSession) {
    guard isFit(session), let start else { return }
    let shown = sink.take()
    if shown.hasBegun { stop(.partialResult) }
    if shown.isInputTooLarge { stop(.tooLarge) }
    running?.input = shown.input
    if running?.changesPrepared == true { stop(.sideEffect) }
    guard hasDefined else { return }
    let calls = (steps.map(\.call) + [running]).compactMap(\.self)
    let portals = session.portals.all.map(\.portal)
    let parameters = calls.flatMap(\.parameters) + portals.flatMap(\.parameters)
    let statements = calls.map(\.statement) + portals.map(\.statement) + session.prepared.all
    let types = statements.compactMap(\.plan).flatMap { $0.parameterTypes.prefix($0.userParameterCount) }
    if parameters.contains(where: \.holdsObjectID) || types.contains(where: { $0.oid > start.catalog.drawn.table }) {
      stop(.sideEffect)
    }
  }

  /// Whether a replay follows this error, or the reason why there is none.
  func expects(_ error: SQLError) -> Bool { (isOn || obstacle != nil) && error.callsForReplay }
}

extension EvaluationContext.Sources {
  convenience init(drawing draws: Draws, random: any RandomSource, clock: any Clock) {
    self.init(
      random: { UInt64(bitPattern: draws.next(from: .random) { Int64(bitPattern: random.next()) }) },
      clock: { draws.next(from: .clock) { Int64(clamping: clock.wallMicroseconds()) &- SystemTime.epochMicroseconds } },
      record: { draws.next(from: .random, $0) }, isCanceled: { Task.isCancelled })
  }
}

extension Recording.Call {
  /// A statement that has run before stays in a cache anyway.
  fileprivate var byteCount: Int {
    (parameters.isEmpty ? 0 : parameters.sizeEstimate) + (sentText?.utf8.count ?? 0)
      + (statement.callCount > 1 ? 0 : 8 * statement.statement.text.utf8.count + 1_000)
  }
}

extension Recording.Ending {
  /// Whether it is a timeout, a conflict or a shortage, which a second run need not meet. A savepoint has undone such a statement.
  var dependsOnTiming: Bool {
    guard case .failed(let error) = self, !error.isRaised else { return false }
    return ["40", "53", "57", "55P03"].contains(where: error.state.code.hasPrefix)
  }
}

extension Datum {
  fileprivate var holdsObjectID: Bool {
    switch self {
    case .oid: true
    case .array(let array): array.elements.contains(where: \.holdsObjectID)
    case .record(let record): record.values.contains(where: \.holdsObjectID)
    default: false
    }
  }
}

extension CachedStatement {
  /// Whether `StatementRun` repeats all of it after a conflict, where it is a transaction of its own.
  fileprivate var restartsByItself: Bool {
    switch kind {
    case .select: if case .select? = plan?.body { true } else { false }
    case .insert, .update, .delete: true
    default: false
    }
  }
}

extension SQLError {
  /// Whether it says that nothing of the transaction is committed, and is neither PostgreSQL's answer nor the application's own.
  var callsForReplay: Bool {
    if state == .statementCompletionUnknown { return !Rule.replaysAwaitSettlement.holds }
    return state == .serializationFailure && !isRaised && cause != .movedToOtherPartition || givesWayToMigration
  }

  /// Apus locks a table more strictly than PostgreSQL for some changes, so it has deadlocks with migrations that PostgreSQL has not.
  var givesWayToMigration: Bool { state == .deadlockDetected && cause == .changedTable }
}
