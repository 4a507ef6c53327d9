import Glibc
import Synchronization

/// Passes commands from a script's thread to its transaction's task, and replies back.
package final class ScriptLink: @unchecked Sendable {
  // `@unchecked`: the semaphore is the system's, and all else is behind the mutex.

  package enum Event: Sendable {
    case command([[UInt8]])
    case ended(Result<RedisReply, any Error>)
  }

  private struct State {
    var event: Event?
    var listener: CheckedContinuation<Event, Never>?
    var reply: RedisReply?
    var end: Event?
  }

  private let state = Mutex(State())
  private let answered = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

  package init() { sem_init(answered, 0, 0) }

  deinit {
    sem_destroy(answered)
    answered.deallocate()
  }

  /// Blocks the script's thread.
  package func reply(to command: [[UInt8]]) throws -> RedisReply {
    if post(.command(command)) { while sem_wait(answered) != 0 {} }
    guard let reply = state.withLock({ $0.reply.take() }) else { throw CancellationError() }
    return reply
  }

  /// From any thread. Only the first end counts, and the script's next command ends it.
  func end(_ result: Result<RedisReply, any Error>) { if post(.ended(result)) { sem_post(answered) } }

  private func post(_ event: Event) -> Bool {
    var listener: CheckedContinuation<Event, Never>?
    let isOpen = state.withLock { state in
      guard state.end == nil else { return false }
      if case .ended = event { state.end = event }
      listener = state.listener.take()
      if listener == nil { state.event = event }
      return true
    }
    // Outside the mutex: resuming needs the task's own lock, and a thread that cancels the task holds that while it calls `end`.
    listener?.resume(returning: event)
    return isOpen
  }

  /// A cancellation of the calling task ends the script.
  package func nextEvent() async -> Event {
    await withTaskCancellationHandler {
      await withCheckedContinuation { listener in
        let ready = state.withLock { state in
          let ready = state.end ?? state.event.take()
          if ready == nil { state.listener = listener }
          return ready
        }
        if let ready { listener.resume(returning: ready) }
      }
    } onCancel: {
      end(.failure(CancellationError()))
    }
  }

  package func answer(_ reply: RedisReply) {
    state.withLock { $0.reply = reply }
    sem_post(answered)
  }
}
