import Keys
import Operations
import Runtime
import Schema
import Values

/// The changes of keys in a table since a cursor over it was opened. The cursor knows its row by the key that it had then.
package final class RowMoves: @unchecked Sendable {
  // `@unchecked`: it belongs to one session, whose statements run one at a time.

  private struct Move {
    /// Where its command began. A command moves a row once, also where rows exchange their keys.
    var began: SavepointMark
    var written: SavepointMark
    /// The values of the new key; nil where the row is gone.
    var key: [Datum]?
    /// Whether another row has come to the key. The one before it was deleted, unless the same command has moved it.
    var isArrival = false
  }

  package let table: TableID
  /// By the key that a row has left or taken, oldest first.
  private var moves: [[UInt8]: [Move]] = [:]
  private var byteCount = 0
  private let memory: MemoryShare

  private static let bytesPerMove = 128

  package init(of table: TableID, _ limits: ExecutionLimits) {
    (self.table, memory) = (table, MemoryShare(of: limits.memory))
  }

  /// The key that a row has now. As in PostgreSQL, a row that has left its partition counts as deleted, and has none.
  package func follow(_ first: [Datum], of table: TableDescriptor, in transaction: any Transaction) throws(SQLError)
    -> [Datum]?
  {
    var (key, since) = (first, SavepointMark(sequence: 0))
    while true {
      let later = moves[try table.documentKey(keyValues: key), default: []].filter {
        $0.began >= since && !transaction.hasUndone(before: $0.written)
      }
      guard let oldest = later.first else { return key }
      let move = later.first { $0.began == oldest.began && !$0.isArrival } ?? oldest
      guard let next = move.key else { return nil }
      (key, since) = (next, move.written)
    }
  }

  /// Notes an update, if it changes its row's key.
  func note(_ change: RowChange, of table: TableDescriptor, began: SavepointMark, written: SavepointMark)
    throws(SQLError)
  {
    guard let old = change.old, !change.keeps(table.keyPositions) else { return }
    precondition(began < written, "a row has moved without a write")
    let staysInPartition = table.declaredPartitionPosition.map { change.keeps([$0]) } ?? true
    let key = staysInPartition ? change.new.map { new in table.keyPositions.map { new[$0] } } : nil
    let former = try table.documentKey(for: old)
    moves[former, default: []].append(Move(began: began, written: written, key: key))
    if let new = change.new {
      moves[try table.documentKey(for: new), default: []].append(Move(began: began, written: written, isArrival: true))
    }
    byteCount += 3 * former.count + 2 * Self.bytesPerMove
    guard memory.holds(byteCount) else { throw .tooMuchMemory("The keys that change under an open cursor", memory) }
  }
}
