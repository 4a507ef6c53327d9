import Expressions
import Plan
import Schema
import Values

/// The paths to the rows of one table: one read by a `TableAccess`, or several in one order that are merged.
struct ScanPaths {
  private let scan: Relation.Scan
  private let rows: Double
  private let planning: Planning
  private let conditions: [Expression]

  /// Each part of a merge is a read of its own.
  private static let partsMax = 100
  /// Partitions that follow one another cost only their planning.
  private static let rangesMax = 400
  private static let gatedRowsMin = 1_000.0

  init(_ scan: Relation.Scan, rows: Double, _ planning: Planning) {
    self.scan = scan
    self.rows = rows
    self.planning = planning
    conditions = scan.conditionsOnTable
  }

  func best(for goal: Goal) -> Path? {
    let whole = path(where: conditions, rows: rows, goal)
    let isBest = whole?.sortedCount == goal.order.count && whole?.node.scan?.rowsLookedAt ?? 0 < 4 * rows
    let keys = goal.order.prefix { !$0.value.isVolatile }
    guard !keys.isEmpty, goal.share < 1, !isBest else { return whole }
    let first = scan.onTable(goal.order[0].value)
    let ranges = PartitionOrder(of: scan.table, by: first, in: planning.catalog)
    let merged = divisions(by: first).filter {
      (1...(ranges == nil ? Self.partsMax : Self.rangesMax)).contains($0.count)
    }
    .compactMap { path(merging: $0, keys, ranges, goal) }
    return ([whole].compactMap { $0 } + merged).cheapest(for: goal)
  }

  private func path(where conditions: [Expression], rows: Double, _ goal: Goal) -> Path? {
    let positions = scan.table.columns.indices.filter { goal.columns.contains(scan.firstID + $0) }
    var request = goal
    request.columns = Set(positions)
    request.order = goal.order.map {
      OrderKey(scan.onTable($0.value), descending: $0.descending, nullsFirst: $0.nullsFirst)
    }
    let access = TableAccess(scan, where: conditions, rows: rows, planning)
    guard let way = scan.proposedCount == nil ? access.best(for: request) : access.proposed(for: request) else {
      return nil
    }
    let types = scan.table.types
    var output = positions.map { Expression.column($0, types[$0]) }
    if case .indexOnly(let path) = way.access {
      output = IndexTranslation(path.index, of: scan.table)(all: output) ?? output
    }
    let gates = way.rowsLookedAt >= Self.gatedRowsMin && planning.context.optimizes ? gates(of: conditions) : []
    let filter = gates.isEmpty ? way.filter : .conjunction((way.filter?.conjuncts ?? []) + gates)
    var read = TableScan(way.access, filter: filter, output: .rows(output), direction: way.direction)
    read.alias = scan.alias
    read.fallback = way.fallback
    read.isProposed = scan.proposedCount != nil
    read.rowsLookedAt = way.rowsLookedAt
    read.rowsPassing = rows
    let columns = positions.map { PlanColumn(scan.firstID + $0, types[$0]) }
    return Path(node: PlanNode(.scan(read), columns: columns, way.estimate), sortedCount: way.sortedCount)
  }

  /// What follows from some conditions and reads no row, as `$1 > 5` from `a = $1 AND a > 5`. Where it is false, the scan reads nothing.
  private func gates(of conditions: [Expression]) -> [Expression] {
    var values: [Int: Expression] = [:]
    var others: [Expression] = []
    for condition in conditions where condition.isLeakproof && condition.readsColumns {
      if case .isNull(.column(let place, _)) = condition, scan.table.keyPositions.contains(place) {
        return [.constant(.bool(false), .boolean)]
      }
      guard let place = condition.fixedColumn, values[place] == nil, case let kind = scan.table.types[place].kind,
        KeyPlanner.hasExactKeys(kind), let value = condition.operands.first(where: { !$0.readsColumns }),
        value.type.kind == kind || kind == .varchar, value.type.kind.hasSameOrder(as: kind), !kind.equatesOtherBytes
      else {
        others.append(condition)
        continue
      }
      values[place] = value
    }
    return others.map { $0.putting(columns: values) }.filter { !$0.readsColumns }
  }

  /// The conditions of each part, for each way to divide the rows so that a key may give every part an order which it does not give
  /// the whole.
  /// - Parameter first: the first value of that order.
  private func divisions(by first: Expression) -> [[[Expression]]] {
    let table = scan.table
    var all: [[[Expression]]] = []
    // Keys have NULL behind all values, and an order may want it before them.
    if !table.isNeverNull(first, where: conditions) {
      all.append([conditions + [.not(.isNull(first))], conditions + [.isNull(first)]])
    }
    if table.partitioning != nil,
      let pruned = PartitionPruning(of: table, planning)(.conjunction(conditions))?.conjuncts,
      let listed = pruned.first(where: { table.partitions(leftBy: $0) != nil })
    {
      let others = pruned.filter { !$0.isSame(as: listed) }
      all.append(table.eachPartition(leftBy: listed).map { others + [$0] })
    }
    for (place, condition) in conditions.enumerated() {
      guard case .inList(let operand, let values) = condition, values.count <= Self.partsMax, !condition.isVolatile,
        !values.contains(where: \.readsColumns), !operand.isSame(as: first),
        !operand.columnsUsed.contains(table.partitionPosition ?? -1)
      else { continue }
      let others = Array(conditions[..<place] + conditions[(place + 1)...])
      all.append(
        values.indices.map { number in
          // A value that the list has twice gives its rows once.
          let isNew = Expression.not(.isBool(.inList(values[number], Array(values[..<number])), expected: true))
          return others + [.inList(operand, [values[number]])] + (number == 0 ? [] : [isNew])
        })
    }
    return all
  }

  private func path(
    merging parts: [[Expression]], _ keys: ArraySlice<OrderKey>, _ ranges: PartitionOrder?, _ goal: Goal
  ) -> Path? {
    var own = goal.adding(keys.map(\.value).columnsUsed)
    own.order = Array(keys)
    let selectivity = Selectivity(columns: scan.facts.columns, values: planning.values)
    var paths: [Path] = []
    for part in parts {
      let count = min(rows, max(1, scan.facts.rowCount * selectivity.fraction(of: part)))
      guard planning.mayCompare(), let path = path(where: part, rows: count, own) else { return nil }
      paths.append(path)
    }
    let sortedCount = paths.map(\.sortedCount).min() ?? 0
    var computed: [Relation.Computed] = []
    let order = keys.prefix(sortedCount).map { key in
      if let plain = key.sortKey { return plain }
      let column = planning.newColumn(for: key.value)
      computed.append(.init(column: column, value: key.value))
      return SortKey(column: column.id, descending: key.descending, nullsFirst: key.nullsFirst)
    }
    for (place, path) in paths.enumerated() where !computed.isEmpty {
      paths[place].node = path.node.yielding(path.node.kept(own.columns) + computed)
    }
    let branches =
      ranges?.chaining(zip(parts, paths).map { ($0.last, $1.node) }, isDescending: keys[0].descending)
      ?? paths.map(\.node)
    if branches.count == 1 { return Path(node: branches[0], sortedCount: sortedCount) }
    return Path(node: .append(branches, columns: paths[0].node.columns, order: order), sortedCount: sortedCount)
  }
}

extension TableDescriptor {
  /// Whether the place of NULLs in the order of a value does not matter.
  func isNeverNull(_ value: Expression, where conditions: [Expression]) -> Bool {
    if conditions.contains(where: { $0.isSame(as: .not(.isNull(value))) }) { return true }
    guard case .column(let place, _) = value else { return false }
    return columns[place].isNotNull || conditions.contains { $0.rejectsNulls(of: [place]) }
  }
}
