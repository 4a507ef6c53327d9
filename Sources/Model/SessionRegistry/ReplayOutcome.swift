/// What came of a transaction that met an error which a replay can hide. The raw values are labels of a metric.
package enum ReplayOutcome: String, CaseIterable, Sendable {
  case replayed
  case changedAnswer = "changed_answer"
  case interrupted
  case partialResult = "partial_result"
  case sideEffect = "side_effect"
  case tooLarge = "too_large"
  case isolation
  case disabled

  /// Why the client gets the error; nil where it does not.
  package var reason: String? {
    switch self {
    case .replayed: nil
    case .changedAnswer: "a statement had another answer the second time"
    case .interrupted: "the replays were interrupted"
    case .partialResult: "the client has got a part of this statement's result"
    case .sideEffect: "it has done something that cannot be repeated"
    case .tooLarge: "its statements take too much memory"
    case .isolation: "its isolation level is above READ COMMITTED"
    case .disabled: "apus.replay is off"
    }
  }
}
