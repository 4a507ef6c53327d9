import Expressions
import Plan

/// The relations that the search derives from the right side of a join. It makes each one once, so that its plans are found once, too.
/// Otherwise the work would double with each level of nested joins.
final class JoinSides {
  private struct Repeated {
    let side: Relation
    let given: [OuterValue]
    let conditions: [Expression]
    let parameters: [OuterValue]
    let relation: Relation
  }

  /// By the addresses of the sides, which stay alive with them.
  private var repeated: [ObjectIdentifier: [Repeated]] = [:]
  private var distinct: [ObjectIdentifier: [Relation]] = [:]

  /// The side for one run of a loop: with the join's conditions, in which the left row's columns are parameters.
  func repeating(_ side: Relation, for join: Relation.Join, _ planning: Planning) -> (Relation, [OuterValue]) {
    let known = repeated[ObjectIdentifier(side)]?.first { own in
      own.conditions.elementsEqual(join.conditions) { $0.isSame(as: $1) }
        && own.given.elementsEqual(join.parameters) { $0.parameter == $1.parameter && $0.value.isSame(as: $1.value) }
    }
    if let known { return (known.relation, known.parameters) }
    var parameters = join.parameters
    let conditions = join.conditions.map { condition in
      condition.replacing { node in
        guard case .column(let id, let type) = node, !side.ids.contains(id) else { return nil }
        if let known = parameters.first(where: { $0.value.isSame(as: node) }) {
          return .parameter(known.parameter, type)
        }
        parameters.append(OuterValue(parameter: planning.newParameter(), value: node))
        return .parameter(parameters[parameters.count - 1].parameter, type)
      }
    }
    let (volatile, plain) = conditions.divided(by: \.isVolatile)
    let relation = FilterPushdown(planning).push(plain, into: side, everywhere: false).filtered(by: volatile)
    repeated[ObjectIdentifier(side), default: []].append(
      Repeated(
        side: side, given: join.parameters, conditions: join.conditions, parameters: parameters, relation: relation))
    return (relation, parameters)
  }

  /// Each combination of some of its columns, once.
  func distinct(_ columns: [PlanColumn], of side: Relation) -> Relation {
    let known = distinct[ObjectIdentifier(side)]?.first { $0.columns.map(\.id) == columns.map(\.id) }
    if let known { return known }
    let made = Relation(.group(.init(keys: columns.map { .init(column: $0, value: $0.value) })), [side])
    distinct[ObjectIdentifier(side), default: []].append(made)
    return made
  }
}
