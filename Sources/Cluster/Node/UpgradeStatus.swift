import Keys
import Schema
import Transport
import Values

/// The cluster version, and the versions that each member knows, as one node sees them. It is also the JSON of `/upgrade`.
package struct UpgradeStatus: Codable, Sendable {
  package struct Member: Codable, Sendable {
    package var id: UInt32
    /// These three are nil for a node that is not heard: it may come back with any release.
    package var release: String?
    package var oldestVersion: UInt32?
    package var newestVersion: UInt32?
  }

  package var clusterVersion: UInt32
  package var nodes: [Member]

  init(of catalog: CatalogSnapshot, members: [NodeID], transport: Transport) {
    clusterVersion = catalog.clusterVersion
    let peers = transport.peerStatus().filter(\.value.isConnected)
    nodes = members.map { node in
      let versions = node == transport.identity.node ? transport.versions : peers[node]?.versions
      return Member(
        id: node.rawValue, release: versions?.release, oldestVersion: versions?.known.lowerBound,
        newestVersion: versions?.known.upperBound)
    }
  }

  /// The newest version that any node knows.
  package var target: UInt32 { nodes.compactMap(\.newestVersion).reduce(clusterVersion, max) }

  /// The newest version that all nodes know; nil while one is not heard.
  var commonVersion: UInt32? {
    let known = nodes.compactMap(\.newestVersion)
    return known.count == nodes.count ? known.min() : nil
  }

  /// Why the cluster version cannot become this one; nil if it can, or is already.
  package func obstacle(to version: UInt32) -> SQLError? {
    if version == clusterVersion { return nil }
    guard version > clusterVersion else {
      return SQLError(
        .invalidParameterValue, "the cluster is at version \(clusterVersion), and cannot go back to \(version)")
    }
    let reasons = nodes.compactMap { node -> String? in
      guard let newest = node.newestVersion else { return "node \(node.id) is not heard" }
      return newest < version ? "node \(node.id) knows versions up to \(newest)" : nil
    }
    if reasons.isEmpty { return nil }
    return SQLError(
      .objectNotInPrerequisiteState, "the cluster cannot go to version \(version): \(reasons.joined(separator: ", "))",
      hint: "Start every node with the new release, or decommission it.")
  }
}
