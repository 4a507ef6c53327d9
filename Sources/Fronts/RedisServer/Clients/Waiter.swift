import Runtime
import Synchronization

/// Lets other tasks wake a blocked client, and hear what came of that.
final class Waiter: Sendable {
  /// What has come of a client's turn.
  enum Answer {
    case hasLeft, foundNothing
    /// It waits for a lock or a leader.
    case isHeldUp
  }

  private typealias Offer = CheckedContinuation<Answer, Never>

  private struct State {
    var sleeper: CheckedContinuation<Void, Never>?
    var isWoken = false
    /// Where an offer gets its answer at once.
    var standingAnswer: Answer?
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

  /// Has the client try again. It finds nothing only in an attempt that began later than this call.
  func offerTurn() async -> Answer {
    await withCheckedContinuation { offer in
      let answer = state.withLock { state in
        if state.standingAnswer == nil { state.next.append(offer) }
        return state.standingAnswer
      }
      wake()
      if let answer { offer.resume(returning: answer) }
    }
  }

  // MARK: For the client

  func beginAttempt() { state.withLock { ($0.running, $0.next, $0.isWoken) = ($0.next, [], false) } }

  /// The last attempt has found nothing.
  func sleep(nanoseconds: UInt64, on loop: any Loop) async {
    let offers = state.withLock { state in
      state.standingAnswer = nil
      return exchange(&state.running, with: [])
    }
    for offer in offers { offer.resume(returning: .foundNothing) }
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

  /// Answers all offers, also those that come before its next sleep.
  func answerOffers(_ answer: Answer) {
    let offers = state.withLock { state in
      state.standingAnswer = answer
      return exchange(&state.running, with: []) + exchange(&state.next, with: [])
    }
    for offer in offers { offer.resume(returning: answer) }
  }
}
