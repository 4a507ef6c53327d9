import Expressions
import Syntax
import Values

/// Comparisons of rows, `(a, b) < (x, y)`: column by column, so that they can choose keys like any other condition.
extension ExpressionBinder {
  /// - Returns: nil unless both sides are rows.
  mutating func rowComparison(
    _ name: String, _ operands: [ExpressionSyntax], at location: Int?
  ) throws(SQLError) -> Expression? {
    if operands.count == 2, case .row = operands[0], case .subquery(var query) = operands[1], case .scalar = query.kind
    {
      // Its writing has the query alone, not what that is compared with.
      (query.kind, query.writing) = (.quantified(name, test: operands[0], isAll: false), [])
      return try subquery(query, isSingleRow: true)
    }
    // Rows that are values already compare as a whole: NULLs are equal to each other there.
    guard operands.count == 2, case .row(let left, _) = operands[0], case .row(let right, _) = operands[1] else {
      return nil
    }
    guard left.count == right.count else {
      _ = try unsettled(left + right)
      throw Self.unequalRows(at: location)
    }
    // PostgreSQL computes pair after pair, until one decides.
    var (first, second) = (RowOperand([], left), RowOperand([], right))
    for place in left.indices {
      let pair = try skippable(place > 0, isBranch: false) { binder throws(SQLError) in
        try binder.unsettled([left[place], right[place]])
      }
      first.values.append(pair[0])
      second.values.append(pair[1])
    }
    let comparison = try compared(name, first, second, at: location)
    guard (first.values.dropFirst() + second.values.dropFirst()).contains(where: readsVolatileCall) else {
      return comparison
    }
    var deciding: [Expression] = []
    for place in left.indices {
      for value in [first.values[place], second.values[place]] { guardSubqueries(in: value, skipped: deciding[...]) }
      let isEqual = try operation(
        "=", left: first.values[place], right: second.values[place], operands: [left[place], right[place]], at: location
      )
      deciding.append(
        ["=", "<>"].contains(name.withoutSchema) ? .not(isEqual) : .not(.isBool(isEqual, expected: true)))
    }
    return comparison
  }

  /// `(a, b) IN ((1, 2), (3, 4))`.
  /// - Returns: nil unless the operand is a row.
  mutating func rowMembership(
    _ operand: ExpressionSyntax, _ elements: [ExpressionSyntax], at location: Int?
  ) throws(SQLError) -> Expression? {
    guard case .row(let columns, _) = operand, !elements.isEmpty else { return nil }
    let before = mark
    let row = RowOperand(try unsettled(columns), columns)
    var tests: [Expression] = []
    var rows: [[ExpressionSyntax]] = []
    // Columns that compare otherwise in the common type of a list than pair by pair.
    var unlike: Set<Int> = []
    for element in elements {
      guard case .row(let values, _) = element else { return nil }
      rows.append(values)
      let other = RowOperand(try unsettled(values), values)
      tests.append(try compared("=", row, other, at: location))
      for (place, value) in other.values.enumerated() where value.type.kind != .unknown {
        let kinds = [row.values[place].type.kind, value.type.kind]
        if kinds[0] != kinds[1], kinds.contains(.char) || kinds.contains(.float4) { unlike.insert(place) }
      }
    }
    if tests.contains(where: { $0.isVolatile || readsVolatileCall($0) }) {
      // As in PostgreSQL, each comparison computes both rows.
      try rewind(to: before)
      let each = elements.map { ExpressionSyntax.operation("=", [operand, $0], at: location) }
      return each.count == 1 ? try bindUnsettled(each[0]) : try connective(each, isOr: true)
    }
    guard tests.count > 1 else { return tests[0] }
    // What follows for each column alone can choose keys; more combinations than these are not worth a look.
    var (implied, combinationCount): ([Expression], Int) = ([], 1)
    for (place, column) in columns.enumerated() {
      combinationCount = combinationCount.multipliedReportingOverflow(by: rows.count).partialValue
      guard place == 0 || (1...1_000).contains(combinationCount) else { break }
      if unlike.contains(place) {
        implied.append(try connective(rows.map { .operation("=", [column, $0[place]], at: location) }, isOr: true))
      } else {
        implied.append(try membership(column, rows.map { $0[place] }, at: location))
      }
    }
    return .and(implied + [.or(tests)])
  }

  /// `IS NULL` and `IS NOT NULL`. Of a row they ask whether all of its fields are NULL, or none is. A field that is itself a row
  /// counts as one value.
  @inline(never)
  mutating func nullTest(_ operand: ExpressionSyntax, isNegated: Bool, at location: Int?) throws(SQLError) -> Expression
  {
    func test(_ value: Expression) -> Expression { isNegated ? .not(.isNull(value)) : .isNull(value) }
    if let elements = rowElements(of: operand) {
      var tests: [Expression] = []
      for element in elements { tests.append(test(try testedValue(element, at: location))) }
      return tests.isEmpty ? .constant(.bool(true), .boolean) : .and(tests)
    }
    let value = try testedValue(operand, at: location)
    guard value.type.kind == .record else { return test(value) }
    if let fields = fields(of: value), !value.isVolatile {
      return Expression.conjunction(fields.map { test($0.value) })
        ?? (isNegated ? test(value) : .constant(.bool(true), .boolean))
    }
    // The fields are not known, or the row may be computed only once. In a row's text, just the NULL fields are empty.
    let field = #"([^",]+|("[^"]*")+)"#
    let pattern = isNegated ? #"^\(\#(field)(,\#(field))*\)$"# : #"^\(,*\)$"#
    let matches = try FunctionCatalog.bindOperator(
      "~", left: try FunctionCatalog.coerce(value, to: .text, context: .explicit),
      right: .constant(.text(pattern), .text))
    return .coalesce([matches, .constant(.bool(!isNegated), .boolean)], .boolean)
  }

  private mutating func testedValue(_ syntax: ExpressionSyntax, at location: Int?) throws(SQLError) -> Expression {
    let value = try bindUnsettled(syntax)
    guard case .parameter = value, value.type.kind == .unknown else { return value }
    return try coerce(value, to: .text, .implicit, at: location)
  }

  /// `(a, b) IS DISTINCT FROM (x, y)`; nil unless both sides are rows.
  mutating func rowDistinction(
    _ left: ExpressionSyntax, _ right: ExpressionSyntax, at location: Int?
  ) throws(SQLError) -> Expression? {
    guard let left = rowElements(of: left), let right = rowElements(of: right) else { return nil }
    guard left.count == right.count else { throw Self.unequalRows(at: location) }
    var tests: [Expression] = []
    for (left, right) in zip(left, right) {
      tests.append(try bindUnsettled(.isDistinct(left, right, isNegated: false, at: location)))
    }
    return .or(tests)
  }

  /// BETWEEN as the comparisons that it stands for, each of which binds its operands.
  mutating func comparingEach(
    between operands: [ExpressionSyntax], isSymmetric: Bool, at location: Int?
  ) throws(SQLError) -> Expression {
    func test(_ low: Int, _ high: Int) -> ExpressionSyntax {
      .and(
        [
          .operation(">=", [operands[0], operands[low]], at: location),
          .operation("<=", [operands[0], operands[high]], at: location),
        ], at: location)
    }
    return try bindUnsettled(isSymmetric ? .or([test(1, 2), test(2, 1)], at: location) : test(1, 2))
  }

  // MARK: - Column by column

  struct RowOperand {
    var values: [Expression]
    var syntax: [ExpressionSyntax]
    init(_ values: [Expression], _ syntax: [ExpressionSyntax]) { (self.values, self.syntax) = (values, syntax) }
  }

  private static func unequalRows(at location: Int?) -> SQLError {
    SQLError(.syntaxError, "unequal number of entries in row expressions", at: location)
  }

  mutating func compared(
    _ name: String, _ left: RowOperand, _ right: RowOperand, at location: Int?
  ) throws(SQLError) -> Expression {
    guard left.values.count == right.values.count else { throw Self.unequalRows(at: location) }
    guard !left.values.isEmpty else {
      throw SQLError(.featureNotSupported, "cannot compare rows of zero length", at: location)
    }
    guard ["=", "<>", "<", "<=", ">", ">="].contains(name.withoutSchema) else {
      throw SQLError(
        .featureNotSupported, "could not determine interpretation of row comparison operator \(name)", at: location)
    }
    let count = left.values.count
    guard count > 1, !["=", "<>"].contains(name.withoutSchema) else {
      return try byColumns(name, left, right, at: location)
    }
    return try naming(left.values + right.values, of: "row comparison", at: location) {
      binder, named throws(SQLError) in
      try binder.byColumns(
        name, RowOperand(Array(named[..<count]), left.syntax), RowOperand(Array(named[count...]), right.syntax),
        at: location)
    }
  }

  private mutating func byColumns(
    _ written: String, _ left: RowOperand, _ right: RowOperand, at location: Int?
  ) throws(SQLError) -> Expression {
    let name = written.withoutSchema
    let qualifier = String(written.dropLast(name.count))
    func test(_ name: String, _ place: Int) throws(SQLError) -> Expression {
      try operation(
        qualifier + name, left: left.values[place], right: right.values[place],
        operands: [left.syntax[place], right.syntax[place]], at: location)
    }
    var tests: [Expression] = []
    if name == "=" || name == "<>" {
      for place in left.values.indices { tests.append(try test(name, place)) }
      guard tests.count > 1 else { return tests[0] }
      return name == "=" ? .and(tests) : .or(tests)
    }
    // The first column that differs decides: a < x OR (a = x AND (b < y OR …)). That a <= x follows, and can choose keys.
    let (strict, last) = (String(name.prefix(1)), left.values.count - 1)
    var result = try test(name, last)
    for place in (0..<last).reversed() {
      result = .or([try test(strict, place), .and([try test("=", place), result])])
    }
    return last == 0 ? result : .and([try test(strict + "=", 0), result])
  }
}
