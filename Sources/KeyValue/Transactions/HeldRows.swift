import Runtime
import Tablet
import Values

/// The memory for rows or keys that a statement or a transaction keeps at its gateway until it ends.
package struct HeldRows {
  private let budget: MemoryBudget
  private let share: MemoryShare

  /// So much is allowed whatever `memory_mib` says, as a node with little memory has always allowed it.
  private static let grantedCount = 500_000
  static let grantedBytes = 1 << 30

  package init(in budget: MemoryBudget) {
    self.budget = budget
    share = MemoryShare(of: budget)
  }

  /// Says how much is held now.
  /// - Throws: 53200 where the node has no memory for it.
  package func hold(count: Int, bytes: Int, for purpose: String) throws(SQLError) {
    if count <= Self.grantedCount, bytes <= Self.grantedBytes { return }
    guard share.holds(bytes) else { throw .noMemory(for: purpose, budget) }
  }
}
