import Keys
import Schema
import Values

/// What became of requests whose answers were lost. The rule is on the module's page ("A request runs once").
extension TabletLeader {
  /// What the log says of a request, or is about to say.
  func lookUp(_ id: RequestID) -> RetryTable.Lookup {
    settling.isEmpty || settling[id] == nil ? tablet.retries.lookUp(id) : .refused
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
  func settle(_ id: RequestID, token: RequestToken) {
    switch tablet.retries.lookUp(id) {
    case .done: return turns.answer(token, .step(.done(.settled(hasRun: true))))
    case .refused: return turns.answer(token, .step(.done(.settled(hasRun: false))))
    case .forgotten:
      return turns.answer(token, .step(.failed(SQLError(.internalError, "\(id) was answered, and is forgotten"))))
    case .new: break
    }
    if let running = settling[id] { return running.join(token) }
    if tablet.refusesWrites { return turns.answer(token, .step(.failed(.diskFull))) }
    if let operation = operations[id] {
      // On its way through the log: that will say more soon.
      guard waitingForLocks[operation.lockRequest] != nil || operation.computing != nil else {
        return turns.answer(token, .step(.notReady))
      }
      complete(operation, .failed(.withdrawn))
    }
    let isCommitting = transactions.values.contains { transaction in
      switch transaction.state {
      case .committing(let step): step.id == id
      case .staging: transaction.binding?.id == id
      case .open, .prepared: false
      }
    }
    if isCommitting { return turns.answer(token, .step(.notReady)) }
    let step = StepOperation(noTransaction, .settle, .write([]), time: environment.clock.now(), id: id)
    step.join(token)
    settling[id] = step
    queue(step)
  }
}

extension SQLError {
  /// The client has stopped the statement before it ran.
  static var withdrawn: SQLError { SQLError(.queryCanceled, "canceling statement due to user request") }
}
