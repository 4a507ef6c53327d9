import Expressions
import Plan
import Values

/// Finds the order of the joins of a graph, and the method of each.
///
/// For each set of units the cheapest way to it is kept, from the smallest sets to all (Selinger et al. 1979). With more than
/// `exhaustiveMax` units, each of several first units goes on with its cheapest step. Only a nested loop keeps the order of its rows: that of its first
/// unit, or behind a single row that of its second.
final class JoinSearch {
  private indirect enum Method {
    case first(Path)
    case hash(PlanNode, HashJoin, then: [[Relation.Computed]])
    case loop(PlanNode, NestedLoop)
    /// A loop for one row, whose inner side has the goal's order.
    case orderedLoop(Path, NestedLoop)
  }

  /// A set of units, joined.
  private final class Way {
    let before: Way?
    let step: JoinGraph.Step
    let method: Method
    let set: JoinGraph.Units
    let firstUnit: Int
    /// Of the join, and the rows behind the step's filter.
    let estimate: Estimate
    let rows: Double

    init(_ before: Way?, _ step: JoinGraph.Step, _ method: Method, _ estimate: Estimate, rows: Double) {
      self.before = before
      self.step = step
      self.method = method
      self.estimate = estimate
      self.rows = rows
      set = (before?.set ?? 0) | 1 << step.unit
      firstUnit = before?.firstUnit ?? step.unit
    }
  }

  private struct StepKey: Hashable {
    var relation: ObjectIdentifier
    var tested: [Int]
    var isOften = false
  }

  /// The part of a hash join that is the same for all ways to its left side.
  private final class HashSide {
    let form: Decorrelation.Unnested
    let join: HashJoin
    let right: PlanNode
    /// The right rows that agree with a left row in the keys; 0 where the join's own estimate counts.
    let candidates: Double

    init(_ form: Decorrelation.Unnested, _ join: HashJoin, right: PlanNode, candidates: Double) {
      self.form = form
      self.join = join
      self.right = right
      self.candidates = candidates
    }
  }

  private let graph: JoinGraph
  private let goal: Goal
  private let search: Search
  /// The columns that the joins read themselves, or their reader.
  private let joinColumns: Set<Int>
  private var loops: [StepKey: (inner: PlanNode, loop: NestedLoop)] = [:]
  private var hashSides: [StepKey: HashSide?] = [:]
  private var partnerCounts: [StepKey: Double] = [:]
  private var unnested: [Int: Decorrelation.Unnested?] = [:]

  private static let exhaustiveMax = 8
  private static let greedyStartsMax = 6
  private static let wholeScansMin = 2.0
  private static let triedPartners = 4.0
  private static let manyRunsMin = 50.0
  /// Under a limit, a hash join gathers no more left rows before it opens its right side.
  private static let firstRowsMax = 4_096.0

  init(_ graph: JoinGraph, _ goal: Goal, _ search: Search) {
    self.graph = graph
    self.goal = goal
    self.search = search
    joinColumns = goal.columns.union(
      graph.units.flatMap { $0.join.parameters.map(\.value) + [$0.join.premise].compactMap { $0 } }.columnsUsed)
  }

  private var planning: Planning { search.planning }

  func best() -> Path? {
    let all = graph.units.indices
    var level = (graph.isFixed || graph.isSorted ? [0] : Array(all)).compactMap(first)
    let behindOneRow = goal.order.isEmpty || graph.isFixed || graph.isSorted ? [] : all.flatMap(waysBehindOneRow)
    for count in all.dropFirst() {
      if graph.units.count > Self.exhaustiveMax { level = bestOfEachStart(level) }
      var next = Dictionary((count == 1 ? behindOneRow : []).map { ($0.set, $0) }) { cost($0) <= cost($1) ? $0 : $1 }
      for way in level {
        let steps = all.filter { way.set & 1 << $0 == 0 }.compactMap { graph.step(adding: $0, to: way.set) }
        let connected = steps.filter(\.isConnected)
        // No step lowers the cost.
        let promising = (connected.isEmpty ? steps : connected).filter { step in
          next[way.set | 1 << step.unit].map { cost(way) < cost($0) } ?? true
        }
        for found in promising.flatMap({ ways(from: way, by: $0) })
        where next[found.set].map({ cost(found) < cost($0) }) ?? true {
          next[found.set] = found
        }
      }
      level = next.sorted { $0.key < $1.key }.map(\.value)
    }
    return level.first.map { path(of: $0, needing: goal.columns) }
  }

  private func cost(_ way: Way) -> Double { way.estimate.cost(of: goal.share) }

  /// What comes out has to be joined with all that follows.
  private func rank(_ way: Way) -> Double { cost(way) + way.rows * goal.share * Cost.fetch }

  /// The unit with the fewest rows may have the most partners, so one start is not enough.
  private func bestOfEachStart(_ ways: [Way]) -> [Way] {
    var starts: Set<Int> = []
    return ways.sorted { rank($0) < rank($1) }.filter {
      starts.count < Self.greedyStartsMax && starts.insert($0.firstUnit).inserted
    }
  }

  /// What a unit has to yield.
  /// - Parameter tested: the conditions that the unit's own plan tests.
  private func columns(of number: Int, besides tested: [Int] = [], keepsOwn: Bool = true) -> Set<Int> {
    var read = joinColumns
    for (place, condition) in graph.conditions.enumerated()
    where condition.units & 1 << number != 0 && !tested.contains(place) {
      read.formUnion(condition.columns)
    }
    for (other, unit) in graph.units.enumerated() {
      if other != number || keepsOwn { read.formUnion(unit.join.conditions.columnsUsed) }
      read.formUnion([unit.join.type.comparison].compactMap { $0 }.columnsUsed)
    }
    return read
  }

  private func first(_ number: Int) -> Way? {
    guard let step = graph.step(adding: number, to: 0) else { return nil }
    var wanted = goal
    for place in goal.order.indices {
      wanted.order[place].value = graph.equal(to: goal.order[place].value, in: step.relation)
    }
    guard var own = wanted.ordered(within: step.relation.ids) else { return nil }
    own.columns = columns(of: number)
    guard let path = search.any(step.relation, own) else { return nil }
    return Way(nil, step, .first(path), path.node.estimate, rows: graph.rows(after: step, of: 1).passing)
  }

  private func ways(from way: Way, by step: JoinGraph.Step) -> [Way] {
    let key = StepKey(relation: ObjectIdentifier(step.relation), tested: step.tested)
    let partners = partnerCounts[key] ?? graph.partnerCount(of: step)
    partnerCounts[key] = partners
    let rows = graph.rows(after: step, of: way.rows, partners: partners)
    var found: [(method: Method, estimate: Estimate)] = []
    if goal.order.isEmpty, hashSides[key] == nil { hashSides[key] = hashSide(of: step) }
    if case let side?? = hashSides[key] { found.append(hashJoin(from: way, with: side, rows: rows.joined)) }
    if let loop = nestedLoop(from: way, by: step, rows: rows.joined, beside: hashSides[key] ?? nil) {
      found.append(loop)
    }
    // One look-up by its keys costs little more than a scan at worst, whatever share of the rows the estimate has guessed.
    if way.rows <= 1, found.count == 2, case .hash(_, let join, _) = found[0].method, join.keys.isEmpty,
      case .loop(let inner, let loop) = found[1].method, !loop.parameters.isEmpty, planning.penalty(.nestedLoop) == 0,
      let scan = inner.scan, case .table(let table, let keys) = scan.access, !keys.isWhole(of: table)
    {
      found.removeFirst()
    }
    return found.map { Way(way, step, $0.method, $0.estimate, rows: rows.passing) }
  }

  /// The ways that begin with a unit of one row, and take their order from the next unit.
  private func waysBehindOneRow(_ number: Int) -> [Way] {
    guard graph.units[number].rows <= 1, let start = graph.step(adding: number, to: 0),
      start.relation.hasOneRowAtMost(in: planning.catalog), !start.relation.isVolatile
    else { return [] }
    let first = search.plan(start.relation, goal.all(columns(of: number)))
    let before = Way(nil, start, .first(Path(node: first)), first.estimate, rows: 1)
    return graph.units.indices.compactMap { other in
      guard other != number, let step = graph.step(adding: other, to: before.set), step.isConnected,
        !step.join.isOfSubquery, !step.relation.isVolatile, let order = goal.ordered(within: step.relation.ids)?.order,
        case (let inner?, let loop) = self.loop(for: step, isOften: false, order: order)
      else { return nil }
      let rows = graph.rows(after: step, of: 1)
      let wait = first.estimate.total + (goal.isRepeated ? 0 : Cost.read) + planning.penalty(.nestedLoop)
      let estimate = inner.node.estimate.streamed(adding: rows.joined * Cost.looped, rows: rows.joined)
      return Way(before, step, .orderedLoop(inner, loop), estimate.delayed(by: wait), rows: rows.passing)
    }
  }

  // MARK: Hash joins

  private func hashSide(of step: JoinGraph.Step) -> HashSide? {
    var form = Decorrelation.Unnested(type: step.join.type, right: step.relation, conditions: step.join.conditions)
    if !step.join.parameters.isEmpty {
      guard planning.context.optimizes else { return nil }
      if unnested[step.unit] == nil {
        unnested[step.unit] = Decorrelation(planning).unnested(graph.units[step.unit].join, step.relation)
      }
      guard let own = unnested[step.unit] ?? nil, step.join.conditions.isEmpty else { return nil }
      form = own
    } else {
      let isHarmless = step.join.type.comparison?.mayFail == false && step.relation.isHarmless
      guard step.join.premise == nil || isHarmless, !step.join.runsForEachRow else { return nil }
      switch step.join.type {
      // The loop runs such a subquery once, and only when a row asks for it.
      case .array, .exists, .single: return nil
      case .quantified(_, let comparison, let isAll):
        form.conditions = comparison.conjuncts
        guard !isAll, form.conditions.allSatisfy({ JoinKey($0, isOfRight: step.relation.ids.contains) != nil }) else {
          return nil
        }
      case .inner, .left, .full, .semi, .anti: break
      }
    }
    // Rows without a partner may come late.
    if graph.isSorted, form.type.yieldsPartners { return nil }
    var join = HashJoin(form.type, keys: [], condition: nil)
    var others: [Expression] = []
    for condition in form.conditions {
      if let key = JoinKey(condition, isOfRight: form.right.ids.contains) {
        join.keys.append(key)
      } else {
        others.append(condition)
      }
    }
    join.condition = .conjunction(others)
    let read = columns(of: step.unit).union((form.conditions + form.computed.joined().map(\.value)).columnsUsed)
    let right = search.plan(form.right, goal.all(read))
    var share = join.keys.isEmpty ? 1.0 : 0
    if !others.isEmpty, !join.keys.isEmpty, step.join.parameters.isEmpty {
      let equalities = form.conditions.filter { condition in !others.contains(where: condition.isSame) }
      share = graph.fraction(of: equalities, joining: step.unit)
    }
    var candidates = right.estimate.rows * share
    // A test such as `<>` lets nearly all pairs pass, so a search for one partner ends soon.
    if form.type.partnersWanted == 1, candidates > Self.triedPartners, planning.selectivity.fraction(of: others) > 0.9 {
      candidates = Self.triedPartners
    }
    return HashSide(form, join, right: right, candidates: candidates)
  }

  private func hashJoin(from way: Way, with side: HashSide, rows: Double) -> (method: Method, estimate: Estimate) {
    var join = side.join
    let right = side.right
    let count = right.estimate.rows
    let gathers = way.rows < (goal.share < 1 ? Self.firstRowsMax : Double(HashJoin.gatheredRowsMax))
    let kept = addSieves(to: &join, over: side.form.right, leftRows: gathers ? way.rows : .infinity)
    let sent = right.estimate.total < count * Cost.row ? Cost.rowInColumns : Cost.row
    let spared = min(0.8 * right.estimate.total, count * (1 - kept) * sent)
    // Without keys, a loop over one row does the same work, and yields its first row sooner.
    let delay = join.keys.isEmpty && way.rows <= 1 ? 2 * Cost.read : 0
    let build =
      delay + right.estimate.total - spared + count * kept * Cost.hashed + Cost.hashTable
      + (join.type.comparison == nil ? planning.penalty(.hashJoin) : 0)
    let pairs = max(rows, way.rows * side.candidates)
    let probe =
      way.rows * Cost.hashed + pairs * (Cost.passed + Cost.of(join.condition?.conjuncts ?? [])) + rows * Cost.passed
    let startup = (gathers ? way.estimate.total : way.estimate.startup) + build
    return (
      .hash(right, join, then: side.form.computed),
      Estimate(rows: rows, startup: startup, total: way.estimate.total + build + probe)
    )
  }

  /// - Returns: the share of the right side's rows that its scan is expected to send.
  private func addSieves(to join: inout HashJoin, over right: Relation, leftRows: Double) -> Double {
    switch join.type {
    case .full, .quantified: return 1
    default: break
    }
    var kept = 1.0
    for (place, key) in join.keys.enumerated() where planning.context.optimizes {
      guard let column = planning.column(key.right) else { continue }
      let known = planning.facts[column.id]
      let count = known.distinctCount ?? RowEstimator.unknownDistinct
      join.keys[place].sieveValuesMax = known.statistics == nil ? 1_000 : Int(min(1e9, 0.7 * count))
      let values = min(leftRows, graph.distinctCount(of: key.left))
      if leftRows.isFinite, values <= Double(join.keys[place].sieveValuesMax), right.readsTable {
        kept = min(kept, values / count)
      }
    }
    return kept
  }

  // MARK: Nested loops

  /// - Parameter other: the step's hash join, if it has one.
  private func nestedLoop(from way: Way, by step: JoinGraph.Step, rows: Double, beside other: HashSide?)
    -> (method: Method, estimate: Estimate)?
  {
    if case .full = step.join.type { return nil }
    let isOptional = other != nil
    let isCorrelated = !step.join.parameters.isEmpty
    // A second run would show.
    if step.relation.isVolatile, !isCorrelated, !step.join.conditions.isEmpty { return nil }
    if step.relation.isVolatile, !isCorrelated,
      isOptional || !goal.order.isEmpty && step.join.type.partnersWanted == nil
    {
      return nil
    }
    let isOften = isCorrelated && other?.join.keys.isEmpty != false && way.rows * goal.share >= Self.manyRunsMin
    let key = StepKey(relation: ObjectIdentifier(step.relation), tested: step.tested, isOften: isOften)
    if loops[key] == nil {
      guard !isOptional || planning.mayCompare() else { return nil }
      let (inner, loop) = self.loop(for: step, isOften: isOften)
      loops[key] = inner.map { ($0.node, loop) }
    }
    guard let (inner, loop) = loops[key] else { return nil }
    var runs = way.rows
    if loop.repetition == .shared || loop.repetition == .sharedInTurn {
      runs = min(runs, loop.parameters.reduce(1) { $0 * graph.runCount(of: $1.value) })
    }
    // Perhaps no row asks for the only run, while a hash join always reads its right side.
    if loop.premise != nil, loop.parameters.isEmpty { runs *= 0.8 }
    // The left rows may be more than expected, and each would read the whole table.
    if isOptional, !loop.parameters.isEmpty, inner.readsAllRows { runs = max(runs, Self.wholeScansMin) }
    let run = inner.estimate.cost(of: loop.type.partnersWanted.map { Double($0) / inner.estimate.rows } ?? 1) + Cost.run
    // A scan takes the columns of a key to be independent. The join's estimate knows better.
    let unexpected =
      loop.type.partnersWanted == nil && inner.scan?.access.searches[0].keys.isPoints == false
      ? max(0, rows - way.rows * inner.estimate.rows) : 0
    var perRow = Cost.looped + unexpected / way.rows * (Cost.scanned + Cost.fetch)
    if loop.type.comparison != nil, loop.key == nil { perRow += inner.estimate.rows * Cost.passed }
    // The runs of a batch of rows wait for their reads together.
    let wait = (goal.isRepeated || !step.relation.readsTable ? 0 : Cost.read) + planning.penalty(.nestedLoop)
    let total = way.estimate.total + wait + runs * run + way.rows * perRow + rows * Cost.looped
    return (
      .loop(inner, loop), Estimate(rows: rows, startup: min(total, way.estimate.startup + wait + run), total: total)
    )
  }

  /// - Returns: no path where none has the order.
  private func loop(for step: JoinGraph.Step, isOften: Bool, order: [OrderKey] = []) -> (inner: Path?, loop: NestedLoop)
  {
    let (relation, parameters) = planning.joinSides.repeating(step.relation, for: step.join, planning)
    var loop = NestedLoop(step.join.type, parameters, premise: step.join.premise)
    let filtered = step.filter.isEmpty ? step.tested : []
    var own = Goal(columns: columns(of: step.unit, besides: filtered, keepsOwn: false))
    own.isRepeated = goal.isRepeated || !loop.parameters.isEmpty
    own.isRepeatedOften = isOften || goal.isRepeatedOften
    if let wanted = loop.type.partnersWanted {
      own.share = min(0.99, Search.orderRisk * Double(wanted) / search.estimator.rows(of: relation))
    }
    if !order.isEmpty {
      own.order = order
      own.share = goal.share
    }
    let inner =
      step.join.element.map { Path(node: search.plan(relation, yielding: [$0], own)) } ?? search.any(relation, own)
    if case .quantified(_, let comparison, isAll: false) = loop.type, loop.parameters.isEmpty {
      loop.key = JoinKey(comparison, isOfRight: step.relation.ids.contains)
    }
    if step.join.runsForEachRow || step.join.conditions.contains(where: \.isVolatile) {
      loop.repetition = .inTurn
    } else if relation.callsSession || relation.isVolatile {
      loop.repetition = .sharedInTurn
    } else if !loop.parameters.isEmpty,
      !relation.readsTable && !relation.readsSystemView || planning.penalty(.memoize) > 0
    {
      loop.repetition = .each
    }
    return (inner, loop)
  }

  // MARK: The tree

  /// - Parameter needed: the columns that later steps and the reader need.
  private func path(of way: Way, needing needed: Set<Int>) -> Path {
    let tested = needed.union(way.step.filter.columnsUsed)
    var path: Path
    func joined(
      _ operation: PlanNode.Operation, _ right: PlanNode, _ type: JoinType, reading read: [Expression],
      for wanted: Set<Int>
    ) -> Path {
      guard let before = way.before else { preconditionFailure("a join has no left side") }
      let left = self.path(of: before, needing: wanted.union(read.columnsUsed))
      let all = left.node.columns + (type.yieldsPartners ? right.columns : [type.value].compactMap { $0 })
      let node = PlanNode(operation, [left.node, right], columns: all.filter { wanted.contains($0.id) }, way.estimate)
      return Path(node: node, sortedCount: left.sortedCount)
    }
    switch way.method {
    case .first(let own): path = own
    case .loop(let inner, let loop):
      path = joined(
        .nestedLoop(loop), inner, loop.type, reading: PlanNode(.nestedLoop(loop), columns: []).expressions, for: tested)
      if planning.context.optimizes { path.node = path.node.asExpansion ?? path.node }
    case .orderedLoop(let inner, let loop):
      path = joined(
        .nestedLoop(loop), inner.node, loop.type, reading: PlanNode(.nestedLoop(loop), columns: []).expressions,
        for: tested)
      path.sortedCount = inner.sortedCount
    case .hash(let right, let join, let computed):
      let wanted = tested.union(computed.joined().map(\.value).columnsUsed)
      path = joined(
        .hashJoin(join), right, join.type, reading: PlanNode(.hashJoin(join), columns: []).expressions, for: wanted)
      for own in computed where !own.isEmpty { path.node = path.node.yielding(path.node.kept(wanted) + own) }
    }
    guard let filter = Expression.conjunction(way.step.filter) else { return path }
    path.node = path.node.yielding(path.node.kept(needed), where: filter, rows: way.rows)
    return path
  }
}

extension Relation {
  fileprivate var readsSystemView: Bool {
    contains { if case .source(let source) = $0, case .systemView = source.operation { true } else { false } }
  }
}

extension PlanNode {
  fileprivate var readsAllRows: Bool {
    if case .adaptive = operation { return true }
    return scan.map { $0.access.searches[0].keys.isWhole(of: $0.access.table) } ?? false
  }

  /// A loop that calls one function of one column for each row, without a run for each; nil for any other.
  fileprivate var asExpansion: PlanNode? {
    guard case .nestedLoop(let loop) = operation, loop.type.isInner, loop.repetition == .each, loop.premise == nil,
      loop.parameters.allSatisfy(\.value.operands.isEmpty)
    else { return nil }
    var source = inputs[1]
    var filter: Expression?
    var values: [Int: Expression] = [:]
    if case .project(let own, let output) = source.operation {
      filter = own
      values = Dictionary(zip(source.columns.map(\.id), output)) { first, _ in first }
      source = source.inputs[0]
    }
    guard case .functions(let functions, hasOrdinality: false) = source.operation, functions.count == 1,
      source.columns.count == 1
    else { return nil }
    let call = SetCall(call: functions[0].call.putting(parameters: loop.parameters), column: 0, type: source.types[0])
    let output = columns.map {
      Relation.Computed(column: $0, value: values[$0.id]?.putting(parameters: loop.parameters) ?? $0.value)
    }
    return PlanNode(.expand([call]), [inputs[0]], columns: inputs[0].columns + source.columns, estimate)
      .yielding(output, where: filter?.putting(parameters: loop.parameters))
  }
}
