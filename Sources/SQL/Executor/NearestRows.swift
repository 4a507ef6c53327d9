import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// Finds the first rows of a query by a distance through an index (`NearestScan`), at one snapshot.
///
/// Tablets score the entries of the most promising terms, and return the best. The query runs over the rows of these, until the next
/// entry cannot beat the last row that is needed. Where the query drops rows, the search takes more entries and more terms.
struct NearestRows {
  private struct Candidate {
    /// The distance of its row is at least this.
    var bound: Double
    /// The score of its entry, then the values of its primary key.
    var entry: Row
  }

  /// An array would feed the hasher byte by byte.
  private struct HashedKey: Hashable {
    let bytes: [UInt8]

    func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
  }

  private let search: NearestScan
  /// The query over the proposed rows.
  private let restricted: Opener
  private let execution: Run
  private let executor: Executor
  private let relation: TableDescriptor
  private let needed: Int
  private let sorter: RowSorter
  private let distanceColumn: Int
  /// Of one vector.
  private let valueBytes: Int
  private let bounds: DistanceBounds
  /// Nil where the query may yield a row with any key.
  private let keys: [KeyRange]?
  private var rankings: [(partition: Int16, ranking: any Ranking)] = []

  /// The first rows so far, sorted, with all columns of the query's shape.
  private var best: [Row] = []
  private var examined: Set<HashedKey> = []
  private var passedCount = 0

  private static let candidatesMax = 4_096.0...100_000.0
  private static let keysAtOnce = 1_024
  /// Ranking so many terms takes as long as reading a row.
  private static let termsPerRow = 16
  /// An event loop scores the entries for so many bytes of vectors within its limit for a read.
  private static let shortSearchBytesMax = Double(10 << 20)
  /// More terms are worth another round only from this factor on.
  private static let growthMin = 1.25

  /// The first rows of a query, sorted; nil where it has to run without the index.
  /// - Parameter search: its order names places in the rows of `restricted`, which have these types.
  static func first(
    _ needed: Int?, of search: NearestScan, _ types: [SQLType], through restricted: @escaping Opener, _ run: Run,
    _ context: EvaluationContext
  ) async throws(SQLError) -> [Row]? {
    let executor = try run.executor(context)
    if let needed, executor.transaction != nil, (try? executor.requireReadable(search.index)) != nil {
      if let similar = SimilarRows(search, executor) {
        return try await similar.first(needed, through: restricted, run)
      }
      if let shapes = NearestShapes(search, executor) {
        return try await shapes.first(needed, through: restricted, run)
      }
      if var rows = try await NearestRows(search, types, needed: needed, restricted, run, executor),
        let first = try await rows.run()
      {
        return first
      }
    }
    // Vectors are long, so even a short scan of them is too much for the session's loop.
    await executor.budget?.leaveLoop()
    return nil
  }

  private init?(
    _ search: NearestScan, _ types: [SQLType], needed: Int, _ restricted: @escaping Opener, _ run: Run,
    _ executor: Executor
  )
    async throws(SQLError)
  {
    let (catalog, context) = (executor.catalog, executor.evaluation)
    guard let relation = catalog.tables[search.index.relation], let method = search.index.nearest,
      case .constant(let target, _) = search.target.foldConstants(context),
      let selection = try executor.selection(of: search.keys, in: search.table)
    else { return nil }
    (self.search, self.executor, self.relation, self.needed) = (search, executor, relation, needed)
    self.restricted = restricted
    execution = run
    valueBytes = target.heapSizeEstimate
    sorter = RowSorter(keys: search.order, types: types)
    distanceColumn = search.order[0].column
    bounds = DistanceBounds(on: search.distance, of: search.operand, in: search.conditions, context)
    keys = search.keys.isWhole(of: search.table) ? nil : selection.asRanges

    let partitions = try search.partitions(context)
    let models = try await IndexModels(
      of: search.index, in: relation, partitions: partitions,
      keptBy: executor.transaction?.hasOwnCatalog(by: .changes) == true ? nil : catalog, seesAll: false
    ) { read throws(SQLError) in
      let own = executor.tableRead(relation, read.selection, read.pipeline, direction: nil)
      let parts = try await executor.allRows(of: own)
      if !parts.isEmpty { await executor.budget?.leaveLoop() }
      return parts
    }
    for number in partitions {
      let model = try models.model(ofPartition: number)
      guard let ranking = method.ranking(near: target, by: model, setting: { try? executor.settings.value($0) })
      else { return nil }
      rankings.append((number, ranking))
      await executor.budget?.charge(1 + ranking.termCount / Self.termsPerRow)
    }
    if rankings.isEmpty { return nil }
    executor.count(Scan(relation.id))
  }

  /// The first `needed` rows; nil where reading all rows is the better way, or the only one that finds rows without an entry.
  private mutating func run() async throws(SQLError) -> [Row]? {
    let budget = min(Self.candidatesMax.upperBound, max(Self.candidatesMax.lowerBound, search.rowCount / 8))
    let perRow = rankings[0].ranking.candidatesPerRow.map(Double.init)
    // Among so many nearest rows of the table are those that the query needs.
    var rank = Double(needed) / search.share
    var limit = max(perRow ?? 0, 2) * rank + 24
    while rank <= budget {
      let count = Int(min(limit, budget))
      let candidates = try await candidates(amongNearest: rank, limit: count)
      guard try await examine(candidates, expecting: rank) else { return nil }
      // The most promising terms have nearly all of the nearest rows, but few of those in a band further out.
      if bounds.mayRejectNearest || search.isMeasuredAbove, best.count < needed || examined.count > 2 * passedCount {
        return nil
      }
      let isCut = candidates.count == count
      let expected = search.mayDropRows ? Double(needed * examined.count) / max(0.5, Double(passedCount)) : rank
      if let reach {
        let within = candidates.firstIndex { $0.bound > reach } ?? candidates.count
        guard within < count || perRow.map({ Double(count) >= $0 * rank }) == true else {
          if limit >= budget { return nil }
          limit *= 4
          continue
        }
        let found = min(expected, Double(within))
        guard termCount(for: found) > Self.growthMin * termCount(for: rank) else {
          return try await addRowsWithoutDistance(limit: Int(budget)) ? best : nil
        }
        rank = found
      } else {
        let hasAllTerms = rankings.allSatisfy { $0.ranking.termCount(forRows: rank) == $0.ranking.termCount }
        if isCut ? limit >= budget : hasAllTerms { return nil }
        rank = max(expected, 2 * rank)
      }
      limit = max(limit, max(perRow ?? 0, 2) * rank + 24)
    }
    return nil
  }

  /// The distance beyond which no row changes the result; nil while any may.
  private var reach: Double? {
    guard best.count == needed, case .float8(let distance) = best[needed - 1][distanceColumn] else {
      return bounds.upper
    }
    return distance.isNaN ? .infinity : distance
  }

  private func termCount(for rank: Double) -> Double {
    Double(rankings.reduce(0) { $0 + $1.ranking.termCount(forRows: rank) })
  }

  /// The columns of an entry that have the primary key of its row.
  private var owner: [Expression] {
    (search.index.leadingKeyCount + 1..<relation.columns.count - 1).map { .column($0, relation.columns[$0].type) }
  }

  /// Fills the rest of the result with the rows whose distance is NaN, as far as they pass the conditions.
  /// - Returns: false where the index lacks them, or has too many.
  private mutating func addRowsWithoutDistance(limit: Int) async throws(SQLError) -> Bool {
    guard best.count < needed, bounds.admitsNaN else { return true }
    let output = RowPipeline.Output.rows(projection: [.constant(.null, .float8)] + owner, limit: limit)
    for (partition, ranking) in rankings {
      guard let terms = ranking.termsWithoutDistance else { return false }
      guard !terms.isEmpty,
        let entries = try relation.entries(withTermsIn: terms, behind: [search.index.prefix(ofPartition: partition)])
      else { continue }
      let read = executor.tableRead(relation, entries, RowPipeline(filter: nil, output: output), direction: nil)
      let found = try await executor.allRows(of: read)
      let candidates = found.map { Candidate(bound: -.infinity, entry: $0) }
      guard found.count < limit, try await examine(candidates, expecting: Double(needed)) else { return false }
    }
    return true
  }

  /// The best entries, the best first.
  private func candidates(amongNearest rank: Double, limit: Int) async throws(SQLError) -> [Candidate] {
    let order = [SortKey(column: 0, descending: false, nullsFirst: false)]
    var found: [Candidate] = []
    for (partition, ranking) in rankings {
      let termCount = ranking.termCount(forRows: rank)
      let terms = ranking.terms(first: termCount)
      guard
        let entries = try relation.entries(withTermsIn: terms, behind: [search.index.prefix(ofPartition: partition)])
      else { continue }
      let score = ranking.score(of: .column(relation.columns.count - 1, .bytea))
      let pipeline = RowPipeline(filter: nil, output: .top(projection: [score] + owner, keys: order, limit: limit))
      let read = executor.tableRead(relation, entries, pipeline, direction: nil)
      let batches = try await open(read, share: Double(termCount) / Double(ranking.termCount))
      while let rows = try await batches.nextRows() {
        await executor.budget?.charge(rows.count)
        var isSorted = true
        for row in rows {
          let bound = ranking.distance(atLeastFor: try row[0].double())
          if bound < found.last?.bound ?? bound { isSorted = false }
          found.append(Candidate(bound: bound, entry: row))
        }
        if !isSorted { found.sort { $0.bound < $1.bound } }
        found.removeLast(max(0, found.count - limit))
      }
    }
    return found
  }

  /// - Parameter share: of all entries.
  private func open(_ entries: TableRead, share: Double) async throws(SQLError) -> any Operator {
    let isShort = rankings.count == 1 && share * search.rowCount * Double(valueBytes) <= Self.shortSearchBytesMax
    var read = entries
    read.isLong = !isShort
    // The tablets' threads read the entries of a long search, so the query can stay on the session's loop.
    var reader = executor
    reader.budget = nil
    let rows = try await reader.rows(of: read)
    if rows is ListedRows { await executor.budget?.charge(RowBudget.rowsMax / 3) }
    return rows
  }

  /// Runs the query over the rows of the candidates that may change the result.
  /// - Returns: false where the rows do not fit into memory.
  private mutating func examine(_ candidates: [Candidate], expecting rank: Double) async throws(SQLError) -> Bool {
    var rest = candidates[...]
    let memory = executor.limits.share()
    while true {
      // A few more rows than are needed mostly end the search.
      let step = examined.isEmpty ? Int(rank) + 6 : max(32, examined.count / 3)
      let most = min(Self.keysAtOnce, best.count == needed ? .max : step)
      let reach = reach ?? .infinity
      var next: [[UInt8]] = []
      while next.count < most, let candidate = rest.popFirst(), candidate.bound <= reach {
        let key = try search.table.documentKey(keyValues: Array(candidate.entry.dropFirst()))
        if examined.insert(HashedKey(bytes: key)).inserted { next.append(key) }
      }
      if next.isEmpty { return true }
      let own = execution.part { _ in }
      own.proposedKeys = next.filter { keys?.contains($0) ?? true }.sorted(by: KeyRange.isLess)
      // Only all rows tell how many pass.
      let cursor = try restricted(own, executor.evaluation, search.mayDropRows ? .all : .first(needed))
      while let rows = try await cursor.nextRows() {
        passedCount += rows.count
        best += rows
        sorter.sort(&best)
        best.removeLast(max(0, best.count - needed))
        guard memory.holds(best.reduce(0) { $0 + $1.sizeEstimate }) else { return false }
      }
    }
  }
}

extension NearestScan {
  /// The numbers of the partitions to search, as `IndexModels` has them.
  func partitions(_ context: EvaluationContext) throws(SQLError) -> [Int16] {
    let all = table.partitions(in: index)
    guard table.partitioning != nil, case .values(let choices)? = keys.candidates.first else { return all }
    let wanted = try choices.map { choice throws(SQLError) in try choice.evaluate(row: [], context) }
    return all.filter { number in wanted.contains { $0.isIdentical(to: .int2(number)) } }
  }
}
