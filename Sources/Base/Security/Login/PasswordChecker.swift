import Crypto
import Runtime
import Synchronization

/// Checks the passwords that clients send as text, over HTTP and the Redis protocol.
package final class PasswordChecker: Sendable {
  private let gatekeeper: Gatekeeper
  /// Deriving a key from a password takes milliseconds, which an event loop does not have.
  private let worker: any BlockingWorker
  private let loop: any Loop
  private let waitingCount = Atomic(0)
  /// Digests of passwords that were right, so that a repeated login derives no key.
  private let proved = Mutex<[ScramVerifier: [UInt8]]>([:])

  private static let waitingMax = 64

  package init(for gatekeeper: Gatekeeper, runtime: Runtime) {
    (self.gatekeeper, worker, loop) = (gatekeeper, runtime.blocking.makeWorker(named: "passwords"), runtime.loops[0])
  }

  package func stop() { worker.shutdown() }

  /// - Parameter verifier: the one that the gatekeeper has asked for.
  /// - Returns: nil where the client comes in.
  package func check(_ password: String, of attempt: LoginAttempt, against verifier: ScramVerifier) async
    -> Gatekeeper.Refusal?
  {
    guard gatekeeper.mayGuess(attempt), let isRight = await matches(password, verifier) else { return .tooManyFailures }
    return gatekeeper.conclude(attempt, proved: isRight ? verifier : nil)
  }

  /// Nil where too many logins wait.
  private func matches(_ password: String, _ verifier: ScramVerifier) async -> Bool? {
    let digest = Digest.hmac(key: verifier.salt, password.utf8)
    if let known = proved.withLock({ $0[verifier] }), Digest.areEqual(known, digest) { return true }
    defer { waitingCount.subtract(1, ordering: .relaxed) }
    guard waitingCount.add(1, ordering: .relaxed).oldValue < Self.waitingMax else { return nil }
    let isRight = await withCheckedContinuation { done in
      worker.submit(on: loop, { verifier.matches(password) }, completion: { done.resume(returning: try? $0.get()) })
    }
    if isRight == true {
      proved.withLock { proved in
        if proved.count >= 1000 { proved = [:] }
        proved[verifier] = digest
      }
    }
    return isRight
  }
}
