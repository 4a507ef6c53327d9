import Keys
import Plan
import Schema
import Values

/// The readers of all live nodes that keep old row versions from being collected, oldest first.
enum HistoryHoldView {
  static let holds = VirtualTable(
    schema: "sys", name: "history_holds", oid: 15_020,
    columns: [
      ("kind", .text), ("node", .int8), ("pid", .int4), ("transaction_id", .text), ("read_time", .timestampTZ),
      ("age_seconds", .float8), ("limit_seconds", .float8), ("is_expired", .boolean),
    ]
  ) { input in
    await input.dataPlane.historyHolds().map { hold -> Row in
      [
        .text("\(hold.kind)"), .int8(Int64(hold.node.rawValue)), hold.processID.map { .int4($0) } ?? .null,
        hold.transaction.map { .text($0.description) } ?? .null, ActivityView.time(hold.time.microseconds),
        .float8(Double(hold.ageMicroseconds) / 1e6), .float8(Double(hold.limitMicroseconds) / 1e6),
        .bool(hold.isExpired),
      ]
    }
  }
}
