import Keys
import Logging
import SessionRegistry
import Synchronization

/// The last lines of a node's log, for `sys.events`.
final class RecentEvents: Sendable {
  /// Of each level, so that routine lines do not push a warning out.
  private static let countMax = 100
  private static let valueBytesMax = 500

  private let lines = Mutex<[Logger.Level: [NodeEvent]]>([:])

  /// Leaves out the audit log and slow statements: they are about clients, and have the texts of statements.
  func add(_ line: LogEvent, at time: UInt64) {
    let fields = line.metadata ?? [:]
    guard line.level >= .info, fields["audit"] == nil, fields["statement"] == nil else { return }
    func cut(_ text: String) -> String { String(decoding: text.utf8.prefix(Self.valueBytesMax), as: UTF8.self) }
    let event = NodeEvent(
      node: NodeID(0), time: time, level: line.level.rawValue, message: cut(line.message.description),
      fields: fields.mapValues { cut($0.description) })
    lines.withLock { lines in
      if lines[line.level]?.count == Self.countMax { lines[line.level]?.removeFirst() }
      lines[line.level, default: []].append(event)
    }
  }

  /// - Parameter node: the log begins before the node knows its number.
  func all(of node: NodeID) -> [NodeEvent] {
    lines.withLock { $0 }.values.joined().map { line in
      var event = line
      event.node = node
      return event
    }
  }
}
