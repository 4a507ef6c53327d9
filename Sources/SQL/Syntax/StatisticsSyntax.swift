import Values

/// `CREATE STATISTICS`. The other statements about a statistics object are an `AuxiliarySyntax`.
package struct StatisticsSyntax: Sendable {
  /// With a schema or without; empty where the statement gives no name.
  package var names: [String]
  package var ifNotExists: Bool
  package var kinds: [String]
  /// Columns and expressions.
  package var subjects: [ExpressionSyntax]
  package var relation: RelationSyntax
}

extension TreeReader {
  mutating func createStatistics(_ body: ParseNode) throws(SQLError) -> StatisticsSyntax {
    let relations = body.list("relations")
    guard relations.count == 1, let table = relations[0]["RangeVar"] else {
      throw SQLError(.featureNotSupported, "only a single relation is allowed in CREATE STATISTICS")
    }
    var subjects: [ExpressionSyntax] = []
    for element in body.list("exprs").map(\.tagged.body) {
      if let value = element["expr"] {
        subjects.append(try expression(value))
      } else {
        subjects.append(.column([element.string("name") ?? ""], at: nil))
      }
    }
    return StatisticsSyntax(
      names: body.qualifiedName("defnames").filter { $0 != ClauseMark.unnamed.rawValue },
      ifNotExists: body.bool("if_not_exists"), kinds: body.names("stat_types"),
      subjects: subjects, relation: relation(table))
  }

  /// Of `ALTER STATISTICS … SET STATISTICS`; −1 for the default.
  func statisticsTarget(_ body: ParseNode) -> Int {
    // The library writes a plain number before its version 17, and leaves out 0. Later it writes a node, and leaves out DEFAULT.
    guard let given = body["stxstattarget"] else { return body.tree.root.int("version") < 170_000 ? 0 : -1 }
    return given.int ?? given["Integer"]?.integer ?? 0
  }
}
