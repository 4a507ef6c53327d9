import Coding
import Keys

/// What a node says of versions in its handshake.
package struct NodeVersions: Hashable, Sendable {
  /// The program's version, for operators.
  package var release: String
  /// Names the program's release and commit. Shipped work travels only between nodes that have the same text here.
  package var build: String
  /// The cluster versions at which the program can run.
  package var known: ClosedRange<UInt32>
  /// The cluster version, as far as the node has heard.
  package var current: UInt32

  package init(
    release: String = "", build: String = "", known: ClosedRange<UInt32> = ClusterVersion.known, current: UInt32? = nil
  ) {
    self.release = release
    self.build = build
    self.known = known
    self.current = current ?? known.lowerBound
  }

  /// Whether all nodes can read what lies behind a gate.
  func isOpen(_ gate: ClusterVersion.Gate) -> Bool { current >= gate.version }

  /// Whether this node runs an earlier release than the other one, at a cluster version which that one would migrate.
  package func isTooOld(for other: NodeVersions) -> Bool {
    known.lowerBound < other.known.lowerBound && max(current, other.current) < other.known.lowerBound
  }

  /// Why this node cannot work in a cluster with the other one; nil if it can. The other one may only be behind.
  func obstacle(beside other: NodeVersions) -> String? {
    if isTooOld(for: other) {
      return "runs an earlier release at a cluster version below \(other.known.lowerBound): stop all nodes, and then "
        + "start them with the later release"
    }
    guard other.current > known.upperBound else { return nil }
    return "runs a release that knows cluster versions up to \(known.upperBound), and the cluster is at version "
      + "\(other.current): start it with a later release"
  }
}

extension NodeVersions: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var oldest = known.lowerBound
    var newest = known.upperBound
    try coder.field(&release)
    try coder.fixed(&oldest)
    try coder.fixed(&newest)
    try coder.fixed(&current)
    try coder.require(oldest <= newest, "cluster versions")
    known = oldest...newest
  }
}
