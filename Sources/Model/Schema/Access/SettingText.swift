/// The unit in which a setting's bare number counts.
package enum SettingUnit: String, Sendable {
  case milliseconds = "ms", seconds = "s", bytes = "B", kilobytes = "kB", blocks = "8kB"

  /// The units in which a value may be written, the greatest first, each as a multiple of this one.
  package var multiples: [(name: String, factor: Double)] {
    let times = [("d", 86_400e6), ("h", 3_600e6), ("min", 60e6), ("s", 1e6), ("ms", 1e3), ("us", 1)]
    let sizes = [("TB", 0x1p40), ("GB", 0x1p30), ("MB", 0x1p20), ("kB", 0x1p10), ("B", 1)]
    let all = self == .milliseconds || self == .seconds ? times : sizes
    let own = all.first { $0.0 == rawValue }?.1 ?? 8192
    return all.map { ($0.0, $0.1 / own) }
  }
}

/// Reads the values of settings as PostgreSQL does. The catalog stores a role's settings as the user wrote them.
package enum SettingText {
  /// Nil for a text that is no Boolean value.
  package static func boolean(_ text: String) -> Bool? {
    let word = text.lowercased()
    guard !word.isEmpty else { return nil }
    if ["on", "1"].contains(word) || "true".hasPrefix(word) || "yes".hasPrefix(word) { return true }
    if ["off", "of", "0"].contains(word) || "false".hasPrefix(word) || "no".hasPrefix(word) { return false }
    return nil
  }

  /// A value such as `1.5min`, converted to the unit and rounded. Nil for a text that is no number, or has an unknown unit.
  package static func number(_ text: String, in unit: SettingUnit?) -> Double? {
    let digits = text.prefix { $0.isNumber || $0 == "-" || $0 == "+" || $0 == "." }
    let suffix = text.dropFirst(digits.count).description.trimmingBlanks
    guard let number = Double(digits),
      let factor = suffix.isEmpty ? 1 : unit?.multiples.first(where: { $0.name == suffix })?.factor
    else { return nil }
    return (number * factor).rounded()
  }
}

extension String {
  /// Without blanks and single quotes around it (some clients quote startup values).
  package var trimmingBlanks: String {
    var text = Substring(self)
    while let first = text.first, first.isWhitespace { text.removeFirst() }
    while let last = text.last, last.isWhitespace { text.removeLast() }
    if text.count >= 2, text.first == "'", text.last == "'" { text = text.dropFirst().dropLast() }
    return String(text)
  }
}
