import Checkers
import RedisClient

/// How one client reaches registers.
protocol RegisterAccess {
  func perform(_ kind: RegisterOperation.Kind, on key: Int) -> RegisterOutcome
}

enum RegisterOutcome {
  /// With what the client was told.
  case done(RegisterOperation.Kind)
  case unknown
  case nothing
}

/// A register is a row.
struct SQLRegisters: RegisterAccess {
  static let schema = [
    "DROP TABLE IF EXISTS workload_register", "CREATE TABLE workload_register (k bigint PRIMARY KEY, v bigint)",
  ]

  let client: WorkloadClient

  private static func statement(for kind: RegisterOperation.Kind) -> (sql: String, values: [Int64]) {
    let insert = "INSERT INTO workload_register (k, v) VALUES ($1, $2) ON CONFLICT"
    return switch kind {
    case .read: ("SELECT v FROM workload_register WHERE k = $1", [])
    case .upsert(let new): ("\(insert) (k) DO UPDATE SET v = excluded.v", [new])
    case .insert(let new, _): ("\(insert) DO NOTHING", [new])
    case .update(let new, _): ("UPDATE workload_register SET v = $2 WHERE k = $1", [new])
    case .compareAndSet(let old, let new, _):
      ("UPDATE workload_register SET v = $3 WHERE k = $1 AND v = $2", [old, new])
    case .delete: ("DELETE FROM workload_register WHERE k = $1", [])
    }
  }

  func perform(_ kind: RegisterOperation.Kind, on key: Int) -> RegisterOutcome {
    let (sql, values) = Self.statement(for: kind)
    switch client.execute(sql, ["\(key)"] + values.map { "\($0)" }) {
    case .done(let result):
      let value = result.rows.first?.first.flatMap { $0 }.flatMap { Int64($0) }
      return .done(kind.told(value: value, succeeded: result.affectedRows == 1))
    case .unknown: return .unknown
    case .failed, .notSent: return .nothing
    }
  }
}

/// A register is a string. A script compares and sets it.
struct RedisRegisters: RegisterAccess {
  let client: RedisWorkloadClient
  /// Of the keys.
  let prefix: String

  func perform(_ kind: RegisterOperation.Kind, on key: Int) -> RegisterOutcome {
    switch client.send([kind.command(onString: "\(prefix)register:\(key)")]) {
    case .done(let reply):
      .done(kind.told(value: reply.text.flatMap { Int64($0) }, succeeded: reply == .ok || reply == 1))
    case .unknown: .unknown
    case .refused: .nothing
    }
  }
}
