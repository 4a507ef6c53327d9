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

  package func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 64)
    writer.writeRaw(Self.magic)
    writer.writeFixed(oldestVersion)
    writer.writeFixed(newestVersion)
    writer.writeFixed(identity.cluster.high)
    writer.writeFixed(identity.cluster.low)
    writer.writeFixed(identity.node.rawValue)
    writer.writeFixed(identity.incarnation)
    writer.writeFixed(recipient.rawValue)
    writer.write(address)
    writer.writeFixed(progress)
    writer.write(versions)
    if !versions.build.isEmpty { writer.write(versions.build) }
    return writer.bytes
  }

  package init(identity: NodeIdentity, recipient: NodeID, address: String = "", progress: UInt64 = 0) {
    self.progress = progress
    self.identity = identity
    self.recipient = recipient
    self.address = address
  }

  /// Bytes behind the known fields belong to newer versions and are skipped.
  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    guard try reader.readRaw(count: Self.magic.count) == Self.magic else { throw .malformed(what: "magic") }
    let oldest: UInt16 = try reader.readFixed()
    let newest: UInt16 = try reader.readFixed()
    let cluster = ClusterID(high: try reader.readFixed(), low: try reader.readFixed())
    let node = NodeID(try reader.readFixed())
    let incarnation: UInt64 = try reader.readFixed()
    identity = NodeIdentity(cluster: cluster, node: node, incarnation: incarnation)
    recipient = NodeID(try reader.readFixed())
    address = try reader.readString()
    progress = try reader.readFixed()
    // An earlier protocol ends here. Its sender is still told why it is refused.
    if newest >= 3 { versions = try reader.readNodeVersions() }
    // The last release names no build.
    if newest >= 3, !reader.isAtEnd { versions.build = try reader.readString() }
    oldestVersion = oldest
    newestVersion = newest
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
