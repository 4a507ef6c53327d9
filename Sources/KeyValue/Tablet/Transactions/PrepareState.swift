import Keys
import Mutants

/// What a participant tells the anchor that asks for its binding prepare (I-BOUND).
package enum PrepareState: Hashable, Sendable {
  /// It is in the log, at this time.
  case bound(HybridTime)
  /// It is resolved, at this commit time.
  case committed(HybridTime)
  /// It is not in the log, and never will be.
  case never
  /// It is on its way through the log, or the participant has not answered.
  case unknown
}

extension TransactionStatus {
  /// The recovery rule: what follows from the states of all participants.
  package init(recovering states: [PrepareState]) {
    var times: [HybridTime] = []
    for state in states {
      switch state {
      case .bound(let time): times.append(time)
      case .committed(let time):
        self = .committed(time)
        return
      case .never, .unknown: break
      }
    }
    if times.count == states.count, let time = Rule.recoveryTakesLatestTime.holds ? times.max() : times.first {
      self = .committed(time)
    } else {
      self = states.contains(.never) ? .aborted : .pending
    }
  }
}
