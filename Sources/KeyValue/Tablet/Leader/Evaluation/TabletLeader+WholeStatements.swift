import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// A request that is all of a statement: the leader carries out all of it, or declines ("A whole statement" on the module's page).
extension TabletLeader {
  /// A leader whose catalog is behind the gateway's may not know all that a program has to.
  func admits(_ whole: MutateRequest.Whole) -> Bool {
    !whole.mustDecline && id != .catalog && environment.catalog.current.version >= whole.catalogVersion
  }

  /// Comes behind the step, with its locks.
  /// - Returns: false, with nothing changed, where the leader has to decline.
  func runProgram(of operation: WriteOperation, _ evaluation: Evaluation) -> Bool {
    guard let program = operation.request.whole?.program else { return true }
    guard let run = ProgramRun(operation, evaluation),
      let result = try? environment.evaluator.run(program, after: operation.result ?? .none, over: run)
    else { return false }
    probe("a leader runs a program")
    run.keep()
    operation.result = nil
    operation.add(result)
    return true
  }

  func fitsOneTurn(_ operation: WriteOperation, rowCount: Int) -> Bool {
    let settings = environment.settings
    let unslicedMax = operation.transaction == nil ? settings.evaluatedKeysMax : settings.slicedKeysMax
    return rowCount <= LeaderWrite.rowsMax && (operation.isInsert || operation.onlyHolds || rowCount <= unslicedMax)
  }

  /// Leaves the statement to its gateway. A transaction remembers that answer, so that no copy of the request runs later.
  func decline(_ operation: WriteOperation) {
    probe("a leader leaves a statement to its gateway")
    (operation.documents, operation.result, operation.rest) = ([], nil, .whole)
    guard let transaction = operation.transaction else { return complete(operation, .failed(.needsSteps)) }
    var granted: [LockTable.RequestNumber] = []
    if let statement = operation.request.transaction?.statement, statement == transaction.newestStatement,
      !transaction.hasSpilled
    {
      granted = locks.release(operation.owner, takenAfter: statement - 1)
    }
    completeInOrder(operation, operation.answer)
    run(granted)
  }

  // MARK: Keys from another relation

  /// The request with the keys that its `keySource` yields, as of a safe time.
  func restricted(_ request: MutateRequest, toKeysOf source: TableRead, at time: HybridTime) -> MutateRequest {
    var request = request
    if let (id, version) = request.table, let table = environment.catalog.current.placed(id)?.relation,
      table.version == version,
      let found = fewRows(of: source, at: time, in: request.transaction),
      let keys = try? found.map({ try table.documentKey(keyValues: $0) })
    {
      request.payload = request.payload.restricted(to: .points(keys.sorted(by: KeyRange.isLess)))
    } else {
      request.whole?.mustDecline = true
    }
    return request
  }

  /// The rows of a read, if the loop can find them all in a moment.
  func fewRows(of read: TableRead, at time: HybridTime, in context: TransactionContext?) -> [Row]? {
    guard case .success(let target) = target(of: read.table, version: read.schemaVersion, in: context),
      read.selection.isWithin(target.bounds), !tablet.hasGivenAway(read.selection),
      let reader = reader(of: read.selection, target.codec, at: time, for: context)
    else { return nil }
    return target.fewRows(of: read, reading: reader, at: time)
  }
}
