import Keys
import Traces

/// Where tasks wait for replicas. A replica knows a request by its token alone.
extension TabletHost {
  /// - Parameter span: the request's, which gets a child for each wait.
  private func answer(in span: TraceSpan?, _ begin: (RequestToken) -> Void) async -> ReplicaAnswer {
    lastToken.number += 1
    let token = lastToken
    if let span { turns.spans.add(span, as: token) }
    let answer =
      if let known = turns.answerAtOnce(to: token, begin) { known } else {
        await withUnsafeContinuation { waiting[token] = $0 }
      }
    if span != nil { turns.spans.remove(token, answer: answer) }
    return answer
  }

  func writeAnswer(in span: TraceSpan? = nil, _ begin: (RequestToken) -> Void) async -> TabletAnswer<MutateAnswer> {
    guard case .write(let answer) = await answer(in: span, begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  func stepAnswer(in span: TraceSpan? = nil, _ begin: (RequestToken) -> Void) async -> TabletAnswer<TransactionAnswer> {
    guard case .step(let answer) = await answer(in: span, begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  func readTime(in span: TraceSpan? = nil, _ begin: (RequestToken) -> Void) async -> TabletAnswer<HybridTime> {
    guard case .readTime(let answer) = await answer(in: span, begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  func hasCaughtUp(_ begin: (RequestToken) -> Void) async -> Bool {
    guard case .caughtUp(let answer) = await answer(in: nil, begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  private static var wrongKind: String { "a replica answered a request of another kind" }
}
