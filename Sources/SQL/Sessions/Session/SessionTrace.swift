import Plan
import Schema
import SessionState
import Syntax
import Traces
import Values

/// The spans of a session's transaction and of its running statement. Lives on its session's loop.
///
/// A statement that is alone in its transaction has one span for both, which lasts until the commit. Every other transaction gets a
/// span with its first traced statement.
final class SessionTrace {
  private struct OpenStatement {
    var span: TraceSpan
    var statement: CachedStatement
    /// False also after an attempt that has declined: the general path goes on in the same span.
    var hasRun = false
  }

  private let tracer: Tracer
  private let facts: SessionFacts
  /// Whether the next transaction is traced if it has no context. It is drawn ahead, so that two attempts have one chance.
  private var isNextSampled: Bool
  /// The start of the last transaction that has had this chance.
  private var decided: UInt64?
  private var statement: OpenStatement?
  private var transaction: (span: TraceSpan, parent: TraceContext?)?
  /// The transaction that the open spans belong to, once that has begun.
  private var covered: SessionTransaction?
  /// Why that has failed.
  private var failure: SQLState?
  /// Parse and Bind plan a statement before it is known to be traced. In monotonic nanoseconds.
  private var planning: ClosedRange<UInt64>?

  /// Older planning belongs to another call of the application.
  private static let planningAgeNanosecondsMax: UInt64 = 1_000_000_000
  private static let textBytesMax = 2 << 10

  init(_ tracer: Tracer, facts: SessionFacts) {
    self.tracer = tracer
    self.facts = facts
    isNextSampled = tracer.samples()
  }

  var now: UInt64 { tracer.now }

  /// The parent of a commit at Sync, which is no part of a statement's run.
  var spanOfTransaction: TraceSpan? { transaction?.span ?? statement?.span }

  func planned(since began: UInt64?) {
    guard let began else { return }
    if let span = TraceSpan.current { span.child("plan", began: began)?.end() } else { planning = began...now }
  }

  /// - Parameters:
  ///   - given: the application's context.
  ///   - isLast: whether no other statement can follow in its implicit transaction.
  /// - Returns: nil where the statement is not traced.
  func begin(_ next: CachedStatement, under given: TraceContext?, in current: SessionTransaction?, isLast: Bool)
    -> TraceSpan?
  {
    if let statement, !statement.hasRun { return statement.span }
    endStatement()
    // The rest of a transaction that this node has sampled belongs to the application's trace.
    if given != nil, let transaction, transaction.parent == nil { follow(nil) }
    let isSampledHere = isNextSampled && !next.isPreamble && (current == nil || current?.startNanoseconds != decided)
    guard given?.isSampled ?? (transaction != nil || isSampledHere), !next.isEmpty else { return nil }
    let time = now
    let planned = planning.take().flatMap { planned in
      let isRecent = time - planned.upperBound < Self.planningAgeNanosecondsMax
      return isRecent && planned.lowerBound >= current?.startNanoseconds ?? 0 ? planned : nil
    }
    let began = planned?.lowerBound ?? time
    if transaction == nil, current != nil || !isLast || next.kind == .transaction {
      let start = current?.startNanoseconds ?? began
      transaction = (tracer.begin("transaction", kind: .server, under: given, limit: .statement, began: start), given)
    }
    covered = current
    // An application that has a span for each statement expects to find the statement there.
    let isInside = transaction != nil && (given == nil || given == transaction?.parent)
    let parent = isInside ? transaction?.span.context : given
    let span = tracer.begin("", kind: .server, under: parent, limit: .statement, began: began)
    if !isInside, let transaction { span.link(to: transaction.span) }
    if let planned { span.child("plan", began: planned.lowerBound)?.end(at: planned.upperBound) }
    statement = OpenStatement(span: span, statement: next)
    return span
  }

  /// A statement has run, traced or not.
  /// - Parameter counted: for `EXECUTE`, the prepared statement.
  func ran(_ counted: CachedStatement, rows: Int, failure: SQLState?, in current: SessionTransaction?) {
    (planning, isNextSampled) = (nil, tracer.samples())
    if !counted.isPreamble { decided = current?.startNanoseconds }
    guard statement != nil || transaction != nil else { return }
    if let span = statement?.span {
      statement = OpenStatement(span: span, statement: counted, hasRun: true)
      if let id = current?.data?.id { span.set("apus.transaction.id", id.description) }
      if failure == nil, counted.kind == .select { span.set("db.response.returned_rows", rows) }
      if failure == nil, [.insert, .update, .delete, .copy].contains(counted.kind) {
        span.set("apus.changed_rows", rows)
      }
    }
    // A rollback to a savepoint ends a failure.
    if let failure { failed(failure) } else if current?.phase == .block { self.failure = nil }
    if transaction != nil { endStatement() }
    follow(current)
  }

  /// An error goes to the client.
  func failed(_ state: SQLState) {
    planning = nil
    guard statement != nil || transaction != nil else { return }
    failure = failure ?? state
    statement?.span.fail(state)
  }

  /// Ends the spans unless their transaction goes on. No statement runs.
  func follow(_ current: SessionTransaction?) {
    guard statement != nil || transaction != nil else { return }
    if current != nil, covered == nil || covered === current {
      covered = current
      if transaction != nil { endStatement() }
      return
    }
    endStatement()
    if let span = transaction.take()?.span {
      describeSession(in: span)
      if let failure { span.fail(failure) }
      span.end()
    }
    (covered, failure) = (nil, nil)
  }

  private func endStatement() {
    guard let open = statement.take() else { return }
    let (span, ended) = (open.span, open.statement)
    let (operation, table) = (ended.operationName, ended.plan?.body.mainTable?.name)
    span.rename(table.map { "\(operation) \($0)" } ?? operation)
    describeSession(in: span)
    span.set("db.operation.name", operation)
    if let table { span.set("db.collection.name", table) }
    span.set("apus.query.id", ended.normalized.id)
    if ended.plan?.body.hasOnlyKnownNames == true {
      span.set("db.query.text", String(decoding: ended.normalized.text.utf8.prefix(Self.textBytesMax), as: UTF8.self))
    }
    span.end()
  }

  private func describeSession(in span: TraceSpan) {
    span.set("db.system.name", "postgresql")
    span.set("db.namespace", facts.database)
    span.set("apus.session.pid", facts.processID)
  }
}

extension TraceSpan {
  fileprivate func fail(_ state: SQLState) {
    set("db.response.status_code", state.code)
    fail(state.code)
  }
}

extension CachedStatement {
  /// Drivers send these without a context, so they begin no trace: the application's may come with the next statement.
  fileprivate var isPreamble: Bool {
    if kind == .other, case .set = statement.syntax { true } else { kind == .transaction }
  }

  /// The key word that says what it does.
  fileprivate var operationName: String {
    switch kind {
    case .select: "SELECT"
    case .insert: "INSERT"
    case .update: "UPDATE"
    case .delete: "DELETE"
    case .copy, .transaction, .schema, .other:
      String(normalized.text.drop { !$0.isLetter }.prefix { $0.isLetter }).uppercased()
    }
  }
}

extension BoundStatement.Body {
  /// The table that it changes, or the only one that it reads.
  fileprivate var mainTable: TableDescriptor? {
    guard case .select(let query) = self else { return changedTable }
    switch query.source {
    case .table(let table): return table
    default: return nil
    }
  }

  /// Whether each name in its text stands for something. Otherwise one may be a value, as in `SET app.user = alice`.
  fileprivate var hasOnlyKnownNames: Bool {
    switch self {
    case .select, .insert, .change, .routine: true
    case .explain, .utility: false
    }
  }
}
