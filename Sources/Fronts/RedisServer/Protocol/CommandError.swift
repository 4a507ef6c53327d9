/// An error reply. The command has changed nothing, and the commands behind it go on.
package struct CommandError: Error, Equatable {
  /// With its code, as `ERR syntax error`.
  package let text: String

  package init(_ message: String, code: String = "ERR") { text = "\(code) \(message)" }

  init(text: String) { self.text = text }

  var reply: Reply { .error(text) }

  static var syntax: Self { Self("syntax error") }
  static var notInteger: Self { Self("value is not an integer or out of range") }
  static var notFloat: Self { Self("value is not a valid float") }
  static var notPositive: Self { Self("value is out of range, must be positive") }
  static var noSuchKey: Self { Self("no such key") }
  static var noSuchDatabase: Self { Self("DB index is out of range") }
  static var readOnly: Self { Self("You can't write against a read only replica.", code: "READONLY") }
  static var wrongType: Self { Self("Operation against a key holding the wrong kind of value", code: "WRONGTYPE") }
  static var valueTooLong: Self { Self("string exceeds maximum allowed size (\(RedisLimits.valueBytesMax) bytes)") }
  static var nameTooLong: Self { Self("a key, field, member or channel may have \(RedisLimits.nameBytesMax) bytes") }

  static func arity(_ command: String) -> Self { Self("wrong number of arguments for '\(command)' command") }

  static func unsupported(_ what: String) -> Self { Self("\(what) is not supported") }

  static func subcommand(_ name: Bytes, of command: String) -> Self {
    Self("unknown subcommand '\(name.quoted)'. Apus supports only some of \(command.uppercased()).")
  }
}
