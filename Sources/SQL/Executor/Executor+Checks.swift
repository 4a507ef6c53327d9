import Expressions
import Plan
import Schema
import Values

extension Executor {
  /// Tests rows of a table by the checks of one subject.
  /// - Throws: the error of the first check that a row fails.
  func require(_ checks: [RowCheck], _ subject: RowCheck.Subject, of rows: [Row]) async throws(SQLError) {
    for check in checks where check.subject == subject {
      guard let width = rows.first?.count else { return }
      let known = try await results(of: check.subqueries, rowsCanAsk: true, choosing: Set(check.subqueries.indices))
      let condition = check.condition.putting(known).foldConstants(evaluation)
      let (subqueries, places) = applied(check.subqueries.putting(known), for: condition.columnsUsed, behind: width)
      let test = CompiledExpression(condition.mapColumns { places[$0] ?? $0 })
      for var row in rows {
        for subquery in subqueries { row.append(try await subquery.value(for: row)) }
        guard try test.isTrue(row, evaluation) else { throw check.error }
      }
    }
  }

  /// As `ColumnDomain.check`, with the rules that only a session can evaluate.
  package func require(_ domain: ColumnDomain, of value: Datum) async throws(SQLError) {
    for rule in domain.rules where try await isBroken(rule, by: value) {
      throw .domainViolation(of: domain.id.rawValue, constraint: rule.check?.name)
    }
  }

  package func isBroken(_ rule: ColumnDomain.Rule, by value: Datum) async throws(SQLError) -> Bool {
    guard let condition = rule.conditionForSession else { return try rule.isBroken(by: value, evaluation) }
    for subject in rule.subjects(in: value) {
      if case .bool(false) = try await self.value(ofStored: condition, [subject]) { return true }
    }
    return false
  }

  /// The subqueries whose values are among some columns, and the places of these values behind a row.
  func applied(_ subqueries: [SubqueryPlan], for columns: Set<Int>, behind width: Int)
    -> ([AppliedSubquery], places: [Int: Int])
  {
    var applied: [AppliedSubquery] = []
    var places: [Int: Int] = [:]
    for number in subqueries.asked(by: columns).sorted() {
      let place = width + applied.count
      places[SubqueryPlan.valueBase + number] = place
      applied.append(AppliedSubquery(subqueries[number], at: place, self) { $0.mapColumns { places[$0] ?? $0 } })
    }
    return (applied, places)
  }
}
