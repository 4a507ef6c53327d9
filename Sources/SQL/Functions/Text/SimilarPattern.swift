import Expressions
import Values

/// A SIMILAR TO pattern as a regular expression (PostgreSQL manual, 9.7.2): `%` is any text, `_` any character; the
/// escape character quotes; all other signs mean what they do in regular expressions, dots and anchors aside.
/// Two quoted `"` mark the part that `substring` returns.
/// - Throws: 22025 for an escape of several characters, 2200C for more than two such marks.
func similarPattern(_ pattern: String, escape: String) throws(SQLError) -> String {
  guard escape.unicodeScalars.count <= 1 else {
    throw SQLError("22025", "invalid escape string", hint: "Escape string must be empty or one character.")
  }
  let escape = escape.unicodeScalars.first
  var result = "^(?:"
  var isQuoted = false
  var marks = ["){1,1}?(", "){1,1}(?:"][...]
  // A `]` that is the first member of a bracket expression does not end it.
  var (bracketDepth, hasMember, isNegated) = (0, false, false)
  for scalar in pattern.unicodeScalars {
    if isQuoted, scalar == "\"", bracketDepth == 0 {
      guard let mark = marks.popFirst() else {
        throw SQLError("2200C", "SQL regular expression may not contain more than two escape-double-quote separators")
      }
      result += mark
      isQuoted = false
    } else if isQuoted {
      result += "\\" + String(scalar)
      (isQuoted, hasMember) = (false, true)
    } else if scalar == escape {
      isQuoted = true
    } else if bracketDepth > 0 {
      result += scalar == "\\" ? "\\\\" : String(scalar)
      bracketDepth += scalar == "[" ? 1 : scalar == "]" && hasMember ? -1 : 0
      if scalar == "^", !isNegated { isNegated = true } else { hasMember = true }
    } else {
      switch scalar {
      case "%": result += ".*"
      case "_": result += "."
      case "(": result += "(?:"
      case "[":
        (bracketDepth, hasMember, isNegated) = (1, false, false)
        result += "["
      case "\\", ".", "^", "$": result += "\\" + String(scalar)
      default: result.unicodeScalars.append(scalar)
      }
    }
  }
  return result + ")$"
}
