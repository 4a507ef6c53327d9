import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import Values

/// Rows of a table by way of an index: entries come in batches, and for each batch the rows that they lead to are read at
/// the same snapshot, under the query's own pipeline.
///
/// Of an ordered read the rows come in the order of the entries: they carry their primary key behind the query's columns
/// until they are in place.
final class IndexFetch {
  private let transaction: any Transaction
  /// Nil where all keys are known from the start.
  private let entries: (any RowBatches)?
  private let table: TableDescriptor
  private let pipeline: RowPipeline
  private let locking: RowLocking?
  private let deadline: Deadline?
  private let meter: ReadMeter?
  private let ownWritesThrough: SavepointMark?
  /// Set where the transaction ends with this cursor.
  private let isOwner: Bool
  private let visibleCount: Int?
  private var pending: ArraySlice<[UInt8]> = []
  /// Rows that a limit still allows.
  private var left: Int
  /// How many rows the next read looks up. It grows while a limit is not filled.
  private var lookupCount: Int
  private var isFinished = false

  private static let lookupsMax = 4096
  /// Where few rows are wanted, most entries lead to one of them.
  fileprivate static let lookupsMin = 64

  /// - Parameters:
  ///   - keys: the document keys of the first rows, in index order.
  ///   - entries: the primary keys of the rows behind them.
  ///   - expected: how many rows the reader probably takes.
  init(
    _ keys: [[UInt8]], then entries: (any RowBatches)?, of table: TableDescriptor, _ pipeline: RowPipeline,
    direction: ScanDirection?, expecting expected: Int?,
    in transaction: any Transaction, isOwner: Bool, locking: RowLocking?, deadline: Deadline?,
    meter: ReadMeter?, ownWritesThrough: SavepointMark?
  ) {
    self.transaction = transaction
    self.isOwner = isOwner
    pending = keys[...]
    self.entries = entries
    self.table = table
    self.locking = locking
    self.deadline = deadline
    self.meter = meter
    self.ownWritesThrough = ownWritesThrough
    var pipeline = pipeline
    let isOrdered = direction != nil
    left = .max
    if case .rows(let projection, let limit) = pipeline.output {
      left = limit ?? .max
      let key = isOrdered ? table.keyPositions.map { Expression.column($0, table.columns[$0].type) } : []
      pipeline.output = .rows(projection: projection + key, limit: nil)
      visibleCount = isOrdered ? projection.count : nil
    } else {
      visibleCount = nil
    }
    self.pipeline = pipeline
    lookupCount = max(Self.lookupsMin, min(left, expected ?? .max, Self.lookupsMax))
  }

  var found: any Operator { AwaitedRows(rows: fetch) }

  private func fetch() async throws(SQLError) -> [Row]? {
    while !isFinished, left > 0 {
      if pending.isEmpty {
        guard let batch = try await entries?.next() else { break }
        pending = try table.documentKeys(batch)[...]
      }
      let keys = Array(pending.prefix(lookupCount))
      // More locks than rows would be held to no purpose.
      if locking == nil { lookupCount = min(4 * lookupCount, Self.lookupsMax) }
      pending = pending.dropFirst(keys.count)
      var rows = try await self.rows(at: keys)
      if rows.isEmpty { continue }
      if rows.count > left { rows.removeLast(rows.count - left) }
      if left != .max { left -= rows.count }
      return rows
    }
    if !isFinished {
      isFinished = true
      if isOwner { await transaction.rollback() }
    }
    return nil
  }

  private func rows(at keys: [[UInt8]]) async throws(SQLError) -> [Row] {
    var read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .points(keys.sorted(by: KeyRange.isLess)),
      pipeline: pipeline, isOrdered: false)
    (read.meter, read.ownWritesThrough) = (meter, ownWritesThrough)
    let rows = try await transaction.read(read, seeing: .snapshot, locking: locking, deadline: deadline).all()
    guard let visibleCount else { return rows }
    var byKey: [[UInt8]: Row] = [:]
    byKey.reserveCapacity(rows.count)
    for row in rows {
      byKey[try table.documentKey(keyValues: Array(row[visibleCount...]))] = Array(row.prefix(visibleCount))
    }
    return keys.compactMap { byKey[$0] }
  }
}

extension Executor {
  /// - Throws: 40001 where the index is newer than the snapshot that is read: entries of rows which were there before it
  ///   may have come later. One that the transaction itself has made is readable for it.
  func requireReadable(_ index: IndexDescriptor) throws(SQLError) {
    try requireSnapshot(from: index.readableFrom, "index", index.name)
  }

  func requireReadable(_ access: TableScan.Access) throws(SQLError) {
    switch access {
    case .table(let table, _): try requirePartitions(of: table)
    case .index(let path), .indexOnly(let path): for way in path.ways { try requireReadable(way.index) }
    }
  }

  /// The keys of a table that a plan names; nil where no row can match.
  /// - Throws: 40001 where the snapshot may have a partition that is gone, and that the plan therefore leaves out.
  package func selection(of keys: KeyPlan, in table: TableDescriptor, isSearch: Bool = false) throws(SQLError)
    -> KeySelection?
  {
    try requirePartitions(of: table)
    return try keys.selection(in: table, evaluation, isSearch: isSearch)
  }

  func requirePartitions(of table: TableDescriptor) throws(SQLError) {
    if table.partitioning != nil { try requireSnapshot(from: table.readableFrom, "table", table.name) }
  }

  private func requireSnapshot(from time: HybridTime, _ kind: String, _ name: String) throws(SQLError) {
    guard let transaction, transaction.options.isolation > .readCommitted || transaction.options.readTime != nil,
      transaction.earliestRead < time, time < .max
    else { return }
    throw SQLError(
      .serializationFailure, "\(kind) \"\(name)\" is newer than the snapshot of the transaction",
      hint: "Run the transaction again, or read as of a later time.")
  }

  /// The rows that an index leads to, at one snapshot.
  /// - Parameter expected: see `TableRead.expectedRows`.
  func open(
    _ path: IndexPath, _ pipeline: RowPipeline, direction: ScanDirection?, locking: RowLocking? = nil,
    expecting expected: Int? = nil
  ) async throws(SQLError) -> (any Operator)? {
    try requireReadable(path.index)
    let selection = try path.isOneRead ? path.keys.selection(in: path.relation, evaluation) : entriesOfOneTerm(path)
    if selection == nil, path.isOneRead { return nil }
    let transaction =
      self.transaction
      ?? dataPlane.begin(TransactionOptions(isolation: .repeatableRead, isReadOnly: true))
    let isOwner = self.transaction == nil
    if isOwner { transaction.beginStatement(reading: nil) }
    var (keys, entries): ([[UInt8]], (any RowBatches)?) = ([], nil)
    var proof = locking == nil ? TermProof(path) : nil
    if proof?.holds(evaluation) == true { try await transaction.takeSnapshot(for: .statement) } else { proof = nil }
    if let selection {
      // Where every entry's row passes, no more entries are wanted than rows.
      var limit: Int?
      var expected = expected
      if case .rows(_, let rows?) = pipeline.output {
        if path.isWholeCondition { limit = rows } else { expected = max(rows, IndexFetch.lookupsMin) }
      }
      var read = entryRead(path, selection, limit: limit, direction: direction)
      read.expectedRows = expected
      let batches = try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: deadline)
      if let found = batches.readyRows {
        keys = try path.table.documentKeys(found)
      } else {
        await budget?.admit(read, in: catalog)
        entries = batches
      }
    } else {
      var reader = self
      reader.transaction = transaction
      let found = try await reader.candidates(of: path)
      if found?.isExact != true { proof = nil }
      if let found {
        keys = found.keys
      } else if let read = try keyRead(.keys(.whole), of: path.table, where: pipeline.filter) {
        entries = try await reader.read(read)
      }
    }
    var pipeline = pipeline
    if let proof { pipeline.filter = proof.rest(of: pipeline.filter, foldedBy: evaluation) }
    var table = path.table
    table.version = version(of: table.id, planned: table.version)
    return IndexFetch(
      keys, then: entries, of: table, pipeline, direction: direction, expecting: expected, in: transaction,
      isOwner: isOwner,
      locking: locking, deadline: deadline, meter: meter, ownWritesThrough: beginning
    ).found
  }

  /// The keys of the rows that an index leads to; nil where there are none. Their rows may have changed when they are
  /// written, and are tested again then.
  package func keys(of path: IndexPath) async throws(SQLError) -> KeySelection? {
    guard let keys = try await candidates(of: path)?.keys else { return try selection(of: .whole, in: path.table) }
    return keys.isEmpty ? nil : .points(keys)
  }

  /// The sorted keys of the rows that an index leads to; nil where they are too many.
  func documentKeys(of path: IndexPath, atMost countMax: Int) async throws(SQLError) -> [[UInt8]]? {
    guard path.isOneRead else { return try await candidates(of: path, termEntriesMax: countMax)?.keys }
    guard let selection = try path.keys.selection(in: path.relation, evaluation) else { return [] }
    let entries = try await allRows(of: entryRead(path, selection, limit: countMax + 1, direction: nil))
    await budget?.charge(entries.count)
    return entries.count > countMax ? nil : try path.table.documentKeys(entries).sorted(by: KeyRange.isLess)
  }

  /// Of an inverted index that looks for a single term: its entries, which have each row once.
  private func entriesOfOneTerm(_ path: IndexPath) throws(SQLError) -> KeySelection? {
    guard path.others.isEmpty, let condition = path.termCondition,
      case .any(let ranges) = TermSearch(in: path.index, evaluation).query(for: condition), ranges.count == 1,
      ranges[0].isSingle
    else { return nil }
    return try path.relation.entries(withTermsIn: ranges, behind: try path.termPrefixes(evaluation))
  }

  /// Sorted, and each once: a row may satisfy several branches of an OR. Nil where an inverted index leaves all rows to be tested.
  /// - Returns: document keys, and `TermLookup.isExact`.
  private func candidates(of path: IndexPath, termEntriesMax: Int = .max) async throws(SQLError) -> (
    keys: [[UInt8]], isExact: Bool
  )? {
    // A concurrent update may take a row from one branch to another.
    if !path.isOneRead { try await transaction?.takeSnapshot(for: .statement) }
    let memory = MemoryShare(of: limits.memory)
    var (keys, size): ([[UInt8]], Int) = ([], 0)
    var isExact = true
    for way in [.index(path)] + path.others {
      if case .index(let inverted) = way, let condition = inverted.termCondition {
        try requireReadable(inverted.index)
        count(Scan(inverted.relation.id))
        let query = TermSearch(in: inverted.index, evaluation).query(for: condition)
        let lookup = TermLookup(path: inverted, executor: self)
        guard let found = try await lookup.documentKeys(query, atMost: termEntriesMax) else { return nil }
        isExact = isExact && lookup.isExact
        keys += found
        size += found.reduce(0) { $0 + $1.count }
        guard memory.holds(size) else { return nil }
        continue
      }
      guard let read = try keyRead(way, of: path.table) else { continue }
      let entries = try await rows(of: read)
      while let batch = try await entries.nextRows() {
        await budget?.charge(batch.count)
        keys += try path.table.documentKeys(batch)
        size += batch.reduce(0) { $0 + $1.sizeEstimate }
        guard path.others.isEmpty || memory.holds(size) else { throw .tooMuchMemory("An OR of indexes", memory) }
      }
    }
    keys.sort(by: KeyRange.isLess)
    return (keys.indices.compactMap { $0 > 0 && keys[$0] == keys[$0 - 1] ? nil : keys[$0] }, isExact)
  }

  /// The read that yields the primary keys of some rows; nil where no row can match.
  private func keyRead(_ way: RowChoice, of table: TableDescriptor, where filter: Expression? = nil) throws(SQLError)
    -> TableRead?
  {
    switch way {
    case .index(let path):
      try requireReadable(path.index)
      return try path.keys.selection(in: path.relation, evaluation).map {
        entryRead(path, $0, limit: nil, direction: nil)
      }
    case .keys(let keys):
      let projection = table.keyPositions.map { Expression.column($0, table.columns[$0].type) }
      return try tableRead(
        table, keys, RowPipeline(filter: filter, output: .rows(projection: projection, limit: nil)), direction: nil)
    }
  }

  private func entryRead(
    _ path: IndexPath, _ selection: KeySelection, limit: Int?, direction: ScanDirection?
  ) -> TableRead {
    count(Scan(path.relation.id))
    let layout = path.index.layout(of: path.table)
    let projection = layout.primaryKeyPositions.map { Expression.column($0, layout.columns[$0].type) }
    return tableRead(
      path.relation, selection,
      RowPipeline(
        filter: path.entryFilter?.foldConstants(evaluation), output: .rows(projection: projection, limit: limit)),
      direction: direction)
  }
}

extension TableDescriptor {
  /// - Parameter rows: values of the primary key.
  func documentKeys(_ rows: [Row]) throws(SQLError) -> [[UInt8]] {
    var keys: [[UInt8]] = []
    keys.reserveCapacity(rows.count)
    for values in rows { keys.append(try documentKey(keyValues: values)) }
    return keys
  }
}
