import Expressions
import Synchronization
import Values

/// See `BuiltinFunction.later`.
extension FunctionLibrary {
  mutating func defineLaterFunctions() {
    general(6210) { (arguments, context) throws(SQLError) in
      let style = Datum.text(context.settings.dateStyleName)
      guard let value = try context.settings.names?.value(of: "pg_input_is_valid", arguments + [style]) else {
        throw .notImplemented("the function pg_input_is_valid")
      }
      return value
    }
    general(6339, 6340, 6341) { (arguments, context) throws(SQLError) in
      try randomValue(from: try arguments.argument(0), to: try arguments.argument(1), context.random)
    }
    general(.id(FunctionID.seededRandom.rawValue)) { (arguments, _) throws(SQLError) in
      let seed = Int64(truncatingIfNeeded: try arguments.argument(2).double().bitPattern)
      // Without a generator, a context derives its numbers from the time.
      let sequence = EvaluationContext(statementTime: seed, transactionTime: seed)
      return try randomValue(from: try arguments.argument(0), to: try arguments.argument(1), sequence.random)
    }
    unary(6342) { id in
      guard case .uuid(let value) = id else { return .null }
      return value.time.map { .timestampTZ($0) } ?? .null
    }
    unary(6343) { id in
      guard case .uuid(let value) = id else { return .null }
      return value.version.map { .int2($0) } ?? .null
    }
    general(6429, 6430) { (arguments, context) throws(SQLError) in
      let now = context.clock()
      let quarters = context.repeatable { OrderedClock.next(after: now) }
      let fraction = UInt64(quarters & 3)
      var time = quarters >> 2
      if let shift = arguments.first {
        time = try DateTime.add(try shift.interval(), toInstant: time, zone: context.settings.timeZone)
      }
      guard (-UUIDValue.unixEpoch..<(1 << 48) * 1_000 - UUIDValue.unixEpoch).contains(time) else {
        throw SQLError(SQLState(code: "22008"), "timestamp out of range for UUID version 7")
      }
      // RFC 9562, 5.7 and 6.2, method 3: milliseconds, the version, 12 bits of a millisecond, the variant.
      let microseconds = UInt64(time + UUIDValue.unixEpoch)
      let part: UInt64 = (microseconds % 1_000) * 4 + fraction
      let high: UInt64 = (microseconds / 1_000) << 16 | 0x7000 | part * 4_096 / 4_000
      return .uuid(UUIDValue(high: high, low: context.random() >> 2 | 1 << 63))
    }
  }
}

/// Gives each call on this node a later time than the call before, in quarters of a microsecond.
private enum OrderedClock {
  private static let last = Mutex<Int64>(0)
  /// A clock that was set back by more than a second is followed.
  private static let leadMax: Int64 = 4_000_000

  static func next(after microseconds: Int64) -> Int64 {
    let now = microseconds &* 4
    return last.withLock { last in
      last = (0..<leadMax).contains(last &- now) ? last &+ 1 : now
      return last
    }
  }
}

extension UUIDValue {
  /// Microseconds from 1970 to 2000.
  fileprivate static let unixEpoch: Int64 = 946_684_800_000_000

  /// Nil for another variant than that of RFC 9562.
  fileprivate var version: Int16? { low >> 62 == 2 ? Int16((high >> 12) & 15) : nil }

  /// In microseconds since 2000; nil for a version without a time.
  fileprivate var time: Int64? {
    if version == 7 { return Int64(high >> 16) * 1_000 - Self.unixEpoch }
    guard version == 1 else { return nil }
    // Tenths of microseconds since 1582-10-15, with the lowest part first.
    let (lowest, middle, highest): (UInt64, UInt64, UInt64) = (high >> 32, (high >> 16) & 0xffff, high & 0xfff)
    let tenths: UInt64 = highest << 48 | middle << 32 | lowest
    return Int64(tenths / 10) - 12_219_292_800_000_000 - Self.unixEpoch
  }
}

/// Each value from one bound to the other is equally likely.
private func randomValue(from lower: Datum, to upper: Datum, _ random: () -> UInt64) throws(SQLError) -> Datum {
  switch (lower, upper) {
  case (.int4(let low), .int4(let high)):
    return .int4(Int32(truncatingIfNeeded: try randomInteger(from: Int64(low), to: Int64(high), random)))
  case (.int8(let low), .int8(let high)): return .int8(try randomInteger(from: low, to: high, random))
  case (.numeric(let low), .numeric(let high)): return .numeric(try randomNumeric(from: low, to: high, random))
  default: throw SQLError(.datatypeMismatch, "the bounds of a random value must be numbers")
  }
}

private let reversedBounds = SQLError(.invalidParameterValue, "lower bound must be less than or equal to upper bound")

private func randomInteger(from low: Int64, to high: Int64, _ random: () -> UInt64) throws(SQLError) -> Int64 {
  guard low <= high else { throw reversedBounds }
  let span = UInt64(bitPattern: high &- low)
  while true {
    let offset = random() >> UInt64(span.leadingZeroBitCount)
    if offset <= span { return low &+ Int64(bitPattern: offset) }
  }
}

/// The result has as many decimals as the bound that has more.
private func randomNumeric(from low: Numeric, to high: Numeric, _ random: () -> UInt64) throws(SQLError) -> Numeric {
  for (name, bound) in [("lower", low), ("upper", high)] where !bound.isFinite {
    throw SQLError(.invalidParameterValue, "\(name) bound cannot be \(bound.isNaN ? "NaN" : "infinity")")
  }
  if high < low { throw reversedBounds }
  let span = try high.subtracting(low)
  let zero = UInt8(ascii: "0")
  let shown = Array(span.description.utf8)
  guard let first = shown.firstIndex(where: { $0 > zero }) else { return try low.adding(span) }
  // Draws the digits of an offset until it is within the span. That takes fewer than two rounds on average.
  while true {
    var digits = shown
    for place in first..<shown.count where shown[place] >= zero {
      let greatest: Int64 = place == first ? Int64(shown[first] - zero) : 9
      digits[place] = zero + UInt8(try randomInteger(from: 0, to: greatest, random))
    }
    if !shown.lexicographicallyPrecedes(digits), let offset = Numeric(String(decoding: digits, as: UTF8.self)) {
      return try low.adding(offset)
    }
  }
}
