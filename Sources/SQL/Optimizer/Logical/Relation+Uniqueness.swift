import Expressions
import Plan
import Schema

extension Relation {
  /// Whether its keys prove that at most one of its rows passes some conditions.
  /// - Parameter given: any other column that they read counts as a fixed value.
  func hasOneRowAtMost(where given: [Expression] = [], in catalog: CatalogSnapshot) -> Bool {
    let conditions = given.map { condition in
      condition.replacing { node in
        guard case .column(let id, let type) = node, !ids.contains(id) else { return nil }
        return .parameter(0, type)
      }
    }
    let fixed = conditions.compactMap(\.fixedColumn)
    switch operation {
    case .scan(var scan):
      scan.conditions += conditions
      return scan.findsOneRow(in: catalog)
    case .group(let group): return group.sets == nil && group.keys.allSatisfy { fixed.contains($0.column.id) }
    case .unique(let columns): return columns.allSatisfy(fixed.contains)
    case .limit(let limit) where limit.ties == nil && limit.offset == nil && limit.extraCount == 0:
      if case .constant(let count, _)? = limit.limit, count.integer == 1 { return true }
      fallthrough
    case .compute, .filter, .barrier, .sort, .limit, .window:
      return input.hasOneRowAtMost(where: conditions.filter { $0.reads(only: input.ids) }, in: catalog)
    case .join(let join):
      func isUnique(from first: Relation, to second: Relation) -> Bool {
        first.hasOneRowAtMost(where: conditions.filter { $0.reads(only: first.ids) }, in: catalog)
          && (join.isOfSubquery
            || second.hasOneRowAtMost(where: join.conditions + (join.type.isInner ? conditions : []), in: catalog))
      }
      if case .full = join.type { return false }
      // The search doubles with each join.
      guard inputs.allSatisfy({ $0.joinCount < 4 }) else { return false }
      return isUnique(from: inputs[0], to: inputs[1])
        || join.type.isInner && join.parameters.isEmpty && isUnique(from: inputs[1], to: inputs[0])
    default: return false
    }
  }

  private var joinCount: Int {
    let own = if case .join = operation { 1 } else { 0 }
    return inputs.reduce(own) { $0 + $1.joinCount }
  }
}
