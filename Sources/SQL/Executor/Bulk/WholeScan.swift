import Batches
import Expressions
import Keys
import Operations
import Schema
import Values

/// Reads some columns of all rows of a table, at the snapshot of a transaction or of its running statement.
package struct WholeScan {
  private let transaction: any Transaction
  private let deadline: Deadline?
  private let positions: [Int]
  private var table: TableDescriptor
  private var blocks: (any RowBatches)?
  /// The keys that are still to be read.
  private var rest: KeyRange

  /// - Parameter positions: of the columns; those of the primary key come with them.
  /// - Parameter scope: the partitions whose rows are needed; others may come with them.
  /// - Parameter range: it reads no other keys.
  package init(
    of table: TableDescriptor, positions: Set<Int>, scope: PartitionScope? = nil, within range: KeyRange = .everything,
    in transaction: any Transaction, deadline: Deadline?
  ) {
    self.table = table
    self.positions = positions.union(table.keyPositions).sorted()
    self.transaction = transaction
    self.deadline = deadline
    rest = table.range(of: scope).intersection(range)
  }

  /// Calls `body` with each row of the next batch. The other columns are NULL.
  /// - Returns: the number of rows; nil at the end.
  package mutating func next(_ body: (Row) throws(SQLError) -> Void) async throws(SQLError) -> Int? {
    try await Pace.yieldIfDue()
    if blocks == nil, rest.isEmpty { return nil }
    guard let block = try await nextBlock() else { return nil }
    if block.count == 0 { return 0 }
    let types = positions.map { table.columns[$0].type.kind }
    var row = Row(nulls: table.columns.count)
    switch block {
    case .rows(let rows):
      for values in rows {
        for place in positions.indices { row[positions[place]] = values[place] }
        try body(row)
      }
    case .columns(let batches):
      for batch in batches {
        var columns = zip(batch.columns, types).map { column, type in
          (0..<batch.count).map { column?.datum($0, as: type) ?? .null }
        }
        for number in 0..<batch.count {
          for place in positions.indices { row[positions[place]] = exchange(&columns[place][number], with: .null) }
          try body(row)
        }
      }
    }
    rest.lower = KeyRange.successor(ofPrefix: try table.documentKey(for: row)) ?? rest.upper
    return block.count
  }

  /// Goes on behind the last row where another statement gives the table a new version, as the build of another index does.
  private mutating func nextBlock() async throws(SQLError) -> RowBlock? {
    while true {
      do throws(SQLError) {
        if blocks == nil {
          blocks = try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: deadline)
        }
        return try await blocks?.nextBlock()
      } catch  where error.state == .serializationFailure && transaction.hasSnapshot {
        guard let newer = transaction.catalog.tables[table.id], newer.version != table.version,
          newer.storage == table.storage, newer.columns.count >= table.columns.count,
          positions.allSatisfy({ newer.columns[$0].id == table.columns[$0].id })
        else { throw error }
        (table.version, blocks) = (newer.version, nil)
      }
    }
  }

  private var read: TableRead {
    let projection = positions.map { Expression.column($0, table.columns[$0].type) }
    var read = TableRead(
      table: table.id, schemaVersion: table.version, selection: .ranges([rest]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: true)
    read.wantsColumns = true
    return read
  }
}
