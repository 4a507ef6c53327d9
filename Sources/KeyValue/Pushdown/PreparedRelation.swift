import Expressions
import Keys
import MVCC
import Operations
import Schema
import Tablet
import Values

/// One version of a relation with its compiled checks. It starts a run for each request.
final class PreparedRelation: RelationEvaluator {
  private let table: TableDescriptor
  private let rules: RowRules
  private let node: NodeEvaluator

  init(_ table: TableDescriptor, on node: NodeEvaluator) {
    self.table = table
    self.node = node
    rules = RowRules(table)
  }

  var hasCheapChecks: Bool { rules.areCheap }

  func batch(
    of read: TableRead, by reader: RowReader, within bounds: [KeyRange], at time: HybridTime, resume: [UInt8]?,
    limits: BatchLimits
  ) throws(MVCCError) -> ReadBatch {
    try ReadExecutor(reader: reader, bounds: bounds, context: node.context(until: limits.isCanceled))
      .execute(read, at: time, resume: resume, limits: limits)
  }

  func keys(of read: TableRead, countMax: Int, by reader: RowReader, at time: HybridTime, in target: WriteTarget)
    throws(MVCCError) -> FoundKeys
  {
    let context = node.context(until: target.isCanceled)
    return try KeySearch(reader: reader, time: time, context: context, limits: target.limits, countMax: countMax)
      .keys(read.selection, read.filter)
  }

  func writes(of mutation: TableMutation, firstKey: [UInt8]?, by reader: RowReader, in target: WriteTarget)
    throws(MVCCError) -> EvaluatedMutation
  {
    var run = MutationRun(mutation, reading: reader, in: target, rules, node.context(until: target.isCanceled))
    switch mutation.mutation {
    case .insert(let rows, .fail): try run.insert(rows, skipsTaken: false, firstKey: firstKey)
    case .insert(let rows, .doNothing): try run.insert(rows, skipsTaken: true, firstKey: firstKey)
    case .insert(_, .update):
      throw .statement(SQLError(.internalError, "a tablet does not resolve the conflicts of an insert"))
    case .update(let selection, let filter, let assignments): try run.update(selection, filter: filter, assignments)
    case .delete(let selection, let filter): try run.delete(selection, filter: filter)
    }
    return run.finish()
  }

  func entries(of rows: [Row], in index: IndexDescriptor, by models: IndexModels) throws(SQLError) -> [Row] {
    let maker = IndexEntries(of: index, on: table)
    var entries: [Row] = []
    for row in rows { entries += try maker.entries(for: row, by: models) }
    return entries
  }
}
