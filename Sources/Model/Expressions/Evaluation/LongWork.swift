import CHeap
import Dispatch
import Glibc
import Synchronization
import Values

extension EvaluationContext {
  /// From this size on, one pass over a value can take a noticeable part of a second.
  static var longWorkBytes: Int { 2 << 20 }

  /// Computes a value on a thread of its own, and waits for it. A cancel ends the wait at once, so the work need not look for one.
  ///
  /// The operands and the claims of abandoned work count against the node's memory until it ends.
  /// - Parameter work: has no effect but its result. Its task is cancelled when it is abandoned.
  /// - Throws: 57014, and what the work throws.
  @inline(never)
  func abandonable<Value: Sendable>(_ work: @escaping @Sendable (EvaluationContext) throws(SQLError) -> Value)
    throws(SQLError) -> Value
  {
    guard isCanceled != nil else { return try work(self) }
    try checkCancellation()
    let outcome = Outcome<Value>()
    let payer = Payer()
    let own = stopping { Task.isCancelled }
    let task = Task(executorPreference: NewThreads.shared) {
      outcome.set(payer.charging { Result { () throws(SQLError) in try work(own) } })
    }
    defer { task.cancel() }
    while true {
      if let result = outcome.wait() { return try result.get() }
      try checkCancellation()
    }
  }
}

/// The result of work on another thread.
private final class Outcome<Value: Sendable>: Sendable {
  private let result = Mutex<Result<Value, SQLError>?>(nil)
  private let ended = DispatchSemaphore(value: 0)

  func set(_ new: Result<Value, SQLError>) {
    result.withLock { $0 = new }
    ended.signal()
  }

  /// Nil where the work goes on after 10 ms. A simulation stands still meanwhile, so this real time changes none of its results.
  func wait() -> Result<Value, SQLError>? {
    _ = ended.wait(timeout: .now() + .milliseconds(10))
    return result.withLock { $0.take() }
  }
}

/// The account that pays for the caller's allocations. Its client may leave before the work ends.
private final class Payer: Sendable {
  nonisolated(unsafe) private let account = apus_heap_current()

  init() { account.map(apus_heap_retain) }

  deinit { account.map(apus_heap_release) }

  func charging<Value>(_ work: () -> Value) -> Value {
    let before = apus_heap_charge_thread(account)
    defer { _ = apus_heap_charge_thread(before) }
    return work()
  }
}

/// Runs each job on a new thread, so that none waits for abandoned work.
private final class NewThreads: TaskExecutor {
  static let shared = NewThreads()

  func enqueue(_ job: consuming ExecutorJob) {
    let own = UnsafeMutablePointer<UnownedJob>.allocate(capacity: 1)
    own.initialize(to: UnownedJob(job))
    let run: @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? = { argument in
      guard let own = argument?.assumingMemoryBound(to: UnownedJob.self) else { return nil }
      own.move().runSynchronously(on: NewThreads.shared.asUnownedTaskExecutor())
      own.deallocate()
      return nil
    }
    var thread = pthread_t()
    if pthread_create(&thread, nil, run, own) == 0 {
      pthread_detach(thread)
    } else {
      // The process is at its limit of threads, so this call cannot be abandoned.
      _ = run(own)
    }
  }
}
