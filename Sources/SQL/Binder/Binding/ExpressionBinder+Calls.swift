import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Where an expression stands, as far as that decides when its calls may run.
struct CallPosition: Sendable {
  /// Whether `CASE` or `COALESCE` may skip it.
  var isInBranch = false
  /// Whether it chooses rows. PostgreSQL computes the stable parts of such a condition before a scan, for its estimates and keys.
  var isInCondition = false
}

/// When the session computes its functions: before the statement (a slot), when a query opens, or for each row.
extension ExpressionBinder {
  var position: CallPosition {
    CallPosition(
      isInBranch: isInBranch || context.position.isInBranch,
      isInCondition: context.position.isInCondition || clause == "WHERE" || clause == "POLICY" || clause == "JOIN/ON")
  }

  /// The value of a function of the session.
  mutating func slot(
    _ source: SlotSource, _ type: SQLType, _ call: FunctionCallSyntax
  ) throws(SQLError) -> Expression {
    let name = call.name.last ?? ""
    let source = context.function == FunctionContext() ? source : .within(context.function, source)
    let arguments = source.arguments
    let followsRows = source.isVolatile && rowsAreMany || subqueries != nil && !mayPrecedeStatement(source)
    guard readsRow(source) || followsRows && !isInFrame else {
      context.sessionLog.note(source)
      // Two reads of a setting are one value, so that GROUP BY and DISTINCT find an expression again.
      func areSame(_ one: SlotSource, _ other: SlotSource) -> Bool {
        switch (one, other) {
        case (.within(let a, let one), .within(let b, let other)): a == b && areSame(one, other)
        case (.currentSetting, .currentSetting): one.arguments.elementsEqual(other.arguments) { $0.isSame(as: $1) }
        default: false
        }
      }
      let slots = parameters.slots
      if let known = slots.lastIndex(where: { $0.isVolatile || areSame($0, source) }), !slots[known].isVolatile {
        return .parameter(parameters.types.count - slots.count + known, type)
      }
      return parameters.addSlot(source, type: type)
    }
    guard subqueries != nil else {
      throw .unsupported(
        "\(name) for each row in \(clause)", hint: "Call it in a statement of its own.", at: call.location)
    }
    return guardedCall(source, type, writtenAs: source.isVolatile ? nil : [.constant(.text(name), .text)] + arguments)
  }

  func readsRow(_ call: SlotSource) -> Bool {
    call.arguments.contains { $0.readsColumns || $0.contains(where: parameters.isOuterColumn) }
  }

  /// Whether a call that reads no row gives the same value, effect and error before the statement as in its place.
  private func mayPrecedeStatement(_ source: SlotSource) -> Bool {
    guard context.optimizes else { return false }
    if source.isVolatile { return context.sessionAccess == nil && !followsCall }
    let mayBeSkipped = position.isInBranch || rowsAreMany && !position.isInCondition
    return !readsChanges(source) && !(mayBeSkipped && source.mayFail)
  }

  private var followsCall: Bool { subqueries?.contains { $0.isOrderedCall } == true }

  private func readsChanges(_ source: SlotSource) -> Bool {
    if let access = context.sessionAccess { return access.changes.overlaps(source.reads) }
    return followsCall && context.sessionLog.access.changes.overlaps(source.reads)
  }

  /// `BoundSubquery.isInPlace`. A condition's value is otherwise computed when its query opens, so that it can choose a key.
  private func isInPlace(_ source: SlotSource) -> Bool {
    if source.isVolatile { return context.sessionAccess?.readsOwnChanges == true }
    guard readsChanges(source) else { return false }
    if context.roles.isInRowCheck || context.roles.isInPolicy { return context.roles.isInRowCheck }
    return followsCall || !position.isInCondition || context.sessionAccess?.directChanges.overlaps(source.reads) == true
  }

  /// The session computes the value for one row after the other, as if it were that of a subquery.
  mutating func callForEachRow(_ source: SlotSource, _ arguments: [Expression], _ type: SQLType) -> Expression {
    var outer: [OuterValue] = []
    var given: [Expression] = []
    // A call that reads nothing of the row would run once.
    for argument in arguments.isEmpty ? [.constant(.bool(true), .boolean)] : arguments {
      guard case .parameter(let number, _) = parameters.addSlot(.outerColumn, type: argument.type) else { continue }
      outer.append(OuterValue(parameter: number, value: argument))
      given.append(.parameter(number, argument.type))
    }
    var call = BoundSubquery(
      kind: .call(arguments.isEmpty ? source : source.with(arguments: given)), query: SelectPlan(allOf: .nothing, []),
      outer: outer, type: type, isOverGroups: grouping != nil && !isInsideAggregate, runsFirst: hasNoRow)
    call.isInPlace = isInPlace(source)
    context.sessionLog.note(source)
    let number = subqueries?.count ?? 0
    subqueries?.append(call)
    return .placeholder(.subquery(number), type)
  }

  /// Whether the statement's `set_config`, or that of a function or a trigger, may change what the expression at hand gives: its role, time zone or styles.
  private var maySeeOtherSettings: Bool {
    // A condition has to choose keys, and the change by a function is only a possibility.
    let mayChooseKeys = position.isInCondition && !context.roles.isInRowCheck
    let followsFunctions = context.sessionAccess?.indirectChanges == .builtIn && !mayChooseKeys
    return (context.sessionLog.setsBuiltIn || followsFunctions) && mayCallSession
  }

  private var mayCallSession: Bool {
    subqueries != nil && grouping == nil && clause != "GROUP BY" && !isInFrame
      && !context.isForDefinition && context.names == nil
      && context.calledFunctions == nil && (!context.roles.isInPolicy || context.roles.isInRowCheck)
      && context.function == FunctionContext()
  }

  /// Whether an expression that depends on settings has to be a call. A statement's first binding only notes that it has one,
  /// so that the second treats those before and behind the `set_config` alike.
  func followsSettings() -> Bool {
    guard maySeeOtherSettings else { return false }
    context.sessionLog.noteReadOfSettings()
    return context.sessionAccess != nil
  }

  /// PostgreSQL calls `age` of two instants immutable, although it depends on the time zone. So a plan keeps that of two constants.
  func keepingFirstAge(_ value: Expression) -> Expression {
    guard let zone = context.firstTimeZone, case .call(let id, _, _) = value,
      FunctionCatalog.function(id)?.name == "age"
    else { return value }
    var format = context.format
    format.timeZone = zone
    return value.foldConstants(
      EvaluationContext(statementTime: context.now, transactionTime: context.now, settings: format),
      includingStable: false)
  }

  /// Makes a call of an expression that has to follow the statement's settings. Any other stays as it is.
  mutating func underSettings(_ value: Expression) -> Expression {
    guard maySeeOtherSettings else { return value }
    if case .call(let id, _, _) = value, FunctionCatalog.function(id)?.returnsSet != false { return value }
    var arguments: [Expression] = []
    let own = value.replacing { node in
      switch node {
      case .column, .placeholder, .parameter: arguments.append(node)
      default: return nil
      }
      return .column(arguments.count - 1, node.type)
    }
    guard own.volatility == .stable, !arguments.contains(where: { $0.type.kind == .unknown }), followsSettings() else {
      return value
    }
    return guardedCall(.underSettings(own, arguments), value.type, writtenAs: [value])
  }

  /// The defaults of a table's columns. Each row computes those anew that a change of a setting may concern.
  mutating func defaults(of table: TableDescriptor) -> [ColumnSource] {
    let sources = table.columns.map(ColumnSource.init(defaultOf:))
    guard let access = context.sessionAccess, context.sessionLog.setsBuiltIn || access.indirectChanges != .nothing,
      mayCallSession
    else { return sources }
    return sources.map { source in
      guard case .value(let value) = source, value.volatility == .stable else { return source }
      return .value(guardedCall(.underSettings(value, []), value.type, writtenAs: nil))
    }
  }

  /// A call for each row that gets there.
  /// - Parameter parts: nil where no other call counts as the same.
  mutating func guardedCall(_ source: SlotSource, _ type: SQLType, writtenAs parts: [Expression]?) -> Expression {
    let (number, written) = (subqueries?.count ?? 0, parts.map(writing))
    let call = callForEachRow(source, source.arguments, type)
    if let written { subqueries?[number].writing = written }
    // With a guard of its own it gets those of AND and OR, too.
    subqueries?[number].guards = [.constant(.bool(true), .boolean)]
    return call
  }

  /// `BoundSubquery.writing` of a value that these expressions make.
  func writing(of parts: [Expression]) -> [UInt8] {
    parts.map { withFirstSubqueries(grouping?.overInput($0) ?? $0) }.fingerprint
  }
}
