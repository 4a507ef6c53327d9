import Synchronization

/// Says how the requests of a statement queue at other nodes. The statement's task carries it.
///
/// A new statement is new to each node until that node has admitted one of its requests. Only so long can that node refuse it.
package final class AdmissionPass: Sendable {
  @TaskLocal package static var current: AdmissionPass?

  package let database: DatabaseTag
  /// One bit for each node, by its number modulo 64. Nodes that share a bit merely refuse less.
  private let nodesToAdmit: Atomic<UInt64>

  package init(_ database: DatabaseTag, _ rank: AdmissionQueue.Rank) {
    self.database = database
    nodesToAdmit = Atomic(rank == .new ? .max : 0)
  }

  package func rank(at node: UInt32) -> AdmissionQueue.Rank {
    nodesToAdmit.load(ordering: .relaxed) & Self.bit(of: node) == 0 ? .continuing : .new
  }

  package func noteAdmission(by node: UInt32) { nodesToAdmit.bitwiseAnd(~Self.bit(of: node), ordering: .relaxed) }

  /// No node refuses the requests that follow.
  package func endRefusals() { nodesToAdmit.store(0, ordering: .relaxed) }

  private static func bit(of node: UInt32) -> UInt64 { 1 << UInt64(node % 64) }
}
