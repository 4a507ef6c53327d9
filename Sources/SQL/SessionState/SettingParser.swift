import Encodings
import Expressions
import Mutants
import Schema
import Traces
import Values

/// Checks the names and values of settings, and converts between their written and their kept forms.
package struct SettingParser {
  /// The session's. A new date style may name only a part.
  let format: FormatSettings

  /// Nil for a name with a dot, which is the client's own.
  func changeable(_ name: String) throws(SQLError) -> SettingDefinition? {
    let key = name.lowercased()
    guard let definition = SettingCatalog.byName[key], definition.exists(in: format.dialect) else {
      guard key.utf8.contains(UInt8(ascii: ".")), !key.hasPrefix("."), !key.hasSuffix(".") else {
        throw Self.unknown(name)
      }
      return nil
    }
    if definition.isReadOnly { throw Self.readOnly(definition.name) }
    return definition
  }

  static func unknown(_ name: String) -> SQLError {
    if name.lowercased() == "seed" {
      return .unsupported("the setting \"\(name)\"", hint: "SHOW ALL lists the settings of Apus.")
    }
    return SQLError(.undefinedObject, "unrecognized configuration parameter \"\(name)\"")
  }

  private static func readOnly(_ name: String) -> SQLError {
    SQLError(SQLState(code: "55P02"), "parameter \"\(name)\" cannot be changed")
  }

  private static func invalid(_ name: String, _ value: String, hint: String? = nil) -> SQLError {
    SQLError(.invalidParameterValue, "invalid value for parameter \"\(name)\": \"\(value)\"", hint: hint)
  }

  /// The value in the form in which it is kept and shown.
  func accepted(_ name: String, _ value: String) throws(SQLError) -> String {
    guard let definition = try changeable(name) else { return value }
    let kept = try parsed(value, as: definition)
    guard let supported = definition.supportedValues, !supported.contains(kept) else { return kept }
    throw .unsupported("\(definition.name) = \(kept)", hint: "Leave it at \"\(definition.initial)\".")
  }

  private func parsed(_ value: String, as definition: SettingDefinition) throws(SQLError) -> String {
    let trimmed = value.trimmingBlanks
    switch definition.name.lowercased() {
    case "client_encoding":
      guard let encoding = try ClientEncoding.supported(value) else { throw Self.invalid(definition.name, value) }
      return encoding.name
    case "datestyle":
      var format = self.format
      guard format.setDateStyle(trimmed) else { throw Self.invalid("DateStyle", value) }
      return format.dateStyleName
    case "default_text_search_config":
      guard let language = try? SearchLanguage.named(value, as: .regconfig) else {
        throw Self.invalid(
          definition.name, value, hint: "It has to be a built-in configuration. Name your own in each call.")
      }
      return "pg_catalog." + language.name
    case "intervalstyle":
      var format = self.format
      guard format.setIntervalStyle(trimmed) else {
        throw Self.invalid(
          "IntervalStyle", value, hint: "Available values: postgres, postgres_verbose, sql_standard, iso_8601.")
      }
      return format.intervalStyleName
    case "timezone":
      guard let zone = Self.timeZone(trimmed) else { throw Self.invalid("TimeZone", value) }
      return zone.name
    case Settings.traceStateKey:
      guard let state = TraceState(value.utf8) else {
        throw Self.invalid(
          definition.name, value, hint: "A W3C tracestate is expected: key=value, separated by commas.")
      }
      return state.text
    case Settings.traceKey:
      guard trimmed.isEmpty || TraceContext(traceparent: trimmed.utf8) != nil else {
        throw Self.invalid(
          definition.name, value, hint: "A W3C traceparent is expected: 00-TRACE-SPAN-FLAGS, in lower-case hexadecimal."
        )
      }
      return trimmed
    case "jit":
      // There is nothing to compile; clients switch it off around introspection and back.
      return try Self.boolean(definition.name, trimmed)
    default: break
    }
    switch definition.kind {
    case .boolean: return try Self.boolean(definition.name, trimmed)
    case .integer(let bounds, let unit): return try Self.integer(definition.name, trimmed, bounds, unit)
    case .real(let bounds):
      guard let number = Double(trimmed), bounds.contains(number) else { throw Self.invalid(definition.name, value) }
      return String(number).hasSuffix(".0") ? String(String(number).dropLast(2)) : String(number)
    case .choice(let choices):
      let word = (choices.contains("on") ? try? Self.boolean(definition.name, trimmed) : nil) ?? trimmed.lowercased()
      guard let choice = choices.first(where: { $0 == word }) else {
        throw Self.invalid(
          definition.name, value, hint: "Available values: \(choices.joined(separator: ", ")).")
      }
      return choice
    case .string: return value
    }
  }

  private static func boolean(_ name: String, _ text: String) throws(SQLError) -> String {
    guard let isOn = SettingText.boolean(text) else {
      throw SQLError(.invalidParameterValue, "parameter \"\(name)\" requires a Boolean value")
    }
    return isOn ? "on" : "off"
  }

  private static func integer(
    _ name: String, _ text: String, _ bounds: ClosedRange<Int>, _ unit: SettingUnit?
  ) throws(SQLError) -> String {
    guard let scaled = SettingText.number(text, in: unit) else {
      let names = (unit?.multiples ?? []).reversed().map { "\"\($0.name)\"" }
      let hint = names.last.map {
        "Valid units for this parameter are \(names.dropLast().joined(separator: ", ")), and \($0)."
      }
      throw invalid(name, text, hint: hint)
    }
    guard scaled.magnitude < 1e15, bounds.contains(Int(scaled)) else {
      let shown = unit.map { " \($0.rawValue)" } ?? ""
      throw SQLError(
        .invalidParameterValue,
        "\(text) is outside the valid range for parameter \"\(name)\" (\(bounds.lowerBound)\(shown) .. "
          + "\(bounds.upperBound)\(shown))")
    }
    return shown(Int(scaled), unit)
  }

  /// As SHOW writes a number with a unit: in the greatest that divides it.
  static func shown(_ value: Int, _ unit: SettingUnit?) -> String {
    guard let unit, value > 0 else { return String(value) }
    for (name, factor) in unit.multiples where Double(value).truncatingRemainder(dividingBy: factor) == 0 {
      return "\(Int(Double(value) / factor))\(name)"
    }
    return String(value)
  }

  /// The number behind a value that `shown` wrote.
  package static func base(_ text: String, _ unit: SettingUnit) -> Int {
    if let number = text.isEmpty ? 0 : Int(text) { return number }
    for (name, factor) in unit.multiples where text.hasSuffix(name) {
      if let number = Double(text.dropLast(name.count)) { return Int(number * factor) }
    }
    return 0
  }

  /// As PostgreSQL's `check_timezone` reads it: an interval, hours east of UTC, or a zone's name.
  static func timeZone(_ text: String) -> TimeZoneRule? {
    let lowered = text.lowercased()
    if lowered == "default" || lowered == "local" { return .utc }
    if lowered.hasPrefix("interval"), let quote = text.firstIndex(of: "'") {
      let quoted = String(text[text.index(after: quote)...].prefix { $0 != "'" })
      let parsed = try? TextFormat.parse(quoted, as: .interval, settings: .standard, now: 0)
      guard case .interval(let offset) = parsed, offset.months == 0, offset.days == 0 else { return nil }
      return timeZone(secondsEast: Double(offset.microseconds) / 1e6)
    }
    if let hours = Double(text) { return timeZone(secondsEast: hours * (Rule.zoneHoursCountEast.holds ? 3600 : -3600)) }
    return TimeZoneRule(named: text)
  }

  /// Nil for a week or more, and for what is no number.
  private static func timeZone(secondsEast: Double) -> TimeZoneRule? {
    guard secondsEast.magnitude < 168 * 3600 || !Rule.checksZoneOffsets.holds else { return nil }
    return TimeZoneRule(secondsEast: Int(secondsEast))
  }
}
