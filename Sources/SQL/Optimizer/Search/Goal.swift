import Expressions
import Plan

/// One key of an order.
struct OrderKey {
  var value: Expression
  var descending = false
  var nullsFirst = false

  init(_ value: Expression, descending: Bool = false, nullsFirst: Bool = false) {
    self.value = value
    self.descending = descending
    self.nullsFirst = nullsFirst
  }

  /// - Parameter relation: has the key's column.
  init(_ key: SortKey, in relation: Relation) {
    guard let column = relation.columns.first(where: { $0.id == key.column }) else {
      preconditionFailure("a relation lacks the column \(key.column) of its order")
    }
    self.init(column.value, descending: key.descending, nullsFirst: key.nullsFirst)
  }

  func putting(columns values: [Int: Expression]) -> OrderKey {
    OrderKey(value.putting(columns: values), descending: descending, nullsFirst: nullsFirst)
  }

  func isSame(as other: OrderKey) -> Bool {
    value.isSame(as: other.value) && descending == other.descending && nullsFirst == other.nullsFirst
  }

  /// Nil unless it is a column.
  var sortKey: SortKey? {
    guard case .column(let id, _) = value else { return nil }
    return SortKey(column: id, descending: descending, nullsFirst: nullsFirst)
  }
}

extension Relation {
  /// Of a sort: how many of the first keys of an order it gives its rows. 0 for any other relation.
  func sortedCount(of order: [OrderKey]) -> Int {
    guard case .sort(let keys) = operation else { return 0 }
    return zip(keys, order).prefix { OrderKey($0, in: self).isSame(as: $1) }.count
  }
}

/// What the reader of a relation wants of it.
struct Goal {
  /// A plan may yield more.
  var columns: Set<Int>
  /// A path has to have at least its first key, without sorting.
  var order: [OrderKey] = []
  /// The part of the rows that the reader takes.
  var share = 1.0
  /// Whether it runs for each row of a loop.
  var isRepeated = false
  /// Whether these runs are many, and no hash join can take their place.
  var isRepeatedOften = false

  /// For an input of which an operator reads these columns, too.
  func adding(_ more: Set<Int>) -> Goal {
    var goal = self
    goal.columns.formUnion(more)
    return goal
  }

  var unordered: Goal { Goal(columns: columns, share: share, isRepeated: isRepeated, isRepeatedOften: isRepeatedOften) }

  /// For an input that is read to its end.
  func all(_ columns: Set<Int>) -> Goal {
    Goal(columns: columns, isRepeated: isRepeated, isRepeatedOften: isRepeatedOften)
  }

  /// Keeps the first keys of its order, as far as they read only these columns.
  /// - Returns: nil where it has an order, and no key is left.
  func ordered(within ids: Set<Int>) -> Goal? {
    var goal = self
    goal.order = Array(order.prefix { $0.value.reads(only: ids) })
    return goal.order.isEmpty && !order.isEmpty ? nil : goal
  }
}

/// A way to the rows of a relation.
struct Path {
  var node: PlanNode
  /// How many of the first keys of the goal's order its rows have.
  var sortedCount = 0

  func cost(for goal: Goal) -> Double { node.estimate.cost(of: goal.share) }
}

extension [Path] {
  /// The first of those with the least cost.
  func cheapest(for goal: Goal) -> Path? { self.min { $0.cost(for: goal) < $1.cost(for: goal) } }
}

extension Estimate {
  /// After an operator that yields rows as it gets them.
  func streamed(adding cost: Double, rows: Double? = nil) -> Estimate {
    Estimate(rows: rows ?? self.rows, startup: startup, total: total + cost)
  }

  /// After an operator that reads all of them first.
  func gathered(adding cost: Double, rows: Double? = nil) -> Estimate {
    let count = rows ?? self.rows
    return Estimate(rows: count, startup: total + cost, total: total + cost + count * Cost.passed)
  }

  func delayed(by cost: Double) -> Estimate { Estimate(rows: rows, startup: startup + cost, total: total + cost) }
}

extension PlanNode {
  /// These columns of its rows that pass a filter. Where it can, the operator that has the rows computes them, too.
  func yielding(_ output: [Relation.Computed], where filter: Expression? = nil, rows: Double? = nil, fuses: Bool = true)
    -> PlanNode
  {
    let values = output.map(\.value)
    let own = output.map(\.column)
    if filter == nil, own.map(\.id) == columns.map(\.id), zip(values, own).allSatisfy({ $0.isSame(as: $1.value) }) {
      return self
    }
    let perRow =
      Cost.of(values.filter { !$0.operands.isEmpty } + (filter?.conjuncts ?? [])) + (filter == nil ? 0 : Cost.passed)
    let estimate = estimate.streamed(adding: estimate.rows * perRow, rows: rows)
    switch operation {
    case .scan(var scan) where filter == nil && fuses && !values.contains(where: \.mayNeedCatalog):
      guard !values.needRecording(forRows: self.estimate.rows), case .rows(let projection) = scan.output,
        let below = plainColumns(projection)
      else { break }
      scan.output = .rows(values.map { $0.putting(columns: below) })
      return PlanNode(.scan(scan), columns: own, estimate)
    case .project(let tested, let projection) where filter == nil || tested == nil:
      guard let below = plainColumns(projection) else { break }
      let test = tested ?? filter?.putting(columns: below)
      return PlanNode(.project(filter: test, values.map { $0.putting(columns: below) }), inputs, columns: own, estimate)
    default: break
    }
    return PlanNode(.project(filter: filter, values), [self], columns: own, estimate)
  }

  /// Its output by the ids of its columns; nil where it computes any.
  func plainColumns(_ projection: [Expression]) -> [Int: Expression]? {
    guard projection.allSatisfy({ $0.operands.isEmpty && !$0.isVolatile }) else { return nil }
    return Dictionary(zip(columns.map(\.id), projection)) { first, _ in first }
  }

  /// Those of its columns that are in a set, as they are.
  func kept(_ ids: Set<Int>) -> [Relation.Computed] {
    columns.filter { ids.contains($0.id) }.map { .init(column: $0, value: $0.value) }
  }
}
