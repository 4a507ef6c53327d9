import Runtime

/// Which faults a seed gets, and how often: each family is on for about half of the seeds (swarm testing, Groce et al.
/// 2012), so that faults that hide each other's effects also appear alone.
package struct FaultPlan: Sendable {
  package enum Family: String, CaseIterable, Hashable, Codable, Sendable {
    case crash
    /// A crash just after some store was flushed, when the log may be cut.
    case flushCrash
    /// A crash, or a partition, when some gateway is just before a step of a transaction's commit.
    case commitCrash
    /// All nodes at once.
    case blackout
    case pause
    case partition
    case oneWay
    case bridge
    case reset
    case slowDisk
    case slowLink
    /// A disk takes no more for a while; its node may start meanwhile.
    case fullDisk
    /// A bit of one node's log turns over in what was synced, while the node is down. Always the same node, so that the
    /// others keep a majority of everything.
    case logDamage
    case clockRate
    case clockJump
    /// The source of all clocks was wrong: they go back together, or forth.
    case clockStep
    /// One node loses its data folder, or a part of it, while it is down; always the same node, as for `logDamage`.
    case dataLoss
    /// The node that loses data, if any does, comes back with a copy of its folder from a while ago. It has to notice, and begins
    /// anew.
    case olderCopy
    /// A node's clock is further from the others' than the cluster allows, for a while.
    case clockApart
    /// A node has to give up its replicas, and may have some again later. Takes more than three nodes.
    case drain
    /// A new node joins the cluster, up to two more than it began with.
    case join
    /// A node's machine is gone for good, one at a time: the node is decommissioned, and never comes back. Takes more than three
    /// nodes, or `join`. Not to be mixed with `logDamage`, `dataLoss` and `olderCopy`: two nodes would lose data at a time.
    case nodeLoss
    /// A tablet is cut in two. No fault, but what others come together with.
    case split
    /// Two neighbouring tablets are merged. No fault either.
    case merge
    /// A node's leaders hand over, with their open transactions. No fault either.
    case handOver
    /// A rule changes, or a relation is put into another tablespace. No fault either.
    case ruleChange
    /// A split, a merge or a change of a rule begins, and a node crashes just after one of the next steps.
    case stepCrash
    /// A second process starts on the data folder of a node that runs. It has to refuse.
    case secondProcess
    /// A client creates, fills, truncates and drops a table beside those of the workload. No fault either.
    case neighbour
    /// A node computes slowly for a while, and many SQL or Redis clients come to it.
    case overload
  }

  /// In the order of `Family.allCases`.
  package var families: [Family]
  /// Mean time between two faults.
  package var intervalNanoseconds: UInt64

  package init(families: [Family], intervalNanoseconds: UInt64) {
    self.families = families
    self.intervalNanoseconds = intervalNanoseconds
  }

  package static let none = FaultPlan(families: [], intervalNanoseconds: .max)

  /// Those that are not drawn with the others: most take more than three nodes.
  private static let rare: [Family] = [
    .drain, .join, .nodeLoss, .split, .merge, .handOver, .ruleChange, .stepCrash, .secondProcess, .neighbour, .overload,
  ]

  package static func draw(from random: inout SeededRandom) -> FaultPlan {
    var families = Family.allCases.filter { !rare.contains($0) && random.oneIn(2) }
    if families.isEmpty { families = [.crash] }
    return FaultPlan(families: families, intervalNanoseconds: random.between(150, 1_500) * 1_000_000)
  }
}
