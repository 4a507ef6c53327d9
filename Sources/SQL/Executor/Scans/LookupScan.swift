import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionState
import Values

/// A `TableScan` inside of a loop at the gateway, whose runs share their reads (`Lookups`).
struct LookupScan: Sendable {
  private let scan: TableScan
  /// Where indexes lead to the rows: one for each search of the scan. They yield primary keys.
  private let entries: [LookupSite]
  private let rows: LookupSite
  private let gate: CompiledExpression?
  private let grouping: GroupOperator.Compiled?

  /// A run that looks at more rows is better off with a scan of its own, in which the tablets do all the work.
  private static let rowsMax = 1_000.0

  /// Nil for a scan by terms or by proposed keys.
  /// - Parameter varies: whether an expression reads a parameter that differs between the runs.
  init?(_ scan: TableScan, varies: (Expression) -> Bool) throws(SQLError) {
    guard !scan.isProposed else { return nil }
    var entries: [LookupSite] = []
    if case .index(let path) = scan.access {
      guard path.ways.allSatisfy({ $0.termCondition == nil }) else { return nil }
      func site(_ relation: TableDescriptor, _ positions: some Sequence<Int>, _ filter: Expression?) -> LookupSite {
        let key = positions.map { Expression.column($0, relation.columns[$0].type) }
        return LookupSite(relation, key, where: filter, direction: scan.direction, varies: varies)
      }
      entries = ([.index(path)] + path.others).map { way in
        guard case .index(let own) = way else { return site(path.table, path.table.keyPositions, nil) }
        return site(own.relation, own.index.layout(of: own.table).primaryKeyPositions, own.entryFilter)
      }
    }
    let relation = scan.access.relation
    var output = scan.output.expressions
    if case .groups(let keys, let aggregates) = scan.output {
      let read = Set(output.flatMap(\.columnsUsed)).sorted()
      func settled(_ expression: Expression) -> Expression { expression.mapColumns { read.firstIndex(of: $0) ?? $0 } }
      output = read.map { .column($0, relation.columns[$0].type) }
      grouping = try GroupOperator.Compiled(by: keys.map(settled), aggregates.map { $0.mapped(settled) })
    } else {
      grouping = nil
    }
    self.scan = scan
    gate = scan.gate
    self.entries = entries
    rows = LookupSite(relation, output, where: scan.filter, direction: scan.direction, varies: varies)
  }

  /// - Returns: nil where the run has to scan for itself.
  func open(_ executor: Executor, _ run: Run, _ given: Demand) throws(SQLError) -> (any Operator)? {
    var demand = Demand.all
    if case .rows = scan.output { demand = Demand(bound: given.bound, expected: given.expected) }
    let share = demand.expected.map { min(1, Double($0) / max(1, scan.rowsPassing)) } ?? 1
    guard executor.transaction != nil, scan.rowsLookedAt * share <= Self.rowsMax else { return nil }
    try executor.requireReadable(scan.access)
    let context = executor.evaluation
    var found: any Operator = ListedRows([])
    if try gate?.isTrue([], context) ?? true {
      var branches: [any Operator] = []
      for ((relation, keys), site) in zip(scan.access.searches, entries.isEmpty ? [rows] : entries) {
        guard let selection = try keys.selection(in: relation, context) else { continue }
        executor.count(Scan(relation, keys, isOrdered: scan.direction != nil))
        found = KeyedRows(selection, at: site, expecting: demand.expected, executor, run)
        if site !== rows { branches.append(ProjectOperator(found, site.projection, run, context, demand.unbounded)) }
      }
      if !branches.isEmpty { found = KeyedRows(behind: branches, at: rows, executor, run) }
      found = ProjectOperator(found, rows.projection, run, context, demand)
    }
    return grouping.map { GroupOperator(found, $0, run, context) } ?? found
  }
}

extension TableScan {
  /// The conditions that read no row. They may be what keeps a key from failing.
  var gate: CompiledExpression? {
    let fixed = (filter?.conjuncts ?? []).filter { !$0.readsColumns && !$0.isVolatile && $0.cannotFail }
    return Expression.conjunction(fixed).map { CompiledExpression($0) }
  }
}

/// The rows of some keys, through one `Lookup` after the other.
private final class KeyedRows: Operator {
  private let site: LookupSite
  private let executor: Executor
  private let run: Run
  private var lookup: Lookup?
  /// The keys that no lookup has asked for yet.
  private var points: ArraySlice<[UInt8]> = []
  private var ranges: [KeyRange] = []
  /// Yields the primary keys of further rows.
  private var entries: (any Operator)?
  /// Set where several branches of an OR may lead to one row.
  private var seen: (keys: Set<[UInt8]>, memory: MemoryShare)?
  private var seenBytes = 0
  /// Nil for all.
  private var pageRows: Int?

  private static let pointsMax = 1_024

  init(_ selection: KeySelection, at site: LookupSite, expecting expected: Int?, _ executor: Executor, _ run: Run) {
    self.site = site
    self.executor = executor
    self.run = run
    pageRows = expected.map { max(1, $0) }
    switch selection {
    case .points(let keys): points = site.direction == .backward ? ArraySlice(keys.reversed()) : keys[...]
    case .ranges(let own): ranges = own.filter { !$0.isEmpty }
    }
  }

  convenience init(behind branches: [any Operator], at site: LookupSite, _ executor: Executor, _ run: Run) {
    self.init(.points([]), at: site, expecting: nil, executor, run)
    entries = branches.count == 1 ? branches[0] : AppendOperator(branches)
    if branches.count > 1 { seen = ([], MemoryShare(of: executor.limits.memory)) }
  }

  func next() throws(SQLError) -> Step {
    while true {
      if let lookup {
        guard lookup.isServed else { return .lookup(lookup) }
        if let failure = lookup.failure { throw failure }
        self.lookup = nil
        ranges = lookup.rest
        if !lookup.rows.isEmpty { return .rows(lookup.rows) }
      } else if !ranges.isEmpty {
        lookup = Lookup(.ranges(ranges, rowsMax: pageRows), at: site, executor, among: run.lookups)
        pageRows = pageRows.map { min($0, 1 << 20) * 8 }
      } else if !points.isEmpty {
        lookup = Lookup(.points(Array(points.prefix(Self.pointsMax))), at: site, executor, among: run.lookups)
        points = points.dropFirst(Self.pointsMax)
      } else {
        let step = try entries?.next() ?? .end
        guard case .rows(let keys) = step else { return step }
        points = try site.relation.documentKeys(keys)[...]
        guard let memory = seen?.memory else { continue }
        points.removeAll { seen?.keys.insert($0).inserted == false }
        seenBytes += keys.reduce(0) { $0 + $1.sizeEstimate }
        guard memory.holds(seenBytes) else { throw .tooMuchMemory("An OR of indexes", memory) }
      }
    }
  }
}
