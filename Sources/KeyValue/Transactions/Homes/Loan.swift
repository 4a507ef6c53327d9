import Keys
import Operations
import Schema
import Tablet
import Values

/// What a gateway sends to a home: a statement, and as much of its transaction as the statement needs.
package struct Loan: Sendable {
  /// The home may use so many numbers of statements behind `statement`, and so many request ids from `firstRequest` on.
  static let numberCount: UInt32 = 1 << 16

  var tablet: TabletID
  var catalogVersion: UInt64
  var id: TransactionID
  var options: TransactionOptions
  var snapshot: HybridTime?
  /// The last one before the loan.
  var statement: UInt32
  var firstRequest: UInt64
  var lentParticipants: [LentParticipant]
  /// Set where the home may commit. The gateway can then settle that request.
  var commit: (sequence: UInt64, floor: UInt64)?
  var values: [TableID: [Int64]] = [:]
  var bytes: [UInt8]

  var statements: ClosedRange<UInt32> { statement + 1...statement + Self.numberCount }
  var commitID: RequestID? { commit.map { RequestID(client: id.client, sequence: $0.sequence) } }

  /// What a request has to say to a tablet that knows the transaction.
  struct LentParticipant {
    var tablet: TabletID
    var epoch: UInt64?
    var lastKept: UInt32
    var lastSplit: TabletID?
  }
}

extension Loan.LentParticipant {
  init(_ participant: Participant) {
    self.init(
      tablet: participant.tablet.id, epoch: participant.epoch, lastKept: participant.lastKept,
      lastSplit: participant.splits.last)
  }
}
