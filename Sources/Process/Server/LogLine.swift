import Glibc
import Logging

/// The setting `log_format`.
package enum LogFormat: String, Sendable {
  case text, json
}

/// One line of a node's log. Control characters are escaped in both formats, so that no name can forge a line.
package struct LogLine {
  /// Since the Unix epoch.
  var microseconds: UInt64
  var level: Logger.Level
  /// The module that wrote it.
  var source: String
  var message: String
  var fields: Logger.Metadata

  /// Longer values are cut.
  private static let valueBytesMax = 16 << 10
  private static let ownNames = ["time", "level", "source", "message"]

  package init(microseconds: UInt64, level: Logger.Level, source: String, message: String, fields: Logger.Metadata) {
    self.microseconds = microseconds
    self.level = level
    self.source = source
    self.message = message
    self.fields = fields
  }

  /// With its line break.
  package func text(as format: LogFormat) -> String {
    let fields = fields.map { (name: $0.key, value: $0.value.description) }.sorted { $0.name < $1.name }
    switch format {
    case .text:
      let pairs = fields.map { " \(Self.word($0.name))=\(Self.word($0.value))" }.joined()
      return "\(dateAndTime)+0000 \(level) apus:\(pairs) [\(source)] \(Self.escaped(message, inQuotes: false))\n"
    case .json:
      let time = "\(dateAndTime).\(Self.digits(Int(microseconds % 1_000_000), 6))Z"
      let own = zip(Self.ownNames, [time, level.rawValue, source, message]).map { ($0, $1) }
      let others = fields.map { (Self.ownNames.contains($0.name) ? "field_" + $0.name : $0.name, $0.value) }
      return "{" + (own + others).map { "\(Self.quoted($0)):\(Self.quoted($1))" }.joined(separator: ",") + "}\n"
    }
  }

  /// In UTC.
  private var dateAndTime: String {
    var (seconds, parts) = (time_t(microseconds / 1_000_000), tm())
    gmtime_r(&seconds, &parts)
    let date = [parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday].map { Self.digits(Int($0), 2) }
    let time = [parts.tm_hour, parts.tm_min, parts.tm_sec].map { Self.digits(Int($0), 2) }
    return date.joined(separator: "-") + "T" + time.joined(separator: ":")
  }

  private static func digits(_ number: Int, _ count: Int) -> String {
    String(repeating: "0", count: max(0, count - String(number).count)) + String(number)
  }

  /// In quotes where it could pass for several fields.
  private static func word(_ text: String) -> String {
    let isPlain = text.utf8.allSatisfy { (33...126).contains($0) && !"\"=\\".utf8.contains($0) }
    return isPlain && !text.isEmpty && text.utf8.count <= valueBytesMax ? text : quoted(text)
  }

  private static func quoted(_ text: String) -> String { "\"" + escaped(text, inQuotes: true) + "\"" }

  /// With the escapes of JSON, also for the line separators and the marks of writing direction that Unicode has.
  private static func escaped(_ text: String, inQuotes: Bool) -> String {
    var result = ""
    for scalar in String(decoding: text.utf8.prefix(valueBytesMax), as: UTF8.self).unicodeScalars {
      switch scalar.value {
      case 9: result += "\\t"
      case 10: result += "\\n"
      case 13: result += "\\r"
      case 0...31, 0x7f...0x9f, 0x2028...0x202e, 0x2066...0x2069:
        let hex = String(scalar.value, radix: 16)
        result += "\\u" + String(repeating: "0", count: 4 - hex.count) + hex
      default:
        if inQuotes, scalar == "\"" || scalar == "\\" { result += "\\" }
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }
}
