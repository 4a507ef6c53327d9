import CatalogChanges
import Expressions
import Keys
import Operations
import PlacementRules
import Plan
import Schema
import Values

/// ANALYZE of one table: looks at a sample of its rows, and tells all nodes what it found.
///
/// Tablets step over the rows that they leave out without unpacking them, so it costs a fraction of a scan. It reads the newest rows
/// and takes no locks, as nothing depends on its result but the choice of plans.
package struct TableAnalysis: Sendable {
  /// Binds stored SQL over a table's row; nil where tablets cannot evaluate it.
  package typealias Binding = @Sendable (_ sql: String, TableDescriptor, CatalogSnapshot) -> Expression?

  package let dataPlane: any DataPlane
  package let deadline: Deadline?
  /// The node that runs it.
  let node: NodeID
  private let bind: Binding
  /// Set where it sees the changes of a transaction.
  private var transaction: (any Transaction)?

  package init(dataPlane: any DataPlane, deadline: Deadline?, node: NodeID, bind: @escaping Binding) {
    self.bind = bind
    self.node = node
    self.dataPlane = dataPlane
    self.deadline = deadline
  }

  /// Rows of each tablet from which it draws its conclusions.
  private static let sampleSize = 10_000
  /// Documents are large, and expressions take time.
  private static let expressionSampleSize = 1_500

  private var catalog: CatalogSnapshot { transaction?.catalog ?? dataPlane.catalog }

  /// Does nothing for a table that was dropped.
  package func run(_ id: TableID) async throws(SQLError) {
    guard let table = catalog.tables[id], table.isTable else { return }
    try await publish(try await describe(table, in: [table.wholeRange]), of: id)
  }

  /// The statistics of a table as a transaction sees it. No other transaction may see them before that one has committed.
  package func statistics(of table: TableDescriptor, in transaction: any Transaction) async throws(SQLError)
    -> TableStatistics
  {
    var own = self
    own.transaction = transaction
    let statistics = try await own.describe(table, in: [table.wholeRange])
    return own.catalog.storable(statistics, of: table)
  }

  package func publish(_ statistics: TableStatistics, of id: TableID) async throws(SQLError) {
    guard let table = catalog.tables[id] else { return }
    let isConfined = catalog.isConfined(table)
    _ = try await dataPlane.change(.describe(id, catalog.storable(statistics, of: table)), deadline: deadline)
    if isConfined, statistics.hasValues, holdableRanges(of: table) == [table.wholeRange] {
      keepValues(of: statistics, in: [table.wholeRange], for: id)
    }
  }

  /// Samples the confined tables of which this node may hold rows and has no values yet, and forgets those of the others.
  package func completeConfinedTables() async throws(SQLError) {
    for id in dataPlane.catalog.statistics.keys.sorted() {
      let catalog = dataPlane.catalog
      guard let table = catalog.tables[id], let known = catalog.statistics[id], known.storage == table.storage,
        known.columns.values.contains(where: \.withholdsValues)
      else { continue }
      let ranges = holdableRanges(of: table)
      if known.local.sampled?.ranges == ranges { continue }
      known.local.sampled = nil
      if !ranges.isEmpty { keepValues(of: try await describe(table, in: ranges), in: ranges, for: id) }
    }
  }

  /// The keys of the rows that the rules allow on this node. Of a table that is partitioned by region, these are its region's.
  private func holdableRanges(of table: TableDescriptor) -> [KeyRange] {
    let catalog = dataPlane.catalog
    guard catalog.forbiddenNodes(of: table).contains(node) else { return [table.wholeRange] }
    guard table.partitioning != nil, let place = catalog.nodes[node]?.place else { return [] }
    return catalog.partitions(of: table).compactMap { object in
      guard !object.isDivided, let number = object.partition?.number,
        catalog.tablespaces[object.tablespace]?.rule.forbids(place) != true
      else { return nil }
      return try? table.keyRange(prefix: [.int2(number)], lower: nil, upper: nil)
    }.merged
  }

  private func keepValues(of sampled: TableStatistics, in ranges: [KeyRange], for id: TableID) {
    let catalog = dataPlane.catalog
    guard let table = catalog.tables[id], holdableRanges(of: table) == ranges, let known = catalog.statistics[id],
      known.storage == sampled.storage
    else { return }
    var statistics = sampled
    if ranges != [table.wholeRange] {
      // Some partitions stand for all, except in the columns that divide them.
      let keys = catalog.partitionings(below: table).flatMap { table.keys(of: $0) }
      let dividing =
        keys.flatMap(\.expression.columnsUsed).map { table.columns[$0].id } + [TableStatistics.partitionsID]
      for (id, all) in known.columns {
        if dividing.contains(id) || sampled.rowCount == 0 { statistics.columns[id] = all }
        statistics.columns[id]?.distinctCount = all.distinctCount
      }
    }
    known.local.sampled = (statistics, ranges)
  }

  private func sample(_ projection: [Expression], of table: TableDescriptor, in ranges: [KeyRange], size: Int)
    async throws(SQLError) -> TableSample
  {
    let read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .ranges(ranges),
      pipeline: RowPipeline(filter: nil, output: .sample(projection: projection, size: size)), isOrdered: false)
    let rows =
      if let transaction {
        try await transaction.read(read, seeing: .current, locking: nil, deadline: deadline)
      } else {
        try await dataPlane.read(read, deadline: deadline)
      }
    var sample = TableSample()
    while let batch = try await rows.next() { sample.add(batch) }
    return sample
  }

  private func describe(_ table: TableDescriptor, in ranges: [KeyRange]) async throws(SQLError) -> TableStatistics {
    let positions = table.columns.indices.filter { table.columns[$0].isAnalyzed }
    let projection = (positions + (table.partitionPosition.map { [$0] } ?? [])).map {
      Expression.column($0, table.columns[$0].type)
    }
    let sample = try await self.sample(projection, of: table, in: ranges, size: Self.sampleSize)
    let (kept, rowCount) = sample.even()
    var statistics = TableStatistics(storage: table.storage, rowCount: rowCount, columns: [:])
    if table.partitioning != nil {
      let numbers = catalog.partitions(of: table).filter { !$0.isDivided }.compactMap(\.partition?.number)
      statistics.setRowCounts(ofPartitions: sample.rowCounts(of: numbers))
    }
    for (place, position) in positions.enumerated() {
      try await Pace.yieldIfDue()
      statistics.columns[table.columns[position].id] = ColumnStatistics(
        kept.map { $0[place] }, of: table.columns[position].type, rowCount: rowCount,
        isUnique: table.isUnique(position))
    }
    guard !kept.isEmpty else { return statistics }
    let columns = positions.enumerated().map { (place: $0, id: table.columns[$1].id) }
    let repeating = columns.filter {
      statistics.columns[$0.id].map { $0.distinctCount > 1 && $0.distinctCount < rowCount / 2 } == true
    }
    statistics.dependencies = ColumnDependency.all(among: repeating, in: kept)
    let objects = catalog.statisticsObjects(within: table).compactMap(\.statisticsObject).filter { $0.target != 0 }
    for object in objects {
      let named = columns.filter { object.columns.contains(table.columns[positions[$0.place]].name) }
      try await statistics.measure(object.kinds, among: named, in: kept)
    }
    statistics.expressions = try await describe(table.describedExpressions, of: table, in: ranges)
    for expression in objects.flatMap(\.expressions).compactMap({ bind($0, table, catalog) })
    where expression.isDescribable && !statistics.expressions.contains(where: { $0.expression.isSame(as: expression) })
    {
      do throws(SQLError) {
        statistics.expressions += try await describe([expression], of: table, in: ranges)
      } catch {
        // Unlike that of an index, this expression may fail for a row. The table still needs its other statistics.
        guard error.isOfValues else { throw error }
      }
    }
    return statistics
  }

  private func describe(_ subjects: [Expression], of table: TableDescriptor, in ranges: [KeyRange])
    async throws(SQLError) -> [ExpressionStatistics]
  {
    if subjects.isEmpty { return [] }
    let (rows, rowCount) = try await sample(subjects, of: table, in: ranges, size: Self.expressionSampleSize).even()
    var all: [ExpressionStatistics] = []
    for (place, subject) in subjects.enumerated() {
      try await Pace.yieldIfDue()
      all.append(ExpressionStatistics(subject, sample: rows.map { $0[place] }, rowCount: rowCount))
    }
    return all
  }
}

extension TableStatistics {
  /// Adds what a statistics object asks for. Dependencies and distinct counts together stand for a list of common combinations.
  fileprivate mutating func measure(
    _ kinds: [StatisticsObject.Kind], among columns: [(place: Int, id: UInt16)], in sample: [Row]
  ) async throws(SQLError) {
    if kinds != [.distinctCounts] {
      for own in ColumnDependency.all(among: columns, in: sample)
      where !dependencies.contains(where: { $0.determining == own.determining && $0.dependent == own.dependent }) {
        dependencies.append(own)
      }
    }
    if kinds == [.dependencies] { return }
    for own in try await ColumnGroup.all(among: columns, in: sample, rowCount: rowCount)
    where !groups.contains(where: { $0.columns == own.columns }) {
      groups.append(own)
    }
  }
}

/// Sampled rows of several tablets, each with the number of rows that it stands for.
package struct TableSample {
  /// Beyond one of these it drops half of its rows, so that its memory does not grow with the table.
  private static let (rowsMax, bytesMax) = (60_000, 32 << 20)
  private var rows: [(row: Row, share: Double)] = []
  private var byteCount = 0
  private var total = 0.0

  package init() {}

  package mutating func add(_ batch: [Row]) {
    for var row in batch {
      guard case .float8(let share)? = row.popLast() else { continue }
      rows.append((row, share))
      byteCount += row.sizeEstimate
      total += share
    }
    while rows.count > Self.rowsMax || byteCount > Self.bytesMax && rows.count > 3 { thin() }
  }

  private mutating func thin() {
    let share = 2 * rows.reduce(0) { $0 + $1.share } / Double(rows.count)
    // Multiples of the golden ratio spread evenly, and follow no period that the rows may have.
    rows = rows.enumerated().filter { number, entry in
      (Double(number) * 0.618_033_988_75).truncatingRemainder(dividingBy: 1) < entry.share / share
    }.map { ($1.row, max(share, $1.share)) }
    byteCount = rows.reduce(0) { $0 + $1.row.sizeEstimate }
  }

  /// How many rows have each of these numbers in the last column.
  func rowCounts(of numbers: [Int16]) -> [Int16: Double] {
    var counts = Dictionary(numbers.map { ($0, 0.0) }, uniquingKeysWith: +)
    for (row, share) in rows { if case .int2(let number)? = row.last { counts[number]? += share } }
    return counts
  }

  /// Rows that all stand for equally many, and how many there are in the table: of a tablet whose rows were sampled more
  /// densely than another's, some are left out.
  package func even() -> (rows: [Row], rowCount: Double) {
    let rowCount = total.rounded()
    let coarsest = rows.reduce(0) { max($0, $1.share) }
    var (kept, due): ([Row], Double) = ([], 0)
    for (row, share) in rows {
      due += share / coarsest
      guard due >= 0.999_999 else { continue }
      due -= 1
      kept.append(row)
    }
    return (kept, rowCount)
  }
}

extension ColumnDescriptor {
  /// No query reads a dropped column.
  fileprivate var isAnalyzed: Bool { !isHidden && type.hasHistogram }
}
