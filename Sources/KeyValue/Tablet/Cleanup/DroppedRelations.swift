import Keys
import Runtime
import Schema
import Storage

/// What the stores that relations share have to keep, as of a host's last look at the catalog.
struct DroppedRelations {
  var catalogVersion: UInt64 = 0
  var kept: KeptRelations?
  /// Counts the looks that found a relation gone.
  var generation = 0
}

extension TabletHost {
  func findDroppedRelations() {
    let catalog = environment.catalog.current
    guard catalog.version != dropped.catalogVersion else { return }
    dropped.catalogVersion = catalog.version
    guard catalog.tables.count + catalog.pending.count > Self.objectsOnLoopMax else {
      return keep(KeptRelations(catalog), of: catalog.version)
    }
    flusher.submit(on: loop) {
      KeptRelations(catalog)
    } completion: { [weak self, version = catalog.version] result in
      guard case .success(let kept) = result else { return }
      self?.assumeIsolated { $0.keep(kept, of: version) }
    }
  }

  /// The storages of a larger catalog are listed on another thread.
  private static let objectsOnLoopMax = 1_000

  private func keep(_ kept: KeptRelations, of version: UInt64) {
    guard version == dropped.catalogVersion, !isStopped else { return }
    if dropped.kept.map(kept.drops) ?? true { dropped.generation += 1 }
    dropped.kept = kept
    dropRelationsFromNextStore(among: tendedTablets)
  }

  /// Has the shared store that has waited longest let go of dropped relations. The node rewrites one store at a time.
  func dropRelationsFromNextStore(among tablets: [TabletID]) {
    guard let kept = dropped.kept, !isDiskFull else { return }
    let due = tablets.compactMap { replicas[$0] }.filter {
      $0.droppedThrough < dropped.generation && $0.id != .catalog && $0.descriptor.table == nil && $0.store != nil
        && !$0.isInstalling
    }
    guard let replica = due.min(by: { ($0.droppedThrough, $0.id) < ($1.droppedThrough, $1.id) }) else { return }
    let bytesMin = environment.settings.garbageBytesMin
    if compact(replica, { try $0.drop(allBut: kept, bytesMin: bytesMin) }) {
      replica.droppedThrough = dropped.generation
    }
  }
}

extension Store {
  /// Rewrites the ranges of dropped relations that take `bytesMin` or more. Smaller ones go with a later compaction.
  fileprivate func drop(allBut kept: KeptRelations, bytesMin: Int) throws(StorageError) {
    setRelations(kept)
    var runs: [ClosedRange<UInt64>] = []
    for prefix in try dropped(by: kept) {
      if let last = runs.last, kept.keepsNone(between: last.upperBound, and: prefix) {
        runs[runs.count - 1] = last.lowerBound...prefix
      } else {
        runs.append(prefix...prefix)
      }
    }
    let ranges = runs.map {
      KeyRange(lower: KeptRelations.firstKey(of: $0.lowerBound), upper: KeptRelations.firstKey(of: $0.upperBound + 1))
    }
    // A link shows all members of its origin's colocation group. A rewrite copies the others, so they have to be the small part.
    if isLinked {
      let droppedBytes = ranges.reduce(0) { $0 + approximateSize(lower: $1.lower, upper: $1.upper) }
      guard let all = ranges.first.flatMap({ GroupID(startOf: $0.lower) })?.keys,
        4 * droppedBytes >= 3 * approximateSize(lower: all.lower, upper: all.upper)
      else { return }
    }
    for range in try ranges + filledGaps(of: kept)
    where approximateSize(lower: range.lower, upper: range.upper) >= bytesMin {
      try compact(lower: range.lower, upper: range.upper)
    }
  }
}

extension KeptRelations {
  /// All that the catalog has, for all sessions, for a transaction, or for readers of earlier times.
  package init(_ catalog: CatalogSnapshot) {
    let prefixes = Set(catalog.keptStorages.map(\.number))
    self.init(prefixes: prefixes, newest: catalog.drawn.storage, gaps: catalog.erasableRanges)
  }
}
