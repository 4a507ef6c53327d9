import Coding
import Keys
import Schema
import Values

/// One row of `pg_stat_statements`: the runs of one normalized statement by one role in one database.
package struct StatementTotals: Hashable, Sendable {
  package struct Key: NumberHashed, Sendable {
    package var id: Int64
    package var role: RoleID
    package var database: String

    package init(id: Int64, role: RoleID, database: String) {
      self.id = id
      self.role = role
      self.database = database
    }

    package var hashedNumber: UInt64 { UInt64(bitPattern: id) }

    package func hash(into hasher: inout Hasher) { hasher.combine(id) }

    package static func == (one: Self, other: Self) -> Bool {
      one.id == other.id && one.role == other.role && one.database == other.database
    }
  }

  package private(set) var key: Key
  package private(set) var text: String
  package private(set) var calls: UInt64 = 0
  package private(set) var rows: UInt64 = 0
  /// Times are milliseconds.
  package private(set) var total = 0.0
  package private(set) var minimum = Double.infinity
  package private(set) var maximum = 0.0
  private var sumOfSquares = 0.0
  /// Not a part of what `write` writes: the samples of a message follow all its totals.
  package var roundTrips = RoundTripSample()

  package init(key: Key, text: String) {
    self.key = key
    self.text = text
  }

  package var mean: Double { total / Double(max(calls, 1)) }
  package var deviation: Double { max(0, sumOfSquares / Double(max(calls, 1)) - mean * mean).squareRoot() }

  /// - Parameter isNewCall: false for a further Execute of a portal, which adds only time and rows.
  package mutating func add(nanoseconds: UInt64, rows: Int, isNewCall: Bool) {
    let time = Double(nanoseconds) / 1e6
    total += time
    self.rows &+= UInt64(clamping: rows)
    guard isNewCall else { return }
    calls &+= 1
    (minimum, maximum) = (min(minimum, time), max(maximum, time))
    sumOfSquares += time * time
  }

  /// Adds up the totals with equal keys. The costliest comes first.
  package static func merged(_ all: some Sequence<StatementTotals>) -> [StatementTotals] {
    let byKey = Dictionary(all.lazy.map { ($0.key, $0) }) { one, other in
      var sum = one
      (sum.calls, sum.rows, sum.total) = (one.calls &+ other.calls, one.rows &+ other.rows, one.total + other.total)
      (sum.minimum, sum.maximum) = (min(one.minimum, other.minimum), max(one.maximum, other.maximum))
      sum.sumOfSquares += other.sumOfSquares
      sum.roundTrips.add(other.roundTrips.count, calls: other.roundTrips.calls)
      return sum
    }
    return byKey.values.sorted { ($1.total, $0.key.id) < ($0.total, $1.key.id) }
  }
}

/// The round trips of some calls of a statement.
package struct RoundTripSample: Hashable, Sendable {
  package private(set) var calls: UInt64 = 0
  package private(set) var count: UInt64 = 0

  package init() {}

  /// Nil without calls.
  package var mean: Double? { calls == 0 ? nil : Double(count) / Double(calls) }

  package mutating func add(_ count: UInt64, calls: UInt64) {
    self.count &+= count
    self.calls &+= calls
  }
}

/// The rows that `pg_stat_statements_reset` discards. Nil matches all.
package struct StatementFilter: Hashable, Sendable {
  package var id: Int64?
  package var role: RoleID?
  package var database: String?

  package init() {}

  func matches(_ key: StatementTotals.Key) -> Bool {
    key == StatementTotals.Key(id: id ?? key.id, role: role ?? key.role, database: database ?? key.database)
  }
}

extension StatementTotals: Record {
  package static var blank: Self { Self(key: Key(id: 0, role: RoleID(0), database: ""), text: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&key.id)
    try coder.field(&key.role)
    try coder.field(&key.database)
    try coder.field(&text)
    try coder.field(&calls)
    try coder.field(&rows)
    try coder.field(&total)
    try coder.field(&minimum)
    try coder.field(&maximum)
    try coder.field(&sumOfSquares)
  }
}

extension RoundTripSample: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&calls)
    try coder.field(&count)
  }
}

extension StatementFilter: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.field(&role)
    try coder.field(&database)
  }
}
