import Coding
import Keys
import MVCC
import Operations
import Runtime
import Schema
import SessionState
import Values

extension DataPlane {
  /// - Returns: nil where the cluster takes no bulk writes.
  package func ingester(for transaction: any Transaction) -> (any Ingester)? {
    (cluster as? any IngestingPlane)?.ingester(for: transaction.id)
  }
}

/// Takes the rows of one relation in any order, sorts them, and ingests them as runs ("Bulk writes" on the module's page).
/// It computes for long, so it belongs on a thread for queries.
package final class BulkWriter: @unchecked Sendable {
  // `@unchecked`: one task at a time uses it.

  /// A row that was not written: an earlier row has its key, or its tablet knows the key.
  package struct Rejected: Sendable {
    package var row: Row
    /// As it was added; nil where a tablet has skipped it.
    package var ordinal: Int?
  }

  package let codec: RowCodec
  /// For the values that errors quote.
  package let format: FormatSettings
  private let primaryKey: PrimaryKey
  /// Whether partitions have storages of their own. The key of each record then begins with the partition's number.
  private let isByPartition: Bool
  private let limits: ExecutionLimits
  private let loop: any Loop
  private var sorter: RecordSorter
  /// Whether its next runs fall between the keys of others: of its own earlier ones, or of another writer's.
  package var isInterleaved = false
  private var sending: [Task<Result<[SortedRun], SQLError>, Never>] = []
  private var (keyValues, key, packed): ([Datum], [UInt8], [UInt8]) = ([], [], [])
  /// That of the run that is being filled.
  private var partition: Int16?
  /// Called with the number of rows of each run that is sent.
  package var sent: @Sendable (Int) -> Void = { _ in }

  /// While a tablet's replicas ingest one run, the next one is in their logs.
  private static let sendingMax = 2

  /// - Parameter loop: where runs are sent from.
  package init(for relation: TableDescriptor, in catalog: CatalogSnapshot, limits: ExecutionLimits, loop: any Loop) {
    codec = RowCodec(table: relation)
    format = catalog.labeling()
    primaryKey = relation.primaryKey
    isByPartition = relation.hasPartitionStorages
    self.limits = limits
    self.loop = loop
    sorter = RecordSorter(limits)
  }

  /// The row has to satisfy the rules of its relation.
  package func add(_ row: Row, ordinal: Int = 0) throws(SQLError) {
    packed.removeAll(keepingCapacity: true)
    try codec.encode(row, into: &packed)
    keyValues.removeAll(keepingCapacity: true)
    for column in primaryKey.columns { keyValues.append(row[column.column]) }
    key.removeAll(keepingCapacity: true)
    if isByPartition {
      guard case .int2(let number) = keyValues[0] else { throw codec.table.missingPartition(for: row, format) }
      key += [UInt8(truncatingIfNeeded: number >> 8), UInt8(truncatingIfNeeded: number)]
      key += try codec.table.documentKey(keyValues: keyValues).dropFirst(PrimaryKey.storageIDSize)
    } else {
      try codec.table.appendKey(keyValues, to: &key)
    }
    sorter.add(key: key[...], row: packed, ordinal: ordinal)
  }

  /// To be called after each batch of rows.
  /// - Returns: false where it can take no more before its rows are ingested, or taken back.
  package func makeRoom() async throws(SQLError) -> Bool { try await sorter.makeRoom() }

  /// Takes the rows back, in key order, for a caller that cannot ingest them.
  package func takeBack(_ body: ([Row]) async throws(SQLError) -> Void) async throws(SQLError) {
    defer { sorter = RecordSorter(limits) }
    while let buffer = try await sorter.next() {
      var (rows, offset): ([Row], Int) = ([], 0)
      while offset < buffer.byteCount {
        let record = buffer.record(at: offset)
        rows.append(try unpacked(Array(record.row), ofPartition: number(in: record.key)))
        offset += record.byteCount
      }
      try await body(rows)
    }
  }

  /// Ingests the rows that were added since the last call.
  /// - Parameters:
  ///   - target: the relation, or what it is since it was emptied.
  ///   - rejected: returns whether to go on writing. If not, it still gets the other duplicates.
  package func ingest(
    into target: TableDescriptor, by ingester: any Ingester, deadline: Deadline?,
    rejected: ([Rejected]) async throws(SQLError) -> Bool
  ) async throws(SQLError) {
    defer {
      sorter = RecordSorter(limits)
      isInterleaved = true
    }
    // A leader looks up the keys of a run among those that it has, and serves nothing else meanwhile.
    let runBytesMax = isInterleaved ? limits.runBytesMax / 8 : limits.runBytesMax
    var (run, isWriting) = (SortedRun(), true)
    var lastKey: [UInt8] = []
    (partition, key) = (nil, target.storage.keyPrefix)
    do throws(SQLError) {
      while let buffer = try await sorter.next() {
        var (offset, duplicates) = (0, [Rejected]())
        while offset < buffer.byteCount {
          try fill(
            &run, of: target, upTo: runBytesMax, behind: lastKey, from: buffer, at: &offset, duplicates: &duplicates)
          guard !run.isEmpty, run.byteCount >= runBytesMax || offset < buffer.byteCount else { continue }
          if isWriting { send(run, by: ingester, deadline: deadline) }
          (lastKey, run) = (run.lastKey, SortedRun())
          if try await !settle(downTo: Self.sendingMax - 1, of: target, rejected) { isWriting = false }
        }
        if !duplicates.isEmpty, try await !rejected(duplicates) { isWriting = false }
      }
      if isWriting, !run.isEmpty { send(run, by: ingester, deadline: deadline) }
      _ = try await settle(downTo: 0, of: target, rejected)
    } catch {
      // Nothing may be under way when the caller undoes its statement.
      for task in sending { task.cancel() }
      while let task = sending.popLast() { _ = await task.value }
      throw error
    }
  }

  /// Stops where the run is full, or the next record belongs into another storage.
  /// - Parameter lastKey: of the run before.
  private func fill(
    _ run: inout SortedRun, of target: TableDescriptor, upTo bytesMax: Int, behind lastKey: [UInt8],
    from buffer: RecordBuffer,
    at offset: inout Int,
    duplicates: inout [Rejected]
  ) throws(SQLError) {
    defer { extendLifetime(buffer) }
    repeat {
      let record = buffer.record(at: offset)
      let number = number(in: record.key)
      if let number, number != partition {
        guard run.isEmpty else { return }
        (partition, key) = (number, target.storage(ofPartition: number).keyPrefix)
      }
      offset += record.byteCount
      key.removeLast(key.count - PrimaryKey.storageIDSize)
      key.append(contentsOf: record.key.dropFirst(isByPartition ? 2 : 0))
      if run.isEmpty && key == lastKey || !run.append(key, row: record.row) {
        duplicates.append(Rejected(row: try unpacked(Array(record.row), ofPartition: number), ordinal: record.ordinal))
      }
    } while offset < buffer.byteCount && run.byteCount < bytesMax
  }

  private func send(_ run: SortedRun, by ingester: any Ingester, deadline: Deadline?) {
    let relation = codec.table.id
    sent(run.count)
    sending.append(
      Task(executorPreference: loop) {
        do throws(SQLError) {
          return .success(try await ingester.ingestPaced(run, into: relation, deadline: deadline))
        } catch {
          return .failure(error)
        }
      })
  }

  /// Waits until at most `count` runs are on their way.
  /// - Returns: whether to go on writing.
  private func settle(
    downTo count: Int, of target: TableDescriptor, _ rejected: ([Rejected]) async throws(SQLError) -> Bool
  ) async throws(SQLError) -> Bool {
    var goesOn = true
    while sending.count > count {
      let task = sending.removeFirst()
      let result = await withTaskCancellationHandler {
        await task.value
      } onCancel: {
        task.cancel()
      }
      for skipped in try result.get() {
        var (entries, rows) = (SortedRun.Entries(of: skipped), [Rejected]())
        let number = target.partitionStorages.number(of: StorageID(startOf: skipped.firstKey))
        while entries.next() {
          rows.append(Rejected(row: try unpacked(Array(entries.row), ofPartition: number), ordinal: nil))
        }
        if try await !rejected(rows) { goesOn = false }
      }
    }
    return goesOn
  }

  /// Ingests into a relation that no other transaction writes to.
  /// - Returns: the first row of the input whose key an earlier one has. The relation has only some of the rows then.
  package func ingestDistinct(
    into target: TableDescriptor, by ingester: any Ingester, deadline: Deadline?
  ) async throws(SQLError) -> Rejected? {
    var first: Rejected?
    try await ingest(into: target, by: ingester, deadline: deadline) { rows in
      for row in rows where first.map({ row.ordinal ?? .max < $0.ordinal ?? .max }) ?? true { first = row }
      return false
    }
    return first
  }

  private func number(in key: UnsafeRawBufferPointer) -> Int16? {
    isByPartition ? Int16(key[0]) << 8 | Int16(key[1]) : nil
  }

  private func unpacked(_ bytes: [UInt8], ofPartition number: Int16?) throws(SQLError) -> Row {
    let own = number.map { codec.codec(of: codec.table.storage(ofPartition: $0)) } ?? codec
    do { return try own.decode(bytes.span) } catch {
      throw SQLError(.dataCorrupted, "a sorted row cannot be read: \(error)")
    }
  }
}
