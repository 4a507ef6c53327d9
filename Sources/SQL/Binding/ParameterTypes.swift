import Expressions
import Keys
import Values

/// The types of `$1`, `$2`, … of one statement. Each starts out given by the client or unknown, and takes the type of the
/// first place that asks for one (as PostgreSQL's `parse_param.c` describes).
struct ParameterTypes {
  private(set) var types: [SQLType]
  /// Values that the session computes before the statement runs follow the user's parameters.
  private(set) var slots: [SlotSource] = []
  let userCount: Int

  init(count: Int, given: [SQLType]) {
    userCount = max(count, given.count)
    types = given + Array(repeating: .unknown, count: userCount - given.count)
  }

  func expression(_ number: Int) -> Expression { .parameter(number - 1, types[number - 1]) }

  /// Gives a parameter of unknown type its type.
  mutating func assign(_ index: Int, _ type: SQLType) {
    if types[index].kind == .unknown { types[index] = SQLType(type.kind) }
  }

  mutating func addSlot(_ source: SlotSource, type: SQLType) -> Expression {
    types.append(type)
    slots.append(source)
    return .parameter(types.count - 1, type)
  }

  /// What the query that is being bound reads of the queries around it.
  private(set) var outerReferences: [OuterReference] = []

  /// A column of a query around this one, as a parameter that has another value in each run of this query.
  mutating func outerColumn(_ names: [String], _ type: SQLType, at location: Int?) -> Expression {
    let known = outerReferences.first { if case .column(names, _) = $0.value { true } else { false } }
    if let known { return .parameter(known.parameter, type) }
    return outerValue(.column(names, at: location), type)
  }

  /// The same for an expression that only a query around this one can compute.
  mutating func outerValue(_ value: ExpressionSyntax, _ type: SQLType) -> Expression {
    types.append(type)
    slots.append(.outerColumn)
    outerReferences.append(OuterReference(parameter: types.count - 1, value: value))
    return .parameter(types.count - 1, type)
  }

  func isOuterColumn(_ expression: Expression) -> Bool {
    guard case .parameter(let index, _) = expression, index >= userCount, case .outerColumn = slots[index - userCount]
    else { return false }
    return true
  }

  /// Takes the references of a query that is bound, and puts back those of the one around it.
  mutating func exchangeOuterReferences(_ references: [OuterReference]) -> [OuterReference] {
    let taken = outerReferences
    outerReferences = references
    return taken
  }

  /// - Throws: 42P18 for a parameter that no place gave a type.
  func checkAllKnown() throws(SQLError) {
    if let index = types.firstIndex(where: { $0.kind == .unknown }) {
      throw SQLError(.indeterminateDatatype, "could not determine data type of parameter $\(index + 1)")
    }
  }
}

/// A column or an aggregate of an outer query, as the inner one has it written.
struct OuterReference: Sendable {
  var parameter: Int
  var value: ExpressionSyntax
}

/// A function whose value comes from the session or the cluster, not from its arguments alone: computed once, before the
/// statement runs, and given to it like a parameter; or for each row (`SubqueryPlan.Kind.call`).
enum SlotSource: Sendable {
  case nextValue(Expression)
  case currentValue(Expression)
  case lastValue
  case fact(SessionFact)
  case advisory(AdvisoryCall, [Expression])
  case setValue(name: Expression, value: Expression, isCalled: Expression)
  case sleep(Expression)
  case setConfig(name: Expression, value: Expression, isLocal: Expression)
  case currentSetting(name: Expression, missingIsNull: Expression?)
  case cancelBackend(Expression)
  case terminateBackend(Expression)
  case blockingBackends(Expression)
  case isLocalTable(Expression)
  case size(SizeFunction, Expression)
  /// Of a sequence that is named by its id.
  case sequenceState(Expression, lastAlone: Bool)
  case cursorKey(cursor: String, TableID, place: Int)
  case notify(channel: Expression, payload: Expression)
  case node(NodeFunction, [Expression])
  /// A column of an outer query: NULL until that one has a row.
  case outerColumn

  var arguments: [Expression] {
    switch self {
    case .nextValue(let a), .currentValue(let a), .sleep(let a), .cancelBackend(let a), .terminateBackend(let a),
      .blockingBackends(let a), .isLocalTable(let a), .size(_, let a), .sequenceState(let a, _):
      [a]
    case .advisory(_, let keys): keys
    case .node(_, let arguments): arguments
    case .setConfig(let a, let b, let c), .setValue(let a, let b, let c): [a, b, c]
    case .currentSetting(let a, let b): [a] + (b.map { [$0] } ?? [])
    case .notify(let a, let b): [a, b]
    case .lastValue, .fact, .outerColumn, .cursorKey: []
    }
  }

  /// The same call of as many others.
  func with(arguments: [Expression]) -> SlotSource {
    switch self {
    case .nextValue: .nextValue(arguments[0])
    case .currentValue: .currentValue(arguments[0])
    case .sleep: .sleep(arguments[0])
    case .cancelBackend: .cancelBackend(arguments[0])
    case .terminateBackend: .terminateBackend(arguments[0])
    case .blockingBackends: .blockingBackends(arguments[0])
    case .isLocalTable: .isLocalTable(arguments[0])
    case .size(let function, _): .size(function, arguments[0])
    case .sequenceState(_, let lastAlone): .sequenceState(arguments[0], lastAlone: lastAlone)
    case .node(let call, _): .node(call, arguments)
    case .notify: .notify(channel: arguments[0], payload: arguments[1])
    case .advisory(let call, _): .advisory(call, arguments)
    case .setConfig: .setConfig(name: arguments[0], value: arguments[1], isLocal: arguments[2])
    case .setValue: .setValue(name: arguments[0], value: arguments[1], isCalled: arguments[2])
    case .currentSetting:
      .currentSetting(name: arguments[0], missingIsNull: arguments.count > 1 ? arguments[1] : nil)
    case .lastValue, .fact, .outerColumn, .cursorKey: self
    }
  }

  /// Whether a view may have it: it changes nothing, and names no object by a text.
  var mayBeStored: Bool {
    switch self {
    case .outerColumn, .fact, .currentSetting: true
    default: false
    }
  }

  /// Whether it changes the session, or reads what other calls change.
  var isOrdered: Bool {
    switch self {
    case .currentValue, .lastValue, .currentSetting: true
    default: isVolatile
    }
  }

  /// Whether it must not be computed once for many rows.
  var isVolatile: Bool {
    switch self {
    case .nextValue, .setValue, .advisory, .sleep, .setConfig, .cancelBackend, .terminateBackend, .notify, .node:
      true
    case .currentValue, .lastValue, .fact, .currentSetting, .blockingBackends, .isLocalTable, .size, .outerColumn,
      .sequenceState, .cursorKey:
      false
    }
  }
}
