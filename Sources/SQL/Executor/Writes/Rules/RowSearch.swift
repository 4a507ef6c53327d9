import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionRegistry
import Values

/// How a tablet finds the rows that a statement changes or locks: by their keys, or by the entries of an index.
final class RowSearch: Sendable {
  let table: TableDescriptor
  let index: IndexPath?
  /// For the statistics.
  let scan: Scan
  /// Of the index, where there is one.
  let keys: KeyPlan
  /// The primary key in the entries of `index`.
  private let entryColumns: [Expression]

  init(_ rows: RowChoice, of table: TableDescriptor) {
    self.table = table
    switch rows {
    case .keys(let own):
      keys = own
      index = nil
      entryColumns = []
    case .index(let path):
      let layout = path.index.layout(of: table)
      keys = path.keys
      index = path
      entryColumns = layout.primaryKeyPositions.map { .column($0, layout.columns[$0].type) }
    }
    scan = Scan(index?.relation ?? table, keys, isOrdered: false)
  }

  /// Whether a leader can search for a transaction. Above `READ COMMITTED` the snapshot has to have all entries of the index and know
  /// all partitions.
  func fitsLeader(in transaction: (any Transaction)?) -> Bool {
    guard index?.isOneRead ?? true else { return false }
    guard let transaction, transaction.options.isolation > .readCommitted else { return true }
    let time = transaction.earliestRead
    return (table.partitioning == nil || table.readableFrom <= time) && index?.index.readableFrom ?? .zero <= time
  }

  /// The read of an index that yields the rows' primary keys; nil where no row can match.
  func entries(of index: IndexPath, _ evaluation: EvaluationContext) throws(SQLError) -> TableRead? {
    guard let selection = try keys.selection(in: index.relation, evaluation) else { return nil }
    let pipeline = RowPipeline(
      filter: index.entryFilter?.foldConstants(evaluation), output: .rows(projection: entryColumns, limit: nil))
    return TableRead(
      table: index.relation.id, schemaVersion: index.relation.version, selection: selection, pipeline: pipeline,
      isOrdered: false)
  }
}
