import Keys
import MVCC
import Schema
import Storage

/// The requests that only a leader serves. Each gets one `.answer` effect with its token, whatever happens.
extension TabletReplica {
  /// Starts a write.
  /// - Parameter found: the rows of a request that does not name them (see `TabletHost.mutate`).
  package func begin(_ request: MutateRequest, found: FoundRows? = nil, token: RequestToken) {
    if let refusal = refusal(MutateAnswer.self) { return turns.answer(token, .write(refusal)) }
    ticksUnused = 0
    leader?.begin(request, found: found, token: token)
  }

  /// Starts a step of a transaction.
  package func begin(_ request: TransactionRequest, token: RequestToken) {
    if let refusal = refusal(TransactionAnswer.self) { return turns.answer(token, .step(refusal)) }
    leader?.begin(request, token: token)
  }

  /// Answers with the time of a read at `time` (nil: as of now), once that read is safe.
  /// - Parameters:
  ///   - selection: what it will read: what others have prepared there has to be decided first.
  ///   - transaction: whose read it is; its own writes do not stand in its way.
  package func beginRead(
    at time: HybridTime?, of selection: KeySelection, for transaction: TransactionID?, token: RequestToken
  ) {
    if let refusal = refusal(HybridTime.self), !expectsLease { return turns.answer(token, .readTime(refusal)) }
    leader?.beginRead(at: time, of: selection, for: transaction, token: token)
  }

  /// How a failure of the document store looks from outside. A broken store answers nothing from then on.
  func answer<Value>(for error: MVCCError) -> TabletAnswer<Value> {
    switch error {
    case .statement(let error): return .failed(error)
    case .schemaChanged(let version): return .schemaMismatch(version: version)
    // Its gateway does not know yet where the rows are.
    case .wrongTablet: return .moved
    case .storage(.closed): return .unknownTablet
    // No file descriptor was free for one of its files.
    case .storage(.noSpace): return .notReady
    case .storage(let error):
      storeFailed(error, "cannot read its store")
      return .notReady
    }
  }
}
