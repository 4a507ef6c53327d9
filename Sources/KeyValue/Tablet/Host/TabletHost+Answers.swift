import Keys

/// Where tasks wait for replicas. A replica knows a request by its token alone.
extension TabletHost {
  private func answer(_ begin: (RequestToken) -> Void) async -> ReplicaAnswer {
    lastToken.number += 1
    let token = lastToken
    if let answer = turns.answerAtOnce(to: token, begin) { return answer }
    return await withCheckedContinuation { waiting[token] = $0 }
  }

  func writeAnswer(_ begin: (RequestToken) -> Void) async -> TabletAnswer<MutateAnswer> {
    guard case .write(let answer) = await answer(begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  func stepAnswer(_ begin: (RequestToken) -> Void) async -> TabletAnswer<TransactionAnswer> {
    guard case .step(let answer) = await answer(begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  func readTime(_ begin: (RequestToken) -> Void) async -> TabletAnswer<HybridTime> {
    guard case .readTime(let answer) = await answer(begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  func hasCaughtUp(_ begin: (RequestToken) -> Void) async -> Bool {
    guard case .caughtUp(let answer) = await answer(begin) else { preconditionFailure(Self.wrongKind) }
    return answer
  }

  private static var wrongKind: String { "a replica answered a request of another kind" }
}
