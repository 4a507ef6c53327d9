import Expressions
import Plan
import Schema
import SessionState
import Values

/// Queries of one table whose way to the rows is chosen for each execution.
extension SelectPlan {
  /// The plan for one execution. It is the same plan unless `isPlannedLate`.
  package func plannedLate(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> SelectPlan {
    guard isPlannedLate else { return self }
    var plan = self
    plan.filter = filter?.foldConstants(context)
    SelectPlanner.improve(&plan, in: catalog, isLate: true)
    return plan
  }

  /// Whether `LIKE $1` tests a key. With `'abc%'` a range of that key is read, and with `'%abc'` it is of no use.
  func matchesKeyWithParameter(of table: TableDescriptor) -> Bool {
    (filter?.conjuncts ?? []).contains { condition in
      guard let used = PrefixMatch.operandMatchingParameter(in: condition)?.columnsUsed else { return false }
      return !used.isDisjoint(with: table.keyPositions)
        || table.indexes.contains { $0.keys.contains { $0.expression.columnsUsed == used } }
    }
  }

  /// Whether a parameter can turn a condition off, as in `$1 IS NULL OR id = $1`.
  var hasOptionalCondition: Bool {
    (filter?.conjuncts ?? []).contains { condition in
      guard case .or(let branches) = condition, condition.readsColumns else { return false }
      return branches.contains { branch in
        !branch.readsColumns && !branch.isVolatile
          && branch.contains { if case .parameter = $0 { true } else { false } }
      }
    }
  }

  /// Whether an output column is NULL in no row, so that the place of NULLs in its order does not matter.
  func excludesNulls(in output: Expression) -> Bool {
    guard case .table(let table, _) = source, case .column(let place, _) = output, table.columns.indices.contains(place)
    else { return false }
    return table.columns[place].isNotNull || filter?.rejectsNulls(of: [place]) == true
  }

  /// For the first rows of an order that has NULLs at the other end than an index has them: the first rows with a value and
  /// the first rows without, sorted together. Nil unless an index yields those with a value in order.
  func readingNullsApart(of table: TableDescriptor, in catalog: CatalogSnapshot) -> SelectPlan? {
    guard let limit, let first = sort.first, first.nullsFirst != first.descending, case .plain(let output) = shape,
      case .column = output[first.column], !excludesNulls(in: output[first.column]), !keepsSkippedRows, !isDistinct,
      distinctOn.isEmpty, !hasTies, locking == nil, !limit.isVolatile, offset?.isVolatile != true
    else { return nil }
    let columns = output.map { value in
      let name = if case .column(let place, _) = value { table.columns[place].name } else { "?column?" }
      return ResultColumn(name: name, type: value.type)
    }
    func part(_ condition: Expression, sort: [SortKey]) -> SelectPlan {
      var part = SelectPlan(
        source: source, filter: Expression.conjunction((filter?.conjuncts ?? []) + [condition]), shape: shape,
        sort: sort, isDistinct: false, limit: limit, offset: offset, visibleCount: output.count, columns: columns)
      part.keepsSkippedRows = true
      SelectPlanner.improve(&part, in: catalog, isLate: true)
      return part
    }
    let values = part(.not(.isNull(output[first.column])), sort: sort)
    guard values.isSortedBySource else { return nil }
    let nulls = part(.isNull(output[first.column]), sort: Array(sort.dropFirst()))
    var plan = self
    plan.source = .setOperation(
      SetOperationPlan(kind: .union, isAll: true, branches: [values, nulls], types: output.map(\.type)))
    plan.filter = nil
    plan.shape = .plain(output.enumerated().map { .column($0.offset, $0.element.type) })
    return plan
  }
}

extension AccessPlanner.Access {
  /// Whether it names whole keys.
  var isPoints: Bool {
    switch self {
    case .table(let keys, _): keys.isPoints
    case .index(let path): path.keys.isPoints
    }
  }
}
