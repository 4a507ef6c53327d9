/// Puts text into SQL. It works on scalars: a quote with a combining mark after it is another `Character`.
enum Quoting {
  /// A string constant, whatever `standard_conforming_strings` says.
  static func literal(_ text: String) -> String { "E'" + doubling(["'", "\\"], in: text) + "'" }

  static func name(_ text: String) -> String { "\"" + doubling(["\""], in: text) + "\"" }

  static func doubling(_ special: Set<Unicode.Scalar>, in text: String) -> String {
    String(String.UnicodeScalarView(text.unicodeScalars.flatMap { special.contains($0) ? [$0, $0] : [$0] }))
  }

  /// As the server folds a name without quotes: only ASCII letters change.
  static func folded(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
    (0x41...0x5A).contains(scalar.value) ? Unicode.Scalar(UInt8(scalar.value + 0x20)) : scalar
  }

  static func folded(_ text: String) -> String { String(String.UnicodeScalarView(text.unicodeScalars.map(folded))) }

  /// A name's parts as the server reads it: folded to lower case outside of double quotes, cut at dots.
  static func parts(ofName text: String) -> [String] {
    var parts = [""]
    for (scalar, isQuoted) in unquoted(text) {
      if scalar == ".", !isQuoted { parts.append("") } else { parts[parts.count - 1].unicodeScalars.append(scalar) }
    }
    return parts
  }

  /// The scalars of a name or pattern without its double quotes, folded outside of them.
  static func unquoted(_ text: String) -> [(scalar: Unicode.Scalar, isQuoted: Bool)] {
    var result: [(scalar: Unicode.Scalar, isQuoted: Bool)] = []
    var rest = Array(text.unicodeScalars)[...]
    var isQuoted = false
    while let scalar = rest.popFirst() {
      if scalar != "\"" {
        result.append((isQuoted ? scalar : folded(scalar), isQuoted))
      } else if isQuoted, rest.first == "\"" {
        result.append((rest.removeFirst(), true))
      } else {
        isQuoted.toggle()
      }
    }
    return result
  }
}
