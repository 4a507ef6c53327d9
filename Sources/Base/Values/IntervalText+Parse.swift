/// The fields that the standard's `INTERVAL '1 2' DAY TO HOUR` names.
package struct IntervalFields: Hashable, Sendable {
  /// The unit of a last number without one. Smaller units are cut off.
  fileprivate let last: DateTimeUnit
  /// Whether `1:2` means minutes and seconds.
  fileprivate let beginsWithMinutes: Bool

  package static let all = IntervalFields(from: .year, to: .second)

  package init(from first: DateTimeUnit, to last: DateTimeUnit) {
    self.last = last
    beginsWithMinutes = first == .minute && last == .second
  }

  /// Reads PostgreSQL's verbose syntax, the SQL standard's and ISO 8601's.
  /// - Throws: 22007 for bad syntax, 22015 and 22008 for what does not fit.
  package func parse(_ text: String, style: FormatSettings.IntervalStyle) throws(SQLError) -> Interval {
    var sum = IntervalSum()
    do throws(DateTimeFault) {
      if text.utf8.first == UInt8(ascii: "P") {
        try sum.readISO8601(text)
      } else {
        try sum.read(try DateTimeToken.split(text), fields: self, isSQLStandard: style == .sqlStandard)
      }
    } catch .fieldOutOfRange {
      throw SQLError(.intervalFieldOverflow, "interval field value out of range: \"\(text)\"")
    } catch {
      throw error.error(in: text, typeName: "interval")
    }
    guard let months = Int32(exactly: Int(sum.years) * 12 + Int(sum.months)) else { throw .intervalOutOfRange }
    let interval = Interval(months: months, days: sum.days, microseconds: sum.microseconds)
    return last == .second ? interval : try DateTime.truncate(interval, to: last.rawValue)
  }
}

/// A number in the text of an interval. Both parts have its sign.
private struct Quantity {
  var whole: Int64
  var fraction = 0.0
}

/// The fields of an interval as they add up.
private struct IntervalSum {
  var years: Int32 = 0
  var months: Int32 = 0
  var days: Int32 = 0
  var microseconds: Int64 = 0

  /// A fraction of years goes to months, rounded; one of months to days, a month as 30, and on to the time.
  mutating func add(_ quantity: Quantity, _ unit: DateTimeUnit) throws(DateTimeFault) {
    switch unit {
    case .microseconds: try addTime(quantity, times: 1)
    case .milliseconds: try addTime(quantity, times: 1000)
    case .second: try addTime(quantity, times: DateTime.microsecondsPerSecond)
    case .minute: try addTime(quantity, times: DateTime.microsecondsPerMinute)
    case .hour: try addTime(quantity, times: DateTime.microsecondsPerHour)
    case .day: try addDays(quantity, times: 1)
    case .week: try addDays(quantity, times: 7)
    case .month:
      try months.add(quantity.whole)
      try addDays(Quantity(whole: 0, fraction: quantity.fraction), times: 30)
    case .year: try addYears(quantity, times: 1)
    case .decade: try addYears(quantity, times: 10)
    case .century: try addYears(quantity, times: 100)
    case .millennium: try addYears(quantity, times: 1000)
    default: throw .syntax
    }
  }

  private mutating func addTime(_ quantity: Quantity, times unit: Int64) throws(DateTimeFault) {
    try microseconds.add(quantity.whole, times: unit)
    let scaled = quantity.fraction * Double(unit)
    // Half a microsecond goes towards zero.
    let rest = scaled - scaled.rounded(.towardZero)
    try microseconds.add(Int64(scaled) + (rest > 0.5 ? 1 : rest < -0.5 ? -1 : 0))
  }

  private mutating func addDays(_ quantity: Quantity, times unit: Int64) throws(DateTimeFault) {
    try days.add(quantity.whole, times: unit)
    let scaled = quantity.fraction * Double(unit)
    try days.add(Int64(scaled))
    try addTime(Quantity(whole: 0, fraction: scaled - scaled.rounded(.towardZero)), times: DateTime.microsecondsPerDay)
  }

  private mutating func addYears(_ quantity: Quantity, times unit: Int64) throws(DateTimeFault) {
    try years.add(quantity.whole, times: unit)
    try months.add(Int64((quantity.fraction * Double(unit) * 12).rounded(.toNearestOrEven)))
  }
}

extension FixedWidthInteger {
  fileprivate mutating func add(_ count: Int64, times unit: Int64 = 1) throws(DateTimeFault) {
    guard let product = Self(exactly: Int128(count) * Int128(unit)),
      case (let sum, false) = addingReportingOverflow(product)
    else { throw .fieldOutOfRange }
    self = sum
  }

  fileprivate mutating func changeSign() throws(DateTimeFault) {
    guard self != .min else { throw .fieldOutOfRange }
    self = 0 - self
  }
}

// MARK: - `1 year 2 mons -3 days 04:05:06`, `@ 1 day ago`, `1-2 3 4:05:06`

extension IntervalSum {
  /// Reads from the right, since a unit stands behind its number.
  mutating func read(_ tokens: [DateTimeToken], fields: IntervalFields, isSQLStandard: Bool) throws(DateTimeFault) {
    // The standard's notation has one sign in front for all fields.
    let isAllNegative =
      isSQLStandard && tokens.first?.isNegative == true && tokens.dropFirst().allSatisfy { $0.sign == nil }
    var unit: DateTimeUnit? = fields.last
    var given: Set<DateTimeUnit> = []
    var isAgo = false
    for token in tokens.reversed() {
      let isNegative = token.isNegative || isAllNegative
      var units: [DateTimeUnit] = []
      if token.kind == .word {
        unit = DateTimeUnit(named: token.text)
        if token.text == "ago" { isAgo = true } else if unit == nil { throw .syntax }
      } else if token.kind != .compound, token.bytes.contains(UInt8(ascii: ":")) {
        do {
          try setClock(try token.clock(beginsWithMinutes: fields.beginsWithMinutes), isNegative: isNegative)
        } catch {
          throw token.sign == nil ? error : .syntax
        }
        (units, unit) = ([.hour, .minute, .second, .milliseconds, .microseconds], .day)
      } else {
        let (quantity, isMonths) = try Self.quantity(token.bytes, isNegative: isNegative)
        guard let own = isMonths ? .month : unit else { throw .syntax }
        try add(quantity, own)
        units = own == .second && quantity.fraction != 0 ? [.second, .milliseconds, .microseconds] : [own]
        unit = own == .hour ? .day : own
      }
      for unit in units where !given.insert(unit).inserted { throw .syntax }
    }
    guard !given.isEmpty else { throw .syntax }
    guard isAgo else { return }
    try years.changeSign()
    try months.changeSign()
    try days.changeSign()
    try microseconds.changeSign()
  }

  private mutating func setClock(_ clock: DateTimeFields, isNegative: Bool) throws(DateTimeFault) {
    microseconds = Int64((clock.minute * 60 + clock.second) * 1_000_000 + clock.microsecond)
    try microseconds.add(Int64(clock.hour), times: DateTime.microsecondsPerHour)
    if isNegative { microseconds = -microseconds }
  }

  /// A decimal number, or `years-months` as months.
  private static func quantity(
    _ bytes: ArraySlice<UInt8>, isNegative: Bool
  ) throws(DateTimeFault) -> (Quantity, isMonths: Bool) {
    var cursor = TextCursor(bytes)
    let digits = String(decoding: cursor.take(while: \.isASCIIDigit), as: UTF8.self)
    guard let whole = Int64((isNegative ? "-0" : "0") + digits) else { throw .fieldOutOfRange }
    var quantity = Quantity(whole: whole)
    let isMonths = cursor.take("-")
    if isMonths {
      let months = cursor.takeInteger() ?? 0
      guard (0..<12).contains(months) else { throw .fieldOutOfRange }
      quantity.whole = Int64(isNegative ? -months : months)
      try quantity.whole.add(whole, times: 12)
    } else if let fraction = cursor.takeFraction() {
      quantity.fraction = isNegative ? -fraction : fraction
    }
    guard cursor.isAtEnd else { throw .syntax }
    return (quantity, isMonths)
  }
}

// MARK: - `P1Y2M3DT4H5M6.7S`, `P0001-02-03T04:05:06`, `P00010203T040506`

extension IntervalSum {
  mutating func readISO8601(_ text: String) throws(DateTimeFault) {
    var cursor = TextCursor(text)
    guard cursor.take("P"), !cursor.isAtEnd else { throw .syntax }
    var (isTime, hasDesignator) = (false, false)
    while !cursor.isAtEnd {
      if cursor.take("T") {
        (isTime, hasDesignator) = (true, false)
        continue
      }
      let width = cursor.rest.drop { $0 == UInt8(ascii: "-") }.prefix(while: \.isASCIIDigit).count
      let quantity = try cursor.takeQuantity()
      if let unit = Self.unit(cursor.next, isTime: isTime) {
        cursor.skip()
        try add(quantity, unit)
        hasDesignator = true
        continue
      }
      guard !hasDesignator else { throw .syntax }
      try readAlternative(quantity, width: width, &cursor, isTime: isTime)
      guard cursor.isAtEnd || !isTime && cursor.next == "T" else { throw .syntax }
    }
  }

  private static func unit(_ letter: Unicode.Scalar?, isTime: Bool) -> DateTimeUnit? {
    switch (letter, isTime) {
    case ("Y", false): .year
    case ("M", false): .month
    case ("W", false): .week
    case ("D", false): .day
    case ("H", true): .hour
    case ("M", true): .minute
    case ("S", true): .second
    default: nil
    }
  }

  /// Up to three numbers with marks between them, or run together.
  private mutating func readAlternative(
    _ first: Quantity, width: Int, _ cursor: inout TextCursor, isTime: Bool
  ) throws(DateTimeFault) {
    let units: [DateTimeUnit] = isTime ? [.hour, .minute, .second] : [.year, .month, .day]
    let mark: Unicode.Scalar = isTime ? ":" : "-"
    if width == (isTime ? 6 : 8), cursor.next != mark {
      let counts = [first.whole / 10_000, first.whole / 100 % 100, first.whole % 100]
      for (count, unit) in zip(counts, units) { try add(Quantity(whole: count), unit) }
      return try add(Quantity(whole: 0, fraction: first.fraction), isTime ? .microseconds : .day)
    }
    try add(first, units[0])
    for unit in units.dropFirst() where cursor.take(mark) { try add(try cursor.takeQuantity(), unit) }
  }
}

extension TextCursor {
  /// A floating-point number, with an exponent at will.
  fileprivate mutating func takeQuantity() throws(DateTimeFault) -> Quantity {
    let start = rest
    _ = take("-")
    take(while: \.isASCIIDigit)
    _ = takeFraction()
    var exponent = self
    if exponent.take("e") || exponent.take("E"), !exponent.isAtSpace, exponent.takeInteger() != nil { self = exponent }
    guard let value = Double(String(decoding: start[..<rest.startIndex], as: UTF8.self)), value.isFinite else {
      throw .syntax
    }
    guard value.magnitude <= 1e15 else { throw .fieldOutOfRange }
    return Quantity(whole: Int64(value), fraction: value - value.rounded(.towardZero))
  }
}
