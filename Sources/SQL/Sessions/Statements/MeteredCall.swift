import Keys
import Operations
import Scheduling
import Schema
import SessionRegistry
import SessionState
import Syntax
import SystemCatalog
import Traces
import Values

/// A statement that took at least `log_min_duration_statement`.
package struct SlowStatement: Sendable {
  package var text: String
  package var key: StatementTotals.Key
  /// The name of the login.
  package var user: String
  package var nanoseconds: UInt64
  package var rows: Int
  package var processID: Int32
  package var applicationName: String
  /// Nil if it succeeded.
  package var state: SQLState?
  /// Nil unless it was traced.
  package var trace: TraceContext.TraceID?
}

/// One call of a client's statement. It counts the call for the metrics and `pg_stat_statements`, traces it, and logs it if it is slow.
struct MeteredCall {
  private let role: RoleID
  private let rank: AdmissionQueue.Rank
  private let beganNanoseconds: UInt64
  /// False for a further Execute of a portal.
  private let isNewCall: Bool
  private var span: TraceSpan?
  /// Nil for most calls: counting costs a short statement some per cent of its time.
  private var roundTrips: RoundTripMeter?
  /// Whether `roundTrips` counts this call alone.
  private var isSampled = false

  /// A prepared statement counts its round trips at its first call, and at one in so many.
  private static let sampledCalls = 16

  /// - Parameter isLast: whether no other statement can follow in its implicit transaction.
  init(of portal: Portal, isLast: Bool, for requester: Requester, in session: isolated SQLSession) {
    let statement = portal.statement
    isNewCall = portal.rows == nil
    rank = session.rankAtLeaders(of: statement.kind)
    role = session.settings.role
    beganNanoseconds = session.clock.monotonicNanoseconds()
    if let trace = session.trace {
      let parent = session.settings.traceParent
      let given = portal.comment?.context(at: beganNanoseconds, setting: parent) ?? parent
      span = trace.begin(statement, under: given, in: session.transaction, isLast: isLast)
    }
    roundTrips = requester.roundTrips
    guard roundTrips == nil, isNewCall, statement.callCount % Self.sampledCalls == 0 else { return }
    // EXPLAIN ANALYZE has a meter of its own.
    if case .explain = statement.statement.syntax { return }
    roundTrips = RoundTripMeter()
    isSampled = true
  }

  /// Runs the statement up to its first wait.
  func measuring(_ work: () throws(SQLError) -> Wait?) throws(SQLError) -> Wait? {
    if roundTrips == nil, span == nil { return try work() }
    func counted() -> Result<Wait?, SQLError> {
      RoundTripMeter.$current.withValue(roundTrips) { Result(catching: work) }
    }
    return try (span?.asCurrent(counted) ?? counted()).get()
  }

  /// Runs the rest of the statement.
  func startTask(for wait: Wait, in session: isolated SQLSession, then ending: @escaping StatementTask.Ending)
    -> StatementTask
  {
    let pass = AdmissionPass(session.admission?.tag ?? .unknown, rank)
    guard let roundTrips else { return StatementTask(for: wait, with: pass, in: span, of: session, then: ending) }
    return RoundTripMeter.$current.withValue(roundTrips) {
      StatementTask(for: wait, with: pass, in: span, of: session, then: ending)
    }
  }

  /// As in PostgreSQL, `pg_stat_statements` omits failed statements, PREPARE and DEALLOCATE, and counts EXECUTE for the
  /// prepared statement.
  func end(of portal: Portal, in session: isolated SQLSession, rows: Int, failure: SQLState? = nil) {
    let nanoseconds = session.clock.monotonicNanoseconds() &- beganNanoseconds
    session.counts.activeNanoseconds &+= nanoseconds
    var counted = portal.statement
    var hasRow = failure == nil
    if counted.kind == .other {
      switch counted.statement.syntax {
      case .execute(let name, _): counted = session.prepared[name] ?? counted
      case .prepare, .deallocate: hasRow = false
      default: break
      }
    }
    session.trace?.ran(counted, rows: rows, failure: failure, in: session.transaction)
    let normalized = counted.normalized
    let key = StatementTotals.Key(id: normalized.id, role: role, database: session.facts.database)
    if hasRow {
      if isNewCall { portal.statement.callCount &+= 1 }
      session.meter.count(
        counted.kind, key, text: normalized.text, nanoseconds: nanoseconds, rows: rows,
        roundTrips: isSampled ? roundTrips?.count : nil, isNewCall: isNewCall)
    } else if isNewCall {
      session.meter.count(counted.kind, nanoseconds: nanoseconds)
    }
    let threshold = session.settings.logMinDurationMilliseconds
    guard threshold >= 0, nanoseconds / 1_000_000 >= threshold else { return }
    session.limits.logSlowStatement?(
      SlowStatement(
        text: loggedText(of: portal, in: session.dataPlane.catalog), key: key, user: session.facts.user,
        nanoseconds: nanoseconds,
        rows: rows,
        processID: session.facts.processID, applicationName: session.settings.applicationName, state: failure,
        trace: span?.context.trace))
  }

  /// Constants are values of rows. Once there are tablespaces, a rule may forbid storing them on this node.
  private func loggedText(of portal: Portal, in catalog: CatalogSnapshot) -> String {
    let statement = portal.statement
    let text = portal.sentText.flatMap { try? SQLParser.parse($0).statements.first?.text } ?? statement.statement.text
    guard catalog.tablespaces.isEmpty, text.utf8.count <= NormalizedStatement.textBytesMax else {
      return statement.normalized.text
    }
    return SQLParser.redacted(text) + (portal.comment?.removedText ?? "")
  }
}

extension RoundTripMeter {
  func counting<Value: Sendable>(_ work: () async throws(SQLError) -> Value) async throws(SQLError) -> Value {
    try await Self.$current.withValue(self) { () -> Result<Value, SQLError> in
      do throws(SQLError) { return .success(try await work()) } catch { return .failure(error) }
    }.get()
  }
}

extension StatementKind {
  init(_ syntax: StatementSyntax) {
    self =
      switch syntax {
      case .select: .select
      case .insert: .insert
      case .update: .update
      case .delete: .delete
      case .copy: .copy
      case .transaction: .transaction
      default: syntax.changesSchema ? .schema : .other
      }
  }
}
