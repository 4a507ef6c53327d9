import Runtime
import Synchronization

/// Lets other tasks wake a blocked client, and hear what came of that.
final class Waiter: Sendable {
  private typealias Offer = CheckedContinuation<Bool, Never>

  private struct State {
    var sleeper: CheckedContinuation<Void, Never>?
    var isWoken = false
    var isFinished = false
    /// Offers for the next attempt, and those that the running attempt answers.
    var next: [Offer] = []
    var running: [Offer] = []
  }

  private let state = Mutex(State())
  /// Of `XREADGROUP`.
  let group: Bytes?

  init(group: Bytes? = nil) { self.group = group }

  // MARK: For others

  @Sendable func wake() {
    state.withLock { state in
      state.isWoken = true
      return state.sleeper.take()
    }?.resume()
  }

  /// Has the client try again.
  /// - Returns: false where it is still blocked after an attempt that began later than this call.
  func offerTurn() async -> Bool {
    await withCheckedContinuation { offer in
      let isFinished = state.withLock { state in
        if !state.isFinished { state.next.append(offer) }
        return state.isFinished
      }
      if isFinished { offer.resume(returning: true) } else { wake() }
    }
  }

  // MARK: For the client

  func beginAttempt() { state.withLock { ($0.running, $0.next, $0.isWoken) = ($0.next, [], false) } }

  /// The last attempt has found nothing.
  func sleep(nanoseconds: UInt64, on loop: any Loop) async {
    for offer in state.withLock({ exchange(&$0.running, with: []) }) { offer.resume(returning: false) }
    let timer = loop.schedule(after: nanoseconds, wake)
    await withCheckedContinuation { (sleeper: CheckedContinuation<Void, Never>) in
      let isWoken = state.withLock { state in
        if !state.isWoken { state.sleeper = sleeper }
        return state.isWoken
      }
      if isWoken { sleeper.resume() }
    }
    timer.cancel()
  }

  func finish() {
    let offers = state.withLock { exchange(&$0, with: State(isFinished: true)) }
    for offer in offers.running + offers.next { offer.resume(returning: true) }
  }
}
