import Crypto
import Foundation

/// An object of Kubernetes, or a part of one. A missing field is `null`, and a `null` field is not written.
@dynamicMemberLookup
package enum JSON: Equatable, Sendable {
  case null
  case bool(Bool)
  case number(Double)
  case string(String)
  case array([JSON])
  case object([String: JSON])

  init(_ text: String?) { self = text.map(JSON.string) ?? .null }
  init(_ number: Int) { self = .number(Double(number)) }

  package subscript(dynamicMember name: String) -> JSON { self[name] }
  subscript(name: String) -> JSON { fields[name] ?? .null }

  package var text: String? { if case .string(let text) = self { text } else { nil } }
  package var elements: [JSON] { if case .array(let elements) = self { elements } else { [] } }
  var fields: [String: JSON] { if case .object(let fields) = self { fields } else { [:] } }
  /// Of an entry of a secret.
  var bytes: [UInt8]? { text.flatMap { Data(base64Encoded: $0) }.map(Array.init) }
  var date: Date? { text.flatMap { try? Date($0, strategy: .iso8601) } }
  var digest: String { Digest.hex(Array(Digest.sha256(Array(Self.text(of: self).utf8)).prefix(8))) }

  /// Merges objects at every depth. Otherwise the other value wins.
  func merging(_ other: JSON) -> JSON {
    guard case .object(let added) = other else { return other == .null ? self : other }
    return .object(fields.merging(added) { $0.merging($1) })
  }

  static func text(of value: some Encodable) -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    guard let bytes = try? encoder.encode(value) else { preconditionFailure("a number is not finite") }
    return String(decoding: bytes, as: UTF8.self)
  }

  package static func read<Value: Decodable>(_ text: String) throws -> Value {
    try JSONDecoder().decode(Value.self, from: Data(text.utf8))
  }
}

extension JSON: Codable {
  package init(from decoder: any Decoder) throws {
    let value = try decoder.singleValueContainer()
    if let text = try? value.decode(String.self) {
      self = .string(text)
    } else if let fields = try? value.decode([String: JSON].self) {
      self = .object(fields)
    } else if let elements = try? value.decode([JSON].self) {
      self = .array(elements)
    } else if let flag = try? value.decode(Bool.self) {
      self = .bool(flag)
    } else {
      self = value.decodeNil() ? .null : .number(try value.decode(Double.self))
    }
  }

  package func encode(to encoder: any Encoder) throws {
    var value = encoder.singleValueContainer()
    switch self {
    case .null: try value.encodeNil()
    case .bool(let flag): try value.encode(flag)
    case .number(let number): try value.encode(number)
    case .string(let text): try value.encode(text)
    case .array(let elements): try value.encode(elements)
    case .object(let fields): try value.encode(fields)
    }
  }
}

extension JSON: ExpressibleByStringInterpolation, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
  ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
  package init(stringLiteral text: String) { self = .string(text) }
  package init(integerLiteral number: Int) { self = .number(Double(number)) }
  package init(booleanLiteral flag: Bool) { self = .bool(flag) }
  package init(arrayLiteral elements: JSON...) { self = .array(elements.filter { $0 != .null }) }
  package init(dictionaryLiteral fields: (String, JSON)...) {
    self = .object(Dictionary(uniqueKeysWithValues: fields.filter { $0.1 != .null }))
  }
}
