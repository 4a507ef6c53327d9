import Keys
import MVCC
import Operations

extension MutateRequest {
  /// Gives the writes of one of its mutations their steps.
  func recordSteps(of mutation: TableMutation, in writes: inout [DocumentWrite]) {
    // No client has seen the id of a write that is a transaction of its own.
    let name = transaction?.id.start.rawValue ?? id.client &+ id.sequence
    mutation.recordSteps(in: &writes, by: name, statement: transaction?.statement ?? 0)
  }
}

extension TableMutation {
  /// Gives its writes their steps.
  func recordSteps(in writes: inout [DocumentWrite], by transaction: UInt64, statement: UInt32) {
    var step = RowStep(transaction: transaction, number: stepNumber ?? statement)
    // Only the updates of statements follow their rows.
    if case .update = mutation { step.isInternal = !followsRows }
    for place in writes.indices {
      if case .insert = mutation {
        step.place = UInt32(clamping: place < places.count ? places[place] : place)
        step.isArrival = movesRows
      }
      step.newKey = newKeys[writes[place].documentKey]
      writes[place].steps = step.record
    }
  }
}
