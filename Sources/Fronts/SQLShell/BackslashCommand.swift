/// A backslash command with its arguments, by psql's rules: blanks separate them, single quotes hold one together and
/// allow escapes, double quotes hold one together and stay. The end of the line or the next backslash ends the command.
package struct BackslashCommand: Sendable, Equatable {
  /// With its backslash.
  package let name: String
  package private(set) var arguments: [[UInt8]] = []
  /// Why it cannot run.
  package private(set) var problem: String?

  private static let backslash = UInt8(ascii: "\\")

  /// Reads the command that begins at `index`, and moves that behind it.
  /// - Parameter line: ends with a newline.
  init(reading line: [UInt8], at index: inout Int, _ variables: Variables) {
    let letters = line[(index + 1)...].prefix { !StatementScanner.isBlank($0) && $0 != Self.backslash }
    name = "\\" + String(decoding: letters, as: UTF8.self)
    var rest = line[letters.endIndex...]
    if name == "\\copy" {
      // Its line is SQL.
      arguments = [Array(rest)]
      rest = rest.suffix(0)
    }
    while true {
      rest = rest.drop(while: StatementScanner.isBlank)
      guard let first = rest.first, first != Self.backslash else { break }
      let argument = readArgument(&rest, of: line, variables)
      arguments.append(argument)
    }
    // Two backslashes lead back to SQL.
    index = rest.startIndex + (rest.starts(with: [Self.backslash, Self.backslash]) ? 2 : 0)
  }

  private mutating func readArgument(
    _ rest: inout ArraySlice<UInt8>, of line: [UInt8], _ variables: Variables
  ) -> [UInt8] {
    var argument: [UInt8] = []
    while let byte = rest.first, !StatementScanner.isBlank(byte), byte != Self.backslash {
      if let (value, length) = variables.reference(in: line, at: rest.startIndex) {
        argument += value
        rest.removeFirst(length)
        continue
      }
      rest.removeFirst()
      switch byte {
      case UInt8(ascii: "'"): argument += readQuoted(&rest, until: byte)
      case UInt8(ascii: "\""): argument += [byte] + readQuoted(&rest, until: byte) + [byte]
      case UInt8(ascii: "`"): problem = "shell commands in backquotes are not supported"
      default: argument.append(byte)
      }
    }
    return argument
  }

  private mutating func readQuoted(_ rest: inout ArraySlice<UInt8>, until quote: UInt8) -> [UInt8] {
    let hasEscapes = quote == UInt8(ascii: "'")
    var text: [UInt8] = []
    while let byte = rest.popFirst() {
      if byte == quote {
        guard hasEscapes, rest.first == quote else { return text }
        text.append(rest.removeFirst())
      } else {
        text.append(byte == Self.backslash && hasEscapes ? Self.readEscape(&rest) : byte)
      }
    }
    problem = "unterminated quoted string"
    return text
  }

  private static func readEscape(_ rest: inout ArraySlice<UInt8>) -> UInt8 {
    let isHexadecimal = rest.first == UInt8(ascii: "x")
    let allowed = (isHexadecimal ? "0123456789abcdefABCDEF" : "01234567").utf8
    let digits = rest.prefix(3).dropFirst(isHexadecimal ? 1 : 0).prefix { allowed.contains($0) }
    if let code = Int(String(decoding: digits, as: UTF8.self), radix: isHexadecimal ? 16 : 8) {
      rest = rest[digits.endIndex...]
      return UInt8(truncatingIfNeeded: code)
    }
    let letter = rest.popFirst() ?? backslash
    return zip("ntbrf".utf8, [10, 9, 8, 13, 12] as [UInt8]).first { $0.0 == letter }?.1 ?? letter
  }
}
