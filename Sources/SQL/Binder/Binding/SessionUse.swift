import Synchronization

/// Notes that a plan has a value which other sessions with the same settings do not have.
package final class SessionUse: Sendable {
  private let state = Atomic(false)

  package var isNoted: Bool { state.load(ordering: .relaxed) }

  func note() { state.store(true, ordering: .relaxed) }
}
