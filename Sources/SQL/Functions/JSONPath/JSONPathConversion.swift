import Expressions
import Values

/// A call of `.integer()`, `.date()` or another method of a `jsonpath` that converts an item.
struct JSONPathConversion {
  let method: JSONPath.Conversion
  let arguments: [Numeric]
  /// Whether the result may depend on the session's time zone.
  let usesZone: Bool
  let context: EvaluationContext

  /// - Throws: 22036 or 22031 for an item that has no such value, 0A000 where it needs the zone and may not use it.
  func apply(to item: JSONPathItem) throws(SQLError) -> JSONPathItem {
    switch method {
    case .bigint: try number(of: item, as: .int8)
    case .integer: try number(of: item, as: .int4)
    case .decimal, .number: try number(of: item, as: try decimalType())
    case .boolean: .json(JSONB(try truth(of: item)).root)
    case .string: .json(JSONB(string: try text(of: item)).root)
    case .date: try time(of: item, as: .date, from: [.timestamp], withZone: [.timestampTZ])
    case .time: try time(of: item, as: .time, from: [.timestamp], withZone: [.timeTZ, .timestampTZ])
    case .timeTZ: try time(of: item, as: .timeTZ, from: [.timestampTZ], withZone: [.time])
    case .timestamp: try time(of: item, as: .timestamp, from: [.date], withZone: [.timestampTZ])
    case .timestampTZ: try time(of: item, as: .timestampTZ, from: [], withZone: [.date, .timestamp])
    }
  }

  private var name: String { "jsonpath item method .\(method.rawValue)()" }

  private func misapplied(_ kinds: String, _ state: SQLState = "22036") -> SQLError {
    SQLError(state, "\(name) can only be applied to \(kinds)")
  }

  private func invalid(_ text: String, for type: TypeKind) -> SQLError {
    SQLError("22036", "argument \"\(text)\" of \(name) is invalid for type \(TypeCatalog.name(type))")
  }

  private func modifiers(failing state: SQLState) throws(SQLError) -> [Int32] {
    try arguments.map { argument throws(SQLError) in
      guard let value = Int32(argument.description) else {
        throw SQLError(state, "precision of \(name) is out of range for type integer")
      }
      return value
    }
  }

  // MARK: Numbers, truths and strings

  private func decimalType() throws(SQLError) -> SQLType {
    let given = try modifiers(failing: "22036")
    guard let precision = given.first else { return .numeric }
    let scale = given.dropFirst().first ?? 0
    guard (1...1_000).contains(precision), (-1_000...1_000).contains(scale) else {
      throw SQLError(.invalidParameterValue, "NUMERIC precision \(precision) or scale \(scale) is out of range")
    }
    return SQLType(.numeric, .precisionScale(precision, scale))
  }

  private func number(of item: JSONPathItem, as type: SQLType) throws(SQLError) -> JSONPathItem {
    guard let text = item.string ?? item.number?.description else { throw misapplied("a string or numeric value") }
    var settings = FormatSettings.standard
    settings.dialect = .postgres18
    // A number is rounded, and a string has to be a value of the type.
    let converted: Datum? =
      if let number = item.number {
        try? Cast(from: .numeric, to: type, isExplicit: true).apply(.numeric(number), context)
      } else {
        try? TextFormat.parse(text, as: type, settings: settings, now: 0)
      }
    switch converted {
    case .int4(let value)?: return JSONPathItem(Numeric(Int64(value)))
    case .int8(let value)?: return JSONPathItem(Numeric(value))
    case .numeric(let value)? where value.isFinite: return JSONPathItem(value)
    default: throw invalid(text, for: type.kind)
    }
  }

  private func truth(of item: JSONPathItem) throws(SQLError) -> Bool {
    if let truth = item.value.boolean { return truth }
    if let text = item.number?.description {
      guard let value = Int32(text) else { throw invalid(text, for: .boolean) }
      return value != 0
    }
    guard let text = item.string else { throw misapplied("a boolean, string, or numeric value") }
    guard !text.contains(where: \.isWhitespace),
      case .bool(let truth)? = try? TextFormat.parse(text, as: .boolean, now: 0)
    else { throw invalid(text, for: .boolean) }
    return truth
  }

  private func text(of item: JSONPathItem) throws(SQLError) -> String {
    let value = item.value
    guard let text = value.string ?? value.number?.description ?? value.boolean?.description else {
      throw misapplied("a boolean, string, numeric, or datetime value")
    }
    return text
  }

  // MARK: Times

  /// - Parameters:
  ///   - plain: the other types that it takes.
  ///   - zoned: those that it takes only with the session's zone.
  private func time(of item: JSONPathItem, as kind: TypeKind, from plain: [TypeKind], withZone zoned: [TypeKind])
    throws(SQLError) -> JSONPathItem
  {
    guard let text = item.string else { throw misapplied("a string", "22031") }
    let digits = try modifiers(failing: "22031").first
    guard case .time(let given, let own, let secondsEast)? = JSONPathItem(datetime: text, takesAbbreviations: true),
      ([kind] + plain + zoned).contains(own)
    else { throw SQLError("22031", "\(method.rawValue) format is not recognized: \"\(text)\"") }
    guard usesZone || !zoned.contains(own) else {
      let names = [own, kind].map { TypeCatalog.entry($0).internalName }
      throw SQLError(
        .featureNotSupported, "cannot convert value from \(names[0]) to \(names[1]) without time zone usage",
        hint: "Use *_tz() function for time zone support.")
    }
    let type = SQLType(kind, digits.map { .fraction(min($0, 6)) } ?? .none)
    let value = try Cast(from: SQLType(own), to: type, isExplicit: true).apply(given, context)
    guard own != kind, case .timestampTZ(let instant) = value else {
      return .time(value, kind, secondsEast: secondsEast)
    }
    return .time(value, kind, secondsEast: Int32(context.settings.timeZone.offset(atUTC: instant)))
  }
}
