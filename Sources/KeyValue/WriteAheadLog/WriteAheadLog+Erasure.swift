/// Segments usually stay until they are in the way. These calls remove them early, because of what their entries hold.
extension WriteAheadLog {
  /// All segments that there are now, the current one included, are to go. The caller goes on with `goOnErasing`.
  package func beginErasing() {
    catalog.withLock { $0.lastToErase = $0.segments.last?.number ?? 0 }
  }

  package var isErasing: Bool { catalog.withLock { $0.segments.first?.number ?? .max <= $0.lastToErase } }

  /// Whether segments that are not to go yet have entries of groups that were removed.
  package var hasRemovedGroups: Bool {
    catalog.withLock { catalog in
      catalog.segments.contains { $0.number > catalog.lastToErase && !$0.removedGroups.isEmpty }
    }
  }

  /// Ends the current segment if it is to go.
  /// - Returns: the groups that have to be flushed before the oldest segment that is to go can be deleted.
  package func goOnErasing() -> [UInt64] {
    guard isErasing else { return [] }
    endSegment(through: catalog.withLock(\.lastToErase))
    return pinned.groups
  }
}
