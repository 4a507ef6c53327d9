import Coding
import Keys
import Mutants

/// The protocol versions of this build. A node speaks a range, so that a cluster can be upgraded node by node.
enum ProtocolVersion {
  static let oldest = UInt16(Format.nodeProtocol.version)
  static let newest = UInt16(Format.nodeProtocol.version)
}

/// What a node says of itself before anything else, on both sides of a connection.
package struct Introduction: Hashable, Sendable {
  /// "APUS" and a byte that text protocols do not send.
  static let magic: [UInt8] = [0x41, 0x50, 0x55, 0x53, 0x00]
  /// The longest handshake payload.
  static let bytesMax = 1024

  /// The selector of a refusal because the other side's data folder is an older copy. In place of a reason there is an
  /// introduction, with the progress that was heard of before.
  static let olderCopy: UInt8 = 1

  /// How the refusal of another protocol begins, in every release.
  static let otherProtocol = "protocol versions"

  package var oldestVersion = ProtocolVersion.oldest
  package var newestVersion = ProtocolVersion.newest
  package var identity: NodeIdentity
  /// Who the sender thinks that it talks to.
  package var recipient: NodeID
  /// Where others reach the sender, as `host:port`; empty if it does not say.
  package var address: String
  /// How far the sender's data folder has come (`FolderProgress`).
  package var progress: UInt64
  package var versions = NodeVersions()

  package init(identity: NodeIdentity, recipient: NodeID, address: String = "", progress: UInt64 = 0) {
    self.progress = progress
    self.identity = identity
    self.recipient = recipient
    self.address = address
  }

  /// Why the sender of this introduction must not be talked to; nil if it may.
  package func objection(from own: NodeIdentity) -> String? {
    if oldestVersion > ProtocolVersion.newest || newestVersion < ProtocolVersion.oldest {
      return "\(Self.otherProtocol) \(oldestVersion)...\(newestVersion) are not spoken here"
        + " (\(ProtocolVersion.oldest)...\(ProtocolVersion.newest))"
    }
    if identity.cluster != own.cluster {
      return "cluster \(identity.cluster) is not this cluster"
        + (Rule.keepsClusterIDSecret.holds ? "" : ", \(own.cluster)")
    }
    if recipient != own.node { return "the message is for \(recipient), and this is \(own.node)" }
    if identity.node == own.node { return "both sides say that they are \(own.node)" }
    if identity.node == NodeID(0) { return "a node needs a number greater than 0" }
    return nil
  }
}

/// Bytes behind the known fields belong to newer versions, so a node reads only the start.
extension Introduction: Record {
  package static var blank: Self { Self(identity: .blank, recipient: NodeID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var magic = Self.magic
    try coder.raw(&magic, count: Self.magic.count)
    try coder.require(magic == Self.magic, "magic")
    try coder.fixed(&oldestVersion)
    try coder.fixed(&newestVersion)
    try coder.field(&identity)
    try coder.fixed(&recipient)
    try coder.field(&address)
    try coder.fixed(&progress)
    // An earlier protocol ends here. Its sender is still told why it is refused.
    if coder.isReading, newestVersion < 3 { return }
    try coder.field(&versions)
    // The last release names no build.
    if coder.hasMore(if: !versions.build.isEmpty) { try coder.field(&versions.build) }
  }
}
