/// How local time follows from UTC: a fixed offset, a zone of the system's time zone database, a POSIX rule, or an
/// abbreviation (PostgreSQL manual, 8.5.3).
package struct TimeZoneRule: Hashable, Sendable {
  /// As `SHOW timezone` gives it.
  package let name: String
  private let history: ZoneHistory
  /// Whether `name` is an abbreviation, which keeps its meaning while its zone uses another one.
  private var isAbbreviation = false

  package static let utc = TimeZoneRule(name: "UTC", secondsEast: 0, abbreviation: "UTC")

  package static func == (a: Self, b: Self) -> Bool { a.name == b.name && a.isAbbreviation == b.isAbbreviation }
  package func hash(into hasher: inout Hasher) { hasher.combine(name) }

  private init(name: String, history: ZoneHistory) {
    self.name = name
    self.history = history
  }

  private init(name: String, secondsEast: Int, isDaylight: Bool = false, abbreviation: String) {
    let period = ZonePeriod(secondsEast: secondsEast, isDaylight: isDaylight, abbreviation: abbreviation)
    self.init(name: name, history: ZoneHistory(POSIXZone(period)))
  }

  /// A fixed offset, named as PostgreSQL names `SET TIME ZONE interval`: `<+03>-03`.
  package init(secondsEast: Int) {
    var bytes: [UInt8] = []
    bytes.appendShort { TextFormat.writeZoneOffset(secondsEast, into: &$0) }
    let (shown, digits) = (String(decoding: bytes, as: UTF8.self), String(decoding: bytes.dropFirst(), as: UTF8.self))
    self.init(name: "<\(shown)>\(secondsEast < 0 ? "+" : "-")\(digits)", secondsEast: secondsEast, abbreviation: shown)
  }

  /// A zone of the database in any case (`Europe/Berlin`, `CET`), or a POSIX rule (`UTC+3`, `-05:30`).
  init?(zone text: String) {
    guard text.utf8.count <= 255 else { return nil }
    let upper = text.asciiUppercased
    if upper == "UTC" {
      self = .utc
    } else if let (name, history) = ZoneDatabase.zone(named: text) {
      self.init(name: name, history: history)
    } else if text.utf8.first != UInt8(ascii: ":"), let rule = POSIXZone(upper) {
      self.init(name: upper, history: ZoneHistory(rule))
    } else {
      return nil
    }
  }

  package init?(abbreviation text: String) {
    let name = text.asciiUppercased
    switch ZoneAbbreviation.all[text.asciiLowercased] {
    case nil: return nil
    case .fixed(let seconds, let isDaylight):
      self.init(name: name, secondsEast: seconds, isDaylight: isDaylight, abbreviation: name)
    case .historic(let zone):
      guard let history = ZoneDatabase.zone(named: zone)?.history else { return nil }
      self.init(name: name, history: history)
    }
    isAbbreviation = true
  }

  /// A session's zone. A zone comes before an abbreviation of the same name, so `CET` has summer time.
  package init?(named text: String) {
    guard let rule = TimeZoneRule(zone: text) ?? TimeZoneRule(abbreviation: text) else { return nil }
    self = rule
  }

  /// A zone that a function's argument names. An abbreviation comes first, so `AT TIME ZONE 'CET'` has no summer time.
  /// - Throws: 22023.
  package init(argument text: String) throws(SQLError) {
    guard let rule = TimeZoneRule(abbreviation: text) ?? TimeZoneRule(zone: text) else { throw .unknownZone(text) }
    self = rule
  }

  /// As `init(argument:)`, but a number with a sign counts east, as it does in a timestamp's text.
  package init(offsetOrArgument text: String) throws(SQLError) {
    var cursor = TextCursor(text)
    guard !cursor.isAtDigit else {
      throw SQLError(
        .invalidParameterValue, "invalid input syntax for type numeric time zone: \"\(text)\"",
        hint: "Numeric time zones must have \"-\" or \"+\" as first character.")
    }
    let isNegative = cursor.next == "-"
    if cursor.take("+") || cursor.take("-") {
      do {
        self.init(secondsEast: try DateTimeToken.zoneOffset(cursor.rest, isNegative: isNegative))
        return
      } catch .displacement {
        throw SQLError(.invalidParameterValue, "numeric time zone \"\(text)\" out of range")
      } catch {
        // It may still be a POSIX rule.
      }
    }
    try self.init(argument: text)
  }

  /// All zones of the database, by name.
  package static var zones: [TimeZoneRule] { ZoneDatabase.names.compactMap { TimeZoneRule(zone: $0) } }
  /// All abbreviations, by name.
  package static var abbreviations: [TimeZoneRule] {
    ZoneAbbreviation.all.keys.sorted().compactMap { TimeZoneRule(abbreviation: $0) }
  }

  /// Whether the offset is the same all the time.
  var isFixed: Bool { history.fixedOffset != nil }

  /// What holds at an instant, given in microseconds since 2000-01-01 UTC.
  package func period(atUTC instant: Int64) -> ZonePeriod {
    let time = Int(DateTime.floorDivide(instant, DateTime.microsecondsPerSecond))
    if isAbbreviation, let period = history.period(abbreviated: name, near: time) { return period }
    return history.period(at: time)
  }

  /// Seconds east of UTC at an instant.
  /// Nil where it changes.
  package var fixedOffset: Int? { history.fixedOffset }

  package func offset(atUTC instant: Int64) -> Int { history.fixedOffset ?? period(atUTC: instant).secondsEast }

  /// Seconds east of UTC for a reading of the local clock.
  package func offset(atLocal local: Int64) -> Int {
    history.fixedOffset ?? offset(atLocalSecond: Int(DateTime.floorDivide(local, DateTime.microsecondsPerSecond)))
  }

  /// The same for seconds since 2000-01-01, which reach as far as dates do.
  func offset(atLocalSecond local: Int) -> Int {
    if let offset = history.fixedOffset { return offset }
    let offset = history.offset(atLocal: local)
    return isAbbreviation ? history.period(abbreviated: name, near: local - offset)?.secondsEast ?? offset : offset
  }

  /// UTC for a local reading; nil beyond a timestamp's range. Infinities stay.
  package func utc(fromLocal local: Int64) -> Int64? {
    guard DateTime.isFinite(timestamp: local) else { return local }
    return shifted(local, by: -offset(atLocal: local))
  }

  /// The local reading of an instant; nil beyond a timestamp's range. Infinities stay.
  package func local(fromUTC instant: Int64) -> Int64? {
    guard DateTime.isFinite(timestamp: instant) else { return instant }
    return shifted(instant, by: offset(atUTC: instant))
  }

  private func shifted(_ value: Int64, by seconds: Int) -> Int64? {
    let (sum, overflow) = value.addingReportingOverflow(Int64(seconds) * DateTime.microsecondsPerSecond)
    return overflow || !DateTime.timestampRange.contains(sum) ? nil : sum
  }
}

extension SQLError {
  static func unknownZone(_ name: String) -> SQLError {
    SQLError(.invalidParameterValue, "time zone \"\(name)\" not recognized")
  }
}
