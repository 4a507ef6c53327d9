/// A reply in RESP2.
package enum RedisValue: Equatable, Sendable {
  case null
  case status(String)
  case error(String)
  case integer(Int)
  case bulk([UInt8])
  case array([RedisValue])

  package static var ok: RedisValue { .status("OK") }

  /// Of a bulk string.
  package var text: String? { if case .bulk(let bytes) = self { String(decoding: bytes, as: UTF8.self) } else { nil } }

  package var items: [RedisValue]? { if case .array(let items) = self { items } else { nil } }

  /// The first word of an error, as `WRONGTYPE`.
  package var errorCode: String? { if case .error(let text) = self { String(text.prefix { $0 != " " }) } else { nil } }
}

extension RedisValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByArrayLiteral {
  package init(stringLiteral text: String) { self = .bulk(Array(text.utf8)) }
  package init(integerLiteral number: Int) { self = .integer(number) }
  package init(arrayLiteral items: RedisValue...) { self = .array(items) }
}
