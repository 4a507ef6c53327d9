import Expressions
import Plan
import SessionState

/// Leaves out what computes only columns that no reader needs, unless it has effects: it takes time, and it might fail.
struct Pruning: RewriteRule {
  static let name = PlanSettings.Rule.pruning
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing needed: Set<Int>) -> Relation {
    guard let operation = narrowed(root, to: needed) else { return apply(to: root.inputs[0], needing: needed) }
    let relation = operation.map { Relation($0, root.inputs) } ?? root
    var read = relation.columnsRead
    switch relation.operation {
    case .group, .setOperation, .lock: break
    default: read.formUnion(needed)
    }
    return relation.over(relation.inputs.map { apply(to: $0, needing: read.intersection($0.ids)) })
  }

  /// - Returns: nil where the relation's first input has the same rows; `.some(nil)` where it stays as it is.
  private func narrowed(_ relation: Relation, to needed: Set<Int>) -> Relation.Operation?? {
    switch relation.operation {
    case .compute(let computed):
      let kept = computed.filter { needed.contains($0.column.id) || $0.value.isVolatile }
      return kept.isEmpty ? nil : .compute(kept)
    case .call(let call, let column): return needed.contains(column.id) || call.isOrderedCall ? .some(nil) : nil
    case .window(let calls):
      let kept = calls.filter { needed.contains($0.column.id) || $0.call.expressions.contains(where: \.isVolatile) }
      return kept.isEmpty ? nil : .window(kept)
    case .group(var group):
      group.aggregates.removeAll { !needed.contains($0.column.id) && !$0.call.parts.contains(where: \.isVolatile) }
      for (place, (_, call)) in group.aggregates.enumerated()
      where FunctionCatalog.aggregate(call.function)?.name == "count" && !call.isDistinct {
        group.aggregates[place].call.arguments = call.arguments.map { $0.presenceOfRow ?? $0 }
      }
      return .group(group)
    case .setOperation(var operation) where operation.kind == .union:
      let places = operation.columns.indices.filter { needed.contains(operation.columns[$0].id) }
      operation.columns = places.map { operation.columns[$0] }
      operation.branches = operation.branches.map { branch in places.map { branch[$0] } }
      return .setOperation(operation)
    case .join(let join):
      let isRead = relation.columns.dropFirst(relation.inputs[0].columns.count).contains { needed.contains($0.id) }
      return isRead || relation.inputs[1].isVolatile || !keepsLeftRows(join, relation.inputs[1]) ? .some(nil) : nil
    default: return .some(nil)
    }
  }

  /// Whether a join yields each left row once.
  private func keepsLeftRows(_ join: Relation.Join, _ right: Relation) -> Bool {
    switch join.type {
    case .single, .exists, .array, .quantified: return true
    case .inner, .full, .semi, .anti: return false
    case .left:
      return !join.conditions.contains(where: \.isVolatile)
        && right.hasOneRowAtMost(where: join.conditions, in: planning.catalog)
    }
  }
}
