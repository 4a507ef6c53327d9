import Keys
import Values

/// Names one backup, and the files that belong to it. Chains can be followed by names alone.
///
/// `20261225T104107Z-<time>-<time of the backup before, or "full">-n<node>`, with hybrid times in hexadecimal.
package struct BackupName: Hashable, Comparable, Sendable, CustomStringConvertible {
  package var time: HybridTime
  /// Nil for a full backup.
  package var since: HybridTime?
  /// The node that has made it.
  package var node: NodeID

  package init(time: HybridTime, since: HybridTime?, node: NodeID) {
    (self.time, self.since, self.node) = (time, since, node)
  }

  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: "-")
    guard parts.count == 4, let time = UInt64(parts[1], radix: 16), let node = UInt32(parts[3].dropFirst()) else {
      return nil
    }
    self.init(
      time: HybridTime(rawValue: time), since: UInt64(parts[2], radix: 16).map(HybridTime.init(rawValue:)),
      node: NodeID(node))
    guard description == text, since ?? .zero < self.time else { return nil }
  }

  package var description: String {
    let digits = time.utc.prefix(19).filter(\.isNumber)
    let before = since.map { String($0.rawValue, radix: 16) } ?? "full"
    return "\(digits.prefix(8))T\(digits.dropFirst(8))Z-\(String(time.rawValue, radix: 16))-\(before)-n\(node.rawValue)"
  }

  package static func < (a: Self, b: Self) -> Bool {
    (a.time, a.since ?? .max, a.node) < (b.time, b.since ?? .max, b.node)
  }
}

extension HybridTime {
  private static let postgresEpoch: Int64 = 946_684_800_000_000

  /// As `2026-12-25 10:41:07.123456+00`.
  package var utc: String {
    TextFormat.text(.timestampTZ(Int64(microseconds) - Self.postgresEpoch), as: .timestampTZ)
  }

  /// The end of the microsecond that a `timestamptz` names; in UTC unless the text has a zone.
  package init(parsing text: String, now: HybridTime) throws(SQLError) {
    guard
      case .timestampTZ(let value) = try TextFormat.parse(
        text, as: .timestampTZ, now: Int64(now.microseconds) - Self.postgresEpoch),
      (0..<(1 << 52) - Self.postgresEpoch).contains(value)
    else { throw SQLError(.invalidParameterValue, "the time \"\(text)\" is out of range") }
    self.init(microseconds: UInt64(value + Self.postgresEpoch), logical: 0xfff)
  }
}
