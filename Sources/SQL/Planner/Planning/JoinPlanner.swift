import Expressions
import Plan
import Schema
import Values

/// Decides how the relations of a query come together: which conditions go to which relation, in what order they are
/// joined, and which columns each has to yield.
///
/// The order of inner joins is the cheapest one by the tables' statistics (`JoinOrder`). Left joins follow the inner joins
/// that do not need them. What lies on each side of an outer join is ordered by itself.
package struct JoinPlanner {
  let estimator: RowEstimator
  /// What the values of subqueries depend on: for the column of each, those that the subquery reads.
  let readBySubqueries: [Int: Set<Int>]
  /// Once it holds, the plan is finished as it stands: ordering hundreds of relations takes seconds.
  package var isCanceled: () -> Bool = { false }

  package var catalog: CatalogSnapshot { estimator.catalog }

  init(catalog: CatalogSnapshot, _ context: EvaluationContext) {
    self.init(RowEstimator(catalog: catalog, context: context))
  }

  package init(_ estimator: RowEstimator, readBySubqueries: [Int: Set<Int>] = [:]) {
    (self.estimator, self.readBySubqueries) = (estimator, readBySubqueries)
  }

  /// - Parameters:
  ///   - conditions: those of WHERE.
  ///   - read: the columns that the rest of the query reads.
  /// - Returns: the tree, and the conditions that have to be tested behind it.
  package func plan(_ tree: JoinTree, _ conditions: [Expression], read: Set<Int>) -> (JoinTree, rest: [Expression]) {
    var (tree, rest) = push(conditions, into: tree)
    if tree.leaves.count <= JoinOrder.unitsMax { tree = tree.withLeftJoinsLast(leaving: &rest) }
    tree = ordered(tree)
    var wanted = read
    for condition in rest { wanted.formUnion(condition.columnsUsed) }
    return (yielding(wanted, tree), rest)
  }

  // MARK: - Conditions

  /// Brings each condition as near to the rows as its meaning allows.
  func push(_ conditions: [Expression], into tree: JoinTree) -> (JoinTree, rest: [Expression]) {
    switch tree {
    case .leaf(var leaf):
      let (own, rest) = split(conditions, within: Set(leaf.range))
      let offset = leaf.offset
      let filter = own.map { $0.mapColumns { $0 - offset } }
      leaf.query.filter = Expression.conjunction((leaf.query.filter?.conjuncts ?? []) + filter)
      return (.leaf(leaf), rest)
    case .join where isCanceled(): return (tree, conditions)
    case .join(var join):
      let (leftPlaces, rightPlaces) = (join.left.places, join.right.places)
      if join.kind == .left, conditions.contains(where: { $0.rejectsNulls(of: rightPlaces) }) { join.kind = .inner }
      switch join.kind {
      case .inner:
        let (own, rest) = split(
          (conditions + join.conditions).map(tree.inliningScalars).strengthened(
            for: join.left.leaves + join.right.leaves),
          within: leftPlaces.union(rightPlaces))
        let left = push(own, into: join.left)
        let right = push(left.rest, into: join.right)
        (join.left, join.right, join.conditions) = (left.0, right.0, right.rest)
        return (.join(join), rest)
      case .left:
        // A condition of the join decides about partners, not about the left side's rows.
        let (ownLeft, rest) = split(conditions, within: leftPlaces)
        let left = push(ownLeft, into: join.left)
        let (ownRight, others) = split(join.conditions, within: rightPlaces)
        let right = push(ownRight, into: join.right)
        (join.left, join.right, join.conditions) = (left.0, right.0, others + right.rest)
        return (.join(join), rest + left.rest)
      case .full:
        let (left, right) = (push([], into: join.left), push([], into: join.right))
        (join.left, join.right) = (keep(left.rest, in: left.0), keep(right.rest, in: right.0))
        return (.join(join), conditions)
      }
    }
  }

  /// Has a side of a full join test what its own inner joins have left, as a condition that reads no column: behind the full
  /// join that would be too late.
  private func keep(_ rest: [Expression], in tree: JoinTree) -> JoinTree {
    guard !rest.isEmpty, case .join(var join) = tree else { return tree }
    if join.kind == .inner {
      join.conditions += rest
    } else {
      join.left = keep(rest, in: join.left)
    }
    return .join(join)
  }

  /// The conditions that read some of these columns and nothing else, and the others.
  private func split(_ conditions: [Expression], within places: Set<Int>) -> (own: [Expression], rest: [Expression]) {
    var (own, rest): ([Expression], [Expression]) = ([], [])
    for condition in conditions {
      let used = condition.columnsUsed
      if !used.isEmpty, used.isSubset(of: places), !condition.isVolatile {
        own.append(condition)
      } else {
        rest.append(condition)
      }
    }
    return (own, rest)
  }

  // MARK: - Columns

  /// Has each relation yield the columns that are read behind it, and no others.
  private func yielding(_ wanted: Set<Int>, _ tree: JoinTree) -> JoinTree {
    switch tree {
    case .leaf(var leaf):
      leaf.yielded = leaf.types.indices.filter { wanted.contains(leaf.offset + $0) }
      leaf.query.shape = .plain(leaf.yielded.map { .column($0, leaf.types[$0]) })
      leaf.query.visibleCount = leaf.yielded.count
      return .leaf(leaf)
    case .join(var join):
      var wanted = wanted
      for condition in join.conditions { wanted.formUnion(condition.columnsUsed) }
      for leaf in join.right.leaves { for value in leaf.lateral { wanted.formUnion(value.value.columnsUsed) } }
      (join.left, join.right) = (yielding(wanted, join.left), yielding(wanted, join.right))
      return .join(join)
    }
  }
}

extension JoinKey {
  /// The two sides of an equality that ties a left side to a right side; nil for any other condition.
  package init?(_ condition: Expression, left: Set<Int>, right: Set<Int>) {
    guard case .call(let function, let operands, _) = condition, operands.count == 2, Comparison(function) == .equal,
      Self.areHashedAlike(operands[0].type.kind, operands[1].type.kind)
    else { return nil }
    let (a, b) = (operands[0].columnsUsed, operands[1].columnsUsed)
    guard !a.isEmpty, !b.isEmpty else { return nil }
    if a.isSubset(of: left), b.isSubset(of: right) {
      self.init(left: operands[0], right: operands[1])
    } else if a.isSubset(of: right), b.isSubset(of: left) {
      self.init(left: operands[1], right: operands[0])
    } else {
      return nil
    }
  }

  /// Whether equal values of the two types are held alike.
  private static func areHashedAlike(_ a: TypeKind, _ b: TypeKind) -> Bool {
    func isInteger(_ kind: TypeKind) -> Bool { kind == .int2 || kind == .int4 || kind == .int8 }
    func isText(_ kind: TypeKind) -> Bool { kind == .text || kind == .varchar || kind == .name }
    return a == b || isInteger(a) && isInteger(b) || isText(a) && isText(b)
  }
}

extension Expression {
  /// Whether it is surely not true where all of these columns are NULL.
  func rejectsNulls(of columns: Set<Int>) -> Bool {
    switch self {
    case .and(let operands): operands.contains { $0.rejectsNulls(of: columns) }
    case .or(let operands): operands.allSatisfy { $0.rejectsNulls(of: columns) }
    case .not(.isNull(let operand)): operand.isNull(with: columns)
    case .isBool(let operand, _): operand.isNull(with: columns)
    case .inList(let operand, _): operand.isNull(with: columns)
    case .quantified(let function, let operand, _, isAll: false):
      Comparison(function) != nil && operand.isNull(with: columns)
    case .column, .call, .not, .cast: isNull(with: columns)
    default: false
    }
  }

  /// Whether it is surely NULL where all of these columns are.
  private func isNull(with columns: Set<Int>) -> Bool {
    switch self {
    case .column(let place, _): columns.contains(place)
    case .call(let id, let arguments, _):
      (FunctionCatalog.function(id)?.isStrict ?? false) && arguments.contains { $0.isNull(with: columns) }
    case .cast(let operand, _, _), .not(let operand): operand.isNull(with: columns)
    default: false
    }
  }
}
