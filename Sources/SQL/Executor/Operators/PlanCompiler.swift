import Batches
import Expressions
import Plan
import Runtime
import Values

/// Compiles the expressions of a plan once, and yields what starts its operators for each execution.
///
/// A plan names columns by their ids. Here they become places in the rows of each operator's input.
struct PlanCompiler {
  private let isAtLeader: Bool
  private let isCounted: Bool
  /// At a leader: the parameters that are read for each row. The others only choose keys.
  var rowParameters: Set<Int> = []
  /// At a leader, in the order in which they begin to run.
  private(set) var scans: [LeaderScan.Compiled] = []
  /// Whether several operators have effects. Each row then passes all of them before the next one passes any.
  private let hasSeveralEffects: Bool
  /// The parameters that the loops around the current node set.
  private var varying: Set<Int> = []
  /// Whether one of these loops advances several runs at a time.
  private var sharesReads = false

  init(for root: PlanNode, isAtLeader: Bool, isCounted: Bool) {
    self.isAtLeader = isAtLeader
    self.isCounted = isCounted
    hasSeveralEffects = !isAtLeader && root.nodes.count(where: \.hasEffects) > 1
  }

  mutating func compile(_ node: PlanNode) throws(SQLError) -> Opener {
    let open = try opener(of: node)
    guard isCounted else { return open }
    return { run, context, demand throws(SQLError) in
      let input = try open(run, context, demand)
      return run.counters.map { CountingOperator(input, $0, node, context.clock) } ?? input
    }
  }

  private mutating func opener(of node: PlanNode) throws(SQLError) -> Opener {
    switch node.operation {
    case .scan(let scan): return try opener(of: scan, at: node)
    case .values(let rows): return { run, context, _ throws(SQLError) in ListedRows(try run.evaluate(rows, context)) }
    case .functions(let sources, let hasOrdinality):
      let functions = CompiledFunctions(sources, hasOrdinality: hasOrdinality)
      return { run, context, demand in FunctionScan(functions, run, context, demand) }
    case .routine(let call, let arguments):
      return Self.awaiting { executor, _ throws(SQLError) in try await executor.rows(of: call, arguments) }
    case .systemView(let view, let filter):
      return Self.awaiting { executor, demand throws(SQLError) in
        ListedRows(try await executor.rows(of: view, where: filter, as: node, demand))
      }
    case .common(let table, _):
      let open = Self.awaiting { executor, demand throws(SQLError) in try await executor.open(table, demand) }
      return { run, context, demand throws(SQLError) in
        if case .memory(let rows)? = run.rows(of: table) { return ListedRows(rows) }
        return try open(run, context, demand)
      }
    case .recursion(let working, let isAll):
      let inputs = try compileInputs(of: node)
      let compiled = RecursionOperator.Compiled(
        working: working, isAll: isAll, types: node.types.map(\.kind), first: inputs[0], term: inputs[1])
      return { run, context, demand throws(SQLError) in try RecursionOperator(compiled, run, context, demand) }
    case .hashJoin(let join): return try opener(of: join, at: node)
    case .nestedLoop(let loop): return try opener(of: loop, at: node)
    case .initPlan(let parameters): return try opener(of: node, setting: parameters)
    case .append(let order): return try opener(ofAppend: node, order: order)
    case .setOperation(let isExcept, let isAll):
      let open = try compile(SetOperator.counting(node))
      return { run, context, _ throws(SQLError) in
        SetOperator(try open(run, context, .all), isExcept: isExcept, isAll: isAll, of: node)
      }
    case .lock(let plan):
      let lock = try CompiledLock(plan, at: node, inputs: compileInputs(of: node))
      return Self.awaiting { executor, demand throws(SQLError) in try await lock.open(executor, demand) }
    case .nearest(var search):
      search.order = try Layout(node.columns).places(of: search.order)
      let inputs = try compileInputs(of: node)
      return { [search] run, context, demand in
        LateOperator { () throws(SQLError) in
          let found = try await NearestRows.first(
            demand.bound, of: search, node.types, through: inputs[0], run, context)
          return if let found { ListedRows(found) } else { try inputs[1](run, context, demand) }
        }
      }
    case .adaptive(let plainRuns):
      let inputs = try compileInputs(of: node)
      return { run, context, demand throws(SQLError) in
        try inputs[run.loopTables.countRun(of: node) <= plainRuns ? 0 : 1](run, context, demand)
      }
    case .exchange(let exchange):
      let compiled = try ExchangeOperator.Compiled(node, input: try compile(node.inputs[0]))
      return { run, context, demand throws(SQLError) in
        try ExchangeOperator.open(compiled, run, context, demand, bound: exchange.keepsFirstRows ? demand.bound : nil)
      }
    case .project, .call, .group, .hashed, .window, .expand, .sort, .unique, .limit, .readAhead, .present:
      return try opener(of: node, over: try compile(node.inputs[0]), Layout(node.inputs[0].columns))
    }
  }

  /// Of an operator with one input.
  private func opener(of node: PlanNode, over open: @escaping Opener, _ input: Layout) throws(SQLError) -> Opener {
    try input.require(node.expressions)
    let types = node.inputs[0].types
    switch node.operation {
    case .project(let filter, let output):
      let projection = Projection(output.map(input.settled), where: filter.map(input.settled))
      let passed = Self.passedColumns(node.columns, output)
      let gates = (filter?.conjuncts ?? []).filter { !$0.readsColumns && !$0.isVolatile && $0.isLeakproof }
      let gate = Expression.conjunction(gates).map { CompiledExpression(condition: $0) }
      let isLong =
        node.inputs[0].estimate.rows > Double(RowBudget.rowsMax) && !node.expressions.contains(where: \.isVolatile)
      return { run, context, demand throws(SQLError) in
        guard try gate?.isTrue([], context) ?? true else { return ListedRows([]) }
        var below = Demand(
          bound: filter == nil ? demand.bound : nil, expected: demand.expected, sieves: demand.sieves(through: passed))
        below.takesColumns = isLong && demand.expected == nil && demand.bound == nil
        return ProjectOperator(try open(run, context, below), projection, run, context, demand)
      }
    case .call(let call):
      let isRowByRow = hasSeveralEffects && node.hasEffects || call.isInPlace
      let isOrdered = [call].containsCall(where: \.isOrdered)
      return { run, context, demand throws(SQLError) in
        let executor = try run.executor(context)
        // A call has to see the rows that its statement has written before it.
        let followsWrites = isOrdered && executor.writing != nil
        let mayBatch = !isRowByRow && demand.expected == nil
        let isSingle = !mayBatch || followsWrites
        let defaults = followsWrites ? executor.writing?.soleDraws : []
        let interleaved = mayBatch ? defaults : nil
        let applied = AppliedSubquery(call, at: types.count, executor, input.settled)
        return CallOperator(
          try open(run, context, Demand(bound: demand.bound, expected: demand.expected)), applied, isRowByRow: isSingle,
          batchesBesides: interleaved)
      }
    case .group(let grouping): return try opener(of: grouping, at: node, over: open, input)
    case .window(let calls):
      let window = try WindowOperator.Compiled(calls.map { $0.mapped(input.settled) }, over: types)
      return { run, context, demand throws(SQLError) in
        // Most functions look at the next row.
        let below = Demand(expected: demand.expected.map { $0 + 1 })
        return WindowOperator(try open(run, context, below), window, run, context, demand)
      }
    case .expand(let calls):
      let own = calls.map { (call: CompiledSetCall(input.settled($0.call)), column: $0.column) }
      return { run, context, demand throws(SQLError) in
        ExpandOperator(try open(run, context, demand.sieved), own, run, context, demand)
      }
    case .sort(let keys, let presortedCount):
      let places = try input.places(of: keys)
      let sorter = RowSorter(keys: places, types: types)
      guard presortedCount > 0 else {
        let isTop = !isAtLeader && node.inputs[0].keepsFirstRows
        return { run, context, demand throws(SQLError) in
          SortOperator(
            try open(run, context, Demand(bound: isTop ? demand.bound : nil, sieves: demand.sieves)), sorter, run,
            bound: demand.bound)
        }
      }
      let ties = TiesOperator.Keys(places.prefix(presortedCount).map { .column($0.column, types[$0.column]) })
      return { run, context, demand throws(SQLError) in
        var below = demand.sieved
        // Only the next row ends a series.
        below.expected = demand.expected.map { $0 + 1 }
        return TiesOperator(try open(run, context, below), ties, context, demand) {
          SortOperator($0, sorter, run, bound: demand.bound)
        }
      }
    case .unique(let columns):
      let sorter = RowSorter(equating: try input.places(of: columns), types: types)
      return { run, context, demand throws(SQLError) in UniqueOperator(try open(run, context, demand.unbounded), sorter)
      }
    case .limit(let clause):
      let ties = try clause.ties.map { keys throws(SQLError) in
        RowSorter(keys: try input.places(of: keys), types: types)
      }
      let stopsAtBound = isAtLeader && ties == nil && node.inputs[0].scansRows
      return { run, context, demand throws(SQLError) in
        let slice = try Slice(clause, context)
        if stopsAtBound, slice.isFront { return try open(run, context, slice.narrowing(demand)) }
        return try LimitOperator(slice, ties: ties, countsTiesOnce: clause.countsTiesOnce, demand) {
          below throws(SQLError) in
          try open(run, context, below)
        }
      }
    case .hashed(let keys):
      let compiled = HashedRows.Keys(keys.map { JoinKey(left: $0.left, right: input.settled($0.right)) })
      return { run, context, _ throws(SQLError) in try HashedRows.open(by: compiled, over: open, run, context) }
    case .readAhead:
      return { run, context, _ throws(SQLError) in
        let rows = try open(run, context, .all)
        let limits = try run.executor(context).limits
        return LateOperator { () throws(SQLError) in
          try await rows.kept(by: "A query that calls a volatile function", limits).reader
        }
      }
    default:
      return { run, context, demand throws(SQLError) in try open(run.part { $0 = $0.inPresent }, context, demand) }
    }
  }

  private mutating func compileInputs(of node: PlanNode) throws(SQLError) -> [Opener] {
    var openers: [Opener] = []
    for input in node.inputs { openers.append(try compile(input)) }
    return openers
  }

  private mutating func opener(of scan: TableScan, at node: PlanNode) throws(SQLError) -> Opener {
    if isAtLeader {
      let compiled = try LeaderScan.Compiled(scan.atNode, of: node)
      scans.append(compiled)
      return { run, context, demand throws(SQLError) in try LeaderScan(compiled, run, context, demand) }
    }
    let lookups = sharesReads ? try LookupScan(scan) { $0.reads(anyOf: varying) } : nil
    var merge: GroupOperator.Compiled?
    if case .groups(let keys, let aggregates) = scan.output {
      merge = try GroupOperator.Compiled(by: keys, aggregates, stage: .merging)
    }
    let columns = node.columns.map(\.id)
    return { [merge] run, context, demand throws(SQLError) in
      var executor = try run.executor(context).counting(node)
      if !scan.isDivided { executor.hashes = nil }
      let alone = { [executor] () -> any Operator in
        let own = merge == nil ? demand : Demand(sieves: demand.sieves)
        let rows = TabletScan.open(scan, columns: columns, executor, own, proposed: run.proposedKeys)
        return merge.map { GroupOperator(rows, $0, run, context) } ?? rows
      }
      return try lookups?.open(executor, run, demand, alone: alone) ?? alone()
    }
  }

  private func opener(of grouping: Grouping, at node: PlanNode, over open: @escaping Opener, _ input: Layout)
    throws(SQLError) -> Opener
  {
    guard grouping.stage != .merging else {
      let compiled = try GroupOperator.Compiled(by: grouping.keys, grouping.aggregates, stage: .merging)
      return { run, context, _ throws(SQLError) in GroupOperator(try open(run, context, .all), compiled, run, context) }
    }
    let keys = grouping.keys.map(input.settled)
    let aggregates = grouping.aggregates.map { $0.mapped(input.settled) }
    let passed = grouping.sets == nil ? Self.passedColumns(node.columns, grouping.keys) : [:]
    guard grouping.method == .columns else {
      let compiled = try GroupOperator.Compiled(by: keys, aggregates, stage: grouping.stage)
      let ties = grouping.presorted.isEmpty ? nil : TiesOperator.Keys(grouping.presorted.map { keys[$0] })
      let rowsOfGroup = min(1e6, max(1, node.inputs[0].estimate.rows / max(1, node.estimate.rows)))
      return { run, context, demand throws(SQLError) in
        var below = Demand(sieves: demand.sieves(through: passed))
        guard let ties else { return GroupOperator(try open(run, context, below), compiled, run, context) }
        below.expected = demand.expected.map { min($0, 1 << 30) * Int(rowsOfGroup) + 1 }
        return TiesOperator(try open(run, context, below), ties, context, demand) {
          GroupOperator($0, compiled, run, context)
        }
      }
    }
    let types = node.inputs[0].types.map(\.kind)
    return { run, context, demand throws(SQLError) in
      let below = Demand(takesColumns: true, sieves: demand.sieves(through: passed))
      let rows = BatchInput(try open(run, context, below), at: types.indices, of: types)
      let own = keys.map { $0.foldConstants(context) }
      let calls = aggregates.map { $0.mapped { $0.foldConstants(context) } }
      if let sets = grouping.sets {
        return try GroupingSetsOperator(rows, sets, by: own, calls, run, context)
      }
      return try ColumnGroupOperator(
        rows, by: own, calls, sortedBy: grouping.presorted.first.map { own[$0] }, isPartial: grouping.stage == .partial,
        run, context, demand)
    }
  }

  private mutating func opener(of join: HashJoin, at node: PlanNode) throws(SQLError) -> Opener {
    let inputs = try compileInputs(of: node)
    let columns = node.inputs.flatMap(\.columns) + [join.type.value].compactMap { $0 }
    let wide = Layout(columns)
    try wide.require(node.expressions)
    var own = join
    own.condition = join.condition.map(wide.settled)
    if case .quantified(let column, let test, let isAll) = join.type {
      own.type = .quantified(column, wide.settled(test), isAll: isAll)
    }
    for place in own.keys.indices {
      own.keys[place].left = wide.settled(join.keys[place].left)
      own.keys[place].right = wide.settled(join.keys[place].right)
    }
    let plan = HashJoinOperator.Compiled(
      join: own, types: columns.map(\.type.kind), leftWidth: node.inputs[0].columns.count,
      rightWidth: node.inputs[1].columns.count,
      output: try wide.places(of: node.columns.map(\.id)),
      sievedColumns: join.keys.map { if case .column(let id, _) = $0.right { id } else { nil } }, openRight: inputs[1],
      leftHasEffects: node.inputs[0].nodes.contains { if case .lock = $0.operation { true } else { $0.hasEffects } })
    let isFull = if case .full = join.type { true } else { false }
    return { run, context, demand throws(SQLError) in
      let below = Demand(expected: demand.expected, takesColumns: true, sieves: isFull ? [:] : demand.sieves)
      return HashJoinOperator(try inputs[0](run, context, below), plan, run, context, demand)
    }
  }

  private mutating func opener(of loop: NestedLoop, at node: PlanNode) throws(SQLError) -> Opener {
    let (outer, inner) = (node.inputs[0], node.inputs[1])
    let openOuter = try compile(outer)
    let set = Set(loop.parameters.map(\.parameter))
    let around = (varying, sharesReads)
    varying.formUnion(set)
    sharesReads = sharesReads || !set.isEmpty && (loop.repetition == .shared || loop.repetition == .each)
    let open = try compile(inner)
    (varying, sharesReads) = around
    var openInner = open
    if inner.readsCommonTable(withAnyOf: set) {
      openInner = { run, context, demand throws(SQLError) in
        try open(run.part { $0.commonRows = CommonRows(around: $0.commonRows) }, context, demand)
      }
    }
    let pair = Layout(outer.columns + inner.columns)
    try pair.require(node.expressions)
    var own = loop
    own.premise = loop.premise.map(pair.settled)
    for place in own.parameters.indices { own.parameters[place].value = pair.settled(loop.parameters[place].value) }
    own.key = loop.key.map { JoinKey(left: pair.settled($0.left), right: Layout(inner.columns).settled($0.right)) }
    let output = try (loop.type.value.map { Layout(outer.columns + [$0]) } ?? pair).places(of: node.columns.map(\.id))
    let compiled = NestedLoopOperator.Compiled(
      own, comparison: loop.type.comparison.map(pair.settled), inner: openInner, innerWidth: inner.columns.count,
      output: output)
    let keepsCount = loop.type.value != nil || loop.type.partnersWanted == 2
    // Half of the estimate, as too few outer rows cost a round trip.
    let partners = Int(min(1e6, max(1, node.estimate.rows / max(1, outer.estimate.rows) / 2)))
    return { run, context, demand throws(SQLError) in
      var below = loop.repetition == .inTurn ? demand.unbounded : demand.sieved
      below.expected = demand.expected.map { min($0, max(16, $0 / partners)) }
      if keepsCount { below.bound = demand.bound }
      return NestedLoopOperator(try openOuter(run, context, below), compiled, run, context, demand)
    }
  }

  private mutating func opener(of node: PlanNode, setting parameters: [Int]) throws(SQLError) -> Opener {
    let around = varying
    if !varying.isEmpty { varying.formUnion(parameters) }
    let inputs = try compileInputs(of: node)
    varying = around
    let values = parameters.enumerated().map { place, parameter in
      InitPlanOperator.Value(
        parameter: parameter, open: inputs[place], isReadForEachRow: rowParameters.contains(parameter),
        onlyReads: node.inputs[place].onlyReads)
    }
    return { run, context, demand in
      InitPlanOperator(values, run, context) { own throws(SQLError) in try inputs[parameters.count](run, own, demand) }
    }
  }

  private mutating func opener(ofAppend node: PlanNode, order: [SortKey]) throws(SQLError) -> Opener {
    let inputs = try compileInputs(of: node)
    let passed = node.inputs.map { Self.passedColumns(node.columns, $0.columns.map(\.value)) }
    let sorter = order.isEmpty ? nil : RowSorter(keys: try Layout(node.columns).places(of: order), types: node.types)
    return { run, context, demand throws(SQLError) in
      func open(_ number: Int) throws(SQLError) -> any Operator {
        var below = demand
        below.sieves = demand.sieves(through: passed[number])
        below.takesColumns = demand.takesColumns && sorter == nil
        return try inputs[number](run, context, below)
      }
      guard let sorter else { return AppendOperator(count: inputs.count, open) }
      return MergeOperator(try inputs.indices.map(open), sorter)
    }
  }

  /// For each column that is one of the input: the id that it has there.
  private static func passedColumns(_ columns: [PlanColumn], _ values: [Expression]) -> [Int: Int] {
    var passed: [Int: Int] = [:]
    for (column, value) in zip(columns, values) {
      if case .column(let id, let type) = value, type.kind == column.type.kind { passed[column.id] = id }
    }
    return passed
  }

  /// For rows that the gateway has to wait for.
  private static func awaiting(_ open: @escaping @Sendable (Executor, Demand) async throws(SQLError) -> any Operator)
    -> Opener
  {
    { run, context, demand throws(SQLError) in
      let executor = try run.executor(context)
      return LateOperator { () throws(SQLError) in try await open(executor, demand) }
    }
  }
}

extension Expression {
  fileprivate func reads(anyOf parameters: Set<Int>) -> Bool {
    contains { if case .parameter(let number, _) = $0 { parameters.contains(number) } else { false } }
  }
}

extension PlanNode {
  /// Whether it can leave out the rows that a sort above it would drop.
  fileprivate var keepsFirstRows: Bool {
    if case .exchange(let exchange) = operation { return exchange.keepsFirstRows }
    return if case .top? = scan?.output { true } else { false }
  }

  /// Whether it is a scan that makes no groups. At a leader it yields no more rows than its caller's bound.
  fileprivate var scansRows: Bool {
    guard let scan else { return false }
    return if case .groups = scan.output { false } else { true }
  }

  fileprivate var hasEffects: Bool {
    switch operation {
    case .call(let call): call.hasEffects || call.isOrderedCall
    case .nestedLoop(let loop): loop.repetition == .inTurn
    default: false
    }
  }

  /// Whether it reads a table of WITH whose rows change with one of some parameters.
  fileprivate func readsCommonTable(withAnyOf parameters: Set<Int>) -> Bool {
    nodes.contains { node in
      guard case .common(let table, _) = node.operation, table.isCorrelated, let root = table.query?.tree.root else {
        return false
      }
      return root.nodes.flatMap(\.expressions).contains { $0.reads(anyOf: parameters) }
        || root.readsCommonTable(withAnyOf: parameters)
    }
  }
}

extension Run {
  /// The rows of VALUES.
  fileprivate func evaluate(_ rows: [[Expression]], _ context: EvaluationContext) throws(SQLError) -> [Row] {
    var evaluated: [Row] = []
    evaluated.reserveCapacity(rows.count)
    let memory = rows.count > 1 ? executor.map { MemoryShare(of: $0.limits.memory) } : nil
    var size = 0
    for row in rows {
      var values: Row = []
      for value in row { values.append(try value.evaluate(row: [], context)) }
      try charge(for: values)
      evaluated.append(values)
      size += values.sizeEstimate
      if let memory, !memory.holds(size) { throw .tooMuchMemory("VALUES", memory) }
    }
    return evaluated
  }
}
