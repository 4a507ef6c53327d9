import Node
import RedisServer
import Synchronization

/// Which nodes run, and which clients wait for an answer of each: what clients and the driver of a world share.
package final class NodeRegistry: Sendable {
  private struct State {
    var cores: [Int: NodeCore] = [:]
    var fronts: [Int: RedisFront] = [:]
    /// Counts starts and crashes of each node: a start that a crash overtook must not be registered.
    var starts: [Int: Int] = [:]
    var waiting: [Int: [UInt64: @Sendable () -> Void]] = [:]
    var nextWaiter: UInt64 = 0
    var failures: [String] = []
    /// Nodes that must not go on with the folder that they have, and whether they have noticed.
    var outdated: [Int: Bool] = [:]
  }

  private let state = Mutex(State())

  package func core(of node: Int) -> NodeCore? { state.withLock { $0.cores[node] } }
  /// Nil where that node has ended.
  package func front(of core: NodeCore) -> RedisFront? {
    state.withLock { state in state.cores.first { $0.value === core }.flatMap { state.fronts[$0.key] } }
  }
  /// The nodes that run, in order.
  package var running: [Int] { state.withLock { $0.cores.keys.sorted() } }
  /// What the first node gave up for, if any did.
  package var firstFailure: String? { state.withLock { $0.failures.first } }

  /// The same, which is not counted as a failure any more: it was meant to be.
  package func takeFailure() -> String? { state.withLock { $0.failures.isEmpty ? nil : $0.failures.removeFirst() } }

  func starting(_ node: Int) -> Int {
    state.withLock { state in
      state.starts[node, default: 0] += 1
      return state.starts[node] ?? 0
    }
  }

  func started(_ core: NodeCore, with front: RedisFront, as node: Int, start: Int) {
    state.withLock { state in
      if state.starts[node] == start { (state.cores[node], state.fronts[node]) = (core, front) }
    }
  }

  func failed(_ node: Int, _ reason: String) { state.withLock { $0.failures.append("node \(node) \(reason)") } }

  /// A node whose folder was set back is right to end for that reason.
  func failed(_ node: Int, _ event: String, with error: any Error) {
    state.withLock { state in
      if state.outdated[node] != nil, (error as? NodeStartError)?.cause == .olderCopy {
        state.outdated[node] = true
      } else {
        state.failures.append("node \(node) \(event): \(error)")
      }
    }
  }

  // MARK: Older copies of folders

  /// The node has to end itself, and to say why.
  func setBack(_ node: Int) { state.withLock { $0.outdated[node] = false } }
  func hasNoticed(_ node: Int) -> Bool { state.withLock { $0.outdated[node] == true } }
  func isReplaced(_ node: Int) { state.withLock { $0.outdated[node] = nil } }
  func isSetBack(_ node: Int) -> Bool { state.withLock { $0.outdated[node] != nil } }
  var setBack: [Int] { state.withLock { $0.outdated.keys.sorted() } }

  func crashed(_ node: Int) {
    let waiters = state.withLock { state -> [@Sendable () -> Void] in
      (state.cores[node], state.fronts[node]) = (nil, nil)
      state.starts[node, default: 0] += 1
      return (state.waiting.removeValue(forKey: node) ?? [:]).sorted { $0.key < $1.key }.map(\.value)
    }
    for tell in waiters { tell() }
  }

  /// Calls `tell` when the node crashes, unless `stopWaiting` comes first.
  func wait(for node: Int, _ tell: @escaping @Sendable () -> Void) -> UInt64 {
    state.withLock { state in
      state.nextWaiter += 1
      state.waiting[node, default: [:]][state.nextWaiter] = tell
      return state.nextWaiter
    }
  }

  func stopWaiting(_ waiter: UInt64, for node: Int) {
    state.withLock { $0.waiting[node]?[waiter] = nil }
  }
}
