import Expressions
import Keys
import Schema
import Values

extension Executor {
  /// As `ColumnDomain.check`, with the rules that only a session can evaluate.
  package func require(_ domain: ColumnDomain, of value: Datum) async throws(SQLError) {
    for rule in domain.rules where try await isBroken(rule, by: value) {
      throw .domainViolation(of: domain.id.rawValue, constraint: rule.check?.name)
    }
  }

  package func isBroken(_ rule: ColumnDomain.Rule, by value: Datum) async throws(SQLError) -> Bool {
    guard let condition = rule.conditionForSession else { return try rule.isBroken(by: value, evaluation) }
    let executor = running(domain: rule.domain)
    for subject in rule.subjects(in: value) {
      if case .bool(false) = try await executor.value(ofStored: condition, [subject]) { return true }
    }
    return false
  }
}
