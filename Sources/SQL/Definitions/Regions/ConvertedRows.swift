import Executor
import Expressions
import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Gives the rows of a table that becomes regional, or ceases to be, the values of its hidden columns.
struct ConvertedRows: Sendable {
  private let old: TableDescriptor
  private let new: TableDescriptor
  /// By the number of a former partition, or 0 for a table without any: that of the new one in the same tablespace.
  private let staying: [Int16: Int16]
  /// The foreign key that places the rows.
  private let key: ForeignKey?
  private let changes: SchemaChanges
  private let evaluation: EvaluationContext
  private let rowIDs = RowIDs()

  /// - Parameter tablespaces: of the new partitions, in the order of their numbers.
  init(
    from old: TableDescriptor, to new: TableDescriptor, in tablespaces: [TableID], _ changes: SchemaChanges,
    _ evaluation: EvaluationContext
  ) {
    self.old = old
    self.new = new
    self.changes = changes
    self.evaluation = evaluation
    let former = old.isRegional ? changes.catalog.tablespaces(ofRegional: old) : [0: old.tablespace]
    staying = former.compactMapValues { tablespaces.firstIndex(of: $0).map { Int16(clamping: $0 + 1) } }
    var ruled = old
    ruled.partitioning = new.partitioning
    key = ruled.parentKey
  }

  func completed(_ given: [Row]) async throws(SQLError) -> [Row] {
    guard let position = new.partitionPosition, case .generated(let number, _)? = new.columns[position].defaultValue
    else {
      let dropped = old.keyPositions.filter { !new.keyPositions.contains($0) }
      return given.map { row in row.enumerated().map { dropped.contains($0) ? .null : $1 } }
    }
    var parents: [Int16?] = []
    if let key { parents = try await changes.partitions(referredToBy: given, of: old, by: key) }
    var rows = given
    for place in rows.indices {
      let kept = staying[old.partitionNumber(of: rows[place]) ?? 0]
      if old.hasUserKey, !new.hasUserKey {
        rows[place].append(.uuid(rowIDs.next(at: evaluation.clock(), random: evaluation.random)))
      }
      if !old.isRegional { rows[place].append(.null) }
      rows[place][position] = ((parents.isEmpty ? nil : parents[place]) ?? kept).map { .int2($0) } ?? .null
      rows[place][position] = try number.evaluate(row: rows[place], evaluation)
    }
    return rows
  }
}

extension SchemaChanges {
  /// For each row, the partition of its parent.
  /// - Throws: 23503 where a row lacks the parent that a validated key promises.
  /// - Precondition: the transaction holds the parents' table.
  func partitions(referredToBy rows: [Row], of table: TableDescriptor, by key: ForeignKey) async throws(SQLError)
    -> [Int16?]
  {
    let keys = try ReferencedKeys(of: key, on: table, in: catalog)
    var numbers: [Int16?] = []
    for start in stride(from: 0, to: rows.count, by: limits.queriedBatchRows) {
      let part = Array(rows[start...].prefix(limits.queriedBatchRows))
      numbers += try await keys.partitions(referredToBy: part) { wanted throws(SQLError) in try await read(wanted).all()
      }
    }
    for (row, number) in zip(rows, numbers) where number == nil && key.isValidated {
      if try keys.documentKey(referredToBy: row) != nil { throw keys.missing(for: row) }
    }
    return numbers
  }
}
