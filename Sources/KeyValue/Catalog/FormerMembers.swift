import Keys
import Schema
import Tablet

/// The former states of distributed and regional tables that lie where their table's rule forbids it by now.
///
/// Such a table is copied to its new places, so all its history stays behind. That goes before the end of the history
/// window, but not while a slot, a backup or a snapshot holds it.
struct FormerMembers {
  private var catalogVersion: UInt64 = 0
  private var misplaced: [RetiredRelation] = []

  /// For the skew of clocks.
  private static let marginMicroseconds: UInt64 = 1_000_000

  /// The keys of those that may go.
  mutating func needless(
    in catalog: CatalogSnapshot, _ history: NeededHistory, windowMicroseconds: UInt64
  ) -> [StorageID] {
    if catalog.version != catalogVersion {
      catalogVersion = catalog.version
      misplaced = catalog.misplacedRetired.filter(catalog.wasCopiedAway)
    }
    return misplaced.filter { old in
      // The window ends when the nodes were asked for their holds. Answers from before the move lack the last readers.
      let moved = old.until.adding(microseconds: Self.marginMicroseconds)
      return moved.subtracting(microseconds: windowMicroseconds) < history.windowStart && !history.isHeld(old)
    }.map(\.key)
  }
}
