import Expressions
import Values

/// A value that a `jsonpath` works on: one of JSON, or a result of `.datetime()`.
enum JSONPathItem {
  case json(JSONValue)
  /// With the offset that its text had.
  case time(Datum, TypeKind, secondsEast: Int32)

  init(_ number: Numeric) { self = .json(.number(number.description)) }

  var number: Numeric? { if case .json(.number(let text)) = self { Numeric(text) } else { nil } }
  var string: String? { if case .json(.string(let text)) = self { text } else { nil } }
  var elements: [JSONValue]? { if case .json(.array(let elements)) = self { elements } else { nil } }
  var members: [JSONValue.Member]? { if case .json(.object(let members)) = self { members } else { nil } }

  var typeName: String {
    switch self {
    case .time(_, let kind, _): TypeCatalog.name(kind)
    case .json(.null): "null"
    case .json(.bool): "boolean"
    case .json(.number): "number"
    case .json(.string): "string"
    case .json(.array): "array"
    case .json(.object): "object"
    }
  }

  var value: JSONValue {
    switch self {
    case .json(let value): return value
    case .time(let time, let kind, let secondsEast):
      let settings = FormatSettings(timeZone: TimeZoneRule(secondsEast: Int(secondsEast)))
      let text = jsonPlainText(
        time, SQLType(kind), EvaluationContext(statementTime: 0, transactionTime: 0, settings: settings))
      return .string(kind == .timeTZ && text.dropLast(2).last != ":" ? text + ":00" : text)
    }
  }

  /// Reads a date, a time or both in the form of ISO 8601, with or without an offset.
  init?(datetime text: String) {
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
    let zone =
      hasTime && (cursor.next == "+" || cursor.next == "-") ? String(decoding: cursor.rest, as: UTF8.self) : nil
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
    case (.json(.null), .json(.null)): return 0
    case (.json(.bool(let a)), .json(.bool(let b))): return a == b ? 0 : a ? 1 : -1
    case (.json(.string(let a)), .json(.string(let b))): return compareBytes(a, b)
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
    default:
      guard let a = number, let b = other.number else { return nil }
      return Numeric.compare(a, b)
    }
  }
}
