import Coding

/// What a node with data asks the node that `join` names: whether the two belong to one cluster.
///
/// It travels as a `JoinRequest` without an address, which earlier releases refuse, followed by the lineage.
struct LineageQuestion: Sendable {
  /// No `JoinAnswer` begins with one of these bytes.
  enum Answer: UInt8 {
    case same = 2
    case other = 3
    /// The node belongs to no cluster yet, or does not tell.
    case unknown = 4
  }

  var lineage: UInt64
  private static let prefix = JoinRequest(address: "", wantedNumber: nil).encoded()

  init(lineage: UInt64) { self.lineage = lineage }

  var encoded: [UInt8] { Self.prefix + FullWidth(lineage).encoded() }

  /// Nil for any other request.
  init?(decoding bytes: [UInt8]) {
    guard bytes.starts(with: Self.prefix) else { return nil }
    guard let field = try? FullWidth<UInt64>(decodingStartOf: Array(bytes[Self.prefix.count...])) else { return nil }
    lineage = field.value
  }
}
