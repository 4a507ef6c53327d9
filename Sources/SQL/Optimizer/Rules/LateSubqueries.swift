import Expressions
import Plan
import SessionState

/// Runs the subqueries in the output of a view only for the rows that an order and a limit above the view leave. A subquery or a
/// call that may fail also waits for the joins and filters above the view, as in PostgreSQL.
struct LateSubqueries: RewriteRule {
  static let name = PlanSettings.Rule.lateSubqueries
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing: Set<Int>) -> Relation { behindLimits(behindJoins(root)) }

  /// - Parameter isInside: whether the relation is a part of a tree of joins whose root moves the subqueries.
  private func behindJoins(_ relation: Relation, isInside: Bool = false) -> Relation {
    let dropsRows: Bool
    switch relation.operation {
    case .filter: dropsRows = true
    case .join(let join): dropsRows = join.type.value == nil && join.type.partnersWanted != 2
    default: dropsRows = false
    }
    if dropsRows, !isInside, !relation.isVolatile {
      var lifted: [(Relation) -> Relation] = []
      let rest = lifting(from: behindJoins(relation, isInside: true), keeping: [], onlyFailing: true, into: &lifted)
      return lifted.reduce(rest) { $1($0) }
    }
    let reached = Self.inputsThatYieldSubqueries(of: relation)
    return relation.over(relation.inputs.enumerated().map { behindJoins($1, isInside: isInside && $0 < reached) })
  }

  /// How many of the first inputs of an operator a subquery can leave, to run above the operator.
  private static func inputsThatYieldSubqueries(of relation: Relation) -> Int {
    switch relation.operation {
    case .compute, .filter, .call: return 1
    case .join(let join):
      if case .full = join.type { return 0 }
      return join.type.isInner && join.parameters.isEmpty ? 2 : 1
    default: return 0
    }
  }

  private func behindLimits(_ root: Relation) -> Relation {
    let relation = root.over(root.inputs.map { behindLimits($0) })
    guard case .limit(let limit) = relation.operation, limit.limit != nil, case .sort = relation.input.operation,
      !relation.isVolatile
    else { return relation }
    let sort = relation.input
    var lifted: [(Relation) -> Relation] = []
    let read = sort.columnsRead.union(relation.columnsRead)
    var rest = lifting(from: sort.input, keeping: read, onlyFailing: false, into: &lifted)
    if lifted.isEmpty { return relation }
    let estimator = RowEstimator(planning: planning)
    if 2 * estimator.rows(of: relation) >= estimator.rows(of: sort) {
      lifted = []
      rest = lifting(from: sort.input, keeping: read, onlyFailing: true, into: &lifted)
    }
    return lifted.reduce(relation.over(sort.over(rest))) { $1($0) }
  }

  /// A relation without the subqueries that some columns do not need.
  /// - Parameter lifted: gets the steps that add the missing columns again, the lowest first.
  private func lifting(
    from relation: Relation, keeping read: Set<Int>, onlyFailing: Bool, into lifted: inout [(Relation) -> Relation]
  ) -> Relation {
    var needed = read.union(relation.columnsRead)
    switch relation.operation {
    case .compute(let computed):
      needed = read.union(computed.filter { read.contains($0.column.id) }.map(\.value).columnsUsed)
      let rest = lifting(from: relation.input, keeping: needed, onlyFailing: onlyFailing, into: &lifted)
      if rest === relation.input { return relation }
      let late = computed.filter { !$0.value.reads(only: rest.ids) }
      if !late.isEmpty { lifted.append { $0.computing(late) } }
      return rest.computing(computed.filter { $0.value.reads(only: rest.ids) })
    case .call(let call, let column) where call.routineCall != nil && !read.contains(column.id):
      let rest = lifting(from: relation.input, keeping: read, onlyFailing: onlyFailing, into: &lifted)
      lifted.append { relation.over($0) }
      return rest
    case .join(var join):
      needed.formUnion(join.awaited)
      let left = relation.inputs[0]
      let right = relation.inputs[1]
      guard join.type.value != nil || join.type.partnersWanted == 2,
        read.isDisjoint(with: relation.ids.subtracting(left.ids)),
        !onlyFailing || join.mayFail(over: right, in: planning.catalog)
      else { break }
      let rest = lifting(from: left, keeping: read, onlyFailing: onlyFailing, into: &lifted)
      join.isMovable = false
      lifted.append { Relation(.join(join), [$0, right]) }
      return rest
    default: break
    }
    var inputs = relation.inputs
    for place in 0..<Self.inputsThatYieldSubqueries(of: relation) {
      inputs[place] = lifting(from: inputs[place], keeping: needed, onlyFailing: onlyFailing, into: &lifted)
    }
    return relation.over(inputs)
  }
}
