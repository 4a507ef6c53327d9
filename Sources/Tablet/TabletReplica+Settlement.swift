import Keys
import Schema
import Values

/// What became of requests whose answers were lost. The rule is on the module's page ("A request runs once").
extension TabletReplica {
  /// What the log says of a request, or is about to say.
  func lookUp(_ id: RequestID) -> RetryTable.Lookup {
    settling.isEmpty || settling[id] == nil ? retries.lookUp(id) : .refused
  }

  /// Whether the request came before, so that `begin` answers it without looking at rows again: they may be others by now, as
  /// it has changed them itself.
  func hasMet(_ request: MutateRequest) -> Bool {
    if let context = request.transaction {
      guard let transaction = transactions[context.id] else { return false }
      return transaction.running[request.id] != nil || transaction.answer(to: request.id) != nil
    }
    if operations[request.id] != nil { return true }
    if case .new = lookUp(request.id) { return false }
    return true
  }

  /// Answers whether a request was carried out. One that was not never will be: the log says so from now on, to this leader and
  /// to the next.
  func settle(_ id: RequestID, waiter: StepWaiter) {
    switch retries.lookUp(id) {
    case .done: return waiter.resume(returning: .done(.settled(hasRun: true)))
    case .refused: return waiter.resume(returning: .done(.settled(hasRun: false)))
    case .forgotten:
      return waiter.resume(returning: .failed(SQLError(.internalError, "\(id) was answered, and is forgotten")))
    case .new: break
    }
    if let running = settling[id] { return running.join(waiter) }
    if refusesWrites { return waiter.resume(returning: .failed(.diskFull)) }
    if let operation = operations[id] {
      // On its way through the log: that will say more soon.
      guard waitingForLocks[operation.lockRequest] != nil else { return waiter.resume(returning: .notReady) }
      complete(operation, .failed(.withdrawn))
    }
    let isCommitting = transactions.values.contains { transaction in
      if case .committing(let step) = transaction.state { step.id == id } else { false }
    }
    if isCommitting { return waiter.resume(returning: .notReady) }
    let nobody = TransactionID(start: .zero, client: id.client, gateway: environment.node)
    let step = StepOperation(nobody, .settle, .write([]), time: environment.clock.now(), id: id)
    step.join(waiter)
    settling[id] = step
    queue(step)
  }
}

extension SQLError {
  /// The client has stopped the statement before it ran.
  static var withdrawn: SQLError { SQLError(.queryCanceled, "canceling statement due to user request") }
}
