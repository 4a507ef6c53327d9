import Expressions
import Operations
import Schema
import Values

/// The columns of a table or an index that a leader's scan reads. The other ones are NULL in its rows.
final class ReadColumns: Sendable {
  let use: RelationUse
  /// The relation's number of columns.
  let width: Int
  /// The positions of those whose values differ in size.
  private let varying: [Int]
  private let fixedSize: Int

  /// - Parameter relation: the table, or one of its indexes.
  init(of relation: TableDescriptor, in table: TableDescriptor, by expressions: [Expression?]) throws(SQLError) {
    let columns = Set(expressions.flatMap { $0?.columnsUsed ?? [] }).sorted()
    guard columns.allSatisfy(relation.columns.indices.contains) else {
      throw SQLError(.internalError, "a scan names a column that its relation does not have")
    }
    use = RelationUse(relation, columns: columns, of: table)
    width = relation.columns.count
    varying = columns.filter { relation.columns[$0].type.representation.usesHeap }
    fixedSize = Row(nulls: width).sizeEstimate
  }

  /// The row's `sizeEstimate`.
  func size(of row: Row) -> Int { fixedSize + row.heapSizeEstimate(at: varying) }
}
