import DequeModule
import Glibc
import Keys
import Runtime
import Schema
import Synchronization

/// The threads for the scripts of transactions. A script's thread sleeps while an event loop runs the script's command.
final class ScriptThreads: Sendable {
  /// One user gets half of the threads at most.
  struct User: Hashable {
    let role: RoleID
    let database: Int
  }

  private struct State {
    var all: [any BlockingWorker] = []
    var idle: [any BlockingWorker] = []
    var waiting: Deque<(user: User, taker: CheckedContinuation<any BlockingWorker, Never>)> = []
    var counts: [User: Int] = [:]
  }

  private let runtime: Runtime
  private let state = Mutex(State())

  private static var countMax: Int { 16 }

  init(_ runtime: Runtime) { self.runtime = runtime }

  func take(for user: User) async -> any BlockingWorker {
    await withCheckedContinuation { taker in
      state.withLock { state in
        state.waiting.append((user, taker))
        serveNext(&state)
      }
    }
  }

  private func serveNext(_ state: inout State) {
    guard let place = state.waiting.firstIndex(where: { state.counts[$0.user, default: 0] < Self.countMax / 2 }) else {
      return
    }
    if state.idle.isEmpty, state.all.count < Self.countMax {
      state.idle.append(runtime.blocking.makeWorker(named: "script"))
      state.all += state.idle
    }
    guard let thread = state.idle.popLast() else { return }
    let next = state.waiting.remove(at: place)
    state.counts[next.user, default: 0] += 1
    next.taker.resume(returning: thread)
  }

  /// The thread is free once it has ended what it runs: a script that was given up may still be in a function of Lua's library.
  func giveBack(_ thread: any BlockingWorker, from user: User) {
    thread.submit(on: runtime.loops[0], {}) { [self] _ in
      state.withLock { state in
        state.counts[user, default: 0] -= 1
        state.idle.append(thread)
        serveNext(&state)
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
  func reply(to command: [Bytes]) throws -> Reply {
    if post(.command(command)) { while sem_wait(answered) != 0 {} }
    guard let reply = state.withLock({ $0.reply.take() }) else { throw CancellationError() }
    return reply
  }

  /// From any thread. Only the first end counts, and the script's next command ends it.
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
