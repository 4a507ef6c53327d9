import Expressions
import Plan
import Planner
import Schema
import Values

/// Counts the subqueries of a statement, as PostgreSQL numbers them: those that run once, and those that run for each row.
package final class SubqueryNumbers {
  var latest = 0
  var latestValue = -1
}

extension PlanDescriber {
  func deparser(_ columns: [String]) -> Deparser { withNames(Deparser(columns: columns)) }
  func deparser(verbatim texts: [String]) -> Deparser { withNames(Deparser(verbatim: texts)) }

  private func withNames(_ deparser: Deparser) -> Deparser {
    var deparser = deparser
    (deparser.further, deparser.parameters) = (subqueryNames, outerNames)
    return deparser
  }

  /// Gives the query's subqueries the names by which its expressions show them.
  /// - Returns: their plans.
  mutating func nameSubqueries(of plan: SelectPlan, _ part: String?) -> [ExplainNode] {
    subqueryNames = [:]
    let asked = plan.subqueriesAsked.union(plan.subqueries.indices.filter { plan.subqueries[$0].runsFirst }).sorted()
    var nodes: [ExplainNode] = []
    for number in asked {
      let subquery = plan.subqueries[number]
      if case .call = subquery.kind { continue }
      var inner = self
      let outer = deparser(verbatim: subquery.isOverGroups ? groupNames(of: plan) : plan.source.qualifiedNames)
      for value in subquery.outer { inner.outerNames[value.parameter] = outer.text(value.value) }
      numbers.latest += 1
      var relationship = "SubPlan"
      var label = "SubPlan \(numbers.latest)"
      if subquery.isCorrelated {
        subqueryNames[SubqueryPlan.valueBase + number] = "(\(label))"
      } else if subquery.comparison != nil {
        subqueryNames[SubqueryPlan.valueBase + number] = "(hashed \(label))"
      } else {
        numbers.latestValue += 1
        relationship = "InitPlan"
        label = "InitPlan \(numbers.latest) (returns $\(numbers.latestValue))"
        subqueryNames[SubqueryPlan.valueBase + number] = "$\(numbers.latestValue)"
      }
      // The steps of several subqueries are counted together.
      let step = asked.count == 1 ? part.map { $0 + PlanStep.expression + "/" } : nil
      var node = inner.describe(subquery.query, step)
      node.subplan = (relationship, label)
      nodes.append(node)
    }
    return nodes
  }

  private func groupNames(of plan: SelectPlan) -> [String] {
    guard case .grouped(let keys, let aggregates, _, _) = plan.shape else { return [] }
    let deparser = self.deparser(verbatim: plan.source.qualifiedNames)
    return keys.map { deparser.text($0) } + aggregates.map { deparser.text($0) }
  }
}

extension RowSource {
  /// What a query inside of this one calls its columns.
  fileprivate var qualifiedNames: [String] {
    func names(_ table: TableDescriptor) -> [String] {
      table.columns.map { "\(Deparser.quoted(table.name)).\(Deparser.quoted($0.name))" }
    }
    switch self {
    case .table(let table, _): return names(table)
    case .index(let path): return names(path.table)
    case .joined(let tree):
      return tree.leaves.sorted { $0.offset < $1.offset }.flatMap(\.qualifiedNames)
    case .subquery(let plan): return plan.columns.map { Deparser.quoted($0.name) }
    default: return []
    }
  }
}
