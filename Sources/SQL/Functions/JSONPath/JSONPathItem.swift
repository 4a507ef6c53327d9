import Expressions
import Values

/// A value that a `jsonpath` works on: one of JSON, or a result of `.datetime()`.
enum JSONPathItem {
  case json(JSONB.Part)
  /// With the offset that its text had.
  case time(Datum, TypeKind, secondsEast: Int32)

  private static let abbreviations = Set(TimeZoneRule.abbreviations.map(\.name))

  init(_ number: Numeric) { self = .json(JSONB(number).root) }

  /// Nil for a type that is no date or time.
  init?(time: Datum, of kind: TypeKind) {
    guard [.date, .time, .timeTZ, .timestamp, .timestampTZ].contains(kind) else { return nil }
    self = .time(time, kind, secondsEast: 0)
  }

  var number: Numeric? { if case .json(let part) = self { part.number } else { nil } }
  var string: String? { if case .json(let part) = self { part.string } else { nil } }
  var array: JSONB.Part? { if case .json(let part) = self, part.kind == .array { part } else { nil } }
  var object: JSONB.Part? { if case .json(let part) = self, part.kind == .object { part } else { nil } }
  var isNull: Bool { if case .json(let part) = self { part.kind == .null } else { false } }

  var typeName: String {
    switch self {
    case .time(_, let kind, _): TypeCatalog.name(kind)
    case .json(let part): part.kind.name
    }
  }

  var value: JSONB.Part {
    switch self {
    case .json(let value): return value
    case .time(let time, let kind, let secondsEast):
      let settings = FormatSettings(timeZone: TimeZoneRule(secondsEast: Int(secondsEast)))
      let text = jsonPlainText(
        time, SQLType(kind), EvaluationContext(statementTime: 0, transactionTime: 0, settings: settings))
      return JSONB(string: kind == .timeTZ && text.dropLast(2).last != ":" ? text + ":00" : text).root
    }
  }

  /// Reads a date, a time or both in the form of ISO 8601, with or without an offset.
  /// - Parameter takesAbbreviations: whether the offset may be one such as `Z` or `EST`.
  init?(datetime text: String, takesAbbreviations: Bool = false) {
    var cursor = TextCursor(text)
    func takeFields(_ separator: Unicode.Scalar) -> Bool {
      var behind = cursor
      for field in 0..<3 {
        guard field == 0 || behind.take(separator), behind.takeDigits() != nil else { return false }
      }
      cursor = behind
      return true
    }
    let hasDate = takeFields("-")
    let hasTime = (!hasDate || cursor.take("T") || cursor.take(" ")) && takeFields(":")
    if hasTime, cursor.take(".") { _ = cursor.takeDigits() }
    cursor.skipSpaces()
    let rest = String(decoding: cursor.rest, as: UTF8.self)
    let isAbbreviation = takesAbbreviations && Self.abbreviations.contains(rest.asciiUppercased)
    let zone =
      hasTime && (cursor.next == "+" || cursor.next == "-" || isAbbreviation) ? rest : nil
    guard hasDate || hasTime, zone != nil || cursor.isAtEnd else { return nil }
    let kind: TypeKind =
      !hasTime ? .date : hasDate ? (zone == nil ? .timestamp : .timestampTZ) : zone == nil ? .time : .timeTZ
    guard let time = try? TextFormat.parse(text, as: SQLType(kind), now: 0),
      case .bytes(let held)? = try? TextFormat.parse("00:00:00" + (zone ?? "+00"), as: SQLType(.timeTZ), now: 0),
      let offset = ZonedTime(held: held)?.secondsEast
    else { return nil }
    self = .time(time, kind, secondsEast: offset)
  }

  /// Nil where the two have no order.
  /// - Throws: 0A000 where the comparison needs the session's zone, and may not use it.
  func order(_ other: JSONPathItem, usesZone: Bool, _ context: EvaluationContext) throws(SQLError) -> Int? {
    switch (self, other) {
    case (.json(let a), .json(let b)): return a.kind == b.kind && !a.isContainer ? a.order(b) : nil
    case (.time(let a, let first, _), .time(let b, let second, _)):
      let families: [[TypeKind]] = [[.timestampTZ, .timestamp, .date], [.timeTZ, .time]]
      guard let family = families.first(where: { $0.contains(first) && $0.contains(second) }),
        let common = family.first(where: { $0 == first || $0 == second })
      else { return nil }
      if first != second, common == family[0], !usesZone {
        let names = [first == common ? second : first, common].map { TypeCatalog.entry($0).internalName }
        throw SQLError(
          .featureNotSupported, "cannot convert value from \(names[0]) to \(names[1]) without time zone usage",
          hint: "Use *_tz() function for time zone support.")
      }
      func converted(_ time: Datum, from kind: TypeKind) throws(SQLError) -> Datum {
        try Cast(from: SQLType(kind), to: SQLType(common), isExplicit: true).apply(time, context)
      }
      // Dates reach further into the future than timestamps.
      if first == .date, (try? converted(a, from: first)) == nil { return 1 }
      if second == .date, (try? converted(b, from: second)) == nil { return -1 }
      return Datum.compare(try converted(a, from: first), try converted(b, from: second))
    default: return nil
    }
  }
}
