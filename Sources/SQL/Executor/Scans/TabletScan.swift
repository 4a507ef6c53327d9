import Batches
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// A `TableScan` at the gateway. The tablets filter, compute and group, and send rows or columns.
final class TabletScan {
  private let scan: TableScan
  private let executor: Executor
  private let demand: Demand
  private let pipeline: RowPipeline
  private let locking: RowLocking?
  private let proposed: KeySelection?
  /// Set where a sieve lists few values of the first key column, and the scan would read all rows.
  private var sievedKeys: KeyPlan?
  private var source: Source?
  /// The next one last.
  private var ready: [Batch] = []

  private enum Source {
    case rows(any Operator)
    case blocks(any RowBatches)
  }

  /// What opening a relation counts as against a `RowBudget`, in rows.
  private static let openingCost = 10
  /// A scan of cached columns reads so many rows in the time of one seek.
  private static let rowsPerSeek = 200
  /// A tablet gives up a scan on its event loop after so many rows, and begins it again on a thread.
  private static let longRowsMin = 2_000.0
  /// A wider row counts as several.
  private static let bytesPerRow = 4_096

  /// - Parameters:
  ///   - columns: the ids of its output, which the sieves name.
  ///   - proposed: the keys of a scan that `isProposed`.
  static func open(
    _ scan: TableScan, columns: [Int] = [], _ executor: Executor, _ demand: Demand, locking: RowLocking? = nil,
    proposed: [[UInt8]] = []
  ) -> any Operator {
    AwaitedRows(fetch: TabletScan(scan, columns, executor, demand, locking, proposed).next)
  }

  private init(
    _ scan: TableScan, _ columns: [Int], _ executor: Executor, _ demand: Demand, _ locking: RowLocking?,
    _ keys: [[UInt8]]
  ) {
    self.scan = scan
    self.executor = executor
    self.demand = demand
    self.locking = locking
    proposed = scan.isProposed ? .points(keys) : nil
    let context = executor.evaluation
    let output: RowPipeline.Output
    var sieved: [Expression]
    switch scan.output.mapped({ $0.foldConstants(context) }) {
    case .top(let projection, let keys) where demand.bound ?? .max <= SortOperator.topRowsMax:
      output = .top(projection: projection, keys: keys, limit: demand.bound ?? 0)
      sieved = []
    case .top(let projection, _):
      output = .rows(projection: projection, limit: nil)
      sieved = projection
    case .rows(let projection):
      output = .rows(projection: projection, limit: demand.bound)
      sieved = projection
    case .groups(let keys, let aggregates):
      output = .groups(by: keys, aggregates: aggregates)
      sieved = keys
    }
    if demand.sieves.isEmpty { sieved = [] }
    var filter = scan.filter?.foldConstants(context)
    for (id, value) in zip(columns, sieved) {
      guard case .column(let position, _) = value, let values = demand.sieves[id] else { continue }
      filter = values.narrowing(filter, by: value)
      guard case .table(let table, let keys) = scan.access, keys.isWhole, table.keyPositions.first == position,
        let few = values.list(for: value, atMost: Int(scan.rowsLookedAt) / Self.rowsPerSeek)
      else { continue }
      sievedKeys = KeyPlanner(table: table).plan(few).keys
    }
    pipeline = RowPipeline(filter: filter, output: output)
  }

  private func next() async throws(SQLError) -> Step {
    if source == nil { source = try await open() }
    while ready.isEmpty {
      var rows: [Row]?
      switch source {
      case .rows(let cursor): rows = try await cursor.nextRows()
      case .blocks(let blocks):
        switch try await blocks.nextBlock() {
        case .columns(let batches):
          ready = batches.filter { $0.count > 0 }.reversed()
          continue
        case .rows(let own): rows = own
        case nil: break
        }
      case nil: break
      }
      guard let rows else { return .end }
      if let budget = executor.budget, !budget.isSpent {
        await budget.charge(rows.reduce(0) { $0 + 1 + $1.sizeEstimate / Self.bytesPerRow })
      }
      return .rows(rows)
    }
    return .columns(ready.removeLast())
  }

  private var isLong: Bool {
    guard sievedKeys == nil else { return false }
    var share = 1.0
    if case .rows = scan.output, let wanted = demand.bound ?? demand.expected {
      share = min(1, Double(wanted) / max(1, scan.rowsPassing))
    }
    return scan.rowsLookedAt * share >= Self.longRowsMin
  }

  private func open() async throws(SQLError) -> Source {
    await executor.budget?.charge(Self.openingCost)
    let nothing = Source.rows(ListedRows([]))
    if pipeline.filter?.isNeverTrue == true || proposed == .points([]) { return nothing }
    try executor.requireReadable(scan.access)
    let isOpenEnded =
      (scan.direction != nil || pipeline.filter == nil && !demand.takesColumns) && locking == nil && demand.bound == nil
    let expected = isOpenEnded ? demand.expected.map { max($0, 8) } : nil
    var (relation, keys) = scan.access.searches[0]
    var listed = proposed
    if case .index(let path) = scan.access {
      guard let fallback = scan.fallback, locking == nil, executor.transaction != nil else {
        let rows = try await executor.open(
          path, pipeline, direction: scan.direction, locking: locking, expecting: expected)
        return rows.map(Source.rows) ?? nothing
      }
      listed = try await executor.documentKeys(of: path, atMost: fallback.entriesMax).map(KeySelection.points)
      if listed == .points([]) { return nothing }
      relation = path.table
      keys = fallback.keys
    }
    let planned: TableRead? =
      if let listed { executor.tableRead(relation, listed, pipeline, direction: scan.direction) } else {
        try executor.tableRead(
          relation, sievedKeys ?? keys, pipeline, direction: scan.direction, isLocking: locking != nil)
      }
    guard var read = planned else { return nothing }
    read.expectedRows = expected
    read.isLong = listed == nil && locking == nil && isLong
    // Few rows come sooner as rows.
    guard locking == nil, expected == nil, demand.takesColumns, case .ranges = read.selection,
      case .rows(_, nil) = pipeline.output, !relation.isIndex,
      scan.rowsPassing > Double(RowBudget.rowsMax)
    else { return .rows(try await executor.rows(of: read, locking: locking)) }
    await executor.budget?.leaveLoop()
    read.wantsColumns = true
    return .blocks(try await executor.read(read))
  }
}
