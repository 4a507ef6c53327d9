import CHeap
import Synchronization

/// The memory that was allocated for one client and is not freed yet, whichever code has allocated it.
///
/// Only a real node has accounts (`MemoryBudget.openAccount`), so nothing in a simulation depends on the allocator.
package final class HeapAccount: Sendable {
  /// What a task needs to charge the account of the task that starts it. The starting task has to wait for it.
  package struct Payer: @unchecked Sendable {
    // `@unchecked`: the C library guards the account.
    fileprivate let account: OpaquePointer?

    /// That of the caller's allocations.
    package static var current: Payer { Payer(account: apus_heap_current()) }

    /// Charges what the calling task allocates, for as long as the result lives.
    package func chargeTask() -> TaskCharge { TaskCharge(place: account.map { apus_heap_charge_task($0) } ?? -1) }
  }

  package struct TaskCharge: ~Copyable {
    fileprivate let place: Int32

    deinit { apus_heap_release_task(place) }

    /// The charge lasts at least until this call.
    package func keep() {}
  }

  /// Charges what the calling task allocates until `end`. The watch may cancel the task meanwhile.
  package struct Statement: ~Copyable {
    private let handle: Handle?
    private let charge: TaskCharge

    package init(of account: HeapAccount?) {
      handle = account?.handle
      charge = (handle?.payer ?? Payer(account: nil)).chargeTask()
      handle?.beginStatement()
    }

    /// - Returns: whether the watch has cancelled the task.
    package consuming func end() -> Bool { handle?.endStatement() == true }
  }

  /// What the watch can do to make the client give memory back.
  final class Handle: Sendable {
    private struct State: @unchecked Sendable {
      // `@unchecked`: the task lives for as long as it is here, and any thread may cancel a task.
      var task: UnsafeCurrentTask?
      var isCancelled = false
      /// How many more rounds of the watch the connection may stay; nil until a statement is cancelled.
      var roundsLeft: Int?
    }

    fileprivate let payer = Payer(account: apus_heap_open())
    private let disconnect: @Sendable () -> Void
    private let state = Mutex(State())

    /// A failed statement has this long to free its memory. Further statements use the time up faster.
    private static let graceRounds = 100
    private static let roundsOfStatement = 25

    fileprivate init(disconnect: @escaping @Sendable () -> Void) { self.disconnect = disconnect }

    deinit { apus_heap_close(account) }

    fileprivate var account: OpaquePointer { payer.account.unsafelyUnwrapped }

    var bytes: Int { apus_heap_bytes(account) }

    fileprivate func beginStatement() { withUnsafeCurrentTask { task in state.withLock { $0.task = task } } }

    fileprivate func endStatement() -> Bool {
      state.withLock { state in
        state.task = nil
        return exchange(&state.isCancelled, with: false)
      }
    }

    /// Cancels the running statement. Where that cannot help, it ends the connection.
    func stop() {
      apus_heap_set_stopped(account, true)
      let mayStay = state.withLock { state -> Bool in
        if state.isCancelled { return true }
        let left = state.task.map { _ in (state.roundsLeft ?? Self.graceRounds) - Self.roundsOfStatement }
        state.roundsLeft = left ?? (state.roundsLeft ?? 0) - 1
        state.isCancelled = state.task != nil
        state.task?.cancel()
        return state.roundsLeft ?? 0 > 0
      }
      if mayStay { return }
      disconnect()
      apus_heap_write_off(account)
    }

    /// The node has memory again.
    func resume() {
      apus_heap_set_stopped(account, false)
      state.withLock { $0.roundsLeft = nil }
    }
  }

  private let handle: Handle
  private let watch: HeapWatch

  init(watchedBy watch: HeapWatch, disconnect: @escaping @Sendable () -> Void) {
    handle = Handle(disconnect: disconnect)
    self.watch = watch
    watch.add(handle)
  }

  deinit { watch.remove(handle) }

  /// Without the first MiB. It is an estimate from samples where the allocations are small.
  package var bytes: Int { handle.bytes }

  package var payer: Payer { handle.payer }
}

extension HeapAccount? {
  /// Charges what the calling thread allocates during the work.
  package func charging<Result, Failure>(_ work: () throws(Failure) -> Result) throws(Failure) -> Result {
    let before = apus_heap_charge_thread(self?.payer.account)
    defer { _ = apus_heap_charge_thread(before) }
    return try work()
  }
}
