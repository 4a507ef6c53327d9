import Expressions
import Plan
import Values

/// Joins that may run in several orders, as relations and the conditions between them.
///
/// Inner joins commute with each other. Any other join keeps its right side, and may come as soon as all that it reads is there.
struct JoinGraph {
  /// A set of units is one word.
  typealias Units = UInt64

  /// A relation, and how it joins those before it.
  struct Unit {
    var relation: Relation
    /// An inner join has its conditions in the graph's list.
    var join = Relation.Join(type: .inner)
    var needs: Units = 0
    /// Of a semi join by equalities: its distinct keys, which an inner join can take at any place. Its conditions are in the graph's list.
    var distinct: Relation?
    var rows = 1.0
    /// Before its own conditions, if it is a table.
    var storedRows = 1.0

    var mayBeFirst: Bool { join.type.isInner && join.parameters.isEmpty || distinct != nil }
  }

  struct Condition {
    var value: Expression
    var units: Units
    var columns: Set<Int>
    /// The same for equalities that follow from one another.
    var equalityClass: Int?
  }

  private(set) var units: [Unit] = []
  private(set) var conditions: [Condition] = []
  private var unitOfColumn: [Int: Int] = [:]
  private var pooled: [Expression] = []
  private let planning: Planning
  /// Whether the units keep the order in which they are listed.
  private(set) var isFixed = false

  /// Whether the rows have the order of the first unit's ORDER BY, which subqueries must not change.
  private(set) var isSorted = false

  /// Further joins form a unit.
  private static let unitsMax = 48

  /// - Parameter root: a join, or a filter over one.
  /// - Returns: nil for a filter that has to stay above its join.
  init?(_ root: Relation, _ planning: Planning) {
    self.planning = planning
    if case .filter(let own) = root.operation, own.contains(where: \.isVolatile) { return nil }
    var top = root
    var above: [Expression] = []
    while case .filter(let own) = top.operation {
      above = own + above
      top = top.input
    }
    guard case .join(let join) = top.operation else { return nil }
    if planning.context.optimizes, Self.isMovable(join, top) {
      add(top, room: Self.unitsMax)
    } else {
      isFixed = true
      units = [Unit(relation: top.inputs[0]), Unit(relation: top.inputs[1], join: join)]
    }
    pooled += above
    isSorted = top.isSorted
    finish()
  }

  private static func isMovable(_ join: Relation.Join, _ relation: Relation) -> Bool {
    if case .full = join.type { return false }
    return join.isMovable && !join.conditions.contains(where: \.isVolatile)
  }

  /// - Parameter room: for units.
  private mutating func add(_ relation: Relation, room: Int) {
    switch relation.operation {
    case .filter(let own) where !own.contains(where: \.isVolatile):
      guard case .join(let join) = relation.input.operation, Self.isMovable(join, relation.input), room > 1 else {
        break
      }
      add(relation.input, room: room)
      pooled += own
      return
    case .join(var join) where Self.isMovable(join, relation) && room > 1:
      let before = units.count
      add(relation.inputs[0], room: room - 1)
      if join.type.isInner { pooled += exchange(&join.conditions, with: []) }
      if join.type.isInner, join.parameters.isEmpty {
        return add(relation.inputs[1], room: room - (units.count - before))
      }
      return units.append(Unit(relation: relation.inputs[1], join: join))
    default: break
    }
    units.append(Unit(relation: relation))
  }

  private mutating func finish() {
    let estimator = RowEstimator(planning: planning)
    for (number, unit) in units.enumerated() {
      for id in unit.relation.ids { unitOfColumn[id] = number }
      if let value = unit.join.type.value { unitOfColumn[value.id] = number }
      units[number].rows = estimator.rows(of: unit.relation)
      units[number].storedRows = unit.relation.scannedTable?.facts.rowCount ?? units[number].rows
    }
    let order = ConditionOrder(planning)
    for number in units.indices {
      units[number].join.conditions = order.sorted(units[number].join.conditions)
      units[number].needs =
        mask(of: units[number].join.expressions.columnsUsed.union(units[number].join.awaited)) & ~(1 << number)
    }
    for value in order.sorted(pooled) { append(value) }
    // A full join makes rows of NULLs for each of its sides.
    if case .full = units[units.count - 1].join.type {
      for place in conditions.indices { conditions[place].units = 0b11 }
    }
    if isFixed { return }
    addEqualityClasses()
    for number in units.indices { addDistinctForm(of: number) }
  }

  private mutating func append(_ value: Expression, class equalityClass: Int? = nil) {
    let columns = value.columnsUsed
    conditions.append(Condition(value: value, units: mask(of: columns), columns: columns, equalityClass: equalityClass))
  }

  func mask(of columns: Set<Int>) -> Units { columns.reduce(0) { $0 | (unitOfColumn[$1].map { 1 << $0 } ?? 0) } }

  /// A column of a relation that has a value in all joined rows; the value itself where there is none.
  func equal(to value: Expression, in relation: Relation) -> Expression {
    guard case .column(let id, let type) = value, !relation.ids.contains(id), planning.column(value) != nil else {
      return value
    }
    for (a, b) in conditions.compactMap(\.value.equalColumns) where a == id || b == id {
      let other = Expression.column(a == id ? b : a, type)
      if other.reads(only: relation.ids), planning.column(other) != nil { return other }
    }
    return value
  }

  /// Of `a = b` and `b = c` follows `a = c`, which may be the better way.
  private mutating func addEqualityClasses() {
    var classes: [(members: [Int], conditions: [Int])] = []
    for (place, condition) in conditions.enumerated() {
      guard let (a, b) = condition.value.equalColumns, condition.units.nonzeroBitCount == 2 else { continue }
      let touched = classes.filter { $0.members.contains(a) || $0.members.contains(b) }
      classes.removeAll { $0.members.contains(a) || $0.members.contains(b) }
      classes.append((Set(touched.flatMap(\.members) + [a, b]).sorted(), touched.flatMap(\.conditions) + [place]))
    }
    for (number, own) in classes.enumerated()
    where (3...12).contains(own.members.count) && mask(of: Set(own.members)).nonzeroBitCount == own.members.count {
      let pattern = conditions[own.conditions[0]].value
      guard let (first, _) = pattern.equalColumns else { continue }
      for place in own.conditions { conditions[place].equalityClass = number }
      for a in own.members {
        for b in own.members where a < b && !own.conditions.contains(where: { conditions[$0].columns == [a, b] }) {
          append(pattern.mapColumns { $0 == first ? a : b }, class: number)
        }
      }
    }
  }

  private mutating func addDistinctForm(of number: Int) {
    let unit = units[number]
    guard case .semi = unit.join.type, unit.join.parameters.isEmpty else { return }
    let keys = unit.join.conditions.compactMap { JoinKey($0, isOfRight: unit.relation.ids.contains) }
    let columns = keys.compactMap { planning.column($0.right.withoutRelabelling) }
    guard !keys.isEmpty, columns.count == unit.join.conditions.count, Set(columns.map(\.id)).count == columns.count,
      zip(keys, unit.join.conditions).allSatisfy({ key, test in test.operands.contains(where: key.right.isSame) })
    else { return }
    units[number].distinct = planning.joinSides.distinct(columns, of: unit.relation)
    for condition in exchange(&units[number].join.conditions, with: []) { append(condition) }
  }

  // MARK: Steps

  /// How one more unit joins a set.
  struct Step {
    var unit: Int
    var relation: Relation
    /// With all conditions that decide about partners.
    var join: Relation.Join
    /// The conditions that are tested behind it.
    var filter: [Expression] = []
    /// The places in the graph's list of all that it tests.
    var tested: [Int] = []
    /// Whether it has anything to do with the set's rows, other than multiplying them.
    var isConnected = false
  }

  /// - Returns: nil where the unit has to come later.
  func step(adding number: Int, to set: Units) -> Step? {
    let unit = units[number]
    let own: Units = 1 << number
    var step = Step(unit: number, relation: unit.relation, join: unit.join)
    if unit.needs & ~set != 0 || set == 0 && !unit.mayBeFirst {
      guard let distinct = unit.distinct else { return nil }
      step.relation = distinct
      step.join.type = .inner
    }
    var classes: Set<Int> = []
    for (place, condition) in conditions.enumerated()
    where condition.units & ~(set | own) == 0 && (condition.units & own != 0 || set == 0) {
      if let equalityClass = condition.equalityClass, !classes.insert(equalityClass).inserted { continue }
      step.tested.append(place)
      let decides = set != 0 && (step.join.type.isInner || unit.distinct != nil)
      if decides { step.join.conditions.append(condition.value) } else { step.filter.append(condition.value) }
      step.isConnected = step.isConnected || condition.units & set != 0
    }
    step.isConnected = step.isConnected || !step.join.type.isInner || !step.join.parameters.isEmpty
    return step
  }

  // MARK: Rows

  /// Of all units joined.
  var rows: Double {
    var set: Units = 0
    return units.indices.reduce(1) { rows, number in
      defer { set |= 1 << number }
      return step(adding: number, to: set).map { self.rows(after: $0, of: rows).passing } ?? rows
    }
  }

  /// Of one left row.
  func partnerCount(of step: Step) -> Double {
    RowEstimator(planning: planning).rows(of: step.relation) * fraction(of: step.join.conditions, joining: step.unit)
  }

  /// The rows that a step's join yields for so many left rows, and those that pass its filter.
  func rows(after step: Step, of left: Double, partners known: Double? = nil) -> (joined: Double, passing: Double) {
    let right = RowEstimator(planning: planning).rows(of: step.relation)
    let partners = known ?? partnerCount(of: step)
    let joined =
      switch step.join.type {
      case .inner: left * partners
      case .left: left * max(1, partners)
      case .full: max(left * max(1, partners), right)
      case .semi: left * matchedShare(step, partners: partners)
      // Some rows always lack a partner, or the query would not ask.
      case .anti: left * max(0.02, 1 - matchedShare(step, partners: partners))
      case .single, .exists, .array, .quantified: left
      }
    let unit = units[step.unit]
    let (absent, others) = step.filter.divided { test in
      if case .isNull(let operand) = test {
        !step.join.type.isInner && operand.reads(only: unit.relation.ids)
      } else {
        false
      }
    }
    let share = (absent.isEmpty ? 1 : 0.1) * fraction(of: others, joining: step.unit)
    return (max(1, joined), max(1, joined * share))
  }

  /// The share of the left rows that have a partner.
  private func matchedShare(_ step: Step, partners: Double) -> Double {
    guard step.join.parameters.isEmpty else { return 0.5 }
    let unit = units[step.unit]
    let keys = step.join.conditions.compactMap { JoinKey($0, isOfRight: unit.relation.ids.contains) }
    let shares = keys.map { key in
      let even = min(distinctCount(of: key.right), unit.rows) / distinctCount(of: key.left)
      return max(even, sharedValues(of: key)?.matched(among: unit.rows) ?? 0)
    }
    return min(keys.count == step.join.conditions.count ? 1 : 0.5, partners, shares.min() ?? 1)
  }

  /// Of the pairs.
  func fraction(of conditions: [Expression], joining number: Int) -> Double {
    if conditions.isEmpty { return 1 }
    let own = units[number]
    var others: [Expression] = []
    var equal = 1.0
    var partners: [Units] = []
    var hasFixedKey = false
    var keys: [JoinKey] = []
    for condition in conditions {
      guard let key = JoinKey(condition, isOfRight: { unitOfColumn[$0] == number }) else {
        others.append(condition)
        continue
      }
      // Both sides have this value in all their rows.
      if key.right.columnsUsed.allSatisfy({ own.relation.fixedColumns[$0] != nil }) {
        hasFixedKey = true
      } else {
        keys.append(key)
      }
    }
    var least = 1.0
    for key in keys {
      let even =
        1
        / max(
          distinctCount(of: key.left, isFiltered: hasFixedKey), distinctCount(of: key.right, isFiltered: hasFixedKey))
      let part = sharedValues(of: key)?.pairs(otherwise: even) ?? even
      equal *= part
      least = min(least, part)
      partners.append(mask(of: key.left.columnsUsed))
    }
    // The columns of a key depend on one another: the whole key finds one row.
    if partners.count > 1 {
      // Of equal columns, the step may test any. One relation has the whole key if it is tied to each of them.
      let owners = units.indices.filter { other in
        other != number && self.conditions.count { $0.units == 1 << other | 1 << number } >= partners.count
      }
      let stored =
        Set(partners).count == 1
        ? units[partners[0].trailingZeroBitCount].storedRows
        : owners.map { units[$0].storedRows }.max() ?? own.storedRows
      // The smaller of two tables has all keys. A list or a subquery has only some.
      let areTables = (partners.map(\.trailingZeroBitCount) + [number]).allSatisfy {
        units.indices.contains($0) && units[$0].relation.scannedTable != nil
      }
      let keyCount = areTables ? min(own.storedRows, stored) : max(own.storedRows, stored)
      equal = min(least, max(equal, 1 / max(1, keyCount)))
    }
    // Two bounds from one row are a range.
    let bounds = others.filter { Comparison.isBound($0) && !$0.reads(only: own.relation.ids) }
    let range = bounds.count > 1 ? Selectivity.equality / planning.selectivity.fraction(of: bounds) : 1
    return equal * min(1, range * planning.selectivity.fraction(of: others))
  }

  /// Nil unless both sides are columns of tables whose conditions leave these columns alone.
  private func sharedValues(of key: JoinKey) -> SharedValues? {
    var columns: [(id: Int, distinctCount: Double?)] = []
    for side in [key.left, key.right] {
      guard let id = side.plainColumn, let unit = unitOfColumn[id].map({ units[$0] }),
        let scan = unit.relation.scannedTable, !scan.conditions.contains(where: { $0.columnsUsed.contains(id) })
      else { return nil }
      columns.append((id, unit.distinct == nil ? nil : distinctCount(of: side, isFiltered: true)))
    }
    return planning.sharedValues(of: columns[0].id, columns[1].id)?
      .limited(leftCount: columns[0].distinctCount, rightCount: columns[1].distinctCount)
  }

  /// - Parameter isFiltered: whether to count only among the rows that pass the conditions of the value's unit.
  func distinctCount(of value: Expression, isFiltered: Bool = false) -> Double {
    let known = planning.selectivity.distinctCount(of: value) ?? RowEstimator.unknownDistinct
    guard let unit = value.columnsUsed.min().flatMap({ unitOfColumn[$0] }).map({ units[$0] }) else { return known }
    // Each run of a subquery has other values.
    if !unit.join.parameters.isEmpty { return known }
    return max(1, min(known, isFiltered ? unit.rows : unit.storedRows))
  }

  /// The different values that a loop's parameter takes.
  func runCount(of value: Expression) -> Double {
    guard let column = value.plainColumn, let unit = unitOfColumn[column] else { return distinctCount(of: value) }
    if units[unit].relation.hasOneValue(in: column) { return 1 }
    // ANALYZE counts no distinct documents or arrays, and most of them differ.
    let kind = value.type.kind
    let isCounted = kind != .jsonb && kind != .tsvector && kind.element == nil
    return isCounted ? distinctCount(of: value) : max(1, units[unit].storedRows)
  }
}

extension Relation {
  /// The scan whose rows it is, below barriers and computed columns.
  var scannedTable: Scan? {
    switch operation {
    case .scan(let scan): scan
    case .barrier, .compute, .filter: input.scannedTable
    default: nil
    }
  }
}

extension Comparison {
  fileprivate static func isBound(_ condition: Expression) -> Bool {
    guard case .call(let function, _, _) = condition, let comparison = Comparison(function) else { return false }
    return comparison != .equal && comparison != .notEqual
  }
}
