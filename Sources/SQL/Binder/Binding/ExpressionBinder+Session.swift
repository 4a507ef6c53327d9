import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Functions whose values come from the session.
extension ExpressionBinder {
  package mutating func valueFunction(_ name: String, precision: Int?, at location: Int?) throws(SQLError) -> Expression
  {
    func now(as kind: TypeKind) throws(SQLError) -> Expression {
      let modifier: TypeModifier = precision.map { .fraction(Int32(min($0, 6))) } ?? .none
      let call: Expression
      do {
        let resolved = try FunctionCatalog.resolveFunction("now", [])
        call = resolved.expression([])
      } catch { throw error.at(location) }
      var copy = self
      return try copy.coerce(call, to: SQLType(kind, modifier), .explicit, at: location)
    }
    switch name {
    case "CURRENT_TIMESTAMP", "CURRENT_TIMESTAMP_N": return try now(as: .timestampTZ)
    case "LOCALTIMESTAMP", "LOCALTIMESTAMP_N": return try now(as: .timestamp)
    case "LOCALTIME", "LOCALTIME_N": return try now(as: .time)
    case "CURRENT_DATE": return try now(as: .date)
    case "CURRENT_TIME", "CURRENT_TIME_N": return try now(as: .timeTZ)
    case "CURRENT_ROLE", "CURRENT_USER", "USER", "SESSION_USER":
      return try user(isOfSession: name == "SESSION_USER")
    case "CURRENT_CATALOG": return try SessionValue.database.expression(in: context)
    case "CURRENT_SCHEMA": return try currentSchema()
    default: throw .unsupported(name, at: location)
    }
  }

  private mutating func currentSchema() throws(SQLError) -> Expression {
    let known = try SessionValue.schema.expression(in: context)
    return followsSettings() ? guardedCall(.fact(.schema), known.type, writtenAs: [known]) : known
  }

  /// `set_limit` of pg_trgm. NULL leaves the setting as it is.
  private mutating func trigramLimit(_ call: FunctionCallSyntax) throws(SQLError) -> Expression {
    let limit = try argument(call, 0, .float4)
    let old = try FunctionCatalog.resolveFunction("show_limit", [])
    let new = Expression.coalesce([limit, try self.call(old, [], syntax: [])], .float4)
    let source = SlotSource.setConfig(
      name: .constant(.text("pg_trgm.similarity_threshold"), .text),
      value: try coerce(new, to: .text, .explicit, at: call.location), isLocal: .constant(.bool(false), .boolean))
    let set = try coerce(try slot(source, .text, call), to: .float4, .explicit, at: call.location)
    return .when([WhenClause(condition: .not(.isNull(limit)), result: set)], otherwise: nil, .float4)
  }

  /// Functions whose value comes from the session; nil for any other name.
  mutating func sessionFunction(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    let count = call.arguments.count
    if let stored = try storedCall(name, call) { return stored }
    if let composed = try composedCall(call) { return try eachValue(of: composed, call) }
    if let advisory = AdvisoryCall(name), count == 0 ? advisory.action == .unlockAll : count <= 2 {
      var keys: [Expression] = []
      for index in 0..<count { keys.append(try argument(call, index, count == 1 ? .int8 : .int4)) }
      return try slot(.advisory(advisory, keys), advisory.type, call)
    }
    if let size = SizeFunction(rawValue: name), count == 1 || count == 2 && size == .relation {
      return try self.size(size, call)
    }
    // Without a role these ask about the session's, which is not the one that counts in a SECURITY DEFINER function.
    if context.roles.isOfDefiner, name == "pg_has_role" || name.hasPrefix("has_") && name.hasSuffix("_privilege"),
      count == (name == "has_column_privilege" ? 3 : 2), call.isBuiltIn, context.calledFunctions == nil
    {
      var named = call
      let role = context.facts.shownName(of: context.roles.current, in: context.catalog)
      let type = TypeNameSyntax(SQLType(.name))
      named.name = ["pg_catalog", name]
      named.arguments.insert(.cast(.constant(.string(role), at: nil), type, at: nil), at: 0)
      return try function(named)
    }
    if let distribution = try distributionFunction(name, call) { return distribution }
    if let monitoring = try monitoringFunction(name, call) { return monitoring }
    if let fact = SessionFact(rawValue: name), fact != .processID, count == 0 {
      return try slot(.fact(fact), fact.type, call)
    }
    switch (name, count) {
    case ("pg_typeof", 1):
      let value = try resolvedCall(name, call).1
      guard let declared = declaredType(of: call.arguments[0]) else { return value }
      return .constant(.oid(context.catalog.oid(of: declared)), SQLType(.regtype))
    case ("pg_collation_for", 1): return try collationName(of: call.arguments[0])
    case ("current_schema", 0): return try currentSchema()
    case ("pg_export_snapshot", 0): return try slot(.exportSnapshot, .text, call)
    case ("setseed", 1):
      context.seedUse.note()
      return try slot(.setSeed(try argument(call, 0, .float8)), SQLType(.void), call)
    case ("random", 0) where (context.isSeeded || context.seedUse.isNoted) && subqueries != nil:
      let (number, value) = (subqueries?.count ?? 0, callForEachRow(.seededRandom, [], .float8))
      // So that GROUP BY finds it in the output.
      subqueries?[number].writing = Array(name.utf8)
      return value
    case ("current_user", 0), ("session_user", 0): return try user(isOfSession: name == "session_user")
    case ("pg_sleep", 1):
      let seconds = try argument(call, 0, .float8)
      return try slot(.sleep(seconds), SQLType(.void), call)
    case ("pg_notify", 2):
      let source = SlotSource.notify(channel: try argument(call, 0, .text), payload: try argument(call, 1, .text))
      return try slot(source, SQLType(.void), call)
    case ("pg_cancel_backend", 1):
      return try slot(.cancelBackend(try argument(call, 0, .int4)), .boolean, call)
    case ("pg_terminate_backend", 1):
      return try slot(.terminateBackend(try argument(call, 0, .int4)), .boolean, call)
    case ("pg_blocking_pids", 1):
      return try slot(.blockingBackends(try argument(call, 0, .int4)), SQLType(.int4Array), call)
    case ("set_config", 3):
      let source = SlotSource.setConfig(
        name: try argument(call, 0, .text), value: try argument(call, 1, .text),
        isLocal: try argument(call, 2, .boolean))
      return try slot(source, .text, call)
    case ("set_limit", 1) where context.isOfExtension(call): return try trigramLimit(call)
    case ("current_setting", 1):
      return try slot(.currentSetting(name: try argument(call, 0, .text), missingIsNull: nil), .text, call)
    case ("current_setting", 2):
      let source = SlotSource.currentSetting(
        name: try argument(call, 0, .text), missingIsNull: try argument(call, 1, .boolean))
      return try slot(source, .text, call)
    case ("nextval", 1): return try slot(.nextValue(try sequenceName(call)), .int8, call)
    case ("currval", 1): return try slot(.currentValue(try sequenceName(call)), .int8, call)
    case (CurrentOf.keyName, 3):
      guard case .constant(.string(let cursor), _) = call.arguments[0],
        case .constant(.integer(let id), _) = call.arguments[1],
        case .constant(.integer(let place), _) = call.arguments[2],
        let table = context.catalog.tables[TableID(UInt32(bitPattern: id))],
        table.keyPositions.indices.contains(Int(place))
      else { return nil }
      let type = table.columns[table.keyPositions[Int(place)]].type
      return try slot(.cursorKey(cursor: cursor, table.id, place: Int(place)), type, call)
    case ("apus_sequence_state", 1):
      return try slot(
        .sequenceState(try argument(call, 0, .oid), lastAlone: false), SQLType(TypeKind.int8.array ?? .int8), call)
    case ("pg_sequence_last_value", 1):
      return try slot(.sequenceState(try argument(call, 0, SQLType(.regclass)), lastAlone: true), .int8, call)
    case ("lastval", 0): return try slot(.lastValue, .int8, call)
    case ("setval", 2), ("setval", 3):
      let isCalled = count == 3 ? try argument(call, 2, .boolean) : .constant(.bool(true), .boolean)
      let source = SlotSource.setValue(
        name: try sequenceName(call), value: try argument(call, 1, .int8), isCalled: isCalled)
      return try slot(source, .int8, call)
    case ("yb_is_local_table", 1), ("apus_is_local_table", 1):
      if context.calledFunctions == nil, case .column(let names, let at) = call.arguments[0],
        let source = tableSource(ofTableOID: names)
      {
        return isLocal(source, at: at)
      }
      return try SessionValue.isLocalTable.expression(of: [try argument(call, 0, .oid)], in: context)
    case ("apus_drain_node", 1): return try slot(.node(.drain, [try argument(call, 0, .int4)]), .boolean, call)
    case ("apus_recommission_node", 1):
      return try slot(.node(.recommission, [try argument(call, 0, .int4)]), .boolean, call)
    case ("apus_decommission_node", 1):
      return try slot(.node(.decommission, [try argument(call, 0, .int4)]), .boolean, call)
    case ("apus_split_tablet", 1):
      return try slot(.node(.splitTablet, [try argument(call, 0, .int8)]), .int8, call)
    case ("apus_merge_tablet", 1):
      return try slot(.node(.mergeTablet, [try argument(call, 0, .int8)]), .int8, call)
    case ("apus_merge_tablets", 1):
      return try slot(.node(.mergeTablets, [try argument(call, 0, .oid)]), .int8, call)
    case ("apus_next_run", 2):
      return try slot(
        .nextRun([try argument(call, 0, .text), try argument(call, 1, .timestampTZ)]), .timestampTZ, call)
    case ("apus_check", 1):
      return try slot(.node(.check, [try argument(call, 0, SQLType(.regclass))]), .textArray, call)
    case ("apus_backup", 1): return try slot(.node(.backup, [try argument(call, 0, .bytea)]), .bytea, call)
    case ("apus_standby", 1): return try slot(.node(.standby, [try argument(call, 0, .bytea)]), .bytea, call)
    case ("apus_finalize_upgrade", 1): return try slot(.node(.upgrade, [try argument(call, 0, .int4)]), .int4, call)
    case ("apus_rotate_encryption_keys", 0): return try slot(.node(.rotateKeys, []), .int4, call)
    case ("apus_set_balance", 1): return try slot(.node(.balance, [try argument(call, 0, .boolean)]), .boolean, call)
    case ("apus_join_node", 2):
      return try slot(.node(.join, [try argument(call, 0, .text), try argument(call, 1, .int4)]), .text, call)
    default:
      guard let value = SessionValue(named: name), value.declaration.arguments.count == count else { return nil }
      let arguments = try value.declaration.arguments.enumerated().map { place, type throws(SQLError) in
        try argument(call, place, SQLType(type))
      }
      return try value.expression(of: arguments, in: context)
    }
  }

  /// The first argument of `nextval` and its kin, which is a name or an object id, as a name.
  private mutating func sequenceName(_ call: FunctionCallSyntax) throws(SQLError) -> Expression {
    var bound = try bindUnsettled(call.arguments[0])
    // Stored SQL has the sequence's id.
    if bound.type.kind == .unknown, context.names != nil || context.isStored {
      bound = try coerce(bound, to: SQLType(.regclass), .implicit, at: call.arguments[0].location)
    } else if bound.type.representation != .text {
      guard FunctionCatalog.canCoerce(bound.type.kind, to: .regclass, .implicit) else {
        throw try undefinedFunction(call)
      }
      bound = try coerce(bound, to: SQLType(.regclass), .implicit, at: call.location)
    }
    return try coerce(bound, to: .text, .explicit, at: call.location)
  }

  mutating func argument(
    _ call: FunctionCallSyntax, _ index: Int, _ type: SQLType
  ) throws(SQLError) -> Expression {
    let bound = try bindUnsettled(call.arguments[index])
    guard bound.type.kind == .unknown || FunctionCatalog.canCoerce(bound.type.kind, to: type.kind, .implicit) else {
      throw try undefinedFunction(call)
    }
    return try coerce(bound, to: type, .implicit, at: call.arguments[index].location)
  }
}

extension BindingContext {
  /// Whether there is such a schema that objects can be made in; not that of temporary tables.
  package func schemaExists(_ name: String) -> Bool {
    TemporarySchema.processID(of: name) == nil
      && (virtualTables.hasSchema(name) || catalog.schema(named: name) != nil)
  }
}
