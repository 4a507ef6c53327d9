import Synchronization

/// Noted where a statement that runs on another node than its session asks for something that only this session has. Whatever the
/// statement goes on to do is then rolled back.
package final class GatewayNeed: Sendable {
  private let flag = Atomic(false)

  package init() {}

  package var isNoted: Bool { flag.load(ordering: .relaxed) }

  package func note() { flag.store(true, ordering: .relaxed) }
}
