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
    let outerMode = activity.tableLocks.mode
    activity.tableLocks.mode = syntax.lockMode
    defer { activity.tableLocks.mode = outerMode }
    if syntax.outlastsRollback(inBlock: transaction?.phase == .block) { recording.stop(.sideEffect) }
    if syntax.changesSchema { recording.hasDefined = true }
    try await TableLocks.awaitReaders(before: syntax, in: self)
    switch syntax {
    case .createTableAs(let create) where create.prepared != nil:
      return try await PreparedCommands(execution, sink: sink).createTable(create, in: self)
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
      let tag = try await EventTriggerRun.around(execution.statement.statement, in: self, sink: sink) {
        () async throws(SQLError) in try await definer(execution, sink: sink).define(syntax)
      }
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
      // No rollback undoes these two commands, so a replay skips them.
      if recording.isReplaying { return .command(tag: "PREPARE") }
      recording.noteChangeOfPrepared()
      try await PreparedCommands(execution, sink: sink).prepare(name, types: types, inner, in: self)
      return .command(tag: "PREPARE")
    case .execute(let name, let arguments):
      return try await PreparedCommands(execution, sink: sink).execute(name, arguments, in: self)
    case .explain(.execute(let name, let arguments), let options):
      return try await PreparedCommands(execution, sink: sink).execute(name, arguments, explaining: options, in: self)
    case .deallocate(let name):
      if recording.isReplaying { return .command(tag: name == nil ? "DEALLOCATE ALL" : "DEALLOCATE") }
      recording.noteChangeOfPrepared()
      recording.noteRemoval()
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
      // An index or a composite type. The binder does not find the index of a primary key.
      func isOfOtherKind(_ relation: RelationSyntax, _ error: SQLError) -> Bool {
        guard error.state == .undefinedTable else { return error.state == .wrongObjectType }
        return binder.context.schemas(of: relation).contains { catalog.hasIndex(named: relation.name, in: $0) }
      }
      var tables: [TableDescriptor] = []
      do throws(SQLError) {
        for var relation in relations {
          _ = binder.context.replacePartition(&relation)
          switch Result(catching: { () throws(SQLError) in try binder.context.relation(relation) }) {
          // Nothing is kept of system views.
          case .success(.view): continue
          case .success(.query(let view, _)) where view.partition != nil: break
          case .success(.table): break
          case .failure(let error) where !isOfOtherKind(relation, error): throw error
          case .success(.query), .failure:
            let reason = "cannot \(command.lowercased()) non-tables or special system tables"
            try await warn("01000", "skipping \"\(relation.name)\" --- \(reason)", sink)
            continue
          }
          let table = try binder.table(relation, orMaterializedView: true)
          for name in relation.columnAliases { _ = try table.requirePosition(of: name) }
          tables.append(table)
        }
      } catch { throw error.located(in: execution.statement.text) }
      tables = try await maintained(relations.isEmpty ? catalog.sortedTables : tables, by: command, sink)
      if analyzes { try await SessionStatistics.analyze(tables, in: self) }
      return .command(tag: command)
    case .lockTables(let relations, let mode, let isNoWait):
      try await LockCommand.run(relations, mode: mode, isNoWait: isNoWait, execution, in: self, sink: sink)
      return .command(tag: "LOCK TABLE")
    case .setConstraints(let names, let isDeferred):
      try await warnOutsideBlock("SET CONSTRAINTS", sink)
      let found = try names.map { names throws(SQLError) in
        try bindingContext().deferrableConstraints(names, isDeferred: isDeferred)
      }
      try beginData()
      deferredEvents(sink: sink).set(found, isDeferred: isDeferred)
      if !isDeferred { try await runDeferred(.immediate) }
      return .command(tag: "SET CONSTRAINTS")
    case .declareCursor(let cursor):
      try await CursorCommands.declare(cursor, execution, in: self, sink: sink)
      return .command(tag: "DECLARE CURSOR")
    case .fetch(let fetch): return try await CursorCommands.fetch(fetch, in: self, sink: sink)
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
        portals.closeAll { $0 === portals[""] || $0 === runningPortal }
        return .command(tag: "CLOSE CURSOR ALL")
      }
      guard portals.close(name) != nil else {
        throw SQLError(.invalidCursorName, "cursor \"\(name)\" does not exist")
      }
      return .command(tag: "CLOSE CURSOR")
    case .anonymousBlock(let body):
      try await run(anonymous: standardText(body), sink: sink)
      return .command(tag: "DO")
    case .refused(let error): throw error
    case .unsupported(let what, let hint): throw .unsupported(what, hint: hint)
    case .call, .select, .insert, .update, .delete, .merge, .explain, .transaction:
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
      texts.forgetTexts()
      return "DISCARD PLANS"
    case .sequences:
      sequenceValues.removeAll()
      return "DISCARD SEQUENCES"
    case .temp:
      try await discardTemporaryTables()
      return "DISCARD TEMP"
    case .all:
      try requireNoBlock("DISCARD ALL")
      portals.closeAll()
      prepared.removeAll()
      texts.forgetTexts()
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

  /// Whether a second run of its transaction would not do the same as the first.
  fileprivate func outlastsRollback(inBlock: Bool) -> Bool {
    switch self {
    case .discard: true
    // Outside of a block `COPY FROM` and a definition may commit in steps.
    case .copy(let copy): copy.isFrom && !inBlock
    default: changesSchema && !inBlock
    }
  }

  /// Whether a statement without a plan may change rows or tables.
  var writes: Bool { if case .copy = self { true } else { changesSchema } }
}
