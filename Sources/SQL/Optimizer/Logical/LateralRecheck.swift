import Expressions
import Plan
import SessionState
import Syntax
import Values

/// Evaluates a `LATERAL` subquery again after a locked row has changed.
///
/// PostgreSQL merges a subquery that only filters, joins and computes into the query around it. So its recheck tests the subquery's
/// conditions and computes its output for the new row, over the table rows that the search has found. Here the subquery yields
/// these rows in additional columns. Any other relation keeps its old row, as in PostgreSQL. A relation that an outer join has left
/// out yields no row.
///
/// ```
/// search:   LATERAL (SELECT rent, id, rent FROM shelves WHERE id = c.shelf)
/// recheck:  LATERAL (SELECT rent FROM (VALUES ($1, $2)) shelves (id, rent) WHERE id IS NOT NULL AND id = c.shelf)
/// ```
struct LateralRecheck {
  /// The relation for the search. The additional columns follow its own.
  let source: RowSource
  /// The columns of `source` that the recheck needs.
  let columnsRead: Set<Int>
  /// Makes the relation for the recheck of a row of `source`. It has the same columns.
  let rechecked: ([Expression]) -> RowSource

  /// - Parameter wanted: the columns of the relation that the query around it reads.
  /// - Returns: nil for a relation that keeps its old row.
  static func of(_ source: RowSource, wanted: Set<Int>) -> LateralRecheck? {
    switch source {
    case .nothing: return LateralRecheck(source: source, columnsRead: []) { _ in source }
    case .values(let rows) where rows.count == 1: return LateralRecheck(source: source, columnsRead: []) { _ in source }
    case .subquery(let query): return query.isMergeable ? of(query, wanted: wanted) : nil
    case .setOperation(let union) where union.kind == .union && union.isAll: return of(union, wanted: wanted)
    default: return nil
    }
  }

  private static func of(_ given: SelectPlan, wanted: Set<Int>) -> LateralRecheck {
    let read = given.columnsRead(for: wanted.map { given.shape.projection[$0] })
    var query = given
    let inner: LateralRecheck
    if case .joined = given.source {
      let join = RecheckedJoin(given, wanted: read, isOptional: true) { _ in true }
      query = join.query
      inner = LateralRecheck(source: query.source, columnsRead: join.columnsRead) { .joined(join.tree(over: $0)) }
    } else {
      inner = of(given.source, wanted: read) ?? keepingRow(of: given.source, named: given.alias, wanted: read)
      query.source = inner.source
    }
    let types = inner.source.types
    let carried = inner.columnsRead.sorted()
    let width = query.visibleCount
    query.append(carried.map { .column($0, types[$0]) })
    return LateralRecheck(source: .subquery(query), columnsRead: Set(width..<query.visibleCount)) { [query] row in
      var innerRow = types.map { Expression.constant(.null, $0) }
      for (place, value) in zip(carried, row[width...]) { innerRow[place] = value }
      var again = query
      again.source = inner.rechecked(innerRow)
      return .subquery(again)
    }
  }

  /// Each branch has additional columns of its own, which are NULL in the rows of the other branches.
  private static func of(_ union: SetOperationPlan, wanted: Set<Int>) -> LateralRecheck {
    let width = union.types.count
    let branches = union.branches.map { of(SelectPlan(allOf: .subquery($0), $0.columns), wanted: wanted).onlyIfFound() }
    var types = union.types
    var ranges: [Range<Int>] = []
    for branch in branches {
      let first = types.count
      types += branch.source.types[width...]
      ranges.append(first..<types.count)
    }
    let combined = { [types, ranges] (sources: [RowSource]) -> RowSource in
      var wide = union
      wide.types = types
      wide.branches = zip(sources, ranges).map { source, range in
        var query = SelectPlan(allOf: source, Array(union.branches[0].columns.prefix(width)))
        query.append(
          types.indices[width...].map { place -> Expression in
            range.contains(place)
              ? .column(width + place - range.lowerBound, types[place]) : .constant(.null, types[place])
          })
        return query
      }
      return .setOperation(wide)
    }
    return LateralRecheck(source: combined(branches.map(\.source)), columnsRead: Set(width..<types.count)) {
      [ranges] row in
      combined(zip(branches, ranges).map { $0.rechecked(Array(row[..<width]) + row[$1]) })
    }
  }

  /// A relation that yields its old row, if it had one.
  fileprivate static func keepingRow(of source: RowSource, named name: String?, wanted: Set<Int>) -> LateralRecheck {
    let kept = LateralRecheck(source: source, columnsRead: wanted) { .values([$0]) }
    guard case .table(let table) = source, let key = table.keyPositions.first(where: { table.columns[$0].isNotNull })
    else { return kept.onlyIfFound(named: name) }
    return LateralRecheck(source: source, columnsRead: wanted.union([key])) { row in
      var again = SelectPlan(allOf: .values([row]))
      again.filter = .not(.isNull(row[key]))
      return .subquery(again)
    }
  }

  /// The same with one more column, which is NULL where an outer join or another branch of a union has supplied the row. The relation
  /// then yields no row in the recheck.
  fileprivate func onlyIfFound(named name: String? = nil) -> LateralRecheck {
    var query = SelectPlan(allOf: source)
    query.alias = name
    let isFound = query.visibleCount
    query.append([.constant(.bool(true), .boolean)])
    return LateralRecheck(source: .subquery(query), columnsRead: columnsRead.union([isFound])) { [query] row in
      var again = query
      again.source = rechecked(Array(row[..<isFound]))
      again.filter = row[isFound]
      return .subquery(again)
    }
  }
}

/// A query over a join in which some relations have the additional columns of a `LateralRecheck`.
struct RecheckedJoin {
  private(set) var query: SelectPlan
  /// The columns of the query's source that the recheck needs.
  private(set) var columnsRead: Set<Int> = []
  /// By the offsets of the relations.
  private var rechecks: [Int: LateralRecheck] = [:]

  /// - Parameters:
  ///   - wanted: the columns of its source that the query reads.
  ///   - isOptional: whether the query may have had no part in the row that the search has found.
  ///   - mayChange: whether a relation may depend on a locked row.
  init(_ given: SelectPlan, wanted: Set<Int>, isOptional: Bool = false, mayChange: (JoinLeaf) -> Bool) {
    query = given
    guard case .joined(let tree) = given.source else {
      columnsRead = wanted
      return
    }
    var places: [Int] = []
    var leaves = tree.leaves
    let kinds = tree.outerJoinsOfLeaves(within: isOptional ? .left : .inner)
    var width = 0
    // A relation without columns shares its offset with the next one.
    let order = leaves.indices.sorted {
      (leaves[$0].offset, leaves[$0].types.count) < (leaves[$1].offset, leaves[$1].types.count)
    }
    for number in order {
      var leaf = leaves[number]
      let oldOffset = leaf.offset
      var read = Set(wanted.filter(leaf.range.contains).map { $0 - oldOffset })
      places += width..<width + leaf.types.count
      if let recheck = Self.recheck(of: leaf, within: kinds[number], wanted: read, mayChange: mayChange(leaf)) {
        rechecks[width] = recheck
        read = recheck.columnsRead
        leaf.source = recheck.source
        leaf.types += recheck.source.types.dropFirst(leaf.types.count)
      }
      columnsRead.formUnion(read.map { $0 + width })
      leaf.offset = width
      leaves[number] = leaf
      width += leaf.types.count
    }
    if rechecks.isEmpty { return }
    func moved(_ expression: Expression) -> Expression { expression.mapColumns { places[$0] } }
    var rest = leaves[...]
    query.source = .joined(
      tree.mapped(moved).mappingLeaves { _ in
        var leaf = rest.removeFirst()
        leaf.lateral = leaf.lateral.map { OuterValue(parameter: $0.parameter, value: moved($0.value)) }
        return leaf
      })
    query.filter = given.filter.map(moved)
    query.shape.projection = given.shape.projection.map(moved)
    query.subqueries = given.subqueries.map { $0.mappingInputs(moved) }
    for number in query.joinLocks.indices { query.joinLocks[number].offset = places[given.joinLocks[number].offset] }
  }

  /// - Returns: nil for a relation that always has a row, and keeps it.
  private static func recheck(of leaf: JoinLeaf, within join: JoinKind, wanted: Set<Int>, mayChange: Bool)
    -> LateralRecheck?
  {
    let name = leaf.name.isEmpty ? nil : leaf.name
    // A row of constants may become the partner of a changed row.
    let isComputed = mayChange || join == .left && !SelectPlan(allOf: leaf.source, []).readsTable
    guard isComputed, let recheck = LateralRecheck.of(leaf.source, wanted: wanted) else {
      return join == .inner ? nil : LateralRecheck.keepingRow(of: leaf.source, named: name, wanted: wanted)
    }
    // A full join would make a second row of such constants. And `rechecks` needs an offset of its own for each relation.
    return join == .full || recheck.source.types.isEmpty ? recheck.onlyIfFound(named: name) : recheck
  }

  /// One relation of the join for the recheck of a row of the query's source.
  func leaf(_ given: JoinLeaf, over row: [Expression]) -> JoinLeaf {
    var leaf = given
    let own = Array(row[leaf.range])
    if !own.isEmpty, let recheck = rechecks[leaf.offset] {
      leaf.source = recheck.rechecked(own)
    } else {
      leaf.source = .values([own])
      leaf.lateral = []
    }
    return leaf
  }

  fileprivate func tree(over row: [Expression]) -> JoinTree {
    guard case .joined(let tree) = query.source else { preconditionFailure("the query has no join") }
    return tree.mappingLeaves { leaf($0, over: row) }
  }
}

extension JoinTree {
  /// For each of its `leaves`: `full` below a full join, or else `left` on the optional side of a left join, or else `inner`.
  fileprivate func outerJoinsOfLeaves(within outer: JoinKind) -> [JoinKind] {
    guard case .join(let join) = self else { return [outer] }
    let both: JoinKind = join.kind == .full ? .full : outer
    return join.left.outerJoinsOfLeaves(within: both)
      + join.right.outerJoinsOfLeaves(within: both == .inner ? join.kind : both)
  }

}

extension SelectPlan {
  fileprivate init(allOf source: RowSource) {
    self.init(allOf: source, source.types.map { ResultColumn(name: "?column?", type: $0) })
  }

  /// The columns of its source that its conditions, its subqueries and some of its output read.
  func columnsRead(for output: [Expression]) -> Set<Int> {
    var expressions = output + (filter?.conjuncts ?? [])
    if case .joined(let tree) = source { expressions += tree.conditions + tree.leaves.flatMap(\.lateral).map(\.value) }
    return (expressions + subqueries.asked(by: expressions).flatMap { subqueries[$0].inputs }).columnsUsed
  }

  /// Whether it only filters, joins and computes, and a second evaluation has no effect.
  var isMergeable: Bool {
    // A function in FROM may be one of the subqueries, and so may a value of a list.
    if case .functions = source, !subqueries.isEmpty { return false }
    if case .values(let rows) = source, rows.count > 1, !subqueries.isEmpty { return false }
    guard case .plain(let output) = shape, output.count == visibleCount else { return false }
    return !isDistinct && distinctOn.isEmpty && windows.isEmpty && sets.isEmpty && sort.isEmpty && limit == nil
      && offset == nil && !isVolatile && !callsVolatile && innermostLocking == nil
  }

  fileprivate mutating func append(_ output: [Expression]) {
    shape.projection += output
    columns += output.map { ResultColumn(name: "?column?", type: $0.type) }
    visibleCount = columns.count
  }
}
