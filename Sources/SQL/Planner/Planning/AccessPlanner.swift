import Expressions
import Plan
import Schema
import Values

/// Chooses the way to a table's rows by rules: a key given whole first, then the most leading columns with equalities, then a
/// bounded next column, then the order that is asked for, then no second look-up, then uniqueness. What a rule does not
/// decide, the primary key wins before indexes, and an older index before a newer. By the table's statistics, an index is left
/// out that leads to so many rows that it is cheaper to look at all.
struct AccessPlanner {
  let table: TableDescriptor
  let catalog: CatalogSnapshot
  /// Typical values of the parameters, for estimates; none where they are not known.
  var parameters: [Datum] = []

  enum Access {
    /// By the primary key, or all rows: the keys, and what is left to be tested.
    case table(KeyPlan, filter: Expression?)
    /// By an index whose entries lead to rows, of which the whole condition is tested.
    case index(IndexPath)
  }

  /// What makes one way better than another, the most important first.
  private struct Merit: Comparable {
    var isOneRow = false
    var equalityCount = 0
    var isBounded = false
    var isSorted = false
    /// `IS NULL` often holds for most rows, so it counts for less than an equality.
    var testsNull = false
    /// Only its predicate leaves rows out.
    var isPartial = false
    var needsNoLookup = false
    var isUnique = false

    private var order: [Int] {
      [
        isOneRow ? 1 : 0, equalityCount, isBounded ? 1 : 0, isSorted ? 1 : 0, testsNull ? 1 : 0, isPartial ? 1 : 0,
        needsNoLookup ? 1 : 0,
        isUnique ? 1 : 0,
      ]
    }
    static func < (a: Self, b: Self) -> Bool { a.order.lexicographicallyPrecedes(b.order) }
    /// Whether it leads to fewer rows than all, or to the first of them.
    var isWorthALookup: Bool { isOneRow || equalityCount > 0 || isBounded || isSorted || testsNull || isPartial }

    /// Whether its keys leave fewer rows than those of another way.
    func isNarrower(than other: Merit) -> Bool {
      func narrowness(_ merit: Merit) -> Merit {
        Merit(
          isOneRow: merit.isOneRow, equalityCount: merit.equalityCount, isBounded: merit.isBounded,
          testsNull: merit.testsNull)
      }
      return !other.isOneRow && narrowness(other) < narrowness(self)
    }
  }

  /// - Parameter isSorted: whether reading a relation in key order by these keys gives the order and the few first rows
  ///   that are asked for; the translation is that of expressions to the relation.
  /// - Parameter covers: whether an index has all that is read.
  func access(
    for given: Expression?,
    isSorted: (TableDescriptor, KeyPlan, IndexTranslation?) -> Bool = { _, _, _ in false },
    covers: (IndexDescriptor) -> Bool = { _ in false }
  ) -> Access {
    let byAddress = given?.conjuncts.flatMap(\.conditionsOnKey) ?? []
    let given = byAddress.isEmpty ? given : Expression.conjunction(byAddress + (given?.conjuncts ?? []))
    let condition = PartitionPruning(table: table, catalog: catalog)(given)
    let (single, merit) = best(for: condition, isSorted: isSorted, covers: covers)
    return union(for: condition, narrowerThan: merit) ?? union(for: byPartition(condition), narrowerThan: merit)
      ?? single
  }

  /// The rows of each branch of an OR by a way of its own; nil unless every branch has a narrower way than the whole condition.
  private func union(for condition: Expression?, narrowerThan whole: Merit) -> Access? {
    guard !whole.isOneRow, let conjuncts = condition?.conjuncts else { return nil }
    let common = conjuncts.filter { if case .or = $0 { false } else { true } }
    for case (let place, .or(let branches)) in conjuncts.enumerated() {
      var (keys, paths): ([KeyPlan], [IndexPath]) = ([], [])
      let all = branches.flatMap(\.disjuncts)
      guard all.count <= Self.branchesMax else {
        if let keys = self.keys(ofMany: all, beside: common, narrowerThan: whole) {
          return .table(keys, filter: Expression.conjunction(Array(conjuncts[..<place] + conjuncts[(place + 1)...])))
        }
        continue
      }
      for branch in all {
        let own = Expression.conjunction(branch.conjuncts + common)
        let (access, merit) = best(for: own, isSorted: { _, _, _ in false }, covers: { _ in false })
        guard merit.isNarrower(than: whole), !branch.isVolatile else { break }
        switch access {
        case .table(let own, _): keys.append(own)
        case .index(let path): paths.append(path)
        }
      }
      guard keys.count + paths.count == all.count else { continue }
      guard var first = paths.first else {
        var union = KeyPlan.whole
        union.alternatives = keys
        return .table(union, filter: condition)
      }
      if isCheaperToScan([.or(branches)] + common) { continue }
      first.others = paths.dropFirst().map { .index($0) } + keys.map { .keys($0) }
      first.isWholeCondition = false
      return .index(first)
    }
    return nil
  }

  /// The keys of a long OR; nil unless they are exactly its rows, as testing each row against all branches would take too long.
  private func keys(ofMany branches: [Expression], beside common: [Expression], narrowerThan whole: Merit) -> KeyPlan? {
    guard branches.count <= RowChoice.branchesOfKeysMax else { return nil }
    let short = common.filter { !$0.isLarger(than: 100) }
    var union = KeyPlan.whole
    for branch in branches {
      let (keys, rest) = KeyPlanner(table: table).plan(Expression.conjunction(branch.conjuncts + short))
      let merit = merit(
        of: keys, isOneRow: keys.isPoints && !keys.hasSpan, isSorted: false, needsNoLookup: true, isUnique: false)
      guard merit.isNarrower(than: whole), (rest?.conjuncts ?? []).allSatisfy({ short.contains(where: $0.isSame) })
      else { return nil }
      union.alternatives.append(keys)
    }
    return union
  }

  /// Each branch by an index is a request of its own.
  private static let branchesMax = 200

  private func best(
    for condition: Expression?, isSorted: (TableDescriptor, KeyPlan, IndexTranslation?) -> Bool,
    covers: (IndexDescriptor) -> Bool
  ) -> (Access, Merit) {
    let own = KeyPlanner(table: table).plan(condition)
    var best = Access.table(own.keys, filter: own.filter)
    var bestMerit = merit(
      of: own.keys, isOneRow: own.keys.isPoints && !own.keys.hasSpan, isSorted: isSorted(table, own.keys, nil),
      needsNoLookup: true,
      isUnique: false)
    if bestMerit.isOneRow { return (best, bestMerit) }
    for index in table.indexes where catalog.canRead(index) && !index.isInverted {
      guard let relation = catalog.tables[index.relation], impliesPredicate(of: index, condition) else { continue }
      let translation = IndexTranslation(index, of: table)
      let path = self.path(index, relation, condition, translation)
      let isOneRow = index.isUnique && path.keys.isPoints && !path.keys.hasSpan
      var merit = merit(
        of: path.keys, isOneRow: isOneRow, isSorted: isSorted(relation, path.keys, translation),
        needsNoLookup: covers(index), isUnique: index.isUnique)
      // The first entries of a partial index pass its equalities as if they were keys.
      if merit.isSorted { merit.equalityCount += equalityCount(inPredicateOf: index) }
      merit.isPartial = !merit.isWorthALookup && own.keys.isWhole(of: table) && !table.predicateParts(of: index).isEmpty
      if own.keys.isWhole(of: table), !isOneRow, !merit.isSorted, !merit.needsNoLookup, leadsToMany(path, condition) {
        continue
      }
      // An index that covers is smaller than the table, but not by so much that it beats the table's own order.
      guard merit.isWorthALookup, bestMerit < merit else { continue }
      best = .index(path)
      bestMerit = merit
    }
    if !bestMerit.isOneRow, let path = invertedPath(for: condition),
      !(bestMerit.equalityCount > 0 || bestMerit.isBounded)
        || !leadsToFew(best, condition, hasEquality: bestMerit.equalityCount > 0)
    {
      return (.index(path), Merit(equalityCount: max(1, bestMerit.equalityCount), isBounded: true))
    }
    return (best, bestMerit)
  }

  private func equalityCount(inPredicateOf index: IndexDescriptor) -> Int {
    table.predicateParts(of: index).count { condition in
      if case .call(let function, _, _) = condition { Comparison(function) == .equal } else { false }
    }
  }

  /// Whether looking up the rows that an index leads to costs more than looking at every row.
  private func leadsToMany(_ path: IndexPath, _ condition: Expression?) -> Bool {
    guard catalog.statistics(of: table) != nil else { return false }
    let keys = path.index.keys.prefix(path.keys.candidates.count + 1).dropFirst(table.leadingKeyCount)
    // Expressions have no statistics.
    let usedCount = path.keys.candidates.count + (path.keys.lower.isEmpty && path.keys.upper.isEmpty ? 0 : 1)
    if path.index.keys.prefix(usedCount).dropFirst(table.leadingKeyCount).contains(where: { $0.column == nil }) {
      return false
    }
    let bound = keys.compactMap(\.column)
    let conditions = (condition?.conjuncts ?? []).filter { part in
      let used = part.columnsUsed
      return !used.isEmpty && used.isSubset(of: bound)
    }
    let predicate = table.predicateParts(of: path.index).filter { !conditions.imply($0) }
    return isCheaperToScan(conditions + predicate)
  }

  private func isCheaperToScan(_ conditions: [Expression]) -> Bool {
    guard catalog.statistics(of: table) != nil else { return false }
    return Self.extremeTimes.allSatisfy { now in
      // This runs on the session's loop. A call that may take long fails, and the estimator guesses.
      let context = EvaluationContext(
        statementTime: now, transactionTime: now, parameters: parameters, isCanceled: { true })
      let selectivity = RowEstimator(catalog: catalog, context: context).selectivity(over: .table(table, .whole))
      // As for a table that was never analyzed.
      if conditions.contains(where: selectivity.lacksValues) { return false }
      return selectivity.fraction(of: Expression.conjunction(conditions)) * (Cost.lookup + Cost.row) > Cost.scanned
    }
  }

  /// The years 2000 and 2200. A plan serves executions at any time, so a scan has to pay whatever `now()` is.
  private static let extremeTimes: [Int64] = [0, 200 * 365 * 86_400_000_000]

  private func merit(
    of keys: KeyPlan, isOneRow: Bool, isSorted: Bool, needsNoLookup: Bool, isUnique: Bool
  ) -> Merit {
    Merit(
      isOneRow: isOneRow,
      equalityCount: max(0, keys.candidates.prefix { !$0.isSpan }.count { !$0.isNull } - table.leadingKeyCount),
      isBounded: keys.hasSpan || !keys.lower.isEmpty || !keys.upper.isEmpty, isSorted: isSorted,
      testsNull: keys.hasNull, needsNoLookup: needsNoLookup, isUnique: isUnique)
  }

  private func path(
    _ index: IndexDescriptor, _ relation: TableDescriptor, _ condition: Expression?, _ translation: IndexTranslation
  ) -> IndexPath {
    let conjuncts = condition?.conjuncts ?? []
    let known = conjuncts.compactMap { translation($0) }
    let implied = conjuncts.compactMap(\.impliedForAllLetters).compactMap { translation($0) }
    var (keys, filter) = KeyPlanner(table: relation).plan(Expression.conjunction(known + implied))
    // The tie of a unique index is empty where no key is NULL, and no NULL is equal to anything.
    // Entries of a deferrable constraint may have another one until their transaction commits.
    if index.isUnique, index.deferral == .never, keys.candidates.count == index.keys.count, !keys.isPoints,
      !keys.hasNull
    {
      keys.candidates.append(.values([.constant(.bytes([]), .bytea)]))
      (keys.lower, keys.upper, keys.isPoints) = ([], [], true)
    }
    return IndexPath(
      table: table, index: index, relation: relation, keys: keys, entryFilter: filter,
      isWholeCondition: known.count == conjuncts.count
        || conjuncts.allSatisfy { translation($0) != nil || table.index(index, guarantees: $0) })
  }

  /// Whether every row that the condition lets through has an entry.
  func impliesPredicate(of index: IndexDescriptor, _ condition: Expression?) -> Bool {
    if let scope = table.scope(of: index), !isWithin(scope, condition) { return false }
    return table.predicateParts(of: index).allSatisfy((condition?.conjuncts ?? []).imply)
  }
}

extension RowChoice {
  /// The longest OR whose branches become keys.
  package static let branchesOfKeysMax = 10_000

  /// The best way to the rows that a condition lets through, and what is left to be tested.
  package static func choice(
    of table: TableDescriptor, _ condition: Expression?, in catalog: CatalogSnapshot
  ) -> (RowChoice, filter: Expression?) {
    // What a subquery gives is not known yet: the choice is made again when it is.
    let isOpen = condition?.columnsUsed.contains { $0 >= SubqueryPlan.valueBase } ?? false
    if isOpen { return (.keys(.whole), condition) }
    return switch AccessPlanner(table: table, catalog: catalog).access(for: condition) {
    case .table(let keys, let filter): (.keys(keys), filter)
    case .index(let path): (.index(path), condition)
    }
  }
}

extension Expression {
  fileprivate var disjuncts: [Expression] {
    if case .or(let branches) = self { branches.flatMap(\.disjuncts) } else { [self] }
  }
}

extension CatalogSnapshot {
  /// False also for an index that lacks entries at the time of the transaction whose view this is.
  func canRead(_ index: IndexDescriptor) -> Bool { index.state.isReadable && !incomplete.contains(index.relation) }
}
