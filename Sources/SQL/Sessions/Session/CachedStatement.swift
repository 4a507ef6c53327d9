import Binder
import Executor
import Expressions
import Keys
import Optimizer
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Syntax
import Values

/// One statement of a text, with its plan once it has one. Lives on its session's loop.
final class CachedStatement {
  let statement: ParsedScript.Statement
  /// The text that positions refer to.
  let text: String
  /// Types that the client gave for parameters.
  let given: [SQLType]
  let kind: StatementKind
  /// Set where it stands for many texts. It is never planned anew.
  private(set) var lifted: LiftedPlan?
  private(set) lazy var normalized = NormalizedStatement(statement.text)
  private(set) lazy var hasAsterisk = statement.text.utf8.contains(UInt8(ascii: "*"))
  private(set) var plan: BoundStatement?
  /// How long it took to bind it.
  private(set) var bindingNanoseconds: UInt64 = 0
  private var plans = PlanCache<PlannedStatement>()
  /// What these were made with, besides the catalog.
  private var statistics: OwnStatistics?
  /// Whether the rows of one of its plans come of several reads.
  private(set) var readsInSteps = false
  /// Whether it has had too many rows for a `RegionalAttempt`.
  var needsAllRegions = false
  /// What it depends on, if it is stored SQL: the query of a materialized view, or a statement of a function.
  var stored: [ViewDefinition.Dependency]?
  /// Set where it fills the table of `CREATE TABLE AS`.
  var catalogBeforeTable: CatalogSnapshot?
  /// Of the function that it is a part of.
  var arguments: RoutineVariables?
  /// Whether a client has prepared it, and relies on the columns that it was told of.
  var isPrepared = false
  /// Whether the client has given it a name, to run it again.
  var isNamed = false
  /// When that was, in microseconds since 2000, and whether it was by PREPARE.
  var preparedAt: Int64 = 0
  var isOfSQL = false
  /// For each type that PREPARE has named: the domain, if it is one.
  var declaredTypes: [DeclaredType?] = []
  /// The calls that have succeeded.
  var callCount = 0
  /// Whether it is the whole text of a Parse message.
  var isOfParse = false
  var reader = RowsReader.client
  /// Of the last catalog for which its plan is known to hold.
  var catalogVersion: UInt64 = 0
  private(set) var basis: PlanBasis?
  /// Whether the types of its parameters are those of an older catalog, or of other settings.
  private var keepsOldTypes = false
  /// The settings under which its literals were read, and whether the session has had others at the latest binding.
  private var literalFormat: LiteralFormat?
  private(set) var keepsOldLiterals = false
  /// That of its first execution since its literals were read. PostgreSQL plans a statement without parameters only then.
  private var firstTimeZone: TimeZoneRule?
  private var viewOf: TransactionID?
  private(set) var settingsGeneration = 0
  private var knownReadTables: [TableID]?
  /// Its `StatementForm`, once it was sent to a home with this plan.
  var form: [UInt8]?

  init(_ statement: ParsedScript.Statement, text: String, given: [SQLType] = []) {
    self.statement = statement
    self.text = text
    self.given = given
    kind = StatementKind(statement.syntax)
  }

  convenience init(_ lifted: LiftedPlan, basis: PlanBasis?, catalogVersion: UInt64, settingsGeneration: Int) {
    self.init(lifted.statement, text: lifted.statement.text)
    self.lifted = lifted
    keep(BoundPlan(plan: lifted.plan, basis: basis), catalogVersion, nil, settingsGeneration, nanoseconds: 0)
  }

  /// The tables that its plan reads without locking or changing their rows.
  var readTables: [TableID] {
    let tables = knownReadTables ?? plan?.readTables ?? []
    knownReadTables = tables
    return tables
  }

  var isLong: Bool { statement.isLong }

  /// Whether it is a query or a write of a client or a function. Other statements are bound anew after each change of the catalog.
  var mayOutliveCatalog: Bool {
    switch statement.syntax {
    case .select, .insert, .update, .delete, .merge:
      (arguments != nil || stored == nil) && catalogBeforeTable == nil && statement.readTime == nil
    default: false
    }
  }

  /// The plan for this catalog and these settings, made anew if it is not.
  /// - Parameters:
  ///   - context: made only if the plan is.
  ///   - catalogVersion: of the newest catalog.
  ///   - viewOf: the transaction whose changes the catalog has, if it has any that others do not see.
  /// - Throws: what binding throws; 0A000 if a prepared statement's result changed since the client saw it.
  func plan(
    in context: @autoclosure () -> BindingContext, catalogVersion: UInt64, viewOf: TransactionID?,
    settingsGeneration: Int, clock: any Clock,
    by make: (_ given: [SQLType], BindingContext) throws(SQLError) -> BoundPlan
  ) throws(SQLError) -> BoundStatement {
    if let plan, lifted != nil || isCurrent(catalogVersion, viewOf, settingsGeneration) { return plan }
    let start = clock.monotonicNanoseconds()
    var context = context()
    let given = beginBinding(in: &context, catalogVersion, settingsGeneration)
    let made: BoundPlan
    do {
      made = try make(given, context)
    } catch { throw error.located(in: text) }
    try requireSameColumns(as: made.plan)
    keep(made, context.catalog.version, viewOf, settingsGeneration, nanoseconds: clock.monotonicNanoseconds() &- start)
    return made.plan
  }

  /// Binds the statement anew on another thread.
  func bind(
    on thread: any Loop, in context: BindingContext, by recorder: BasisRecorder, viewOf: TransactionID?,
    settingsGeneration: Int, clock: any Clock
  ) async throws(SQLError) {
    let start = clock.monotonicNanoseconds()
    var context = context
    let given = beginBinding(in: &context, context.catalog.version, settingsGeneration)
    let made = try await thread.compute {
      [statement, text, context, mayOutliveCatalog] () throws(SQLError) -> BoundPlan in
      do throws(SQLError) {
        return try BoundPlan(statement, given: given, in: context, by: mayOutliveCatalog ? recorder : nil)
      } catch { throw error.located(in: text) }
    }
    try requireSameColumns(as: made.plan)
    keep(made, context.catalog.version, viewOf, settingsGeneration, nanoseconds: clock.monotonicNanoseconds() &- start)
  }

  /// Adds what the statement keeps from one binding to the next to a context.
  /// - Returns: the types of its parameters, as far as they are fixed.
  private func beginBinding(in context: inout BindingContext, _ catalogVersion: UInt64, _ settingsGeneration: Int)
    -> [SQLType]
  {
    context.enter(arguments)
    if let stored { context.beginStored(stored) }
    context.catalogBeforeTable = catalogBeforeTable
    var given = given
    if isPrepared, let plan {
      // The client writes the values of parameters as the types that it was told of, whatever has become of the tables since.
      given = Array(plan.parameterTypes.prefix(plan.userParameterCount))
      keepsOldTypes = keepsOldTypes || !isOf(catalogVersion, settingsGeneration)
    }
    // As in PostgreSQL, a prepared statement reads its literals anew only when its names may have changed their meaning.
    let format = LiteralFormat(context)
    if !isPrepared || !mayOutliveCatalog || self.catalogVersion != catalogVersion
      || literalFormat?.searchPath != format.searchPath
    {
      literalFormat = format
      firstTimeZone = nil
    }
    if firstTimeZone != context.format.timeZone { context.firstTimeZone = firstTimeZone }
    keepsOldLiterals = literalFormat != format || context.firstTimeZone != nil
    literalFormat?.apply(to: &context.format)
    return given
  }

  private func requireSameColumns(as new: BoundStatement) throws(SQLError) {
    if isPrepared, let plan, !plan.yieldsSameColumns(as: new) { throw .changedResult }
  }

  static func bind(_ statement: ParsedScript.Statement, given: [SQLType], context: BindingContext)
    throws(SQLError) -> BoundStatement
  {
    let plan = try StatementBinder.plan(statement, given: given, context: context)
    if context.arguments == nil { try plan.columns?.requireSendable() }
    guard statement.parameterCount > 0 else { return plan }
    // These have the parameters of their query.
    var inner = statement
    switch statement.syntax {
    case .declareCursor(let cursor): inner.syntax = cursor.query
    case .createTableAs(let create) where create.isMaterializedView:
      throw SQLError(.featureNotSupported, "materialized views may not be defined using bound parameters")
    case .createTableAs(let create): inner.syntax = .select(create.query)
    default: return plan
    }
    let query = try bind(inner, given: given, context: context)
    return BoundStatement(
      body: plan.body, parameterTypes: Array(query.parameterTypes.prefix(query.userParameterCount)),
      userParameterCount: query.userParameterCount, slots: [], columns: nil, isReusable: query.isReusable)
  }

  private func keep(
    _ made: BoundPlan, _ catalogVersion: UInt64, _ viewOf: TransactionID?, _ settingsGeneration: Int,
    nanoseconds: UInt64
  ) {
    plan = made.plan
    form = nil
    knownReadTables = nil
    basis = viewOf == nil ? made.basis : nil
    bindingNanoseconds = nanoseconds
    plans = PlanCache()
    self.catalogVersion = catalogVersion
    self.viewOf = viewOf
    self.settingsGeneration = settingsGeneration
  }

  func willRun(in zone: @autoclosure () -> TimeZoneRule) {
    if isPrepared, statement.parameterCount == 0, firstTimeZone == nil { firstTimeZone = zone() }
  }

  func forgetPlans(unlessOf current: OwnStatistics?) {
    if statistics === current { return }
    statistics = current
    plans = PlanCache()
  }

  /// - Parameter bound: an execution's. The statement may have been bound anew since.
  func planned(_ bound: BoundStatement, _ evaluation: EvaluationContext, in context: PlanningContext)
    -> PlannedStatement?
  {
    bound === plan ? plans.entry(for: bound, evaluation, in: context) : nil
  }

  func keep(_ planned: PlannedStatement, for made: NewPlan, of bound: BoundStatement) {
    readsInSteps = readsInSteps || planned.plan.readsInSteps
    if bound === plan { plans.keep(planned, for: made) }
  }

  func isOf(_ catalogVersion: UInt64, _ settingsGeneration: Int) -> Bool {
    self.catalogVersion == catalogVersion && self.settingsGeneration == settingsGeneration
  }

  /// Whether a text that is sent anew may be this one: who has prepared it before keeps its types and its result.
  func isAsNew(_ catalogVersion: UInt64, _ settingsGeneration: Int) -> Bool {
    !isPrepared || isOf(catalogVersion, settingsGeneration) && !keepsOldTypes
  }

  func isCurrent(_ catalogVersion: UInt64, _ viewOf: TransactionID?, _ settingsGeneration: Int) -> Bool {
    isOf(catalogVersion, settingsGeneration) && self.viewOf == viewOf && plan?.isReusable == true
  }
}

/// The settings that give a literal date, time or interval its value.
private struct LiteralFormat: Equatable {
  let searchPath: [String]
  private let fieldOrder: FormatSettings.FieldOrder
  private let intervalStyle: FormatSettings.IntervalStyle
  private let timeZone: TimeZoneRule

  init(_ context: BindingContext) {
    searchPath = context.searchPath.written
    fieldOrder = context.format.fieldOrder
    intervalStyle = context.format.intervalStyle
    timeZone = context.format.timeZone
  }

  func apply(to format: inout FormatSettings) {
    format.fieldOrder = fieldOrder
    format.intervalStyle = intervalStyle
    format.timeZone = timeZone
  }
}

extension BoundStatement {
  func yieldsSameColumns(as other: BoundStatement) -> Bool {
    guard let columns, let others = other.columns else { return (columns == nil) == (other.columns == nil) }
    return columns.elementsEqual(others) { $0.type == $1.type && $0.name.utf8.elementsEqual($1.name.utf8) }
  }
}

/// The statements of texts seen lately, so that a text is parsed and planned once.
struct StatementCache {
  private var entries: [String: [CachedStatement]] = [:]
  private let countMax: Int
  /// Longer texts are hardly ever sent twice.
  static let textBytesMax = 16 << 10

  init(countMax: Int) { self.countMax = countMax }

  subscript(text: String) -> [CachedStatement]? {
    guard let known = entries[text], known.first?.text.utf8.elementsEqual(text.utf8) ?? true else { return nil }
    return known
  }

  mutating func add(_ script: ParsedScript, of text: String) -> [CachedStatement] {
    let statements = script.statements.map { CachedStatement($0, text: text) }
    if text.utf8.count <= Self.textBytesMax {
      // Texts with literals inlined never come again; throwing all away now and then is cheap and keeps no order.
      if entries.count >= countMax { entries.removeAll(keepingCapacity: true) }
      entries[text] = statements
    }
    return statements
  }

  mutating func removeAll() { entries.removeAll() }
}
