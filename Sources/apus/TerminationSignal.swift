import Foundation

/// Handles SIGTERM and SIGINT. Their default action cannot be relied on: the kernel drops them for process 1 of a container.
enum TerminationSignal {
  /// A signal handler may post a semaphore, and do little else.
  nonisolated(unsafe) private static let received = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

  /// Until ``wait()`` is called, a signal ends the process at once, with status 0.
  static func exitUntilAwaited() { handle { _ in _exit(0) } }

  /// From now on a signal ends the process at once, with the status that a shell shows for it.
  static func failAtOnce() { handle { _exit(128 + $0) } }

  /// Returns at the first signal. A second one ends the process at once.
  static func wait() async {
    sem_init(received, 0, 0)
    handle { _ in
      TerminationSignal.failAtOnce()
      sem_post(TerminationSignal.received)
    }
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      Thread.detachNewThread {
        // The parent may have started this process with the signals blocked.
        var signals = sigset_t()
        sigemptyset(&signals)
        sigaddset(&signals, SIGTERM)
        sigaddset(&signals, SIGINT)
        pthread_sigmask(SIG_UNBLOCK, &signals, nil)
        while sem_wait(received) != 0 {}
        continuation.resume()
      }
    }
  }

  private static func handle(with handler: @convention(c) (Int32) -> Void) {
    signal(SIGTERM, handler)
    signal(SIGINT, handler)
  }
}
