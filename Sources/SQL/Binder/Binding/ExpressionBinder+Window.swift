import Expressions
import Plan
import Syntax
import Values

extension ExpressionBinder {
  private static let frameClause = "a window's frame"

  /// Whether it binds an offset of a frame, which is computed once and for no row.
  var isInFrame: Bool { clause == Self.frameClause }

  /// Binds `f(…) OVER (…)`.
  mutating func windowFunction(
    _ name: String, _ call: FunctionCallSyntax, over syntax: WindowSyntax
  ) throws(SQLError) -> Expression {
    guard let outer = windowCalls else {
      throw SQLError(
        SQLState(code: "42P20"), "window functions are not allowed in \(clause)", at: call.location)
    }
    if isInsideAggregate {
      throw SQLError(.groupingError, "aggregate function calls cannot contain window function calls", at: call.location)
    }
    // One inside of another is not allowed either.
    windowCalls = nil
    defer { windowCalls = windowCalls ?? outer }
    let window = try resolved(syntax, among: windows[...])
    if window.frame.countsGroups, window.order.isEmpty {
      throw SQLError("42P20", "GROUPS mode requires an ORDER BY clause", at: window.location)
    }
    var bound = try bindWindowCall(name, call)
    for item in window.partition { bound.partition.append(try bind(item)) }
    for item in window.order {
      let (key, isDescending) = try item.key(try bind(item.expression))
      bound.order.append(
        WindowCall.Order(
          value: try context.orderedJSON(key) ?? key, isDescending: isDescending,
          nullsFirst: item.nullsFirst ?? isDescending))
    }
    for key in bound.partition + bound.order.map(\.value) { try key.type.requireOrder(at: window.location) }
    bound.countsRows = window.frame.countsRows
    (bound.countsGroups, bound.exclusion) = (window.frame.countsGroups, window.frame.exclusion)
    bound.start = try self.bound(window.frame.start, of: &bound, at: window.location)
    bound.end = try self.bound(window.frame.end, of: &bound, at: window.location)
    let inputs = bound.expressions + (subqueries?.inputs(of: bound.expressions) ?? [])
    if inputs.contains(where: \.readsSets) {
      throw .unsupported(
        "a set-returning function in the call of a window function", hint: "Put it into FROM.", at: call.location)
    }
    let sought = bound.mapped(withFirstSubqueries)
    // Each call computes its own volatile arguments, also where another one is written alike.
    let (all, arguments) = (subqueries ?? [], bound.arguments + (bound.aggregate?.parts ?? []))
    let hasEffects = all.asked(by: arguments).contains { all[$0].hasEffects }
    if !hasEffects, let known = outer.firstIndex(where: { sought.isSame(as: $0.mapped(withFirstSubqueries)) }) {
      return .placeholder(.window(known), bound.type)
    }
    windowCalls = outer + [bound]
    return .placeholder(.window(outer.count), bound.type)
  }

  /// With what a named window adds, which may itself stand on one that was named before it.
  private func resolved(
    _ syntax: WindowSyntax, among named: ArraySlice<(name: String, WindowSyntax)>
  ) throws(SQLError) -> WindowSyntax {
    guard let name = syntax.base else { return syntax }
    guard let place = named.firstIndex(where: { $0.name == name }) else {
      throw SQLError(.undefinedObject, "window \"\(name)\" does not exist", at: syntax.location)
    }
    var result = syntax
    let base = try resolved(named[place].1, among: named[..<place])
    if !syntax.partition.isEmpty {
      throw SQLError(
        SQLState(code: "42P20"), "cannot override PARTITION BY clause of window \"\(name)\"", at: syntax.location)
    }
    result.partition = base.partition
    if syntax.order.isEmpty { result.order = base.order }
    if syntax.isNameAlone { result.frame = base.frame }
    return result
  }

  private mutating func bound(
    _ syntax: WindowFrameSyntax.Bound, of call: inout WindowCall, at location: Int?
  ) throws(SQLError) -> WindowCall.Bound {
    let (offset, isPreceding): (ExpressionSyntax, Bool)
    switch syntax {
    case .unbounded: return .unbounded
    case .currentRow: return .currentRow
    case .preceding(let count): (offset, isPreceding) = (count, true)
    case .following(let count): (offset, isPreceding) = (count, false)
    }
    let around = exchange(&clause, with: Self.frameClause)
    defer { clause = around }
    let given = try bindUnsettled(offset)
    let inputs = [given] + (subqueries?.inputs(of: [given]) ?? [])
    if inputs.contains(where: { $0.readsInput || $0.readsSets }) {
      throw SQLError(
        .invalidColumnReference, "argument of \(call.countsRows ? "ROWS" : "RANGE") must not contain variables",
        at: offset.location)
    }
    if call.countsRows || call.countsGroups {
      return .offset(
        try coerce(given, to: .int8, .assignment, at: offset.location), isPreceding: isPreceding)
    }
    guard call.order.count == 1 else {
      throw SQLError(
        SQLState(code: "42P20"), "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column",
        at: location)
    }
    let order = call.order[0]
    guard let (measured, distance) = Self.measures(of: order.value.type.kind) else {
      throw SQLError(
        .featureNotSupported,
        "RANGE with offset PRECEDING/FOLLOWING is not supported for column type "
          + TypeCatalog.format(order.value.type.unmodified), at: location)
    }
    let measure = try coerce(order.value, to: measured, .implicit, at: location)
    let size = try coerce(given, to: distance, .implicit, at: offset.location)
    call.measure = measure
    let reached = try FunctionCatalog.bindOperator(
      isPreceding == order.isDescending ? "+" : "-", left: measure, right: size, settings: context.format)
    return .distance(offset: size, reached: reached)
  }

  /// The type in which distances from a value are worked out, and that of the distances. Whole numbers would overflow.
  private static func measures(of type: TypeKind) -> (value: SQLType, distance: SQLType)? {
    switch type {
    case .int2, .int4, .int8: (.numeric, .int8)
    case .numeric: (.numeric, .numeric)
    case .float4, .float8: (.float8, .float8)
    case .date, .timestamp: (.timestamp, .interval)
    case .timestampTZ: (.timestampTZ, .interval)
    case .time, .interval: (.interval, .interval)
    default: nil
    }
  }

  private mutating func bindWindowCall(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> WindowCall {
    var bound = WindowCall(
      function: .aggregate, arguments: [], partition: [], order: [], countsRows: false, start: .unbounded,
      end: .currentRow, type: .int8)
    if FunctionCatalog.hasAggregate(named: name, in: context.dialect)
      || FunctionCatalog.laterFunctions(named: name, in: context.dialect).first?.kind == .aggregate
      || context.isOfExtension(call) && meansAggregateOfExtension(call)
    {
      if call.isDistinct {
        throw SQLError(.featureNotSupported, "DISTINCT is not implemented for window functions", at: call.location)
      }
      if !call.orderBy.isEmpty {
        throw SQLError(
          .featureNotSupported, "aggregate ORDER BY is not implemented for window functions", at: call.location)
      }
      let aggregate = try aggregateCall(name, call)
      (bound.aggregate, bound.type) = (aggregate, aggregate.type)
      return bound
    }
    guard let function = WindowCall.Function(rawValue: name), function != .aggregate else {
      if FunctionCatalog.hasFunction(named: name, in: context.dialect) {
        throw SQLError(
          .wrongObjectType, "OVER specified, but \(name) is not a window function nor an aggregate function",
          at: call.location)
      }
      throw try undefinedFunction(call)
    }
    if call.filter != nil { throw .unsupported("FILTER for a window function that is no aggregate", at: call.location) }
    bound.function = function
    var arguments = try unsettled(call.arguments)
    let counts: ClosedRange<Int>
    switch function {
    case .rowNumber, .rank, .denseRank: counts = 0...0
    case .percentRank, .cumulativeDistribution: (counts, bound.type) = (0...0, .float8)
    case .tile: (counts, bound.type) = (1...1, .int4)
    case .firstValue, .lastValue: counts = 1...1
    case .nthValue: counts = 2...2
    case .lag, .lead: counts = 1...3
    case .aggregate: counts = 0...0
    }
    guard counts.contains(arguments.count) else { throw try undefinedFunction(call) }
    for index in arguments.indices where index == 1 || function == .tile {
      arguments[index] = try coerce(arguments[index], to: .int4, .implicit, at: call.arguments[index].location)
    }
    if counts.lowerBound > 0, function != .tile {
      if arguments.count == 3 {
        guard let (values, _) = try? unified([arguments[0], arguments[2]], [nil, nil], name, at: nil) else {
          throw try undefinedFunction(call)
        }
        (arguments[0], arguments[2]) = (values[0], values[1])
      }
      if arguments[0].type.kind == .unknown {
        arguments[0] = try coerce(arguments[0], to: .text, .implicit, at: call.arguments[0].location)
      }
      bound.type = arguments[0].type
    }
    bound.arguments = arguments
    return bound
  }
}
