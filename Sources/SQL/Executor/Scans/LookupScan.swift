import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// A `TableScan` inside of a loop at the gateway, whose runs share their reads (`Lookups`).
struct LookupScan: Sendable {
  private let scan: TableScan
  /// Where indexes lead to the rows: one for each search of the scan. They yield primary keys.
  private let entries: [LookupSite]
  /// For each of these that is an inverted index.
  private let terms: [TermHeads.Compiled?]
  private let rows: LookupSite
  private let gate: CompiledExpression?
  private let grouping: GroupOperator.Compiled?

  /// A run that looks at more rows is better off with a scan of its own, in which the tablets do all the work.
  private static let rowsMax = 1_000.0

  /// Nil for a scan by proposed keys.
  /// - Parameter varies: whether an expression reads a parameter that differs between the runs.
  init?(_ scan: TableScan, varies: (Expression) -> Bool) throws(SQLError) {
    guard !scan.isProposed else { return nil }
    var entries: [LookupSite] = []
    var terms: [TermHeads.Compiled?] = []
    if case .index(let path) = scan.access {
      terms = ([.index(path)] + path.others).map {
        if case .index(let own) = $0 { TermHeads.Compiled(own) } else { nil }
      }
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
    self.terms = terms
    rows = LookupSite(relation, output, where: scan.filter, direction: scan.direction, varies: varies)
  }

  /// - Parameter alone: opens a scan of the run's own, for many rows.
  func open(_ executor: Executor, _ run: Run, _ given: Demand, alone: @escaping () -> any Operator) throws(SQLError)
    -> any Operator
  {
    var demand = Demand.all
    if case .rows = scan.output { demand = Demand(bound: given.bound, expected: given.expected) }
    let share = demand.expected.map { min(1, Double($0) / max(1, scan.rowsPassing)) } ?? 1
    guard executor.transaction != nil, scan.rowsLookedAt * share <= Self.rowsMax else { return alone() }
    try executor.requireReadable(scan.access)
    let context = executor.evaluation
    guard try gate?.isTrue([], context) ?? true else { return grouped(ListedRows([]), run, context) }
    if terms.allSatisfy({ $0 == nil }) { return try open(executor, run, demand, withEntries: [:]) }
    var heads: [Int: TermHeads] = [:]
    for case (let place, let own?) in terms.enumerated() {
      heads[place] = try TermHeads(own, at: entries[place], executor, among: run.lookups)
    }
    return AfterLookups(heads.sorted { $0.key < $1.key }.flatMap(\.value.lookups)) {
      [heads, demand] () throws(SQLError) in
      let found = heads.compactMapValues(\.entries)
      return found.count < heads.count ? alone() : try open(executor, run, demand, withEntries: found)
    }
  }

  /// - Parameter known: the entries of the inverted indexes, by the places of their searches.
  private func open(_ executor: Executor, _ run: Run, _ demand: Demand, withEntries known: [Int: [Row]])
    throws(SQLError) -> any Operator
  {
    let context = executor.evaluation
    var found: any Operator = ListedRows([])
    var branches: [any Operator] = []
    for (place, (relation, keys)) in scan.access.searches.enumerated() {
      let site = entries.isEmpty ? rows : entries[place]
      if let own = known[place] {
        executor.count(Scan(relation.id))
        found = ListedRows(own)
      } else {
        guard let selection = try keys.selection(in: relation, context) else { continue }
        executor.count(Scan(relation, keys, isOrdered: scan.direction != nil))
        found = KeyedRows(selection, at: site, expecting: demand.expected, executor, run)
      }
      if site !== rows { branches.append(ProjectOperator(found, site.projection, run, context, demand.unbounded)) }
    }
    if !branches.isEmpty {
      found = KeyedRows(behind: branches, mayRepeat: branches.count > 1 || !known.isEmpty, at: rows, executor, run)
    }
    return grouped(ProjectOperator(found, rows.projection, run, context, demand), run, context)
  }

  private func grouped(_ rows: any Operator, _ run: Run, _ context: EvaluationContext) -> any Operator {
    grouping.map { GroupOperator(rows, $0, run, context) } ?? rows
  }
}

/// An operator that is chosen by the rows of some lookups.
private final class AfterLookups: Operator {
  private var waiting: ArraySlice<Lookup>
  private let open: () throws(SQLError) -> any Operator
  private var opened: (any Operator)?

  init(_ lookups: [Lookup], then open: @escaping () throws(SQLError) -> any Operator) {
    waiting = lookups[...]
    self.open = open
  }

  func next() throws(SQLError) -> Step {
    waiting = waiting.drop(while: \.isServed)
    if let lookup = waiting.first { return .lookup(lookup) }
    let rows = if let opened { opened } else { try open() }
    opened = rows
    return try rows.next()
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
  /// Set where several terms, or several branches of an OR, may lead to one row.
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

  convenience init(
    behind branches: [any Operator], mayRepeat: Bool, at site: LookupSite, _ executor: Executor, _ run: Run
  ) {
    self.init(.points([]), at: site, expecting: nil, executor, run)
    entries = branches.count == 1 ? branches[0] : AppendOperator(branches)
    if mayRepeat { seen = ([], MemoryShare(of: executor.limits.memory)) }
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
