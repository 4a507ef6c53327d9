import Keys
import MVCC
import Operations
import Runtime
import Schema
import Values

/// An evaluation that a leader has handed to a thread.
package struct CostlyEvaluation: Sendable {
  var tablet: TabletID
  var request: RequestID
  var transaction: TransactionID?
  /// The transaction's `changeCount` when the evaluation took its view.
  var changeCount: Int?
  var rows: RowEvaluation
  let mark = CancellationMark()
}

/// Writes whose expressions may take long ("A costly write" on the module's page).
extension TabletLeader {
  /// - Returns: nil where a thread evaluates the rows. The operation then comes here again, and finds the result.
  func result(of rows: RowEvaluation, for operation: WriteOperation) throws(MVCCError) -> EvaluatedMutation? {
    if let computed = operation.computed.take() {
      // Statements of a transaction may overlap, and its locks do not keep them from each other's rows.
      if computed.changeCount == operation.transaction?.changeCount { return try computed.result.get() }
      probe("a transaction wrote while a thread evaluated its statement")
    }
    if rows.isCheap, !environment.runtime.faults.perturb("evaluate a cheap write on a thread") { return try rows.run() }
    var costly = CostlyEvaluation(
      tablet: id, request: operation.request.id, transaction: operation.transaction?.id,
      changeCount: operation.transaction?.changeCount, rows: rows)
    costly.rows.target = rows.target.stopping(at: costly.mark)
    operation.computing = costly.mark
    turns.add(.evaluate(costly))
    return nil
  }

  /// The operation goes on as if it had just got its locks, unless it was answered meanwhile.
  fileprivate func resume(_ costly: CostlyEvaluation, with result: Result<EvaluatedMutation, MVCCError>) {
    let operation =
      costly.transaction.flatMap { transactions[$0]?.running[costly.request] } ?? operations[costly.request]
    guard let operation, operation.computing === costly.mark else { return }
    operation.computing = nil
    operation.computed = (result, costly.changeCount)
    if slicing.contains(where: { $0.0 === operation }) { turns.mark(tablet) } else { evaluate(operation) }
  }
}

extension TabletHost {
  func evaluate(_ costly: CostlyEvaluation) {
    let reader = readers.take(forScan: false)
    reader.worker.submit(on: loop, { try costly.rows.run() }) { [weak self] result in
      self?.assumeIsolated { $0.readers.release(reader.number) }
      let result = result.mapError {
        $0 as? MVCCError ?? .statement(SQLError(.internalError, "a write could not be evaluated: \($0)"))
      }
      self?.assumeIsolated { $0.replicas[costly.tablet]?.leader?.resume(costly, with: result) }
    }
  }
}
