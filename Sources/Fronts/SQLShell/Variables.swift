/// The variables of `\set`. Their values are bytes in the client's encoding.
package struct Variables: Sendable {
  private var values: [String: [UInt8]] = [:]

  package init() {}

  package subscript(name: String) -> [UInt8]? {
    get { values[name] }
    set { values[name] = newValue }
  }

  /// Whether the variable is set, to anything but a word for false.
  func isOn(_ name: String) -> Bool { values[name].map { Self.boolean($0) ?? true } ?? false }

  static func boolean(_ value: [UInt8]) -> Bool? {
    let word = String(decoding: value, as: UTF8.self).lowercased()
    if word.isEmpty { return nil }
    if word == "on" || word == "1" || "true".hasPrefix(word) || "yes".hasPrefix(word) { return true }
    return word == "off" || word == "of" || word == "0" || "false".hasPrefix(word) || "no".hasPrefix(word) ? false : nil
  }

  /// What `:name`, `:'name'` or `:"name"` at `index` stands for, and its length. Nil where no variable is named there.
  func reference(in line: [UInt8], at index: Int) -> (value: [UInt8], length: Int)? {
    guard line[index] == UInt8(ascii: ":"), index + 1 < line.count else { return nil }
    let quote = "'\"".utf8.first { $0 == line[index + 1] }
    let name = line[(index + (quote == nil ? 1 : 2))...].prefix {
      $0 >= 0x80 || $0 == UInt8(ascii: "_") || (0x30...0x39).contains($0) || (0x61...0x7a).contains($0 | 0x20)
    }
    guard let value = values[String(decoding: name, as: UTF8.self)] else { return nil }
    guard let quote else { return (value, name.count + 1) }
    guard line[name.endIndex...].first == quote else { return nil }
    return (quote == UInt8(ascii: "'") ? Self.literal(value) : Self.quoted(value, by: quote), name.count + 3)
  }

  static func literal(_ value: [UInt8]) -> [UInt8] { quoted(value, by: UInt8(ascii: "'")) }

  private static func quoted(_ value: [UInt8], by quote: UInt8) -> [UInt8] {
    [quote] + value.flatMap { $0 == quote ? [$0, $0] : [$0] } + [quote]
  }
}
