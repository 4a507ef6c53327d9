import Catalog
import Expressions
import Keys
import Operations
import Schema
import Synchronization
import Values

/// A cluster in memory: the catalog is a real one, and each relation a list of rows.
/// Everything is done in the plainest way, so that it can serve as the definition of what is right.
final class MemoryDataPlane: DataPlane {
  struct State {
    var catalog = MemoryDataPlane.emptyCatalog
    /// By where they lie, and by document key.
    var rows: [StorageID: [[UInt8]: Row]] = [:]
    var counters = CatalogCounters.initial
    /// What each yields next.
    var sequences: [TableID: SequencePosition] = [:]
    /// Selections of the reads so far, for tests that look at plans.
    var reads: [TableRead] = []
    var readsAtOnce = false
    /// Whether whole queries run at leaders.
    var hasLeaders = false
    /// A leader stops a query when it has looked at so many rows.
    var leaderRowsMax = Int.max
    /// The transactions so far, and what was asked of them.
    var begun: [TransactionOptions] = []
    var calls: [String] = []
    var locks: [(selection: KeySelection, locking: RowLocking)] = []
    /// How many of the next calls of a kind fail with 40001.
    var failures: [Call: Int] = [:]
    /// Keys that somebody else holds locks on.
    var lockedElsewhere: Set<[UInt8]> = []
  }
  enum Call: Hashable { case read, mutate, commit, rollbackTo }

  let state = Mutex(State())
  private let writing = Mutex(())

  var catalog: CatalogSnapshot { state.withLock { $0.catalog } }

  func note(_ call: String) { state.withLock { $0.calls.append(call) } }

  /// What was asked since the last time, and forgets it.
  func takeCalls() -> String {
    state.withLock { state in
      defer { state.calls = [] }
      return state.calls.joined(separator: ", ")
    }
  }

  private func context() -> EvaluationContext { EvaluationContext(statementTime: 0, transactionTime: 0) }

  // MARK: Reads

  func read(_ read: TableRead, deadline: Deadline?) async throws(SQLError) -> any RowBatches {
    note("plain read")
    try failIfAsked(.read)
    var readLater = 0
    let all = try batches(of: read, readLater: &readLater)
    guard let expected = read.expectedRows, readLater > 0 else { return ListedBatches(all) }
    let rows = Array(all.joined())
    return ListedBatches([Array(rows.prefix(expected)), Array(rows.dropFirst(expected))].filter { !$0.isEmpty }) {
      [readLater] in
      read.meter?.countAnswer(of: NodeID(1), rowsRead: readLater, rowsReturned: 0)
    }
  }

  /// - Parameter readLater: the rows behind the expected ones, which a tablet reads only when it is asked again.
  private func batches(of read: TableRead, readLater: inout Int) throws(SQLError) -> [[Row]] {
    let table = try target(read.table, version: read.schemaVersion)
    state.withLock { $0.reads.append(read) }
    var batches: [[Row]] = []
    for part in catalog.parts(of: table) {
      let matching = rows(of: table, read.selection).filter { part.range.contains($0.key) }
      if matching.isEmpty { continue }
      var runner = try PipelineRunner(read.pipeline, context())
      var rowsRead = 0
      var yielded: [Int: Int] = [:]
      for row in read.isBackward ? matching.reversed() : matching {
        let range = read.rowsOfRangeMax == nil ? 0 : read.selection.asRanges.count(endingBy: row.key)
        guard yielded[range, default: 0] < read.rowsOfRangeMax ?? .max else { continue }
        let before = runner.readyCount
        if before < read.expectedRows ?? .max { rowsRead += 1 } else { readLater += 1 }
        if try !runner.push(row.value) { break }
        yielded[range, default: 0] += runner.readyCount - before
      }
      let output = runner.finish()
      read.meter?.countAnswer(of: NodeID(1), rowsRead: rowsRead, rowsReturned: output.count)
      if !output.isEmpty { batches.append(output) }
    }
    read.meter?.countRoundTrip()
    return read.isBackward ? batches.reversed() : batches
  }

  final class ListedBatches: RowBatches {
    private let batches: Mutex<[[Row]]>
    private let count: Int
    private let goOn: @Sendable () -> Void

    /// - Parameter goOn: called when the reader asks for more than the first batch.
    init(_ batches: [[Row]], goOn: @escaping @Sendable () -> Void = {}) {
      self.batches = Mutex(batches)
      self.goOn = goOn
      count = batches.count
    }

    func next() async throws(SQLError) -> [Row]? {
      if batches.withLock({ $0.count }) == count - 1 { goOn() }
      return batches.withLock { $0.isEmpty ? nil : $0.removeFirst() }
    }
  }

  private func target(_ id: TableID, version: UInt32) throws(SQLError) -> TableDescriptor {
    guard let table = catalog.tables[id], table.version == version else {
      throw SQLError(.undefinedTable, "no table \(id) at version \(version)")
    }
    return table
  }

  /// In key order.
  func rows(of table: TableDescriptor, _ selection: KeySelection) -> [(key: [UInt8], value: Row)] {
    let rows = state.withLock { $0.rows[table.storage] ?? [:] }
    let found: [(key: [UInt8], value: Row)] =
      switch selection {
      case .points(let keys): Set(keys).compactMap { key in rows[key].map { (key, $0) } }
      case .ranges(let ranges): Array(rows).filter { row in ranges.contains { $0.contains(row.key) } }
      }
    return found.sorted { KeyRange.isLess($0.key, $1.key) }
  }

  func tabletCount(of selection: KeySelection, in table: TableDescriptor) -> Int {
    catalog.parts(of: table).count { part in
      switch selection {
      case .points(let keys): keys.contains { part.range.contains($0) }
      case .ranges(let ranges): ranges.contains { !$0.intersection(part.range).isEmpty }
      }
    }
  }

  // MARK: Writes

  func table(_ id: TableID) throws(SQLError) -> TableDescriptor {
    guard let table = catalog.tables[id] else { throw SQLError(.undefinedTable, "no table \(id)") }
    return table
  }

  /// One table's rows, and nothing that follows from them.
  func write(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult {
    // Parts of one statement may come at the same time, and two of them may have the same key.
    try writing.withLock { _ throws(SQLError) in try mutateInTurn(mutation) }
  }

  private func mutateInTurn(_ mutation: TableMutation) throws(SQLError) -> MutationResult {
    let table = try target(mutation.table, version: mutation.schemaVersion)
    var result = MutationResult(affectedCount: 0, returned: [])
    func returned(_ row: Row, _ change: RowChange) throws(SQLError) {
      result.affectedCount += 1
      if mutation.wantsChanges { result.changes.append(change) }
      guard let returning = mutation.returning else { return }
      var values: Row = []
      for expression in returning { values.append(try expression.evaluate(row: row, context())) }
      result.returned.append(values)
    }
    switch mutation.mutation {
    case .insert(let rows, let onConflict):
      var added: [[UInt8]: Row] = [:]
      for row in rows {
        try check(row, table)
        let key = try table.documentKey(for: row)
        let existing = added[key] ?? state.withLock { $0.rows[table.storage]?[key] }
        guard let existing else {
          added[key] = row
          try returned(row, RowChange(old: nil, new: row))
          continue
        }
        if mutation.isBlind {
          added[key] = row
          try returned(row, RowChange(old: existing, new: row))
          continue
        }
        switch onConflict {
        case .fail: throw duplicate(row, table)
        case .doNothing: continue
        case .update: throw SQLError(.internalError, "a tablet does not resolve the conflicts of an insert")
        }
      }
      let written = added
      state.withLock { $0.rows[table.storage, default: [:]].merge(written) { $1 } }
    case .update(let selection, let filter, let assignments):
      var changed: [[UInt8]: Row] = [:]
      for (key, row) in rows(of: table, selection) {
        if let filter, try !filter.isTrue(row: row, context()) { continue }
        let new = try updated(row, row, assignments, table)
        changed[key] = new
        try returned(new, RowChange(old: row, new: new))
      }
      let written = changed
      state.withLock { $0.rows[table.storage, default: [:]].merge(written) { $1 } }
    case .delete(let selection, let filter):
      var removed: [[UInt8]] = []
      for (key, row) in rows(of: table, selection) {
        if let filter, try !filter.isTrue(row: row, context()) { continue }
        removed.append(key)
        try returned(row, RowChange(old: row, new: nil))
      }
      let gone = removed
      state.withLock { state in for key in gone { state.rows[table.storage]?[key] = nil } }
    }
    return result
  }

  private func updated(
    _ row: Row, _ input: Row, _ assignments: [Assignment], _ table: TableDescriptor
  ) throws(SQLError) -> Row {
    var updated = row
    for assignment in assignments {
      updated[assignment.column] = try assignment.value.evaluate(row: input, context())
    }
    try check(updated, table)
    return updated
  }

  private func check(_ row: Row, _ table: TableDescriptor) throws(SQLError) {
    let keyPositions = Set(table.isIndex ? [] : table.keyPositions)
    for (position, column) in table.columns.enumerated()
    where row[position].isNull && (column.isNotNull || keyPositions.contains(position)) {
      if position == table.partitionPosition { throw table.missingPartition(for: row, .standard) }
      throw SQLError(
        .notNullViolation,
        "null value in column \"\(column.name)\" of relation \"\(table.name)\" violates not-null constraint")
    }
    for check in table.checks {
      if case .bool(false) = try check.expression.evaluate(row: row, context()) {
        if let position = check.notNullPosition {
          throw SQLError(.notNullViolation, "null value in column \"\(table.columns[position].name)\"")
        }
        throw SQLError(
          .checkViolation,
          "new row for relation \"\(table.name)\" violates check constraint \"\(check.name)\"")
      }
    }
  }

  private func duplicate(_ row: Row, _ table: TableDescriptor) -> SQLError {
    let shown = table.keyPositions.filter { !table.columns[$0].isHidden }
    let columns = shown.map { table.columns[$0] }
    let values = shown.map { row[$0].isNull ? "null" : TextFormat.text(row[$0], as: table.columns[$0].type) }
    var error = SQLError(
      .uniqueViolation,
      "duplicate key value violates unique constraint \"\(table.primaryKey.constraintName)\"",
      detail: "Key (\(columns.map(\.name).joined(separator: ", ")))=(\(values.joined(separator: ", "))) already exists."
    )
    error.constraint = table.primaryKey.constraintName
    return error
  }

  func nextValues(of id: TableID, count: Int, for user: SequenceUser) async throws(SQLError) -> [Int64] {
    try state.withLock { (state) throws(SQLError) in
      guard let object = state.catalog.tables[id], let sequence = object.sequence else {
        throw SQLError(.undefinedTable, "no sequence")
      }
      var values: [Int64] = []
      while values.count < count {
        guard let taken = sequence.values(from: state.sequences[id] ?? .before(sequence.start), count: 1) else {
          throw sequence.ended(object.name)
        }
        values.append(taken.first)
        state.sequences[id] = taken.position
      }
      return values
    }
  }

  func position(of id: TableID, in transaction: TransactionID?) async throws(SQLError) -> SequencePosition {
    state.withLock { $0.sequences[id] ?? .before($0.catalog.tables[id]?.sequence?.start ?? 1) }
  }

  /// Each row is said to take 100 bytes.
  func relationSizes() async -> [TableID: UInt64] {
    state.withLock { state in
      Dictionary(
        uniqueKeysWithValues: state.catalog.tables.values.filter(\.isStored).map {
          ($0.id, UInt64(state.rows[$0.storage]?.count ?? 0) * 100)
        })
    }
  }

  func clusterStatus() async -> ClusterStatus {
    let catalog = self.catalog
    let nodes = Self.nodes.map { node in
      NodeStatus(
        node: node, isLive: true, silentMicroseconds: 0, leaderCount: 1, replicaCount: 3,
        catalogVersion: catalog.version)
    }
    let tablets = catalog.tablets.values.sorted { $0.id < $1.id }.map {
      TabletStatus(
        tablet: $0, leader: NodeID(1), term: 1, commitIndex: 1, matchIndexes: [:],
        sizeBytes: 1024)
    }
    return ClusterStatus(nodes: nodes, tablets: tablets)
  }
}
