import Logging
import Runtime
import Synchronization

/// The lines of a node's log that say who came in, who was refused, and what changed. Each has the field `audit`.
package final class AuditLog: Sendable {
  private struct Window {
    var second: UInt64 = 0
    var count = 0
    var omitted = 0
    var total = 0
  }

  let logger: Logger
  private let clock: any Clock
  /// By event, so that a flood of one kind hides no other.
  private let refusals = Mutex<[String: Window]>([:])
  /// Strangers must not fill the disk.
  private static let refusalsPerSecondMax = 20

  package init(logger: Logger, clock: any Clock) {
    var logger = logger
    logger.logLevel = min(logger.logLevel, .notice)
    self.logger = logger
    self.clock = clock
  }

  package func record(_ event: String, _ message: Logger.Message, _ fields: Logger.Metadata = [:]) {
    logger.notice(message, metadata: fields.merging(["audit": "\(event)"]) { $1 })
  }

  package func refused(_ event: String, _ fields: Logger.Metadata) {
    let second = clock.monotonicNanoseconds() / 1_000_000_000
    let omitted = refusals.withLock { windows -> Int? in
      var window = windows[event] ?? Window()
      defer { windows[event] = window }
      if window.second != second { (window.second, window.count) = (second, 0) }
      window.count += 1
      window.total += 1
      if window.count <= Self.refusalsPerSecondMax { return exchange(&window.omitted, with: 0) }
      window.omitted += 1
      return nil
    }
    guard let omitted else { return }
    var fields = fields
    fields["audit"] = "\(event)"
    if omitted > 0 { fields["omitted_before"] = "\(omitted)" }
    logger.warning("refused", metadata: fields)
  }

  package var refusalCount: Int { refusals.withLock { $0.values.reduce(0) { $0 + $1.total } } }
}
