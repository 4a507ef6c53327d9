/// A document key in a set or a dictionary that may grow large.
///
/// An array is hashed byte by byte, and again whenever the table grows or an entry leaves it. With 400,000 keys that held an event
/// loop for half a second. This one is hashed once.
package struct HashedKey: Hashable, Sendable {
  private let hash: Int
  package let bytes: [UInt8]

  package init(_ bytes: [UInt8]) {
    var hasher = Hasher()
    bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    hash = hasher.finalize()
    self.bytes = bytes
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(hash) }
}
