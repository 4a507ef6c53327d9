import Expressions
import Plan
import Schema
import Values

extension JoinPlanner {
  /// The same joins in the cheapest order, with the rows that each is expected to give.
  func ordered(_ tree: JoinTree) -> JoinTree {
    switch tree {
    case .leaf(var leaf):
      leaf.rowCount = estimator.rows(of: leaf.query)
      return .leaf(leaf)
    case .join(var join) where join.kind != .inner:
      join.left = ordered(join.left)
      join.right = ordered(join.rightAsRelation ?? join.right)
      if isCanceled() { return tree }
      let chain = JoinChain([join.left, join.right], join.conditions, self)
      join.rowCount = max(chain.rows, join.left.rowCount, join.kind == .full ? join.right.rowCount : 0)
      return .join(join)
    case .join(let join) where tree.innerPartCount > JoinOrder.unitsMax:
      let sides = [ordered(join.left), ordered(join.right)]
      return isCanceled() ? tree : JoinChain(sides, join.conditions, self).joined()
    case .join:
      var (parts, conditions): ([JoinTree], [Expression]) = ([], [])
      flatten(tree, into: &parts, &conditions)
      return JoinChain(parts, conditions, self).joined()
    }
  }

  private func flatten(_ tree: JoinTree, into parts: inout [JoinTree], _ conditions: inout [Expression]) {
    guard case .join(let join) = tree, join.kind == .inner else { return parts.append(ordered(tree)) }
    flatten(join.left, into: &parts, &conditions)
    flatten(join.right, into: &parts, &conditions)
    conditions += join.conditions
  }
}

/// Relations that inner joins bring together, and the conditions between them, as `JoinOrder` wants to know of them.
private struct JoinChain {
  /// Values that are equal in two or more of the parts.
  fileprivate struct Tie {
    var members: [(part: Int, value: Expression)]
    /// As they were written.
    var conditions: [Expression]
  }

  private let parts: [JoinTree]
  private var ties: [Tie] = []
  private var others: [Expression] = []
  private var order = JoinOrder(units: [], equalities: [], conditions: [])
  private let places: [Set<Int>]
  private let readBySubqueries: [Int: Set<Int>]

  init(_ parts: [JoinTree], _ conditions: [Expression], _ planner: JoinPlanner) {
    let estimator = planner.estimator
    readBySubqueries = planner.readBySubqueries
    self.parts = parts
    places = parts.map(\.places)
    for condition in conditions {
      if let tie = tie(condition) { ties.append(tie) } else { others.append(condition) }
    }
    merge()
    let leaves = parts.flatMap(\.leaves)
    order.units = parts.map { unit($0, estimator) }
    order.equalities = ties.map { tie in
      JoinOrder.Equality(
        members: tie.members.map { part, value in
          let leaf = leaves.first { leaf in value.columnsUsed.allSatisfy(leaf.range.contains) }
          return JoinOrder.Equality.Member(
            unit: part, place: value.columnsUsed.min() ?? 0,
            distinctCount: leaf.map { estimator.distinctCount(of: value.behind($0), in: $0.query.source) } ?? 200,
            lookup: parts[part].leaf?.lookup(by: value, estimator))
        })
    }
    if !others.isEmpty {
      var columns: [Int: ColumnStatistics] = [:]
      for leaf in leaves {
        for (place, known) in estimator.selectivity(over: leaf.query.source).columns {
          columns[place + leaf.offset] = known
        }
      }
      let selectivity = Selectivity(columns: columns, rowCount: 1_000, context: estimator.context)
      order.conditions = others.map { condition in
        let units = mask(condition.columnsUsed)
        var fraction = selectivity.fraction(of: condition)
        if case .or = condition {
          // Its parts on one relation are among that one's own conditions already.
          for (index, unit) in order.units.enumerated() where units & (1 << UInt64(index)) != 0 {
            fraction = min(1, fraction * unit.rowsStored / unit.rows)
          }
        }
        return JoinOrder.Condition(units: units, fraction: fraction)
      }
    }
  }

  /// Of all parts joined.
  var rows: Double {
    var (rows, set) = (order.units[0].rows, UInt64(1))
    for next in 1..<parts.count {
      rows = order.rows(of: set, rows, with: next)
      set |= 1 << UInt64(next)
    }
    return rows
  }

  private func mask(_ columns: Set<Int>) -> UInt64 {
    let columns = columns.reduce(into: columns) { $0.formUnion(readBySubqueries[$1] ?? []) }
    return places.indices.reduce(0) { places[$1].isDisjoint(with: columns) ? $0 : $0 | 1 << UInt64($1) }
  }

  private func part(of value: Expression) -> Int? {
    let used = value.columnsUsed
    return used.isEmpty ? nil : places.firstIndex { used.isSubset(of: $0) }
  }

  // MARK: - Equalities

  private func tie(_ condition: Expression) -> Tie? {
    guard case .call(_, let operands, _) = condition, operands.count == 2, let left = part(of: operands[0]),
      let right = part(of: operands[1]), left != right,
      JoinKey(condition, left: places[left], right: places[right]) != nil
    else { return nil }
    return Tie(members: [(left, operands[0]), (right, operands[1])], conditions: [condition])
  }

  /// Of `a = b` and `b = c` follows `a = c`, which may be the better way: brings equalities together that share a column.
  private mutating func merge() {
    var merged: [Tie] = []
    for tie in ties {
      if tie.column != nil, let place = merged.firstIndex(where: { $0.canTake(tie) }) {
        for member in tie.members where !merged[place].contains(member.value) { merged[place].members.append(member) }
        merged[place].conditions += tie.conditions
      } else {
        merged.append(tie)
      }
    }
    ties = merged
  }

  // MARK: - Parts

  private func unit(_ part: JoinTree, _ estimator: RowEstimator) -> JoinOrder.Unit {
    var unit = JoinOrder.Unit(rows: max(1, part.rowCount), rowsStored: max(1, part.rowCount), cost: 0)
    var needs: Set<Int> = []
    for leaf in part.leaves {
      unit.cost += leaf.cost(estimator)
      for value in leaf.lateral { needs.formUnion(value.value.columnsUsed) }
    }
    unit.needs = mask(needs.subtracting(part.places))
    guard let leaf = part.leaf else { return unit }
    unit.isCached = estimator.isCached(leaf.query.source)
    unit.isRepeated = !leaf.columnsRead.isEmpty
    unit.rowsStored = max(unit.rows, estimator.rows(of: leaf.query.source))
    if case .table(let table, _) = leaf.query.source {
      unit.uniqueKeys = table.uniqueKeys.map { Set($0.map { $0 + leaf.offset }) }
    }
    return unit
  }

  // MARK: - The tree

  /// The parts, joined in the cheapest order.
  func joined() -> JoinTree {
    let sequence = order.best()
    var tree = parts[sequence[0]]
    var (rows, set) = (order.units[sequence[0]].rows, UInt64(1) << UInt64(sequence[0]))
    for next in sequence.dropFirst() {
      rows = order.rows(of: set, rows, with: next)
      var join = JoinNode(kind: .inner, left: tree, right: parts[next], conditions: conditions(between: set, and: next))
      join.rowCount = rows
      tree = .join(join)
      set |= 1 << UInt64(next)
    }
    return tree
  }

  /// What has to hold when a part comes to those that are there.
  private func conditions(between set: UInt64, and next: Int) -> [Expression] {
    var conditions = ties.compactMap { tie -> Expression? in
      guard let own = tie.members.first(where: { $0.part == next }),
        let partner = tie.members.first(where: { set & (1 << UInt64($0.part)) != 0 })
      else { return nil }
      let written = tie.conditions.first { condition in
        let used = mask(condition.columnsUsed)
        return used & (1 << UInt64(next)) != 0 && used & ~(set | 1 << UInt64(next)) == 0
      }
      return written ?? tie.equality(partner.value, own.value)
    }
    let after = set | 1 << UInt64(next)
    for condition in others {
      let used = mask(condition.columnsUsed)
      // What reads the first part alone, or no column, is tested as soon as there is a join.
      if used & ~after == 0, used & ~set != 0 || set.nonzeroBitCount == 1 { conditions.append(condition) }
    }
    return conditions
  }
}

extension JoinChain.Tie {
  /// The function and the type, if it is an equality of columns of one type: then others may follow from it.
  package var column: (FunctionID, TypeKind)? {
    guard case .call(let function, let operands, _) = conditions[0], case .column(_, let a) = operands[0],
      case .column(_, let b) = operands[1], a.kind == b.kind
    else { return nil }
    return (function, a.kind)
  }

  package func contains(_ value: Expression) -> Bool { members.contains { $0.value.isSame(as: value) } }

  /// Whether another equality shares a column with this one, and no part would have two of them.
  func canTake(_ other: Self) -> Bool {
    guard let own = column, let its = other.column, own == its else { return false }
    let new = other.members.filter { !contains($0.value) }
    return new.count < other.members.count && !new.contains { one in members.contains { $0.part == one.part } }
  }

  package func equality(_ left: Expression, _ right: Expression) -> Expression? {
    column.map { .call($0.0, [left, right], .boolean) }
  }
}

extension JoinTree {
  /// How many relations and outer joins its topmost inner joins bring together.
  fileprivate var innerPartCount: Int {
    guard case .join(let join) = self, join.kind == .inner else { return 1 }
    return join.left.innerPartCount + join.right.innerPartCount
  }

  package var leaf: JoinLeaf? { if case .leaf(let leaf) = self { leaf } else { nil } }
}

extension Expression {
  /// An expression over the wide row as one over a relation's own row.
  fileprivate func behind(_ leaf: JoinLeaf) -> Expression { mapColumns { $0 - leaf.offset } }
}

extension TableDescriptor {
  /// Columns of which each combination of values comes once, NULLs aside.
  var uniqueKeys: [[Int]] {
    let indexes = indexes.filter { $0.isUnique && $0.state.isReadable && $0.predicate == nil }
    return [userKeyPositions]
      + indexes.compactMap { index in
        let columns = index.keys.compactMap(\.column)
        return columns.count == index.keys.count ? columns.filter { $0 != partitionPosition } : nil
      }
  }
}
