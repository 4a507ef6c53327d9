import Glibc
import Logging
import Runtime
import Synchronization

import class Foundation.NSCondition
import class Foundation.Thread

/// A node's log. A thread of its own writes the lines, so that a reader that stops reading blocks no event loop: lines
/// beyond a bounded queue are dropped and counted.
package final class NodeLog: @unchecked Sendable {
  // `@unchecked`: `condition` guards all that changes.
  package static let queueBytesMax = 4 << 20

  let recent = RecentEvents()
  private let format: LogFormat
  private let descriptor: Int32
  private let clock: any Clock
  /// Guards the four variables below.
  private let condition = NSCondition()
  private var queue: [UInt8] = []
  private var isWriting = false
  private var dropped = 0
  /// The dropped lines of which the log has not told yet.
  private var untold = 0

  package init(format: LogFormat, descriptor: Int32 = STDERR_FILENO, clock: any Clock = RealClock()) {
    self.format = format
    self.descriptor = descriptor
    self.clock = clock
    let thread = Thread { self.writeLines() }
    thread.name = "log"
    thread.start()
  }

  package var droppedCount: Int { condition.withLock { dropped } }

  package func handler(level: Logger.Level) -> any LogHandler { Handler(log: self, logLevel: level) }

  /// Waits until all lines are written, for a second at most: before the process ends.
  package func flush() {
    let deadline = clock.monotonicNanoseconds() + 1_000_000_000
    while condition.withLock({ isWriting || !queue.isEmpty }), clock.monotonicNanoseconds() < deadline {
      poll(nil, 0, 1)
    }
  }

  private func text(_ level: Logger.Level, _ source: String, _ message: String, _ fields: Logger.Metadata) -> String {
    LogLine(microseconds: clock.wallMicroseconds(), level: level, source: source, message: message, fields: fields)
      .text(as: format)
  }

  private func add(_ line: String) {
    condition.withLock {
      guard queue.count + line.utf8.count <= Self.queueBytesMax else {
        (dropped, untold) = (dropped + 1, untold + 1)
        return
      }
      queue += line.utf8
      condition.signal()
    }
  }

  private func writeLines() {
    // A reader that is gone must not end the node, and other threads handle the other signals.
    var signals = sigset_t()
    sigfillset(&signals)
    pthread_sigmask(SIG_BLOCK, &signals, nil)
    while true {
      var (bytes, missing) = condition.withLock {
        isWriting = false
        while queue.isEmpty { condition.wait() }
        isWriting = true
        return (exchange(&queue, with: []), exchange(&untold, with: 0))
      }
      if missing > 0 { bytes += text(.warning, "Server", "log lines were dropped", ["count": "\(missing)"]).utf8 }
      let lost = bytes[write(bytes)...].count { $0 == 10 }
      guard lost > 0 else { continue }
      // The notice is the last line, and no line of the log's users.
      let lines = lost - min(missing, 1)
      condition.withLock { (dropped, untold) = (dropped + lines, untold + missing + lines) }
    }
  }

  /// - Returns: how many bytes were written before an error, as that of a full disk.
  private func write(_ bytes: [UInt8]) -> Int {
    var written = 0
    while written < bytes.count {
      let count = bytes[written...].withUnsafeBytes { systemWrite(descriptor, $0.baseAddress, $0.count) }
      if count > 0 {
        written += count
      } else if count < 0, errno == EAGAIN || errno == EINTR {
        var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        poll(&request, 1, -1)
      } else {
        break
      }
    }
    return written
  }

  private struct Handler: LogHandler {
    let log: NodeLog
    var logLevel: Logger.Level
    var metadata: Logger.Metadata = [:]

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
      get { metadata[key] }
      set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
      let fields = metadata.merging(event.metadata ?? [:]) { $1 }
      log.add(log.text(event.level, event.source, event.message.description, fields))
      log.recent.add(event, at: log.clock.wallMicroseconds())
      // The node ends itself behind such a line.
      if event.level == .critical { log.flush() }
    }
  }
}

private func systemWrite(_ descriptor: Int32, _ bytes: UnsafeRawPointer?, _ count: Int) -> Int {
  write(descriptor, bytes, count)
}
