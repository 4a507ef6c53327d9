import Crypto
import Logging
import Runtime
import Synchronization

/// A node's credentials, read again when their files change. Files that cannot be used leave the earlier ones in force.
package final class SecurityFiles: Sendable {
  private struct State {
    var credentials: Credentials
    var digest: [UInt8]
    var problem: SecurityError?
    var isStopped = false
  }

  private let settings: SecuritySettings
  private let state: Mutex<State>
  private static let pauseNanoseconds: UInt64 = 1_000_000_000

  package init(_ settings: SecuritySettings) throws(SecurityError) {
    self.settings = settings
    let digest = Self.digest(of: settings)
    state = Mutex(State(credentials: try Credentials(settings), digest: digest))
  }

  package var current: Credentials { state.withLock(\.credentials) }

  /// Why the files on the disk are not those in force.
  package var problem: SecurityError? { state.withLock(\.problem) }

  /// Blocks.
  /// - Returns: whether anything is different from the last look: the credentials, or the problem.
  @discardableResult
  package func reload() -> Bool {
    let digest = Self.digest(of: settings)
    let (before, known, problem) = state.withLock { ($0.credentials, $0.digest, $0.problem) }
    // A problem may pass by itself, as that of a certificate which is not valid yet.
    guard digest != known || problem != nil else { return false }
    do throws(SecurityError) {
      let credentials = try Credentials(settings)
      guard credentials.node == before.node else {
        throw SecurityError(
          "\(settings.directory.file("node.crt")) is for \(credentials.node), and this is \(before.node)")
      }
      state.withLock { ($0.credentials, $0.digest, $0.problem) = (credentials, digest, nil) }
      return true
    } catch {
      state.withLock { ($0.digest, $0.problem) = (digest, error) }
      return error != problem
    }
  }

  /// Looks at the files every second, until `stop`.
  package func watch(on runtime: Runtime, audit: AuditLog) {
    let (worker, loop) = (runtime.blocking.makeWorker(named: "certificates"), runtime.loops[0])
    loop.spawn { [self] in
      while await loop.sleep(nanoseconds: Self.pauseNanoseconds), !state.withLock(\.isStopped) {
        let hasChanged = await withUnsafeContinuation { done in
          worker.submit(on: loop, { self.reload() }, completion: { done.resume(returning: (try? $0.get()) ?? false) })
        }
        guard hasChanged else { continue }
        if let problem {
          audit.logger.error("the earlier certificates and rules stay in force", metadata: ["reason": "\(problem)"])
        } else {
          audit.record("reload", "new certificates or rules are in force")
        }
      }
      worker.shutdown()
    }
  }

  package func stop() { state.withLock { $0.isStopped = true } }

  private static func digest(of settings: SecuritySettings) -> [UInt8] {
    let paths =
      Credentials.fileNames.map(settings.directory.file)
      + [settings.hostRules, settings.adminPassword].compactMap { $0 }
    return Digest.sha256(paths.flatMap { Digest.sha256((try? SecretFile.read($0)) ?? []) })
  }
}
