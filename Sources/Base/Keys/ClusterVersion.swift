import Coding

/// The cluster version says which formats the nodes may write and send. The catalog holds it, and each data directory is marked
/// with it: its numbers are those of `Format.directory`.
package enum ClusterVersion {
  /// That of a catalog that has no record of its version.
  package static let initial: UInt32 = 10
  /// That of the last release. The module `Migrations` raises an older cluster to it.
  package static let oldest: UInt32 = 14
  /// Those at which this release serves clients.
  package static let known = oldest...UInt32(Format.directory.version)

  /// Something that nodes of the last release cannot read, and that therefore waits until the upgrade is finalized.
  package enum Gate: CaseIterable, Sendable {
    /// A tablet's leader holds a sequence, and a sequence records whether `CACHE 100` was named.
    case heldSequences
    /// A node tells another which messages for listeners it has missed.
    case messageGaps
    /// A tablespace may have the option that allows `CommonShares` in the statistics of its tables.
    case exportedShares
    /// The functions for percentiles take an array of fractions.
    case percentileArrays
    /// A definition or an expression may have the row type of a system relation.
    case systemRowTypes
    /// A mutation may have `TableMutation.hasEarlyRows`.
    case earlyRows

    /// The cluster version that opens it.
    package var version: UInt32 {
      switch self {
      case .heldSequences, .messageGaps, .exportedShares, .percentileArrays, .systemRowTypes, .earlyRows: 15
      }
    }
  }
}
