import Encodings
import Foundation
import Mutants
import Synchronization

/// What the shell writes to: standard output for results, standard error for messages.
enum Terminal {
  /// Whether a person sits at both ends.
  static var isInteractive: Bool { isatty(0) == 1 && isatty(1) == 1 }

  static func write(_ text: String, _ encoding: ClientEncoding = .utf8) {
    try? FileHandle.standardOutput.write(contentsOf: encoding.bytes(showing: text))
  }

  static func complain(_ text: String) {
    fflush(nil)
    FileHandle.standardError.write(Data((text + "\n").utf8))
  }
}

/// Ctrl-C while a statement runs.
enum Interrupt {
  private static let isWanted = Atomic<Bool>(false)

  /// From now on SIGINT does not end the process but is remembered for ``take()``.
  static func listen() {
    // Touched once here: the handler must not be the one that makes it.
    isWanted.store(false, ordering: .relaxed)
    signal(SIGINT) { _ in Interrupt.isWanted.store(true, ordering: .relaxed) }
    // The parent process may have blocked the signal.
    var interrupt = sigset_t()
    sigemptyset(&interrupt)
    sigaddset(&interrupt, SIGINT)
    pthread_sigmask(SIG_UNBLOCK, &interrupt, nil)
  }

  /// Whether SIGINT came since the last call.
  static func take() -> Bool { isWanted.exchange(false, ordering: .relaxed) && Rule.shellHearsInterrupts.holds }
}
