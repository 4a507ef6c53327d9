import Binder
import Executor
import Expressions
import Operations
import Scheduling
import Schema
import SessionState
import Syntax
import Values

extension SQLSession {
  /// Statements that have no plan.
  func runUtility(
    _ syntax: StatementSyntax, _ execution: Execution, sink: any ResultSink
  ) async throws(SQLError) -> StatementResult {
    if routines.isRestricted { try RestrictedOperation.admit(syntax) }
    let outerMode = activity.lockMode
    activity.lockMode = syntax.lockMode
    defer { activity.lockMode = outerMode }
    switch syntax {
    case .createTableAs(let create) where create.prepared != nil:
      return try await createTable(fromPrepared: create, execution, sink: sink)
    case .policy, .createAggregate, .typeDefinition,
      .createTable, .createTableAs, .dropTables, .createIndex, .dropIndexes, .alterTable, .truncate, .tablespace,
      .createDatabase, .dropDatabase, .refreshView, .createSchema, .createView, .createSequence, .alterSequence,
      .createEnumeration, .alterEnumeration, .createDomain, .alterDomain, .createFunction, .alterFunction,
      .dropFunctions, .trigger, .dropObjects, .rename, .moveToSchema, .comment, .access, .reindex:
      // `PUBLIC` can own nothing, and as the role of a setting it would stand for all roles.
      if settings.role == .everyone { throw RestrictedOperation.refusal("change a definition") }
      let function = settings.function
      defer { settings.function = function }
      admission?.queryLoop.moveToBackground()
      let tag = try await definer(execution, sink: sink).define(syntax)
      if !place.isPart {
        limits.audit?(facts.user, facts.database, tag, SQLParser.redacted(execution.statement.statement.text))
      }
      return .command(tag: tag)
    case .copy(let copy):
      let count = try await runCopy(copy, execution, sink: sink)
      return .command(tag: "COPY \(count)")
    case .set(let set):
      try await runSet(set, readTime: execution.statement.statement.readTime, sink: sink)
      return .command(tag: set.isReset ? "RESET" : "SET")
    case .show(let name):
      return .rows(
        ListedRows(try show(name)), columns: Settings.columns(ofShow: name), .show, count: nil)
    case .prepare(let name, let types, let inner):
      try await prepare(name: name, types: types, inner, execution)
      return .command(tag: "PREPARE")
    case .execute(let name, let arguments):
      return try await executePrepared(name: name, arguments, execution, sink: sink)
    case .explain(.execute(let name, let arguments), let options):
      return try await executePrepared(name: name, arguments, explaining: options, execution, sink: sink)
    case .deallocate(let name):
      defer { giveBackMemory() }
      guard let name else {
        prepared.removeAll()
        return .command(tag: "DEALLOCATE ALL")
      }
      guard prepared[name] != nil else { throw Self.noStatement(name) }
      prepared[name] = nil
      return .command(tag: "DEALLOCATE")
    case .discard(let target):
      return .command(tag: try await discard(target, sink: sink))
    case .maintain(let command, let analyzes, let relations):
      // There is nothing to vacuum by hand.
      if command == "VACUUM" { try requireNoBlock(command) }
      let binder = StatementBinder(context: bindingContext(), parameters: ParameterTypes(count: 0, given: []))
      var tables: [TableDescriptor] = []
      do throws(SQLError) {
        for var relation in relations {
          _ = binder.context.replacePartition(&relation)
          // Nothing is kept of system views.
          if case .view = try binder.context.relation(relation) { continue }
          let table = try binder.table(relation, orMaterializedView: true)
          for name in relation.columnAliases { _ = try table.requirePosition(of: name) }
          tables.append(table)
        }
      } catch { throw error.located(in: execution.statement.text) }
      tables = try await maintained(relations.isEmpty ? catalog.sortedTables : tables, by: command, sink)
      if analyzes { try await analyze(tables) }
      return .command(tag: command)
    case .transaction(let transaction):
      return .command(
        tag: try await runTransaction(transaction, asOf: execution.statement.statement.readTime, sink: sink))
    case .lockTables(let relations, let mode, let isNoWait):
      try await lock(relations, mode: mode, isNoWait: isNoWait, execution, sink: sink)
      return .command(tag: "LOCK TABLE")
    case .setConstraints(let names, let isDeferred):
      try await setConstraints(names, isDeferred: isDeferred, sink: sink)
      return .command(tag: "SET CONSTRAINTS")
    case .declareCursor(let cursor):
      try await declare(cursor, execution, sink: sink)
      return .command(tag: "DECLARE CURSOR")
    case .fetch(let fetch): return try await self.fetch(fetch, sink: sink)
    case .needless(let command, let text):
      if let text { try await notice(SQLError("00000", text), .notice, sink) }
      return .command(tag: command)
    case .listen(let channel):
      guard !settings.isOnStandby else { throw SQLError("25006", "cannot execute LISTEN during recovery") }
      listen(.begin(channel))
      return .command(tag: "LISTEN")
    case .unlisten(let channel):
      listen(.end(channel))
      return .command(tag: "UNLISTEN")
    case .notify(let channel, let payload):
      try notify(channel: channel, payload: payload)
      return .command(tag: "NOTIFY")
    case .closeCursor(let name):
      guard let name else {
        portals = portals.filter { $0.key.isEmpty || $0.value === runningPortal }
        return .command(tag: "CLOSE CURSOR ALL")
      }
      guard portals.removeValue(forKey: name) != nil else {
        throw SQLError(.invalidCursorName, "cursor \"\(name)\" does not exist")
      }
      return .command(tag: "CLOSE CURSOR")
    case .anonymousBlock(let body):
      try await run(anonymous: standardText(body), sink: sink)
      return .command(tag: "DO")
    case .refused(let error): throw error
    case .unsupported(let what, let hint): throw .unsupported(what, hint: hint)
    case .call, .select, .insert, .update, .delete, .merge, .explain:
      throw SQLError(.internalError, "a statement that should have a plan")
    }
  }

  // MARK: - Settings

  private func runSet(_ set: SetSyntax, readTime: String?, sink: any ResultSink) async throws(SQLError) {
    switch set.change {
    case .value(let values) where set.name == SetSyntax.snapshotName: try await importSnapshot(values.first ?? "")
    case .value(let values):
      let value = try set.text(of: values)
      if set.isLocal { try await warnOutsideBlock("SET LOCAL", sink) }
      try await change(set.name, to: value, isLocal: set.isLocal, sink: sink)
    case .toDefault: try await change(set.name, to: nil, isLocal: set.isLocal, sink: sink)
    case .resetAll:
      settings.resetAll()
      giveBackMemory()
      try await report(sink)
    case .transaction(let isSession, let options):
      if !isSession { try await warnOutsideBlock("SET TRANSACTION", sink) }
      for option in options {
        if isSession {
          try await change("default_\(option.name)", to: option.settingValue, isLocal: false, sink: sink)
        } else {
          try setCharacteristic(option.name, to: option.settingValue)
        }
      }
      if let readTime {
        guard !isSession else { throw .unsupported("AS OF SYSTEM TIME here", hint: "Set apus.read_time.") }
        try setReadTime(readTime)
      }
    }
  }

  private func warnOutsideBlock(_ command: String, _ sink: any ResultSink) async throws(SQLError) {
    guard transaction?.phase == .implicit, place.isAlone else { return }
    try await warn(.noActiveTransaction, "\(command) can only be used in transaction blocks", sink)
  }

  private func show(_ name: String) throws(SQLError) -> [Row] {
    if name == "all" {
      return settings.all.map { [.text($0.definition.name), .text($0.value), .text($0.definition.summary)] }
    }
    return [[.text(try settings.value(name))]]
  }

  private func discard(_ target: StatementSyntax.DiscardTarget, sink: any ResultSink) async throws(SQLError) -> String {
    switch target {
    case .plans:
      cache.removeAll()
      return "DISCARD PLANS"
    case .sequences:
      sequenceValues.removeAll()
      return "DISCARD SEQUENCES"
    case .temp:
      try await discardTemporaryTables()
      return "DISCARD TEMP"
    case .all:
      try requireNoBlock("DISCARD ALL")
      portals.removeAll()
      prepared.removeAll()
      cache.removeAll()
      sequenceValues.removeAll()
      await publish(ChannelChanges(listening: [.end(nil)]))
      await advisoryLocks.releaseAll()
      await dropTemporaryTables()
      for name in ["session_authorization", "role"] {
        try changeRole(name, to: nil, isLocal: false, in: settings.function)
      }
      settings.resetAll()
      giveBackMemory()
      try await report(sink)
      return "DISCARD ALL"
    }
  }

  /// The modes up to ROW EXCLUSIVE are those of statements that read and write rows, which need no lock of the table here.
  /// Any stronger one keeps others from writing to it, and from changing it, until the transaction ends; nobody is kept
  /// from reading.
  private func lock(
    _ relations: [RelationSyntax], mode: Int, isNoWait: Bool, _ execution: Execution, sink: any ResultSink
  ) async throws(SQLError) {
    guard transaction?.phase == .block || !place.isAlone else {
      throw SQLError(.noActiveTransaction, "LOCK TABLE can only be used in transaction blocks")
    }
    let rowExclusive = 3
    var locked: [TableDescriptor] = []
    let context = bindingContext()
    for relation in relations {
      try context.requireUsage(ofSchema: relation.schema)
      guard let found = context.object(relation) else {
        // Says what is wrong; a system view needs no lock.
        do throws(SQLError) {
          _ = try context.relation(relation)
        } catch { throw error.located(in: execution.statement.text) }
        continue
      }
      locked += try catalog.relations(lockedWith: found, isOnly: relation.isOnly, mode: mode, by: rights)
    }
    var tables = locked.filter(\.isTable)
    guard mode > rowExclusive else {
      if settings.currentCharacteristics.level.isolation > .readCommitted { transaction?.lockedNames.note(tables) }
      for relation in locked { activity.holds(relation.id) }
      return
    }
    // The writers of a partition name its table.
    if mode >= TableLock.Mode.share.rawValue {
      tables += Set(locked.compactMap(\.partition?.table)).sorted().compactMap { catalog.tables[$0] }
    }
    let changes = try definer(execution, sink: sink).schemaChanges("LOCK TABLE", isOneStep: false)
    // PostgreSQL logs this mode for its standbys, under the transaction's id.
    let accessExclusive = 8
    if mode == accessExclusive { transaction?.hasDefined = true }
    // The next statement sets it anew.
    if isNoWait { changes.transaction?.setLockTimeout(milliseconds: 1) }
    let owner = try beginData().id
    for table in tables where dataPlane.catalog.pending[table.id]?.owner != owner {
      do throws(SQLError) {
        var before = table.version
        try await changes.redefine(table.id) { before = $0.version }
        if let after = catalog.tables[table.id]?.version {
          routines.lockedVersions.note(table.id, from: before, to: after, in: owner)
        }
      } catch  where isNoWait && error.state == .lockNotAvailable {
        throw SQLError(
          .lockNotAvailable, "could not obtain lock on relation \"\(table.name)\"", detail: error.detail)
      }
    }
    for relation in locked { activity.holds(relation.id) }
  }

  private func setConstraints(
    _ names: [RelationSyntax]?, isDeferred: Bool, sink: any ResultSink
  ) async throws(SQLError) {
    try await warnOutsideBlock("SET CONSTRAINTS", sink)
    var found: [DeferrableConstraint]?
    if let names {
      let context = bindingContext()
      var all: [DeferrableConstraint] = []
      for name in names {
        let schemas = context.schemas(of: name)
        let tables = context.catalog.sortedTables.filter { table in
          schemas.contains(table.schema)
            && (table.constraintNames.contains(name.name) || table.trigger(named: name.name)?.deferral != nil)
        }
        guard !tables.isEmpty else {
          throw SQLError(.undefinedObject, "constraint \"\(name.name)\" does not exist")
        }
        for table in tables {
          guard
            table.foreignKeys.contains(where: { $0.name == name.name && $0.deferral.isDeferrable })
              || table.index(named: name.name)?.deferral.isDeferrable ?? false
              || table.trigger(named: name.name)?.deferral?.isDeferrable ?? false
          else {
            throw SQLError(.wrongObjectType, "constraint \"\(name.name)\" is not deferrable")
          }
          all.append(DeferrableConstraint(table: table.id, name: name.name))
        }
      }
      found = all
    }
    try beginData()
    deferredEvents(sink: sink).set(found, isDeferred: isDeferred)
    if !isDeferred { try await runDeferred(.immediate) }
  }

  // MARK: - PREPARE and EXECUTE

  private func prepare(
    name: String, types: [TypeNameSyntax], _ inner: StatementSyntax, _ execution: Execution
  ) async throws(SQLError) {
    if prepared[name] != nil {
      throw SQLError(.duplicatePreparedStatement, "prepared statement \"\(name)\" already exists")
    }
    let text = execution.statement.text
    do throws(SQLError) {
      var given: [SQLType] = []
      for type in types { given.append(try bindingContext().type(type).unmodified) }
      let statement = ParsedScript.Statement(
        syntax: inner, text: execution.statement.statement.text,
        parameterCount: execution.statement.statement.parameterCount)
      let cached = CachedStatement(statement, text: text, given: given)
      _ = try await plan(ofAnyLength: cached)
      cached.isOfSQL = true
      try store(cached, as: name)
    } catch { throw error.located(in: text) }
  }

  /// - Parameter options: those of `EXPLAIN EXECUTE`.
  private func executePrepared(
    name: String, _ arguments: [ExpressionSyntax], explaining options: [OptionSyntax]? = nil, _ execution: Execution,
    sink: any ResultSink
  ) async throws(SQLError) -> StatementResult {
    let (statement, values, types) = try await bindPrepared(name: name, arguments, execution, sink: sink)
    guard let options else {
      return try await start(try await begin(statement, parameters: values), sink: sink)
    }
    var explained = statement.statement
    explained.syntax = .explain(explained.syntax, options)
    return try await start(
      try await begin(CachedStatement(explained, text: statement.text, given: types), parameters: values), sink: sink)
  }

  private func createTable(fromPrepared given: CreateTableAsSyntax, _ execution: Execution, sink: any ResultSink)
    async throws(SQLError) -> StatementResult
  {
    let (source, values, types) = try await bindPrepared(
      name: given.prepared?.name ?? "", given.prepared?.arguments ?? [], execution, sink: sink)
    guard case .select(let query) = source.statement.syntax else {
      throw SQLError(.wrongObjectType, "prepared statement is not a SELECT")
    }
    var (create, parsed) = (given, execution.statement.statement)
    (create.query, create.prepared) = (query, nil)
    (parsed.syntax, parsed.parameterCount) = (.createTableAs(create), 0)
    parsed.isLong = source.isLong
    // The definition plans its query later, so the arguments go into it as constants.
    var variables = RoutineVariables(VariableNames(), conflict: .error, shapes: bindingContext().shapes)
    variables.values = zip(values, types).map { .constant($0, $1) }
    let statement = CachedStatement(parsed, text: source.text)
    statement.arguments = variables
    return try await start(try await begin(statement, parameters: []), sink: sink)
  }

  /// The statement that `EXECUTE` names, with the values and types of its parameters.
  func bindPrepared(name: String, _ arguments: [ExpressionSyntax], _ execution: Execution, sink: any ResultSink)
    async throws(SQLError) -> (statement: CachedStatement, values: [Datum], types: [SQLType])
  {
    guard let statement = prepared[name] else { throw Self.noStatement(name) }
    let plan = try await plan(ofAnyLength: statement)
    let context = bindingContext()
    guard arguments.count == plan.userParameterCount else {
      throw SQLError(
        .syntaxError, "wrong number of parameters for prepared statement \"\(name)\"",
        detail: "Expected \(plan.userParameterCount) parameters but got \(arguments.count).")
    }
    var values: [Datum] = []
    do throws(SQLError) {
      for (index, argument) in arguments.enumerated() {
        var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        binder.clause = "EXECUTE"
        let bound = try binder.bindUnsettled(argument)
        let value = try binder.coerce(bound, to: plan.parameterTypes[index], .assignment, at: argument.location)
        try context.requirePrivileges()
        let executor = try await filled(
          binder.parameters.slots, of: execution.executor.with(parameters: []), sink: sink)
        values.append(try await evaluate(value, executor.evaluation))
      }
    } catch { throw error.located(in: execution.statement.text) }
    return (statement, values, Array(plan.parameterTypes.prefix(plan.userParameterCount)))
  }
}

extension StatementSyntax {
  /// Whether it leaves open which snapshot its transaction sees, as PostgreSQL's `PlannedStmtRequiresSnapshot` does.
  var isFreeOfSnapshots: Bool {
    switch self {
    case .transaction, .set, .show, .listen, .unlisten, .notify: true
    default: false
    }
  }

  var changesSchema: Bool {
    switch self {
    case .policy, .createAggregate, .typeDefinition, .discard(.temp): true
    case .lockTables, .createTable, .createTableAs, .refreshView, .dropTables, .createIndex, .dropIndexes, .alterTable,
      .truncate,
      .tablespace, .createDatabase, .dropDatabase, .createSchema, .createView, .createSequence, .alterSequence,
      .createEnumeration,
      .alterEnumeration, .createDomain, .alterDomain, .createFunction, .alterFunction, .dropFunctions, .trigger,
      .access,
      .dropObjects,
      .rename, .moveToSchema,
      .comment:
      true
    default: false
    }
  }

  /// Whether a statement without a plan may change rows or tables.
  var writes: Bool { if case .copy = self { true } else { changesSchema } }
}
