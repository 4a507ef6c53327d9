import Values

/// `GROUP BY`, with `GROUPING SETS`, `CUBE` and `ROLLUP` written out.
extension TreeReader {
  mutating func readGroups(_ body: ParseNode, into select: inout SelectSyntax) throws(SQLError) {
    let items = body.list("groupClause")
    select.isGroupDistinct = body.bool("groupDistinct")
    guard items.contains(where: { $0["GroupingSet"] != nil }) else {
      for item in items { _ = try groupingUnit(item, &select.groupBy) }
      return
    }
    var sets: [[Int]] = [[]]
    for item in items {
      let own = try groupingSets(item, &select.groupBy)
      guard sets.count * own.count <= Self.groupingSetsMax else {
        throw SQLError(SQLState(code: "54001"), "too many grouping sets present (maximum \(Self.groupingSetsMax))")
      }
      sets = sets.flatMap { set in own.map { set + $0.filter { !set.contains($0) } } }
    }
    select.groupingSets = sets
  }

  private static var groupingSetsMax: Int { 4_096 }

  /// The sets that one item stands for, as places in the list of all expressions.
  private mutating func groupingSets(
    _ node: ParseNode, _ all: inout [ExpressionSyntax]
  ) throws(SQLError) -> [[Int]] {
    guard let body = node["GroupingSet"] else { return [try groupingUnit(node, &all)] }
    try enter()
    defer { leave() }
    let content = body.list("content")
    var units: [[Int]] = []
    switch body.string("kind") {
    case "GROUPING_SET_EMPTY": return [[]]
    case "GROUPING_SET_SETS":
      for item in content { units += try groupingSets(item, &all) }
      return units
    case "GROUPING_SET_ROLLUP":
      for item in content { units.append(try groupingUnit(item, &all)) }
      return (0...units.count).reversed().map { Array(units.prefix($0).joined()) }
    case "GROUPING_SET_CUBE":
      for item in content { units.append(try groupingUnit(item, &all)) }
      guard units.count <= 12 else { throw SQLError(SQLState(code: "54011"), "CUBE is limited to 12 elements") }
      return (0..<1 << units.count).reversed().map { members in
        Array(units.indices.filter { members & 1 << (units.count - 1 - $0) != 0 }.map { units[$0] }.joined())
      }
    default: throw .unsupported("this form of GROUP BY", at: body.location)
    }
  }

  /// One expression, or several in brackets.
  private mutating func groupingUnit(_ node: ParseNode, _ all: inout [ExpressionSyntax]) throws(SQLError) -> [Int] {
    let isBracketed = node.peek("RowExpr")?.peek("row_format")?.string == "COERCE_IMPLICIT_CAST"
    let parts = isBracketed ? node["RowExpr"]?.list("args") ?? [] : [node]
    let start = all.count
    all += try expressions(parts)
    return Array(start..<all.count)
  }
}
