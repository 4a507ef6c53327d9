import DequeModule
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
