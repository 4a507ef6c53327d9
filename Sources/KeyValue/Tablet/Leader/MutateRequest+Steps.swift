import Keys
import MVCC
import Operations

extension MutateRequest {
  /// Gives the writes of one of its mutations their steps.
  func recordSteps(of mutation: TableMutation, in writes: inout [DocumentWrite]) {
    // No client has seen the id of a write that is a transaction of its own.
    var step = RowStep(
      transaction: transaction?.id.start.rawValue ?? id.client &+ id.sequence,
      number: mutation.stepNumber ?? transaction?.statement ?? 0)
    // Only the updates of statements follow their rows.
    if case .update = mutation.mutation { step.isInternal = !mutation.followsRows }
    for place in writes.indices {
      if case .insert = mutation.mutation {
        step.place = UInt32(clamping: place < mutation.places.count ? mutation.places[place] : place)
        step.isArrival = mutation.movesRows
      }
      step.newKey = mutation.newKeys[writes[place].documentKey]
      writes[place].steps = step.record
    }
  }
}
