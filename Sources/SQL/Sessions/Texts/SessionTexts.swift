import Binder
import MVCC
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Finds the statements of the texts that a session gets. A text that was sent before has its plans. So has one that differs from an
/// earlier text only in literals ("Statements sent as text" on the module's page).
final class SessionTexts {
  private final class Shape {
    let mask: [Bool]?
    /// Of the catalog for which the mask and the statements hold.
    var catalogVersion: UInt64
    /// By the literals that are not lifted.
    var statements: [HashedKey: CachedStatement] = [:]

    init(mask: [Bool]?, catalogVersion: UInt64) {
      self.mask = mask
      self.catalogVersion = catalogVersion
    }
  }

  private var cache: StatementCache
  /// The lifted plans that the session has used, under the settings of `scope`.
  private var shapes: RecentlyUsed<HashedKey, Shape>
  private var scope: SharedPlans.Scope?
  private var settingsGeneration = 0
  /// Of the unnamed prepared statement, if that is a lifted one.
  private var unnamed: (sql: String, values: [Datum], time: Int64)?

  private static let statementsPerShapeMax = 32

  init(countMax: Int) {
    cache = StatementCache(countMax: countMax)
    shapes = RecentlyUsed(weightMax: 2 * countMax)
  }

  var unnamedText: String? { unnamed?.sql }

  /// `DISCARD PLANS`.
  func forgetTexts() { cache.removeAll() }

  func removeAll() {
    cache.removeAll()
    shapes.removeAll()
  }

  /// The statements of a simple query, each with the values of its lifted literals.
  func statements(of sql: String, in session: isolated SQLSession) throws(SQLError) -> [Portal] {
    guard let comment = TraceComment(in: sql) else { return try statements(ofPlain: sql, session) }
    let portals = try statements(ofPlain: comment.text, session)
    for portal in portals { portal.comment = comment }
    return portals
  }

  /// A client that sends a text anew gets its result and its parameters as they are now. A statement that was prepared under other
  /// definitions or settings keeps its own, so it does not count.
  private func knownStatements(of sql: String, _ session: isolated SQLSession) -> [CachedStatement]? {
    guard let known = cache[sql] else { return nil }
    for statement in known where statement.isPrepared { session.carryOver(statement) }
    return known.allSatisfy { $0.isAsNew(session.catalog.version, session.planGeneration) } ? known : nil
  }

  /// Those of a text in a Parse message.
  func cachedStatements(of sql: String, in session: isolated SQLSession) throws(SQLError) -> [CachedStatement] {
    if let known = knownStatements(of: sql, session) {
      known
    } else {
      cache.add(try SQLParser.parse(sql, in: session.facts.dialect), of: sql)
    }
  }

  private func statements(ofPlain sql: String, _ session: isolated SQLSession) throws(SQLError) -> [Portal] {
    let known = knownStatements(of: sql, session)
    var script: ParsedScript?
    if known == nil, let portal = try lifted(sql, script: &script, session) { return [portal] }
    if known == nil, script == nil { script = try SQLParser.parse(sql, in: session.facts.dialect) }
    let statements = known ?? script.map { cache.add($0, of: sql) } ?? []
    return statements.map { Portal(statement: $0, parameters: [], columns: nil) }
  }

  /// Parse of the unnamed statement without parameters, as which some drivers send their texts.
  /// - Returns: false where the text has no lifted plan.
  func prepareLifted(_ sql: String, in session: isolated SQLSession) throws(SQLError) -> Bool {
    guard knownStatements(of: sql, session) == nil else {
      return false
    }
    session.beginStatementTime()
    var script: ParsedScript?
    guard let portal = try lifted(sql, script: &script, session) else {
      if let script { _ = cache.add(script, of: sql) }
      return false
    }
    try session.requireNotFailed(portal.statement)
    try session.store(portal.statement, as: "")
    unnamed = (sql, portal.parameters, session.transaction?.startTime ?? session.statementTime)
    return true
  }

  /// A prepared statement, with its text and the values of its literals if these are lifted. One that no longer fits is planned
  /// anew from its text.
  func preparedStatement(_ statement: CachedStatement, named name: String, in session: isolated SQLSession)
    throws(SQLError) -> (
      CachedStatement, lifted: (sql: String, values: [Datum])?
    )
  {
    guard let lifted = statement.lifted, let (sql, values, time) = unnamed else {
      return (statement, nil)
    }
    // A literal such as 'now' is of the time when it was read.
    if session.mayUseLiftedPlans, session.isCurrent(statement),
      time == session.transaction?.startTime ?? session.statementTime
    {
      return (statement, (sql, values))
    }
    try session.requireNotFailed(statement)
    guard let written = try SQLParser.parse(sql).statements.first else { throw SQLSession.noStatement(name) }
    let own = CachedStatement(written, text: sql)
    guard try session.plan(of: own).yieldsSameColumns(as: lifted.plan) else { throw .changedResult }
    try session.store(own, as: name)
    return (own, nil)
  }

  /// - Parameter script: set where the text had to be parsed.
  private func lifted(_ sql: String, script: inout ParsedScript?, _ session: isolated SQLSession) throws(SQLError)
    -> Portal?
  {
    guard session.limits.lifting != .never, session.mayUseLiftedPlans, let text = TextShape(sql) else { return nil }
    let scope = currentScope(of: session)
    func parsed() throws(SQLError) -> ParsedScript.Statement? {
      if script == nil { script = try SQLParser.parse(sql, in: session.facts.dialect) }
      return script?.statements.count == 1 ? script?.statements[0] : nil
    }
    let shape = try shape(of: text, in: scope, session, parsed)
    guard let mask = shape.mask else { return nil }
    let fixed = HashedKey(text.fixedLiterals(besides: mask))
    var found = shape.statements[fixed]
    if found == nil,
      let (lifted, basis) = try plan(
        of: text, mask, as: .init(scope: scope, shape: text.key, fixed: fixed), session, parsed)
    {
      if shape.statements.count >= Self.statementsPerShapeMax { shape.statements = [:] }
      found = CachedStatement(
        lifted, basis: basis, catalogVersion: scope.catalogVersion, settingsGeneration: session.planGeneration)
      shape.statements[fixed] = found
      shapes.set(shape, of: text.key, weight: shape.statements.count)
    }
    guard let found, let lifted = found.lifted, !(lifted.plan.writes && session.settings.isReadOnly),
      let values = lifted.parameters(
        of: text, session.formatSettings, now: session.transaction?.startTime ?? session.statementTime)
    else { return nil }
    session.registry.countLiftedRun()
    let portal = Portal(statement: found, parameters: values, columns: lifted.plan.columns)
    portal.sentText = sql
    return portal
  }

  /// The plan of a statement. One that a client sends with parameters is made once for all sessions of the node, as long as the catalog stays.
  func sharedPlan(
    of statement: CachedStatement, given: [SQLType], in context: BindingContext, _ session: isolated SQLSession
  ) throws(SQLError) -> BoundPlan {
    let written = statement.statement
    let began = statement.kind == .transaction ? nil : session.trace?.now
    defer { session.trace?.planned(since: began) }
    func bind() throws(SQLError) -> BoundPlan {
      try BoundPlan(written, given: given, in: context, by: statement.mayOutliveCatalog ? session.basisRecorder : nil)
    }
    guard statement.isOfParse, written.parameterCount > 0, written.readTime == nil, session.routines.frames.isEmpty,
      session.mayUseLiftedPlans, !statement.keepsOldLiterals,
      statement.text.utf8.count <= StatementCache.textBytesMax, case let scope = currentScope(of: session),
      scope.catalogVersion == context.catalog.version
    else { return try bind() }
    let key = SharedPlans.Key(scope: scope, shape: HashedKey(Array(statement.text.utf8)), types: given)
    if case .prepared(let plan)? = session.sharedPlans.entry(of: key) { return plan }
    let bound = try bind()
    if bound.plan.isShareable, !context.sessionUse.isNoted { session.sharedPlans.keep(.prepared(bound), as: key) }
    return bound
  }

  /// Forgets the plans of other settings.
  private func currentScope(of session: isolated SQLSession) -> SharedPlans.Scope {
    let version = session.catalog.version
    if let scope, scope.catalogVersion == version,
      settingsGeneration == session.planGeneration
    {
      return scope
    }
    let names =
      [
        session.facts.database, session.facts.user, session.temporarySchema ?? "",
        session.seededRandom == nil ? "" : "seeded",
      ] + session.settings.planningValues
    let scope = SharedPlans.Scope(catalogVersion: version, session: HashedKey(names.flatMap { Array($0.utf8) + [0] }))
    if self.scope?.session != scope.session || settingsGeneration != session.planGeneration {
      shapes.removeAll()
    }
    self.scope = scope
    settingsGeneration = session.planGeneration
    return scope
  }

  private func shape(
    of text: TextShape, in scope: SharedPlans.Scope, _ session: isolated SQLSession,
    _ parsed: () throws(SQLError) -> ParsedScript.Statement?
  ) throws(SQLError) -> Shape {
    if let known = shapes.value(of: text.key) {
      if known.catalogVersion == scope.catalogVersion { return known }
      known.statements = known.statements.filter { session.isCurrent($0.value) }
      // The basis of each plan covers the choice of its literals.
      if !known.statements.isEmpty {
        known.catalogVersion = scope.catalogVersion
        return known
      }
    }
    let key = SharedPlans.Key(scope: scope, shape: text.key)
    let mask: [Bool]?
    if case .shape(let known)? = session.sharedPlans.entry(of: key) {
      mask = known
    } else {
      var lifter = LiteralLifter(text, in: session.bindingContext())
      mask = try parsed().flatMap { lifter.lift($0) }.map { _ in lifter.mask }
      session.sharedPlans.keep(.shape(mask: mask), as: key)
    }
    let shape = Shape(mask: mask, catalogVersion: scope.catalogVersion)
    shapes.set(shape, of: text.key, weight: 1)
    return shape
  }

  /// A statement is lifted when it comes for the second time: that costs two plans, and many statements come once.
  private func plan(
    of text: TextShape, _ mask: [Bool], as key: SharedPlans.Key, _ session: isolated SQLSession,
    _ parsed: () throws(SQLError) -> ParsedScript.Statement?
  ) throws(SQLError) -> (LiftedPlan, PlanBasis?)? {
    switch session.sharedPlans.entry(of: key) {
    case .lifted(let lifted, let basis): return (lifted, basis)
    case .unlifted, .shape, .prepared: return nil
    case nil where session.limits.lifting == .whenRepeated:
      session.sharedPlans.keep(.seen, as: key)
      return nil
    case nil, .seen: break
    }
    let began = session.trace?.now
    defer { session.trace?.planned(since: began) }
    guard let written = try parsed() else { return nil }
    let (outcome, basis) = try session.basisRecorder.record(in: session.catalog) { logging in
      LiftedPlan.make(written, text, mask: mask) { logging(session.bindingContext()) }
    }
    switch outcome {
    // Another literal may be right.
    case .fails: return nil
    case .isWorse:
      session.sharedPlans.keep(.unlifted, as: key)
      return nil
    case .made(let lifted):
      // The catalog may have changed while it was bound.
      guard session.catalog.version == key.scope.catalogVersion else { return nil }
      if lifted.isShareable { session.sharedPlans.keep(.lifted(lifted, basis), as: key) }
      return (lifted, basis)
    }
  }

  /// The same execution with a plan for the present catalog. A lifted statement is planned anew from the text that was sent,
  /// since its literals may have other types by now.
  static func replanned(_ execution: Execution, of portal: Portal?, in session: isolated SQLSession)
    async throws(SQLError) -> Execution
  {
    guard execution.statement.lifted != nil, let sql = portal?.sentText,
      let written = try SQLParser.parse(sql).statements.first
    else {
      return execution.anew(with: try await session.plan(ofAnyLength: execution.statement))
    }
    let statement = CachedStatement(written, text: sql)
    let plan = try session.plan(of: statement)
    if case .utility(.refused(let refusal)) = plan.body { throw refusal }
    // A client of the extended protocol may have been told of the columns.
    if execution.statement.isPrepared, !plan.yieldsSameColumns(as: execution.bound) {
      throw .changedResult
    }
    guard !plan.hasSessionSlots else {
      throw SQLError(.serializationFailure, "the statement has another meaning by now")
    }
    return Execution(bound: plan, statement: statement, executor: execution.executor.with(parameters: []))
  }
}
