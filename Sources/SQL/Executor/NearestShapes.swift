import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionRegistry
import Values

/// Finds the first rows of a query by the distance of spatial values, through an index of their extents. The result is exact.
///
/// No row is nearer than its extent. So the search reads the entries within a radius, and runs the query over the nearest of these. It
/// widens the radius until the query's last row is nearer than each extent that it has left out.
struct NearestShapes {
  private struct Candidate {
    /// The distance of its extent.
    var gap: Double
    /// The values of its row's primary key.
    var owner: Row
  }

  private let search: NearestScan
  private let key: ExtentKey
  private let relation: TableDescriptor
  private let prefixes: [Row]
  private let target: Extent
  /// The length of a unit of the extents.
  private let unit: Double
  private let executor: Executor

  /// More than the rounding of a distance.
  private static let margin = 1 + 1e-9
  private static let roundsMax = 24
  private static let entriesMax = 100_000

  /// Nil for another kind of index, and for a target without an extent.
  init?(_ search: NearestScan, _ executor: Executor) {
    guard let key = search.index.extentKey(for: search.operand),
      let relation = executor.catalog.tables[search.index.relation],
      let value = try? search.target.evaluate(row: [], executor.evaluation),
      let extent = Extent(of: value, as: search.target.type.kind), extent.dimensions > 0,
      let partitions = try? search.partitions(executor.evaluation)
    else { return nil }
    self.search = search
    self.key = key
    self.relation = relation
    self.executor = executor
    prefixes = partitions.map(search.index.prefix(ofPartition:))
    target = extent.rounded
    unit = search.target.type.kind == .geography ? Extent.earthRadius : 1
  }

  /// The first rows, sorted; nil where the query has to run without the index.
  /// - Parameter restricted: the query over the proposed rows.
  func first(_ needed: Int, through restricted: Opener, _ run: Run) async throws(SQLError) -> [Row]? {
    guard needed > 0 else { return [] }
    let budget = Int(min(Double(Self.entriesMax), max(4_096, search.rowCount / 8)))
    guard needed < budget / 4, let selection = try executor.selection(of: search.keys, in: search.table) else {
      return nil
    }
    let allowed = search.keys.isWhole(of: search.table) ? nil : selection.asRanges
    executor.count(Scan(relation.id))
    var count = needed + 2
    var (radius, found) = try await start(for: count)
    for _ in 0..<Self.roundsMax {
      guard found.count <= budget else { return nil }
      let keys = Set(try search.table.documentKeys(found.prefix(count).map(\.owner))).filter {
        allowed?.contains($0) ?? true
      }
      let rows = try await run.first(
        needed, of: restricted, among: keys.sorted(by: KeyRange.isLess), executor.evaluation)
      var wanted = radius
      if rows.count >= needed, case .float8(let distance) = rows[needed - 1][search.order[0].column], distance.isFinite
      {
        let reach = distance / unit * Self.margin
        if count < found.count ? reach < found[count].gap : reach <= radius { return Array(rows.prefix(needed)) }
        wanted = max(radius, reach)
        if wanted > radius { found = try await candidates(within: wanted, limit: budget + 1) }
        count = max(count + 1, found.count { $0.gap <= reach })
      } else if count < found.count {
        count *= 4
      } else {
        if radius == .infinity { return nil }
        // Beyond this gap in the entries lie few rows, or none.
        let isInVain = count > 256 * max(needed, found.count)
        wanted = isInVain ? .infinity : max(3 * radius, 1e-6)
        found = try await candidates(within: wanted, limit: budget + 1)
        count *= 4
      }
      radius = wanted
    }
    return nil
  }

  /// A first radius with all of its entries, which are about as many as wanted.
  private func start(for count: Int) async throws(SQLError) -> (Double, [Candidate]) {
    let limit = 64 + 16 * count
    let beside = try await read(key.ranges(following: target), where: nil, limit: 2 * count)
    // These lie on one side of the target, so the circle through the middle one of them holds about twice as many.
    var radius = beside.count < count ? .infinity : beside[count / 2].gap * 1.01
    for _ in 0..<Self.roundsMax {
      let found = try await candidates(within: radius, limit: limit)
      if found.count < count - 1, radius > 0, radius < .infinity {
        // A query over too few rows would be in vain.
        radius *= min(3, (Double(2 * count) / Double(max(1, found.count))).squareRoot())
        return (radius, try await candidates(within: radius, limit: Self.entriesMax + 1))
      }
      if found.count < limit { return (radius, found) }
      if found[count - 1].gap == 0 { break }
      radius = min(found[count - 1].gap * 1.01, radius / 4)
    }
    return (0, try await candidates(within: 0, limit: Self.entriesMax + 1))
  }

  private func candidates(within radius: Double, limit: Int) async throws(SQLError) -> [Candidate] {
    let ranges = key.ranges(meeting: target.widened(by: radius * Self.margin))
    return try await read(ranges, where: relation.entries(within: radius, of: target), limit: limit)
  }

  /// The nearest first.
  private func read(_ ranges: [TermRange], where filter: Expression?, limit: Int) async throws(SQLError) -> [Candidate]
  {
    guard let entries = try relation.entries(withTermsIn: ranges, behind: prefixes) else { return [] }
    let projection = [relation.gapOfEntry(to: target)] + relation.ownerOfEntry
    let pipeline = RowPipeline(filter: filter, output: .rows(projection: projection, limit: limit))
    let rows = try await executor.allRows(of: executor.tableRead(relation, entries, pipeline, direction: nil))
    await executor.budget?.charge(1 + rows.count / 4)
    return try rows.map { row throws(SQLError) in Candidate(gap: try row[0].double(), owner: Array(row.dropFirst())) }
      .sorted { $0.gap < $1.gap }
  }
}
