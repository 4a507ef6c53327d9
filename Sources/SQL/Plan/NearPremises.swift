import Expressions
import Keys

/// What has to hold for an execution, so that a plan which reads only the partitions of the gateway's region is right for it.
package struct NearPremises: Sendable {
  package var lookups: [NearLookup] = []
  /// They read no row, and say that the values of a regional table's column belong to the region.
  package var conditions: [Expression] = []
  /// Set where the plan looks for rows beside their parents. They lie there in the snapshots from this time on.
  package var alignedFrom: HybridTime?

  /// The unique indexes whose values the plan takes to lie in one region each.
  package var joinedKeys: Set<TableID> = []

  package init() {}

  package var isEmpty: Bool { lookups.isEmpty && alignedFrom == nil && joinedKeys.isEmpty }

  package mutating func rely(onAlignmentFrom time: HybridTime?) {
    if let time { alignedFrom = max(alignedFrom ?? time, time) }
  }
}
