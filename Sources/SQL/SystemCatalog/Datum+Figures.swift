import Keys
import Values

/// The values of the views in schema `sys`. What is not known is NULL.
extension Datum {
  static func figure(_ count: (some BinaryInteger)?) -> Datum { count.map { .int8(Int64(clamping: $0)) } ?? .null }
  static func figure(_ number: Double?) -> Datum { number.map { .float8($0) } ?? .null }
  static func figure(_ node: NodeID?) -> Datum { figure(node?.rawValue) }
  static func words(_ text: String?) -> Datum { text.map { .text($0) } ?? .null }
}
