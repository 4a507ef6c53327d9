import Expressions
import Plan
import Values

/// The values of one execution that estimates may use. An event loop may ask, so it computes only what takes little time.
struct KnownValues {
  private let context: EvaluationContext
  /// For each parameter of the statement. The others get their values while it runs.
  private let isKnown: [Bool]
  private let isGeneric: Bool
  /// Longer values take too long to be tried for each statistic.
  fileprivate static let bytesMax = 16 << 10

  /// - Parameter isGeneric: whether to ignore the values of all parameters.
  init(_ context: EvaluationContext, of statement: BoundStatement, isGeneric: Bool) {
    self.context = context
    self.isGeneric = isGeneric
    isKnown = statement.parametersKnownAtStart
  }

  func knows(parameter number: Int) -> Bool { !isGeneric && isSetAtStart(number) }

  func isSetAtStart(_ number: Int) -> Bool {
    number < min(isKnown.count, context.parameters.count) && isKnown[number]
  }

  /// As `lacksParameter`, whether or not the plan is generic.
  func isSetLater(_ expression: Expression) -> Bool {
    expression.contains { if case .parameter(let number, _) = $0 { !isSetAtStart(number) } else { false } }
  }

  /// Whether another execution may give an expression another meaning that estimates can see.
  func affects(_ expression: Expression) -> Bool {
    expression.contains { node in
      if case .parameter(let number, _) = node { return knows(parameter: number) }
      return node.operands.isEmpty && node.volatility == .stable
    }
  }

  /// Whether an expression has a parameter that is set while the statement runs.
  func lacksParameter(of expression: Expression) -> Bool {
    expression.contains { if case .parameter(let number, _) = $0 { !knows(parameter: number) } else { false } }
  }

  /// Nil where it reads a row, is not known yet, fails or may take long.
  func value(of expression: Expression) -> Datum? {
    switch expression {
    case .constant(let value, _): return value
    case .parameter(let number, _): return knows(parameter: number) ? context.parameters[number] : nil
    default: break
    }
    guard !expression.readsColumns, !expression.isVolatile, !lacksParameter(of: expression) else { return nil }
    if let value = expression.quickValue(context) { return value }
    return LoopBudget.allows(expression, context) ? try? expression.evaluate(row: [], context) : nil
  }

  func count(_ expression: Expression?) -> Double? { expression.flatMap(value)?.integer.map { Double(max(0, $0)) } }

  /// The same with constants for what is known.
  func put(into expression: Expression) -> Expression {
    expression.replacing { node in value(of: node).map { .constant($0, node.type) } }
  }

  /// The same, simplified for this execution alone.
  func fold(_ expression: Expression) -> Expression {
    put(into: expression).foldConstants(context.with(parameters: []).stopping { true }, includingStable: false)
  }

  /// A condition on one column as a test of that column's values; nil where that may take long.
  func test(of condition: Expression) -> ((Datum) -> Bool?)? {
    guard !condition.isLarger(than: 500), !condition.isVolatile, !lacksParameter(of: condition) else { return nil }
    let known = put(into: condition)
    let isLong = known.contains { node in
      if case .constant(let value, _) = node { value.heapSizeEstimate > Self.bytesMax } else { false }
    }
    guard !isLong, LoopBudget.allows(known, context) else { return nil }
    let compiled = CompiledExpression(known.mapColumns { _ in 0 })
    return { [context] value in try? compiled.isTrue([value], context) }
  }
}

/// Something that a plan relies on, as a function of an execution's values. Executions for which all probes are alike share a plan.
struct ValueProbe: Sendable {
  let outcome: @Sendable (KnownValues) -> Int

  /// Estimates within a factor of four mostly have the same outcome, and so have all that are small.
  init(rows: @escaping @Sendable (KnownValues) -> Double) { outcome = { Int(max(8, rows($0)).exponent + 1) / 2 } }

  /// For a plan that holds the known values of an expression; nil where one of them is too long to be kept.
  init?(valuesIn expression: Expression, _ values: KnownValues) {
    var held: [(part: Expression, value: Datum)] = []
    _ = expression.replacing { node in
      guard let value = values.value(of: node) else { return nil }
      held.append((node, value))
      return node
    }
    guard held.allSatisfy({ $0.value.heapSizeEstimate <= KnownValues.bytesMax }) else { return nil }
    outcome = { [held] later in held.allSatisfy { later.value(of: $0.part)?.isIdentical(to: $0.value) == true } ? 1 : 0
    }
  }

  init(resultOf test: Expression) {
    outcome = { values in
      switch values.value(of: test) {
      case .bool(let holds)?: holds ? 1 : 0
      case .some: 2
      case nil: 3
      }
    }
  }
}
