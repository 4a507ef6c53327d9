import Expressions
import Values

/// The functions of `ltree`.
extension FunctionLibrary {
  mutating func defineLabelPathFunctions() {
    definePathTests()
    binary("ltree_cmp") { a, b in .int4(Int32(Datum.compare(a, b))) }
    unary("nlevel") { (a) throws(SQLError) in .int4(Int32(clamping: try a.labels().count)) }
    unary("ltree2text") { (a) throws(SQLError) in .text(try a.heldText()) }
    unary("text2ltree") { (a) throws(SQLError) in .bytes(try LabelPath.parse(try a.string()).held) }
    binary("ltree_addltree", "ltree_addtext", "ltree_textadd") { (a, b) throws(SQLError) in
      try path(try a.labels() + b.labels())
    }
    general("subltree") { (arguments, _) throws(SQLError) in
      try part(
        of: try arguments.argument(0).labels(), try arguments.argument(1).int4(), try arguments.argument(2).int4())
    }
    general("subpath") { (arguments, _) throws(SQLError) in
      let labels = try arguments.argument(0).labels()
      var start = try arguments.argument(1).int4()
      // PostgreSQL counts from the end twice.
      for _ in 0..<2 where start < 0 { start += labels.count }
      let count = arguments.count > 2 ? try arguments[2].int4() : labels.count
      return try part(of: labels, start, count < 0 ? labels.count + count : start + count)
    }
    general("ltree_index") { (arguments, context) throws(SQLError) in
      let (labels, wanted) = (try arguments.argument(0).labels(), try arguments.argument(1).labels())
      let offset = arguments.count > 2 ? try arguments[2].int4() : 0
      let start = offset < 0 ? max(0, labels.count + offset) : offset
      for place in stride(from: start, through: labels.count - wanted.count, by: 1) where !wanted.isEmpty {
        try context.checkCancellation()
        if labels[place...].starts(with: wanted) { return .int4(Int32(clamping: place)) }
      }
      return .int4(-1)
    }
    general("lca") { (arguments, _) throws(SQLError) in try commonAncestor(of: arguments) }
    unary("_lca") { (a) throws(SQLError) in try commonAncestor(of: try a.listed()) }
  }

  /// Each test has a form for one path, one for any path of an array, both with swapped operands, and most one that finds the path.
  private mutating func definePathTests() {
    typealias Test = @Sendable (Datum, Datum) throws(SQLError) -> Bool
    let isAncestor: Test = { (a, b) throws(SQLError) in try b.labels().starts(with: try a.labels()) }
    let isDescendant: Test = { (a, b) throws(SQLError) in try isAncestor(b, a) }
    let matches: Test = { (a, b) throws(SQLError) in
      try PathPattern.parse(try b.heldText()).matches(LabelPath(held: try a.byteArray()))
    }
    let satisfies: Test = { (a, b) throws(SQLError) in
      try LabelQuery.parse(try b.heldText()).matches(LabelPath(held: try a.byteArray()))
    }
    let tests: [(test: Test, name: String, swapped: String, finding: String?)] = [
      (isAncestor, "ltree_isparent", "ltree_r_isparent", "_ltree_extract_isparent"),
      (isDescendant, "ltree_risparent", "ltree_r_risparent", "_ltree_extract_risparent"),
      (matches, "ltq_regex", "ltq_rregex", "_ltq_extract_regex"), (matches, "lt_q_regex", "lt_q_rregex", nil),
      (satisfies, "ltxtq_exec", "ltxtq_rexec", "_ltxtq_extract_exec"),
    ]
    for (test, name, swapped, finding) in tests {
      // Either side may be an array, and two arrays have very many pairs.
      @Sendable func first(_ paths: Datum, _ others: Datum, _ context: EvaluationContext) throws(SQLError) -> Datum {
        let all = try paths.listed()
        let others = all.isEmpty ? [] : try others.listed()
        for path in all {
          for other in others {
            try context.checkCancellation()
            if try test(path, other) { return path }
          }
        }
        return .null
      }
      func define(_ name: String, isSwapped: Bool) {
        general(Routine(name: name)) { (arguments, context) throws(SQLError) in
          let (a, b) = (try arguments.argument(0), try arguments.argument(1))
          return .bool(try !(isSwapped ? first(b, a, context) : first(a, b, context)).isNull)
        }
      }
      if name == "lt_q_regex" {
        define(name, isSwapped: false)
        define(swapped, isSwapped: true)
      } else {
        binary(Routine(name: name)) { (a, b) throws(SQLError) in .bool(try test(a, b)) }
        // The tests of two paths are each other's mirror images.
        if !swapped.hasPrefix("ltree") {
          binary(Routine(name: swapped)) { (a, b) throws(SQLError) in .bool(try test(b, a)) }
        }
      }
      define("_\(name)", isSwapped: false)
      define("_\(swapped)", isSwapped: true)
      guard let finding else { continue }
      general(Routine(name: finding)) { (arguments, context) throws(SQLError) in
        try first(try arguments.argument(0), try arguments.argument(1), context)
      }
    }
  }
}

private func path(_ labels: some Sequence<LabelPath.Label>) throws(SQLError) -> Datum {
  .bytes(try LabelPath(Array(labels)).held)
}

private func part(of labels: [LabelPath.Label], _ start: Int, _ end: Int) throws(SQLError) -> Datum {
  guard labels.indices.contains(start), start <= end else {
    throw SQLError(.invalidParameterValue, "invalid positions")
  }
  return try path(labels[start..<min(end, labels.count)])
}

/// The longest path that is above all of them; NULL where there is none, or one is empty.
private func commonAncestor(of paths: [Datum]) throws(SQLError) -> Datum {
  var common: [LabelPath.Label]?
  for path in paths {
    let labels = try path.labels()
    if labels.isEmpty { return .null }
    common = zip(common ?? labels, labels.dropLast()).prefix { $0 == $1 }.map(\.0)
  }
  guard let common else { return .null }
  return try path(common)
}

extension Datum {
  /// Of a path, or of a text that is one.
  fileprivate func labels() throws(SQLError) -> [LabelPath.Label] {
    if case .text(let text) = self { return try LabelPath.parse(text).labels }
    return LabelPath(held: try byteArray()).labels
  }

  fileprivate func heldText() throws(SQLError) -> String { String(decoding: try byteArray(), as: UTF8.self) }

  /// The elements of an array of paths or patterns, or the one value.
  fileprivate func listed() throws(SQLError) -> [Datum] {
    guard case .array(let array) = self else { return [self] }
    guard array.dimensions.count <= 1 else { throw SQLError(.arraySubscriptError, "array must be one-dimensional") }
    if array.elements.contains(where: \.isNull) { throw SQLError("22004", "array must not contain nulls") }
    return array.elements
  }
}
