import Binder
import MVCC
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The lifted plans that a session has used, under its present settings.
struct LiftedStatements {
  final class Shape {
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

  var shapes: RecentValues<HashedKey, Shape>
  var scope: SharedPlans.Scope?
  var settingsGeneration = 0
  /// Of the unnamed prepared statement, if that is a lifted one.
  var unnamed: (sql: String, values: [Datum], time: Int64)?

  static let statementsPerShapeMax = 32

  init(countMax: Int) { shapes = RecentValues(weightMax: 2 * countMax) }
}

// A simple query finds the plan of an earlier text that differs only in literals ("Statements sent as text" on the module's page).
extension SQLSession {
  /// The statements of a simple query, each with the values of its lifted literals.
  func statements(of sql: String) throws(SQLError) -> [Portal] {
    guard let comment = TraceComment(in: sql) else { return try statements(ofPlain: sql) }
    let portals = try statements(ofPlain: comment.text)
    for portal in portals { portal.comment = comment }
    return portals
  }

  /// A client that sends a text anew gets its result and its parameters as they are now. A statement that was prepared under other
  /// definitions or settings keeps its own, so it does not count.
  func knownStatements(of sql: String) -> [CachedStatement]? {
    guard let known = cache[sql] else { return nil }
    for statement in known where statement.isPrepared { carryOver(statement) }
    return known.allSatisfy { $0.isAsNew(catalog.version, planGeneration) } ? known : nil
  }

  private func statements(ofPlain sql: String) throws(SQLError) -> [Portal] {
    let known = knownStatements(of: sql)
    var script: ParsedScript?
    if known == nil, let portal = try lifted(sql, script: &script) { return [portal] }
    if known == nil, script == nil { script = try SQLParser.parse(sql) }
    let statements = known ?? script.map { cache.add($0, of: sql) } ?? []
    return statements.map { Portal(statement: $0, parameters: [], columns: nil) }
  }

  /// Parse of the unnamed statement without parameters, as which some drivers send their texts.
  /// - Returns: false where the text has no lifted plan.
  func prepareLifted(_ sql: String) throws(SQLError) -> Bool {
    guard knownStatements(of: sql) == nil else {
      return false
    }
    beginStatementTime()
    var script: ParsedScript?
    guard let portal = try lifted(sql, script: &script) else {
      if let script { _ = cache.add(script, of: sql) }
      return false
    }
    try requireNotFailed(portal.statement)
    try store(portal.statement, as: "")
    liftedStatements.unnamed = (sql, portal.parameters, transaction?.startTime ?? statementTime)
    return true
  }

  /// A prepared statement, with its text and the values of its literals if these are lifted. One that no longer fits is planned
  /// anew from its text.
  func preparedStatement(_ name: String) throws(SQLError) -> (CachedStatement, lifted: (sql: String, values: [Datum])?)
  {
    guard let statement = prepared[name] else { throw Self.noStatement(name) }
    guard let lifted = statement.lifted, let (sql, values, time) = liftedStatements.unnamed else {
      return (statement, nil)
    }
    // A literal such as 'now' is of the time when it was read.
    if mayUseLiftedPlans, isCurrent(statement),
      time == transaction?.startTime ?? statementTime
    {
      return (statement, (sql, values))
    }
    try requireNotFailed(statement)
    guard let written = try SQLParser.parse(sql).statements.first else { throw Self.noStatement(name) }
    let own = CachedStatement(written, text: sql)
    guard try plan(of: own).yieldsSameColumns(as: lifted.plan) else { throw .changedResult }
    try store(own, as: name)
    return (own, nil)
  }

  /// - Parameter script: set where the text had to be parsed.
  private func lifted(_ sql: String, script: inout ParsedScript?) throws(SQLError) -> Portal? {
    guard limits.lifting != .never, mayUseLiftedPlans, let text = TextShape(sql) else { return nil }
    let scope = currentScope()
    func parsed() throws(SQLError) -> ParsedScript.Statement? {
      if script == nil { script = try SQLParser.parse(sql) }
      return script?.statements.count == 1 ? script?.statements[0] : nil
    }
    let shape = try shape(of: text, in: scope, parsed)
    guard let mask = shape.mask else { return nil }
    let fixed = HashedKey(text.fixedLiterals(besides: mask))
    var found = shape.statements[fixed]
    if found == nil,
      let (lifted, basis) = try plan(of: text, mask, as: .init(scope: scope, shape: text.key, fixed: fixed), parsed)
    {
      if shape.statements.count >= LiftedStatements.statementsPerShapeMax { shape.statements = [:] }
      found = CachedStatement(
        lifted, basis: basis, catalogVersion: scope.catalogVersion, settingsGeneration: planGeneration)
      shape.statements[fixed] = found
      liftedStatements.shapes.set(shape, of: text.key, weight: shape.statements.count)
    }
    guard let found, let lifted = found.lifted, !(lifted.plan.writes && settings.isReadOnly),
      let values = lifted.parameters(of: text, formatSettings, now: transaction?.startTime ?? statementTime)
    else { return nil }
    registry.countLiftedRun()
    let portal = Portal(statement: found, parameters: values, columns: lifted.plan.columns)
    portal.sentText = sql
    return portal
  }

  /// The plan of a statement. One that a client sends with parameters is made once for all sessions of the node, as long as the catalog stays.
  func sharedPlan(
    of statement: CachedStatement, given: [SQLType], in context: BindingContext
  ) throws(SQLError) -> BoundPlan {
    let (written, began) = (statement.statement, statement.kind == .transaction ? nil : trace?.now)
    defer { trace?.planned(since: began) }
    func bind() throws(SQLError) -> BoundPlan {
      try BoundPlan(written, given: given, in: context, by: statement.mayOutliveCatalog ? basisRecorder : nil)
    }
    guard statement.isOfParse, written.parameterCount > 0, written.readTime == nil, routines.frames.isEmpty,
      mayUseLiftedPlans, !statement.keepsOldLiterals,
      statement.text.utf8.count <= StatementCache.textBytesMax, case let scope = currentScope(),
      scope.catalogVersion == context.catalog.version
    else { return try bind() }
    let key = SharedPlans.Key(scope: scope, shape: HashedKey(Array(statement.text.utf8)), types: given)
    if case .prepared(let plan)? = sharedPlans.entry(of: key) { return plan }
    let bound = try bind()
    if bound.plan.isShareable, !context.sessionUse.isNoted { sharedPlans.keep(.prepared(bound), as: key) }
    return bound
  }

  /// Whether names mean what they mean for every other session with these settings.
  var mayUseLiftedPlans: Bool {
    transaction?.phase != .failed && transaction?.data?.seesOwnCatalog != true && readTime == nil
      && dataPlane.catalogIsCurrent && settings.optimizes
  }

  /// Forgets the plans of other settings.
  private func currentScope() -> SharedPlans.Scope {
    let version = catalog.version
    if let scope = liftedStatements.scope, scope.catalogVersion == version,
      liftedStatements.settingsGeneration == planGeneration
    {
      return scope
    }
    let names =
      [facts.database, facts.user, temporarySchema ?? "", seededRandom == nil ? "" : "seeded"] + settings.planningValues
    let scope = SharedPlans.Scope(catalogVersion: version, session: HashedKey(names.flatMap { Array($0.utf8) + [0] }))
    if liftedStatements.scope?.session != scope.session || liftedStatements.settingsGeneration != planGeneration {
      liftedStatements.shapes.removeAll()
    }
    (liftedStatements.scope, liftedStatements.settingsGeneration) = (scope, planGeneration)
    return scope
  }

  private func shape(
    of text: TextShape, in scope: SharedPlans.Scope, _ parsed: () throws(SQLError) -> ParsedScript.Statement?
  ) throws(SQLError) -> LiftedStatements.Shape {
    if let known = liftedStatements.shapes.value(of: text.key) {
      if known.catalogVersion == scope.catalogVersion { return known }
      known.statements = known.statements.filter { isCurrent($0.value) }
      // The basis of each plan covers the choice of its literals.
      if !known.statements.isEmpty {
        known.catalogVersion = scope.catalogVersion
        return known
      }
    }
    let key = SharedPlans.Key(scope: scope, shape: text.key)
    let mask: [Bool]?
    if case .shape(let known)? = sharedPlans.entry(of: key) {
      mask = known
    } else {
      var lifter = LiteralLifter(text, in: bindingContext())
      mask = try parsed().flatMap { lifter.lift($0) }.map { _ in lifter.mask }
      sharedPlans.keep(.shape(mask: mask), as: key)
    }
    let shape = LiftedStatements.Shape(mask: mask, catalogVersion: scope.catalogVersion)
    liftedStatements.shapes.set(shape, of: text.key, weight: 1)
    return shape
  }

  /// A statement is lifted when it comes for the second time: that costs two plans, and many statements come once.
  private func plan(
    of text: TextShape, _ mask: [Bool], as key: SharedPlans.Key,
    _ parsed: () throws(SQLError) -> ParsedScript.Statement?
  ) throws(SQLError) -> (LiftedPlan, PlanBasis?)? {
    switch sharedPlans.entry(of: key) {
    case .lifted(let lifted, let basis): return (lifted, basis)
    case .unlifted, .shape, .prepared: return nil
    case nil where limits.lifting == .whenRepeated:
      sharedPlans.keep(.seen, as: key)
      return nil
    case nil, .seen: break
    }
    let began = trace?.now
    defer { trace?.planned(since: began) }
    guard let written = try parsed() else { return nil }
    let (outcome, basis) = try basisRecorder.record(in: catalog) { logging in
      LiftedPlan.make(written, text, mask: mask) { logging(bindingContext()) }
    }
    switch outcome {
    // Another literal may be right.
    case .fails: return nil
    case .isWorse:
      sharedPlans.keep(.unlifted, as: key)
      return nil
    case .made(let lifted):
      // The catalog may have changed while it was bound.
      guard catalog.version == key.scope.catalogVersion else { return nil }
      if lifted.isShareable { sharedPlans.keep(.lifted(lifted, basis), as: key) }
      return (lifted, basis)
    }
  }

  /// The same execution with a plan for the present catalog. A lifted statement is planned anew from the text that was sent,
  /// since its literals may have other types by now.
  func replanned(_ execution: Execution, of portal: Portal?) async throws(SQLError) -> Execution {
    guard execution.statement.lifted != nil, let sql = portal?.sentText,
      let written = try SQLParser.parse(sql).statements.first
    else {
      return execution.anew(with: try await plan(ofAnyLength: execution.statement))
    }
    let statement = CachedStatement(written, text: sql)
    let plan = try plan(of: statement)
    if case .utility(.refused(let refusal)) = plan.body { throw refusal }
    // A client of the extended protocol may have been told of the columns.
    if execution.statement.isPrepared, !plan.yieldsSameColumns(as: execution.plan) {
      throw .changedResult
    }
    guard !plan.hasSessionSlots else {
      throw SQLError(.serializationFailure, "the statement has another meaning by now")
    }
    return Execution(plan: plan, statement: statement, executor: execution.executor.with(parameters: []))
  }
}
