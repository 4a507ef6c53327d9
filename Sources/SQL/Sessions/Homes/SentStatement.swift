import Keys
import Operations
import Schema
import SessionState
import Values

/// One execution of a statement, as a session sends it to its home.
package struct SentStatement: Sendable {
  /// Of `SessionProfile`.
  var login: [UInt8]
  var ownSettings: [UInt8]
  /// A `StatementForm`.
  var form: [UInt8]
  /// With the values of the plan's slots.
  var parameters: [Datum]
  var characteristics: TransactionCharacteristics
  var transactionTime: Int64
  var statementTime: Int64
  /// The values of `askedFacts`, for a statement that runs functions.
  var facts: [Datum] = []
}
