import Keys
import Operations
import Scheduling
import Schema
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

/// One run of a client's statement, from its start.
struct StatementRun {
  var statement: CachedStatement
  /// What the client has sent, where the statement stands for many texts.
  var sentText: String?
  var role: RoleID
  var beganNanoseconds: UInt64
  /// False for a further Execute of a portal.
  var isNewCall: Bool
  var comment: TraceComment?
  var span: TraceSpan?
  /// Nil for most runs: counting costs a short statement some per cent of its time.
  var roundTrips: RoundTripMeter?

  /// A prepared statement counts its round trips at its first call, and at one in so many.
  static let sampledCalls = 16
}

// Counts statements for the metrics and `pg_stat_statements`, traces them, and logs slow ones.
extension SQLSession {
  /// - Parameter isLast: whether no other statement can follow in its implicit transaction.
  func beginRun(
    of statement: CachedStatement, _ sentText: String?, _ comment: TraceComment?, isLast: Bool, isNewCall: Bool = true
  ) -> StatementRun {
    let now = clock.monotonicNanoseconds()
    var run = StatementRun(
      statement: statement, sentText: sentText, role: settings.role, beganNanoseconds: now, isNewCall: isNewCall,
      comment: comment)
    if let trace {
      let given = comment?.context(at: now, setting: settings.traceParent) ?? settings.traceParent
      run.span = trace.begin(statement, under: given, in: transaction, isLast: isLast)
    }
    guard isNewCall, statement.callCount % StatementRun.sampledCalls == 0 else { return run }
    // EXPLAIN ANALYZE has a meter of its own.
    if case .explain = statement.statement.syntax {} else { run.roundTrips = RoundTripMeter() }
    return run
  }

  func beginRun(of portal: Portal, isLast: Bool) -> StatementRun {
    beginRun(of: portal.statement, portal.sentText, portal.comment, isLast: isLast, isNewCall: portal.rows == nil)
  }

  /// Runs a statement that may have to wait, and counts it.
  /// - Parameter rows: how many it has returned or changed.
  func measured<Outcome: Sendable>(
    _ started: StatementRun, rows: (Outcome) -> Int,
    _ work: @escaping @Sendable (isolated SQLSession) async throws(SQLError) -> Outcome
  ) async throws(SQLError) -> Outcome {
    do throws(SQLError) {
      let outcome = try await pass(for: started.statement.kind).whileCurrent { () throws(SQLError) -> Outcome in
        guard let meter = started.roundTrips else { return try await run(in: started.span, work) }
        return try await meter.counting { () throws(SQLError) in try await run(in: started.span, work) }
      }
      end(started, rows: rows(outcome))
      return outcome
    } catch {
      end(started, rows: 0, failure: error.state)
      throw error
    }
  }

  /// Answers a statement without waiting, and counts it. Where `answer` declines, the general path counts it.
  func measured(_ started: StatementRun, _ answer: () -> ImmediateResult?) -> ImmediateResult? {
    func counted() -> ImmediateResult? {
      if let meter = started.roundTrips {
        RoundTripMeter.$current.withValue(meter, operation: answer)
      } else {
        answer()
      }
    }
    let result = if let span = started.span { span.asCurrent(counted) } else { counted() }
    guard let result else { return nil }
    end(started, rows: CommandTag.count(in: result.tag))
    return result
  }

  /// As in PostgreSQL, `pg_stat_statements` omits failed statements, PREPARE and DEALLOCATE, and counts EXECUTE for the
  /// prepared statement.
  private func end(_ run: StatementRun, rows: Int, failure: SQLState? = nil) {
    let nanoseconds = clock.monotonicNanoseconds() &- run.beganNanoseconds
    counts.activeNanoseconds &+= nanoseconds
    var (counted, hasRow) = (run.statement, failure == nil)
    if counted.kind == .other {
      switch counted.statement.syntax {
      case .execute(let name, _): counted = prepared[name] ?? counted
      case .prepare, .deallocate: hasRow = false
      default: break
      }
    }
    trace?.ran(counted, rows: rows, failure: failure, in: transaction)
    let normalized = counted.normalized
    let key = StatementTotals.Key(id: normalized.id, role: run.role, database: facts.database)
    if hasRow {
      if run.isNewCall { run.statement.callCount &+= 1 }
      meter.count(
        counted.kind, key, text: normalized.text, nanoseconds: nanoseconds, rows: rows,
        roundTrips: run.roundTrips?.count, isNewCall: run.isNewCall)
    } else if run.isNewCall {
      meter.count(counted.kind, nanoseconds: nanoseconds)
    }
    let threshold = settings.logMinDurationMilliseconds
    guard threshold >= 0, nanoseconds / 1_000_000 >= threshold else { return }
    limits.logSlowStatement?(
      SlowStatement(
        text: loggedText(of: run), key: key, user: facts.user, nanoseconds: nanoseconds, rows: rows,
        processID: facts.processID, applicationName: settings.applicationName, state: failure,
        trace: run.span?.context.trace))
  }

  /// Constants are values of rows. Once there are tablespaces, a rule may forbid storing them on this node.
  private func loggedText(of run: StatementRun) -> String {
    let statement = run.statement
    let text = run.sentText.flatMap { try? SQLParser.parse($0).statements.first?.text } ?? statement.statement.text
    guard dataPlane.catalog.tablespaces.isEmpty, text.utf8.count <= NormalizedStatement.textBytesMax else {
      return statement.normalized.text
    }
    return SQLParser.redacted(text) + (run.comment?.removedText ?? "")
  }

  /// `pg_stat_statements_reset(userid, dbid, queryid)`, on all live nodes; 0 matches all.
  func resetStatements(_ arguments: [Datum]) async throws(SQLError) -> Datum {
    guard case .oid(let user) = arguments[0], case .oid(let database) = arguments[1], case .int8(let id) = arguments[2]
    else { return .null }
    var filter = StatementFilter()
    if id != 0 { filter.id = id }
    if user != 0 { filter.role = RoleID(user) }
    if database != 0 {
      filter.database = ServerCatalog.databases(dataPlane, facts).first { $0.oid == database }?.name ?? ""
    }
    await registry.statements.resetCluster(filter)
    return .text("")
  }

  /// An error goes to the client: it is counted, and fails the transaction.
  func fail(with error: SQLError) async {
    declinedBind = nil
    meter.count(error)
    if error.state == .deadlockDetected { counts.deadlocks += 1 }
    trace?.failed(error.state)
    await fail()
    trace?.follow(transaction)
  }

  /// Counts the commit of a transaction that has written.
  /// - Parameter began: nil where its only statement committed by itself; then the whole statement counts.
  func countCommit(of ending: SessionTransaction, began: UInt64?) {
    guard began == nil ? ending.phase == .implicit && !ending.rowsChanged.isEmpty : ending.mayHaveWritten else {
      return
    }
    meter.countCommit(nanoseconds: clock.monotonicNanoseconds() &- (began ?? ending.startNanoseconds))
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
