/// A value of `lquery`: a pattern for whole paths, such as `Top.*{0,2}.sport*@.!football|tennis`.
package struct PathPattern: Sendable {
  private struct Step {
    /// None for `*`.
    var alternatives: [LabelTest] = []
    var isNegated = false
    /// Nil for a label without braces.
    var count: ClosedRange<Int>?

    func matches(_ label: LabelPath.Label) -> Bool {
      alternatives.isEmpty || alternatives.contains { $0.matches(label) } != isNegated
    }

    var text: String {
      let tests = alternatives.isEmpty ? "*" : (isNegated ? "!" : "") + alternatives.map(\.text).joined(separator: "|")
      guard let count, !alternatives.isEmpty || count != 0...LabelPath.countMax else { return tests }
      if count.count == 1 { return "\(tests){\(count.lowerBound)}" }
      let low = count.lowerBound == 0 ? "" : String(count.lowerBound)
      return "\(tests){\(low),\(count.upperBound == LabelPath.countMax ? "" : String(count.upperBound))}"
    }
  }

  private let steps: [Step]

  var text: String { steps.map(\.text).joined(separator: ".") }

  package static func parse(_ text: String) throws(SQLError) -> PathPattern {
    var reader = LabelReader(text, typeName: "lquery")
    var steps: [Step] = []
    repeat {
      var step = Step()
      if reader.cursor.take("*") {
        step.count = 0...LabelPath.countMax
      } else {
        step.isNegated = reader.cursor.take("!")
        repeat { step.alternatives.append(try reader.takeTest()) } while reader.cursor.take("|")
      }
      if reader.cursor.take("{") { step.count = try takeCount(&reader) }
      steps.append(step)
    } while reader.cursor.take(".")
    guard reader.cursor.isAtEnd else { throw reader.malformed }
    guard steps.count <= LabelPath.countMax else {
      throw SQLError(
        .programLimitExceeded, "number of lquery items exceeds the maximum allowed (\(LabelPath.countMax))")
    }
    return PathPattern(steps: steps)
  }

  private static func takeCount(_ reader: inout LabelReader) throws(SQLError) -> ClosedRange<Int> {
    let low = reader.cursor.takeDigits()
    let high = reader.cursor.take(",") ? reader.cursor.takeDigits() ?? LabelPath.countMax : low
    guard let high, reader.cursor.take("}") else { throw reader.malformed }
    guard max(low ?? 0, high) <= LabelPath.countMax else {
      throw SQLError(
        .programLimitExceeded, "lquery syntax error",
        detail: "A limit exceeds the maximum allowed (\(LabelPath.countMax)).")
    }
    guard low ?? 0 <= high else {
      throw SQLError(.syntaxError, "lquery syntax error", detail: "The low limit is greater than the high limit.")
    }
    return (low ?? 0)...high
  }

  /// Notes after each step how many labels the steps so far can have taken, so it never goes back.
  /// - Throws: 54000 where it would take too long.
  package func matches(_ path: LabelPath) throws(SQLError) -> Bool {
    let labels = path.labels
    try requireFewTests(steps.reduce(0) { $0 + 1 + $1.alternatives.count }, on: path)
    var reached = [0]
    for step in steps {
      let count = step.count ?? 1...1
      var next: [Int] = []
      // All labels from the current start up to here match.
      var end = 0
      for start in reached {
        end = max(end, start)
        while end < labels.count, end - start < count.upperBound, step.matches(labels[end]) { end += 1 }
        next += stride(from: max(start + count.lowerBound, (next.last ?? -1) + 1), through: end, by: 1)
      }
      reached = next
    }
    return reached.last == labels.count
  }
}

/// A value of `ltxtquery`: a condition on the labels of a path, wherever they stand, such as `Europe & Russia*@ & !Transport`.
package indirect enum LabelQuery: Sendable {
  case label(Test)
  case not(LabelQuery)
  case all([LabelQuery])
  case any([LabelQuery])

  package struct Test: Sendable { fileprivate let test: LabelTest }

  package static func parse(_ text: String) throws(SQLError) -> LabelQuery {
    var reader = LabelReader(text, typeName: "ltxtquery")
    let query = try take(&reader, isAny: true, depth: 0)
    guard reader.cursor.isAtEnd else { throw reader.malformed }
    return query
  }

  /// Operands with `|` between them, or with `&`.
  private static func take(_ reader: inout LabelReader, isAny: Bool, depth: Int) throws(SQLError) -> LabelQuery {
    var parts: [LabelQuery] = []
    repeat {
      parts.append(isAny ? try take(&reader, isAny: false, depth: depth) : try takeOperand(&reader, depth: depth))
      reader.cursor.skipSpaces()
    } while reader.cursor.take(isAny ? "|" : "&")
    return parts.count == 1 ? parts[0] : isAny ? .any(parts) : .all(parts)
  }

  private static func takeOperand(_ reader: inout LabelReader, depth: Int) throws(SQLError) -> LabelQuery {
    guard depth < 100 else { throw SQLError(.statementTooComplex, "ltxtquery is nested too deeply") }
    reader.cursor.skipSpaces()
    if reader.cursor.take("!") { return .not(try takeOperand(&reader, depth: depth + 1)) }
    guard reader.cursor.take("(") else { return .label(Test(test: try reader.takeTest())) }
    let inner = try take(&reader, isAny: true, depth: depth + 1)
    guard reader.cursor.take(")") else { throw reader.malformed }
    return inner
  }

  var text: String {
    switch self {
    case .label(let label): label.test.text
    case .not(.label(let label)): "!" + label.test.text
    case .not(let operand): "!( \(operand.text) )"
    case .all(let parts): parts.map(\.operandText).joined(separator: " & ")
    case .any(let parts): parts.map(\.operandText).joined(separator: " | ")
    }
  }

  private var operandText: String { if case .any = self { "( \(text) )" } else { text } }

  /// - Throws: 54000 where it would take too long.
  package func matches(_ path: LabelPath) throws(SQLError) -> Bool {
    try requireFewTests(testCount, on: path)
    return holds(for: path)
  }

  private var testCount: Int {
    switch self {
    case .label: 1
    case .not(let operand): operand.testCount
    case .all(let parts), .any(let parts): parts.reduce(0) { $0 + $1.testCount }
    }
  }

  private func holds(for path: LabelPath) -> Bool {
    switch self {
    case .label(let label): path.labels.contains(where: label.test.matches)
    case .not(let operand): !operand.holds(for: path)
    case .all(let parts): parts.allSatisfy { $0.holds(for: path) }
    case .any(let parts): parts.contains { $0.holds(for: path) }
    }
  }
}

private func requireFewTests(_ count: Int, on path: LabelPath) throws(SQLError) {
  guard count * path.labels.count > 5_000_000 else { return }
  throw SQLError(.programLimitExceeded, "the pattern takes too long to match", hint: "Use a shorter pattern.")
}
