import Schema
import Values

/// `MERGE INTO … USING … ON …`.
package struct MergeSyntax: Sendable {
  /// One `WHEN` clause.
  package struct Clause: Sendable {
    package var match: MergeMatch
    package var condition: ExpressionSyntax?
    /// An INSERT, UPDATE or DELETE of the target, without a condition; nil for `DO NOTHING`.
    package var action: StatementSyntax?
  }

  package var relation: RelationSyntax
  /// The target, then the source. The binder chooses its kind.
  package var join: JoinSyntax
  package var clauses: [Clause]
  package var with: WithSyntax?
  package var returning: [TargetSyntax] = []
  package var versionNames = RowVersionNames()
}

extension TreeReader {
  mutating func merge(_ body: ParseNode) throws(SQLError) -> StatementSyntax {
    guard let source = body["sourceRelation"] else { return .unsupported("this MERGE", hint: nil) }
    let relation = relation(body["relation"])
    let later = relation.location.flatMap { self.clauses.merges[$0] } ?? MergeClauses()
    var written = body.list("mergeWhenClauses").compactMap { $0["MergeWhenClause"] }
    let returning = later.hasReturning ? written.popLast() : nil
    var clauses: [MergeSyntax.Clause] = []
    for (place, clause) in written.enumerated() {
      let match: MergeMatch =
        try !isMatched(clause) ? .source : later.unmatchedBySource.contains(place) ? .target : .both
      if clauses.contains(where: { $0.match == match && $0.condition == nil }) {
        throw SQLError(.syntaxError, "unreachable WHEN clause specified after unconditional WHEN clause")
      }
      clauses.append(
        MergeSyntax.Clause(
          match: match, condition: try optional(clause["condition"]), action: try action(clause, on: relation)))
    }
    let join = JoinSyntax(
      kind: .inner, isNatural: false, using: [], usingAlias: nil,
      condition: try optional(body["joinCondition"]), left: .relation(relation), right: try fromItem(source),
      alias: nil, columnAliases: [], location: nil, number: body.index)
    var merge = MergeSyntax(relation: relation, join: join, clauses: clauses)
    if let returning {
      guard case .subquery(let list)? = try optional(returning["condition"]), list.query.isItemsAlone,
        !list.query.isDistinct
      else { throw SQLError(.syntaxError, "syntax error in RETURNING", at: relation.location) }
      returning.skip()
      merge.returning = list.query.items
      merge.versionNames = versionNames(of: merge.returning)
    }
    if let clause = body["withClause"] { merge.with = try with(clause) }
    if merge.with?.isRecursive == true {
      throw SQLError(.syntaxError, "WITH RECURSIVE is not supported for MERGE statement")
    }
    return .merge(merge)
  }

  /// Version 17 has an enumeration in the place of the flag.
  private func isMatched(_ clause: ParseNode) throws(SQLError) -> Bool {
    switch clause.string("matchKind") {
    case nil: return clause.bool("matched")
    case "MERGE_WHEN_MATCHED": return true
    case "MERGE_WHEN_NOT_MATCHED_BY_TARGET": return false
    default: throw .unsupported("this WHEN clause of MERGE")
    }
  }

  private mutating func action(_ clause: ParseNode, on relation: RelationSyntax) throws(SQLError) -> StatementSyntax? {
    let (columns, overriding) = (try targets(clause.list("targetList")), clause.string("override"))
    switch clause.string("commandType") {
    case "CMD_UPDATE": return .update(UpdateSyntax(relation: relation, assignments: columns, returning: []))
    case "CMD_DELETE": return .delete(DeleteSyntax(relation: relation, returning: []))
    case "CMD_INSERT":
      let values = try expressions(clause.list("values"))
      var insert = InsertSyntax(relation: relation, columns: columns, returning: [])
      if !values.isEmpty { insert.source = SelectSyntax(values: [values]) }
      if overriding == "OVERRIDING_USER_VALUE" { insert.overriding = .user }
      if overriding == "OVERRIDING_SYSTEM_VALUE" { insert.overriding = .system }
      return .insert(insert)
    default: return nil
    }
  }
}
