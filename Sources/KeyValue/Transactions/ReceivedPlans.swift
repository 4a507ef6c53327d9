import Keys
import Operations
import Schema
import Synchronization

/// The plans that other nodes have sent to this one, by their ids. A full cache begins anew, and the senders send again.
final class ReceivedPlans: Sendable {
  private struct State {
    var decoder: LeaderPlanDecoder?
    var plans: [RequestID: any LeaderPlan] = [:]
    var bytes = 0
  }

  private let state = Mutex(State())

  /// Of the encodings. A plan takes some twenty times as much memory.
  private static let bytesMax = 1 << 20

  func install(_ decoder: @escaping LeaderPlanDecoder) { state.withLock { $0.decoder = decoder } }

  subscript(id: RequestID) -> (any LeaderPlan)? { state.withLock { $0.plans[id] } }

  /// - Returns: nil where this node cannot run the plan.
  func add(_ bytes: [UInt8], as id: RequestID, in catalog: CatalogSnapshot) -> (any LeaderPlan)? {
    guard let plan = state.withLock({ $0.decoder })?(bytes, catalog) else { return nil }
    state.withLock { state in
      if state.bytes > Self.bytesMax { (state.plans, state.bytes) = ([:], 0) }
      state.plans[id] = plan
      state.bytes += bytes.count + 128
    }
    return plan
  }
}
