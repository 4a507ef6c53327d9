import DequeModule
import Glibc
import Runtime
import Synchronization

/// The threads that scripts run on. A script's thread sleeps while an event loop runs the script's command.
final class ScriptThreads: Sendable {
  private struct State {
    var all: [any BlockingWorker] = []
    var idle: [any BlockingWorker] = []
    var waiting: Deque<CheckedContinuation<any BlockingWorker, Never>> = []
  }

  private let runtime: Runtime
  private let state = Mutex(State())

  private static var countMax: Int { 8 }

  init(_ runtime: Runtime) { self.runtime = runtime }

  func take() async -> any BlockingWorker {
    await withCheckedContinuation { taker in
      state.withLock { state in
        if state.idle.isEmpty, state.all.count < Self.countMax {
          state.idle.append(runtime.blocking.makeWorker(named: "script"))
          state.all += state.idle
        }
        if let thread = state.idle.popLast() { taker.resume(returning: thread) } else { state.waiting.append(taker) }
      }
    }
  }

  /// The thread is free once it has ended what it runs: a script that was given up may still be in a function of Lua's library.
  func giveBack(_ thread: any BlockingWorker) {
    thread.submit(on: runtime.loops[0], {}) { [self] _ in
      state.withLock { state in
        if let taker = state.waiting.popFirst() { taker.resume(returning: thread) } else { state.idle.append(thread) }
      }
    }
  }

  func stop() { for thread in state.withLock({ $0.all }) { thread.shutdown() } }
}

/// Passes commands from a script's thread to its transaction's task, and replies back.
final class ScriptLink: @unchecked Sendable {
  // `@unchecked`: the semaphore is the system's, and all else is behind the mutex.

  enum Event: Sendable {
    case command([Bytes])
    case ended(Result<Reply, any Error>)
  }

  private struct State {
    var event: Event?
    var listener: CheckedContinuation<Event, Never>?
    var reply: Reply?
    var end: Event?
  }

  private let state = Mutex(State())
  private let answered = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

  init() { sem_init(answered, 0, 0) }

  deinit {
    sem_destroy(answered)
    answered.deallocate()
  }

  /// Blocks the script's thread.
  func reply(to command: [Bytes]) -> Reply {
    if post(.command(command)) { while sem_wait(answered) != 0 {} }
    return state.withLock { $0.reply.take() } ?? CommandError("the script was given up").reply
  }

  /// From any thread. Only the first end counts, and later commands of the script fail.
  func end(_ result: Result<Reply, any Error>) { if post(.ended(result)) { sem_post(answered) } }

  private func post(_ event: Event) -> Bool {
    state.withLock { state in
      guard state.end == nil else { return false }
      if case .ended = event { state.end = event }
      if let listener = state.listener.take() { listener.resume(returning: event) } else { state.event = event }
      return true
    }
  }

  func nextEvent() async -> Event {
    await withCheckedContinuation { listener in
      state.withLock { state in
        if let event = state.end ?? state.event.take() {
          listener.resume(returning: event)
        } else {
          state.listener = listener
        }
      }
    }
  }

  func answer(_ reply: Reply) {
    state.withLock { $0.reply = reply }
    sem_post(answered)
  }
}
