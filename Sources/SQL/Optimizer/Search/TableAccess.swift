import Expressions
import Keys
import Plan
import Schema
import Values

/// Chooses how one read gets the rows of a table. The primary key, each index, the branches of an OR and the inverted indexes offer
/// ways, and the cost decides. Its expressions name columns by their positions.
///
/// Statistics may be old, so a read of all rows always counts as one of some more. Without statistics it counts tenfold: the worst
/// case of an index is the cheaper one.
struct TableAccess {
  struct Way {
    var access: TableScan.Access
    var filter: Expression?
    var direction: ScanDirection?
    var sortedCount = 0
    var rowsLookedAt: Double
    var estimate: Estimate
    /// Whether its keys leave out no row, but those of other partitions.
    var isWhole: Bool
    /// Of an index: whether the statistics cannot tell how many entries its keys select.
    var isGuess = false
    /// As `TableScan.fallback`.
    var fallback: (entriesMax: Int, keys: KeyPlan)?
  }

  private let table: TableDescriptor
  private let facts: TableFacts
  private let isLocked: Bool
  private let planning: Planning
  private let selectivity: Selectivity
  /// As they were given, and with all that follows from them for the keys.
  private let written: [Expression]
  private let conditions: [Expression]
  /// The rows that pass.
  private let rows: Double

  /// So many rows may come before a table is analyzed again.
  private static let unseenRows = 250.0
  /// A scan reads so many rows in the time that one entry takes with its row. The keys of all entries lie in memory.
  private static let rowsPerHedgedEntry = 20.0
  private static let hedgedEntriesMax = 100_000.0
  /// Each branch of an OR by an index is a request of its own.
  private static let branchesMax = 200
  /// The longest OR whose branches become keys.
  private static let branchesOfKeysMax = 10_000

  init(_ scan: Relation.Scan, where given: [Expression], rows: Double, _ planning: Planning) {
    table = scan.table
    facts = scan.facts
    isLocked = scan.isLocked
    self.planning = planning
    self.rows = rows
    selectivity = Selectivity(columns: scan.facts.columns, values: planning.values)
    written = given
    let known = Expression.conjunction(given.flatMap(\.conditionsOnKey) + given)
    conditions = PartitionPruning(of: scan.table, planning)(known)?.conjuncts ?? []
  }

  private var catalog: CatalogSnapshot { planning.catalog }

  private func planner(of relation: TableDescriptor) -> KeyPlanner {
    KeyPlanner(table: relation) { [planning] in planning.values.value(of: $0) }
  }

  /// - Returns: nil where no way has the first key of the goal's order.
  func best(for goal: Goal) -> Way? {
    let single = best(where: conditions, for: goal)
    guard goal.order.isEmpty, planning.context.optimizes, let cost = single?.estimate.total, cost > 2 * Cost.read else {
      return single
    }
    let unions = [conditions, byPartition].flatMap { all in all.indices.compactMap { union(at: $0, of: all, goal) } }
    let ranges = conditions.flatMap { condition in table.indexes.compactMap { self.ranges(of: condition, in: $0, goal) }
    }
    return cheapest([single].compactMap { $0 } + ranges + unions, goal)
  }

  /// The way to the rows whose keys a search for neighbours proposes.
  func proposed(for goal: Goal) -> Way? {
    guard goal.order.isEmpty else { return nil }
    let estimate = Estimate(rows: rows, startup: Cost.read, total: Cost.read + rows * Cost.fetch)
    return Way(
      access: .table(table, .whole), filter: .conjunction(written), rowsLookedAt: rows, estimate: estimate,
      isWhole: false)
  }

  private func cheapest(_ ways: [Way], _ goal: Goal) -> Way? {
    func cost(_ way: Way) -> Double {
      guard way.sortedCount < goal.order.count else { return way.estimate.cost(of: goal.share) }
      // A sort above has to see all rows that tie.
      let groups = goal.order.prefix(way.sortedCount).reduce(1) {
        $0 * (selectivity.distinctCount(of: $1.value) ?? RowEstimator.unknownDistinct)
      }
      return way.estimate.cost(of: goal.share + 1 / groups) + Cost.passed
    }
    return ways.filter { goal.order.isEmpty || $0.sortedCount > 0 }.min { cost($0) < cost($1) }
  }

  private func best(where conditions: [Expression], for goal: Goal) -> Way? {
    let primary = byPrimaryKey(conditions, goal)
    if case .table(_, let keys) = primary.access, keys.isPoints, keys.candidates.allSatisfy(\.isOneValue),
      planning.penalty(.indexScan) == 0, table.indexes.isEmpty || !planning.isDistant(table)
    {
      return primary
    }
    var ways = [primary]
    let named = (conditions + goal.order.map(\.value)).columnsUsed
    for index in table.indexes where planning.context.optimizes && catalog.canRead(index) {
      if !index.isInverted, index.predicate == nil, planning.penalty(.sequentialScan) == 0,
        let first = index.keys.dropFirst(index.leadingKeyCount).first?.column, !named.contains(first)
      {
        continue
      }
      guard let relation = catalog.tables[index.relation], table.index(index, hasRowsOf: conditions) else { continue }
      let way = index.isInverted ? byTerms(index, relation, conditions, goal) : by(index, relation, conditions, goal)
      if let way { ways.append(way) }
    }
    return cheapest(ways, goal).map { hedged($0, among: ways, goal) }
  }

  /// An index is ruinous for many rows, and a scan for few. Where their number is a guess, the read begins with the index, and turns to the
  /// table if the entries are many.
  private func hedged(_ best: Way, among ways: [Way], _ goal: Goal) -> Way {
    let entriesMax = min(Self.hedgedEntriesMax, ways[0].rowsLookedAt / Self.rowsPerHedgedEntry)
    guard facts.isAnalyzed, entriesMax >= 100, goal.order.isEmpty, goal.share >= 1, !goal.isRepeated, !isLocked,
      planning.context.settings.disabledMethods.isEmpty, case .table(_, let keys) = ways[0].access
    else { return best }
    let candidate: Way? =
      if case .table = best.access { cheapest(ways.filter(\.isGuess), goal) } else {
        best.rowsLookedAt < entriesMax ? best : nil
      }
    guard var way = candidate, way.isGuess else { return best }
    way.estimate = best.estimate
    // Entries alone cost little more than a scan.
    if case .index = way.access { way.fallback = (Int(entriesMax), keys) }
    return way
  }

  // MARK: One key

  private func byPrimaryKey(_ conditions: [Expression], _ goal: Goal) -> Way {
    let (keys, filter, used) = planner(of: table).plan(conjuncts: conditions)
    let isWhole = keys.isWhole(of: table)
    let lookedAt = count(of: used.sorted().map { conditions[$0] }, by: keys, isUnique: true)
    let order = order(of: table, keys, nil, conditions, goal)
    var perRow = Cost.scanned
    var perOutput = Cost.row
    var setUp = 0.0
    // A long scan goes over columns, which the node may keep.
    if lookedAt > 5_000, order.count == 0, !goal.isRepeated, planning.context.optimizes, !isLocked,
      let known = catalog.statistics(of: table)?.local
    {
      perRow = known.isInColumnCache.load(ordering: .relaxed) ? Cost.cached : Cost.cacheable
      perOutput = Cost.rowInColumns
      // The tablets begin side by side.
      setUp = Cost.columnScan * max(1, Double(catalog.parts(of: table).count) * lookedAt / facts.rowCount).squareRoot()
    }
    let unseen = !isWhole ? 0 : facts.isAnalyzed ? Self.unseenRows : 9 * lookedAt
    let work =
      (lookedAt + unseen) * (perRow * order.factor + Cost.of(filter?.conjuncts ?? [])) + min(rows, lookedAt) * perOutput
    var estimate = estimate(by: keys, work: setUp + work, goal)
    // A loop whose condition finds nothing reads all rows each time.
    if goal.isRepeated, isWhole, filter != nil, order.count == 0 { estimate.startup = estimate.total }
    let penalty = planning.penalty(isWhole && order.count == 0 ? .sequentialScan : .indexScan)
    return Way(
      access: .table(table, keys), filter: filter, direction: order.direction, sortedCount: order.count,
      rowsLookedAt: lookedAt, estimate: estimate.delayed(by: penalty + distance(of: [table], goal)), isWhole: isWhole)
  }

  private func by(_ index: IndexDescriptor, _ relation: TableDescriptor, _ conditions: [Expression], _ goal: Goal)
    -> Way?
  {
    let translation = IndexTranslation(index, of: table)
    let pairs = (conditions + conditions.compactMap(\.impliedForAllLetters)).compactMap { condition in
      translation(condition).map { (onTable: condition, onEntry: $0) }
    }
    var (keys, filter, used) = planner(of: relation).plan(conjuncts: pairs.map(\.onEntry))
    // Entries of a deferrable constraint may have another tie until their transaction commits.
    if index.isUnique, index.deferral == .never, keys.candidates.count == index.keys.count, !keys.isPoints,
      !keys.hasNull
    {
      keys.addEmptyTie()
    }
    let order = order(of: relation, keys, translation, conditions, goal)
    let predicate = table.predicateParts(of: index)
    let isWhole = keys.isWhole(of: table) && predicate.isEmpty
    if isWhole, order.count == 0, planning.penalty(.sequentialScan) == 0 { return nil }
    let chosen = used.sorted().map { pairs[$0].onTable }
    let lookedAt = count(of: chosen + predicate.filter { !chosen.imply($0) }, by: keys, isUnique: index.isUnique)
    let waiting = conditionsWaitingForRow(among: conditions, index, translation)
    if !waiting.isEmpty {
      filter = .conjunction(filter?.conjuncts.filter { !waiting.contains(where: $0.isSame) } ?? [])
    }
    let tested = pairs.indices.filter { place in
      !used.contains(place) && !table.index(index, guarantees: pairs[place].onTable)
        && !waiting.contains(where: pairs[place].onEntry.isSame)
    }
    let fetched = max(min(rows, lookedAt), lookedAt * selectivity.fraction(of: tested.map { pairs[$0].onTable }))
    let isWholeCondition =
      waiting.isEmpty && conditions.allSatisfy { translation($0) != nil || table.index(index, guarantees: $0) }
    let path = IndexPath(
      table: table, index: index, relation: relation, keys: keys, entryFilter: filter,
      isWholeCondition: isWholeCondition)
    let covers =
      isWholeCondition && !isLocked && planning.penalty(.indexOnlyScan) == 0
      && translation(all: goal.columns.map { .column($0, table.columns[$0].type) }) != nil
    let perFetch = covers ? 0 : Cost.fetch + Cost.of(written)
    let passedOver = chosen.map(selectivity.keysPerMatch).max() ?? 1
    let work = lookedAt * passedOver * Cost.scanned * order.factor + fetched * perFetch + min(rows, lookedAt) * Cost.row
    // The primary key wins a tie, and a unique index one with another index.
    let before =
      (covers ? 0 : Cost.repeatedRead) + (index.isUnique ? 0.01 : 0.02)
      + distance(of: covers ? [relation] : [relation, table], goal) + planning.penalty(.indexScan)
    return Way(
      access: covers ? .indexOnly(path) : .index(path), filter: covers ? filter : .conjunction(written),
      direction: order.direction, sortedCount: order.count, rowsLookedAt: lookedAt,
      estimate: estimate(by: keys, work: work, goal).delayed(by: before), isWhole: isWhole,
      isGuess: !keys.isPoints && !chosen.allSatisfy(selectivity.knows))
  }

  /// The conditions, over an entry, that the index has the columns for and still must not test: they may fail, and an earlier condition
  /// that the index does not test may reject the rows for which they would.
  /// - Parameter offered: all conditions, or those of one branch of an OR.
  private func conditionsWaitingForRow(
    among offered: [Expression], _ index: IndexDescriptor, _ translation: IndexTranslation
  ) -> [Expression] {
    let failing = offered.filter { $0.mayFail && translation($0)?.mayFailBesidePatterns == true }
    if failing.isEmpty { return [] }
    let tested = written.prefix { condition in
      table.index(index, guarantees: condition)
        || translation(condition) != nil && offered.contains(where: condition.isSame)
    }
    if tested.count == written.count { return [] }
    return failing.filter { !tested.contains(where: $0.isSame) }.compactMap { translation($0) }
  }

  /// Of ways that are about equal, the one within the gateway's region wins.
  private func distance(of relations: [TableDescriptor], _ goal: Goal) -> Double {
    relations.contains(where: planning.isDistant) ? (goal.isRepeated ? Cost.repeatedRead : Cost.read) : 0
  }

  /// The rows or entries that some keys select.
  /// - Parameter conditions: those that the keys stand for.
  private func count(of conditions: [Expression], by keys: KeyPlan, isUnique: Bool) -> Double {
    let count = facts.rowCount * selectivity.fraction(of: conditions)
    return keys.isPoints && isUnique ? min(count, seekCount(of: keys)) : count
  }

  private func seekCount(of keys: KeyPlan) -> Double {
    // The columns of one `ctid` belong together.
    let ofAddresses = keys.candidates.compactMap(\.addresses).prefix(1).map(KeyPlan.Candidates.elements)
    return (keys.candidates.filter { $0.addresses == nil } + ofAddresses).reduce(1) { count, candidate in
      switch candidate {
      case .values(let values): return count * Double(values.count)
      case .elements(let array):
        guard case .array(let list)? = planning.values.value(of: array) else { return count * 10 }
        return count * Double(max(1, list.elements.count))
      case .span: return count * 20
      case .null: return count
      }
    }
  }

  private func estimate(by keys: KeyPlan, work: Double, _ goal: Goal) -> Estimate {
    estimate(seeks: seekCount(of: keys), each: keys.isPoints ? Cost.point : Cost.seek, work: work, goal)
  }

  private func estimate(seeks: Double, each: Double = Cost.seek, work: Double, _ goal: Goal) -> Estimate {
    let startup = (goal.isRepeated ? Cost.repeatedRead : Cost.read) + each
    return Estimate(rows: rows, startup: startup, total: startup + (seeks - 1) * each + work)
  }

  /// How many of the first keys of the goal's order a relation's keys have: the key columns behind those with one value, all in their
  /// directions or all against them, with NULLs where keys put them (last ascending, first descending).
  /// - Returns: with these, by how much a step in that direction costs more than one forward.
  private func order(
    of relation: TableDescriptor, _ keys: KeyPlan, _ translation: IndexTranslation?, _ conditions: [Expression],
    _ goal: Goal
  ) -> (count: Int, direction: ScanDirection?, factor: Double) {
    var next = keys.candidates.prefix(while: \.isOneValue).count
    // Hashed columns order rows by hash, unless each has one value.
    guard !goal.order.isEmpty, next >= relation.primaryKey.hashColumnCount else { return (0, nil, 1) }
    let keyColumns = relation.primaryKey.columns
    let fixed = keyColumns.prefix(next).map(\.column)
    let repeated = repeatedKeys(in: relation)
    var direction: ScanDirection?
    var count = 0
    for key in goal.order {
      while next < keyColumns.count, repeated.contains(keyColumns[next].column) { next += 1 }
      // No two rows have one key.
      if next == keyColumns.count {
        count = goal.order.count
        break
      }
      let value = key.value.withoutRelabelling
      guard case .column(let column, _)? = translation.map({ $0(value) }) ?? value else { break }
      if !fixed.contains(column) {
        let needed: ScanDirection = keyColumns[next].descending == key.descending ? .forward : .backward
        guard keyColumns[next].column == column, direction ?? needed == needed,
          key.nullsFirst == key.descending || table.isNeverNull(value, where: conditions)
        else { break }
        direction = needed
        next += 1
      }
      count += 1
    }
    return (count, count == 0 ? nil : direction ?? .forward, direction == .backward ? 3 : 1)
  }

  /// The columns of the primary key that the entries of an index have a second time. They add nothing to the order.
  private func repeatedKeys(in relation: TableDescriptor) -> [Int] {
    guard let index = table.index(relation: relation.id) else { return [] }
    let indexed: [Int] = index.keys.compactMap(\.column)
    return zip(index.layout(of: table).primaryKeyPositions, table.keyPositions).filter { indexed.contains($1) }.map(\.0)
  }

  // MARK: Several keys

  private func byTerms(_ index: IndexDescriptor, _ relation: TableDescriptor, _ conditions: [Expression], _ goal: Goal)
    -> Way?
  {
    let served = conditions.filter(TermSearch(in: index).serves)
    guard !served.isEmpty, goal.order.isEmpty else { return nil }
    var keys = KeyPlan.whole
    if index.leadingKeyCount > 0 {
      guard case .values(let partitions)? = planner(of: table).plan(conjuncts: conditions).keys.candidates.first
      else {
        return nil
      }
      keys.candidates = [.values(partitions)]
    }
    var path = IndexPath(table: table, index: index, relation: relation, keys: keys, isWholeCondition: false)
    path.termCondition = .conjunction(served)
    // Without a sample, a term is taken to be rare.
    let isSampled =
      served.columnsUsed.allSatisfy { facts.columns[$0].statistics != nil }
      || served.contains { selectivity.fraction(ofSearch: $0) != nil }
    let found = facts.rowCount * min(isSampled ? 1 : Selectivity.equality, selectivity.fraction(of: served))
    var way = gathering(path, entries: found, seeks: 2 * Double(served.count), goal)
    // A scan would have to compute an indexed expression for each row.
    way.isGuess = !isSampled && index.keys.allSatisfy { $0.column != nil }
    return way
  }

  /// A way that has the keys of all its rows before it reads one.
  private func gathering(_ path: IndexPath, entries: Double, seeks: Double, _ goal: Goal) -> Way {
    let read = goal.isRepeated ? Cost.repeatedRead : Cost.read
    let startup = 2 * read + seeks * Cost.seek + entries * Cost.scanned + planning.penalty(.bitmapScan)
    let total = startup + entries * (Cost.fetch + Cost.of(written)) + rows * Cost.row
    return Way(
      access: .index(path), filter: .conjunction(written), rowsLookedAt: entries,
      estimate: Estimate(rows: rows, startup: startup, total: total), isWhole: false)
  }

  /// The same conditions with a branch for each partition, so that each can go by an index of its own. None where no partition has one.
  private var byPartition: [Expression] {
    guard table.indexes.contains(where: { table.scope(of: $0) != nil }),
      let place = conditions.firstIndex(where: { table.partitions(leftBy: $0) != nil }),
      case let branches = table.eachPartition(leftBy: conditions[place]), branches.count > 1
    else { return [] }
    return Array(conditions[..<place] + conditions[(place + 1)...]) + [.or(branches)]
  }

  /// The rows of each branch of an OR by a way of its own; nil for any other condition, and where a branch has none.
  private func union(at place: Int, of conditions: [Expression], _ goal: Goal) -> Way? {
    guard case .or = conditions[place], !conditions[place].isVolatile else { return nil }
    let branches = conditions[place].disjuncts
    let common = conditions.filter { if case .or = $0 { false } else { true } }
    if branches.count > Self.branchesMax {
      let others = Array(conditions[..<place] + conditions[(place + 1)...])
      return keys(ofMany: branches, beside: common).map { byKeys($0, lookedAt: rows, filter: others, goal) }
    }
    var ways: [Way] = []
    let request = Goal(columns: Set(table.columns.indices), isRepeated: true)
    for branch in branches {
      guard let way = best(where: branch.conjuncts + common, for: request), !way.isWhole else { return nil }
      ways.append(way)
    }
    let entries = ways.reduce(0) { $0 + $1.rowsLookedAt }
    let keys = ways.compactMap { if case .keys(let keys) = $0.access.rows { keys } else { nil } }
    let paths = ways.compactMap { if case .index(let path) = $0.access.rows { path } else { nil } }
    guard var first = paths.first else { return byKeys(keys, lookedAt: entries, filter: conditions, goal) }
    first.others = paths.dropFirst().map { .index($0) } + keys.map { .keys($0) }
    first.isWholeCondition = false
    return gathering(first, entries: entries, seeks: 3 * Double(ways.count), goal)
  }

  /// The rows of an OR by one read of an index, with a range for each branch, as for `(a, b) IN (…)`. Nil for any other condition, and
  /// where the index does not serve each branch.
  private func ranges(of condition: Expression, in index: IndexDescriptor, _ goal: Goal) -> Way? {
    guard case .or = condition, !condition.isVolatile, case let branches = condition.disjuncts,
      branches.count <= Self.branchesOfKeysMax, !index.isInverted, catalog.canRead(index),
      let relation = catalog.tables[index.relation], table.index(index, hasRowsOf: conditions)
    else { return nil }
    let translation = IndexTranslation(index, of: table)
    let common = conditions.filter { if case .or = $0 { false } else { !$0.isLarger(than: 100) } }
    var keys = KeyPlan.whole
    var sampled: [Double] = []
    for branch in branches {
      let own = branch.conjuncts.filter { translation($0) != nil }
      let tested = own + common.filter { translation($0) != nil }
      let (found, _, used) = planner(of: relation).plan(conjuncts: tested.compactMap { translation($0) })
      guard used.contains(where: own.indices.contains), !found.isWhole(of: table) else { return nil }
      keys.alternatives.append(found)
      if sampled.count < Self.branchesMax { sampled.append(selectivity.fraction(of: used.sorted().map { tested[$0] })) }
    }
    let entries = facts.rowCount * min(1, sampled.reduce(0, +) * Double(branches.count) / Double(sampled.count))
    let waiting = conditionsWaitingForRow(among: conditions, index, translation)
    let filter = conditions.compactMap { translation($0) }.filter { !waiting.contains(where: $0.isSame) }
    let path = IndexPath(
      table: table, index: index, relation: relation, keys: keys, entryFilter: .conjunction(filter),
      isWholeCondition: false)
    let work = entries * (Cost.scanned + Cost.fetch + Cost.of(written)) + rows * Cost.row
    let before = Cost.repeatedRead + distance(of: [relation, table], goal) + planning.penalty(.indexScan)
    return Way(
      access: .index(path), filter: .conjunction(written), rowsLookedAt: entries,
      estimate: estimate(seeks: Double(branches.count), work: work, goal).delayed(by: before), isWhole: false)
  }

  private func byKeys(_ alternatives: [KeyPlan], lookedAt: Double, filter: [Expression], _ goal: Goal) -> Way {
    var keys = KeyPlan.whole
    keys.alternatives = alternatives
    let estimate = estimate(seeks: Double(alternatives.count), work: lookedAt * Cost.scanned + rows * Cost.row, goal)
    return Way(
      access: .table(table, keys), filter: .conjunction(filter), rowsLookedAt: lookedAt,
      estimate: estimate.delayed(by: planning.penalty(.indexScan)), isWhole: false)
  }

  /// The keys of a long OR; nil unless they are exactly its rows, as testing each row against all branches would take too long.
  private func keys(ofMany branches: [Expression], beside common: [Expression]) -> [KeyPlan]? {
    guard branches.count <= Self.branchesOfKeysMax else { return nil }
    let short = common.filter { !$0.isLarger(than: 100) }
    var all: [KeyPlan] = []
    for branch in branches {
      let (keys, rest, _) = planner(of: table).plan(conjuncts: branch.conjuncts + short)
      guard !keys.isWhole(of: table), (rest?.conjuncts ?? []).allSatisfy({ short.contains(where: $0.isSame) }) else {
        return nil
      }
      all.append(keys)
    }
    return all
  }
}

extension Expression {
  /// As `mayFail`, without the errors of a pattern that is the same for all rows.
  fileprivate var mayFailBesidePatterns: Bool {
    replacing { node in
      guard case .call(let id, let operands, _) = node, operands.count == 2, !operands[1].readsColumns,
        operands[0].type.representation == .text, FunctionCatalog.operatorName(of: id)?.contains("~") == true
      else { return nil }
      return .isNull(operands[0])
    }.mayFail
  }

  fileprivate var disjuncts: [Expression] {
    if case .or(let branches) = self { branches.flatMap(\.disjuncts) } else { [self] }
  }
}
