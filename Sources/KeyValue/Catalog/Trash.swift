import Keys
import PlacementRules
import Runtime
import Schema
import Tablet

/// Decides which stores of dropped tablets this node keeps for a while (`TabletHost.keepInTrash`). The placement rules come
/// first: no row stays on a node that its rule forbids.
actor Trash {
  nonisolated let loop: any Loop
  nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

  private static let sweepInterval: UInt64 = 1_000_000_000

  private let place: Place
  private let directory: TabletDirectory
  private var catalog: CatalogSnapshot?
  /// The catalog before this one.
  private var earlier = CatalogSnapshot.empty
  /// A rule that admitted this node does so no longer. The rows of dropped tables follow it, too.
  private var hasLostRule = false
  /// True at first: an earlier process may have left stores.
  private var mayHaveStores = true
  private var isSweeping = false

  init(place: Place, directory: TabletDirectory) {
    self.place = place
    self.directory = directory
    loop = directory.hosts[0].loop
  }

  func follow(_ newer: CatalogSnapshot) {
    if let older = catalog, mayHaveStores || isSweeping {
      let before = forbidding(in: older)
      let lost = forbidding(in: newer).subtracting(before)
      if lost.contains(where: older.hasTablespace) { hasLostRule = true }
    }
    earlier = catalog ?? .empty
    catalog = newer
    sweepSoon()
  }

  /// Called before this node's replica of a tablet is removed.
  func keepIfDropped(_ id: TabletID) async {
    // A tablet that has moved or was merged has its rows elsewhere.
    guard let catalog, catalog.tablets[id] == nil, let tablet = earlier.tablets[id], !tablet.isMerged else { return }
    let home = tablet.homeOfKeys
    let lostRules = forbidding(in: catalog).subtracting(forbidding(in: earlier)).filter(earlier.hasTablespace)
    if !mayKeep(in: catalog)(home) || earlier.isMisplaced(dropped: tablet) || !lostRules.isEmpty {
      return
    }
    await directory.host(of: id).keepInTrash(id, home: home)
    mayHaveStores = true
    sweepSoon()
  }

  private func sweepSoon() {
    guard mayHaveStores, !isSweeping else { return }
    isSweeping = true
    loop.schedule(after: loop.delay(every: Self.sweepInterval)) { [weak self] in
      guard let self else { return }
      self.loop.spawn { await self.sweep() }
    }
  }

  private func sweep() async {
    let mayKeep = mayKeep(in: catalog ?? .empty)
    let keepsAny = !hasLostRule
    mayHaveStores = false
    hasLostRule = false
    if await directory.hosts[0].sweepTrash(keeping: { keepsAny && mayKeep($0) }) { mayHaveStores = true }
    isSweeping = false
    sweepSoon()
  }

  /// The tablespaces whose rules keep rows away from this node.
  private func forbidding(in catalog: CatalogSnapshot) -> Set<TableID> {
    Set(
      catalog.tablespaces.values.filter {
        !$0.rule.admits(place, asReader: false) && !$0.rule.admits(place, asReader: true)
      }.map(\.id))
  }

  /// Whether a part of the key space has no relation that must not be here. Until it is compacted, any store of such a part may
  /// have rows of that relation from before a split.
  private func mayKeep(in catalog: CatalogSnapshot) -> @Sendable (_ home: TableID) -> Bool {
    let tablespaces = forbidding(in: catalog)
    if tablespaces.isEmpty { return { _ in true } }
    let storages = catalog.tables.values
      .filter { tablespaces.contains($0.tablespace) && ($0.isStored || $0.partition != nil) }
      .flatMap { [$0.storage] + catalog.placedRanges(of: $0).map { StorageID(startOf: $0.range.lower) } }
    // Rows are copied into and out of colocation groups, and nothing says where they have been.
    if storages.contains(where: { $0.group != nil }) { return { _ in false } }
    let homes = Set(storages.map(\.home))
    return { homes.isEmpty || !homes.contains($0) && StorageID(0, in: $0).group == nil }
  }
}
