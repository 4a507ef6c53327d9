import Coding
import Keys
import Logging
import MVCC
import Operations
import Raft
import Runtime
import Schema
import Values

/// The beginning and the end of a request to write.
extension TabletLeader {
  func begin(_ request: MutateRequest, found: FoundRows?, token: RequestToken) {
    if request.transaction != nil { return beginInTransaction(request, found: found, token: token) }
    switch lookUp(request.id) {
    case .done(let result):
      probe("retry answered from the retry table")
      return turns.answer(token, .write(storedAnswer(result)))
    case .forgotten:
      probe("retry below the floor")
      return turns.answer(token, .write(.outcomeUnknown))
    case .refused:
      probe("a request came when it was settled")
      return turns.answer(token, .write(.failed(.withdrawn)))
    case .new: break
    }
    if let running = operations[request.id] {
      probe("retry joined the running write")
      return running.join(token)
    }
    if tablet.refusesWrites {
      probe("write refused on a full disk")
      return turns.answer(token, .write(.failed(.diskFull)))
    }
    guard operations.count < environment.settings.operationsMax, splitting == nil, handOver == nil else {
      return turns.answer(token, .write(.notReady))
    }
    // Documents that are no rows are locked only while they go through the log.
    let operation = WriteOperation(
      request: request, owner: drawNumber(), transaction: nil, lockRequest: drawNumber(),
      lockDeadline: request.table == nil ? .max : now + environment.settings.lockWaitNanoseconds, token: token)
    operations[request.id] = operation
    if case .run(let ingestion) = request.payload { return ingest(ingestion, for: operation) }
    lock(operation, found: found)
  }

  func drawNumber() -> UInt64 {
    defer { nextNumber += 1 }
    return nextNumber
  }

  /// Answers an operation and lets its locks go, which lets others run.
  func complete(_ operation: WriteOperation, _ answer: TabletAnswer<MutateAnswer>) {
    endWait(operation.lockRequest)
    let granted: [LockTable.RequestNumber]
    if let transaction = operation.transaction {
      // Its locks stay until the transaction ends, also those of a statement that failed.
      transaction.running[operation.request.id] = nil
      granted = locks.cancel(operation.lockRequest)
    } else {
      operations.removeValue(forKey: operation.request.id)
      if operation.run != nil { ingesting[operation.request.id] = nil }
      granted = locks.release(operation.owner)
    }
    self.answer(operation, answer)
    run(granted)
  }

  private func storedAnswer(_ bytes: [UInt8]) -> TabletAnswer<MutateAnswer> {
    // Its rows were erased.
    if bytes.isEmpty { return .outcomeUnknown }
    do {
      return .done(MutateAnswer(result: try MutationResult(decodingStartOf: bytes)))
    } catch {
      environment.logger.error("stored result cannot be read", metadata: ["tablet": "\(id)", "error": "\(error)"])
      return .outcomeUnknown
    }
  }
}

extension WriteOperation {
  var encodedResult: [UInt8] {
    var writer = ByteWriter()
    writer.write(result ?? MutationResult(affectedCount: 0, returned: []))
    return writer.bytes
  }

  var answer: TabletAnswer<MutateAnswer> {
    .done(
      MutateAnswer(
        result: result ?? MutationResult(affectedCount: 0, returned: []), epoch: transaction?.epoch ?? 0,
        pendingBytes: transaction?.pendingBytes ?? 0, locksRows: transaction?.locksRows ?? false,
        contenderCount: contenderCount, rest: rest))
  }
}
