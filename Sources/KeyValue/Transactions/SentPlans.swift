import Keys
import Synchronization
import Tablet

/// Gives equal plans one id, so that a leader keeps one plan for all sessions of this node. A full cache begins anew.
final class SentPlans: Sendable {
  private let state = Mutex<(ids: [[UInt8]: RequestID], bytes: Int)>(([:], 0))

  private static let bytesMax = 1 << 20

  func id(of plan: [UInt8], from source: RequestIDSource) -> RequestID {
    state.withLock { state in
      if let known = state.ids[plan] { return known }
      if state.bytes > Self.bytesMax { state = ([:], 0) }
      let id = source.next().id
      source.finished(id)
      state.ids[plan] = id
      state.bytes += plan.count + 64
      return id
    }
  }
}
