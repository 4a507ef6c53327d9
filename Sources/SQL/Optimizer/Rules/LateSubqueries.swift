import Expressions
import Plan
import SessionState

/// Runs the subqueries in the output of a view only for the rows that an order and a limit above the view leave.
struct LateSubqueries: RewriteRule {
  static let name = PlanSettings.Rule.lateSubqueries
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    let relation = root.over(root.inputs.map { apply(to: $0, needing: []) })
    guard case .limit(let limit) = relation.operation, limit.limit != nil, case .sort = relation.input.operation,
      !relation.isVolatile
    else { return relation }
    let sort = relation.input
    var lifted: [(Relation) -> Relation] = []
    let rest = lifting(from: sort.input, keeping: sort.columnsRead.union(relation.columnsRead), into: &lifted)
    let estimator = RowEstimator(planning: planning)
    guard !lifted.isEmpty, 2 * estimator.rows(of: relation) < estimator.rows(of: sort) else { return relation }
    return lifted.reduce(relation.over(sort.over(rest))) { $1($0) }
  }

  /// A relation without the subqueries that some columns do not need.
  /// - Parameter lifted: gets the steps that add the missing columns again, the lowest first.
  private func lifting(from relation: Relation, keeping read: Set<Int>, into lifted: inout [(Relation) -> Relation])
    -> Relation
  {
    switch relation.operation {
    case .compute(let computed):
      let needed = computed.filter { read.contains($0.column.id) }.map(\.value).columnsUsed
      let rest = lifting(from: relation.input, keeping: read.union(needed), into: &lifted)
      let late = computed.filter { !$0.value.reads(only: rest.ids) }
      if !late.isEmpty { lifted.append { $0.computing(late) } }
      return rest.computing(computed.filter { $0.value.reads(only: rest.ids) })
    case .filter:
      return relation.over(lifting(from: relation.input, keeping: read.union(relation.columnsRead), into: &lifted))
    case .join(var join):
      let left = relation.inputs[0]
      let right = relation.inputs[1]
      switch join.type {
      case .full: return relation
      case .inner, .left, .semi, .anti: break
      case .single, .exists, .array, .quantified:
        guard read.isDisjoint(with: relation.ids.subtracting(left.ids)) else { break }
        let rest = lifting(from: left, keeping: read, into: &lifted)
        join.isMovable = false
        lifted.append { Relation(.join(join), [$0, right]) }
        return rest
      }
      let needed = read.union(relation.columnsRead).union(join.awaited)
      return relation.over([lifting(from: left, keeping: needed, into: &lifted), right])
    default: return relation
    }
  }
}
