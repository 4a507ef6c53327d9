import Mutants
import Values

/// What keeps a query that computes for long a good neighbour.
package enum Pace {
  /// Called once for each batch: lets others run on the same thread, and ends a statement that is to stop.
  /// - Throws: 57014 if its task was cancelled.
  package static func yieldIfDue() async throws(SQLError) {
    try checkCancellation()
    await Task.yield()
  }

  /// - Throws: 57014 if the statement's task was cancelled.
  static func checkCancellation() throws(SQLError) {
    if Task.isCancelled, Rule.queriesStopWhenTold.holds {
      throw SQLError(.queryCanceled, "canceling statement due to user request")
    }
  }
}
