import Keys

/// Says when the files of a tablet may have values of confined rows that do not belong there.
///
/// Each tablet has a *goal*: a number that changes when there is something new to erase, and is 0 while there is nothing. A store
/// records the goal that it was last erased for. So a crash forgets nothing, and a copy of a store brings its state along.
package struct ErasureGoals: Sendable {
  package let catalog: CatalogSnapshot
  private var ofCatalog: UInt64 = 0
  /// What that goal is made of: tablespaces and tables that have come under a rule, and tablets whose bounds show values.
  private var catalogCauses: (objects: [TableID], bounds: [TabletID]) = ([], [])
  /// By tablespace: the relations and partitions that have left its shared tablets, where either rule confines.
  private var departed: [TableID: [TableID]] = [:]
  /// The tablets that relations took along when they left shared ones.
  private var separated: Set<TabletID> = []
  /// Confined tables that had their rows in another storage before.
  private var rewritten: [TableDescriptor] = []
  /// The tablespaces whose shared tablets still have emptied states of departed relations, for a slot.
  private var unfinishedHomes: Set<TableID> = []
  /// The tables of a branch or a restored database become readable with it. They had no other storage or rule before.
  private var branchTimes: Set<HybridTime> = []

  package init(_ catalog: CatalogSnapshot) {
    self.catalog = catalog
    guard catalog.hasConfiningRule else { return }
    let objects = catalog.tables.values.sorted { $0.id < $1.id }
    for object in objects { noteDeparture(of: object) }
    let misplaced = catalog.misplacedRetired
    let unforgotten = Set(misplaced.map(\.relation.id))
    unfinishedHomes = Set(misplaced.filter { !catalog.wasCopiedAway($0) }.flatMap(\.storages).map(\.home))
    branchTimes = Set(objects.filter { $0.database != nil && $0.readableFrom > .zero }.map(\.readableFrom))
    rewritten = objects.filter {
      $0.isTable && $0.readableFrom > .zero && !branchTimes.contains($0.readableFrom) && catalog.isConfined($0)
        && !unforgotten.contains($0.id)
    }
    // The catalog's leader takes these values out first.
    guard catalog.tablesWithExposedStatistics.isEmpty else { return }
    // A table that was made in its tablespace had values only before that had its rule.
    let analyzed = objects.filter {
      catalog.statistics[$0.id] != nil && ($0.tablespace != $0.storage.home || $0.partitioning != nil)
        && catalog.isConfined($0)
    }
    let confining = catalog.tablespaces.values.filter(\.rule.confines).map(\.id).sorted()
    catalogCauses = (
      confining + (analyzed + rewritten).map(\.id), (catalog.exposedBounds.map(\.tablet.id) + droppedBounds).sorted()
    )
    ofCatalog = Self.goal(catalogCauses.objects.map { UInt64($0.rawValue) } + catalogCauses.bounds.map(\.rawValue))
  }

  /// The tablets of dropped relations whose bounds show values. These stay in the catalog until the tablets go.
  private var droppedBounds: [TabletID] {
    catalog.tablets.values.filter { tablet in
      guard !catalog.isCurrent(tablet), let old = catalog.retiredOwner(of: tablet.id)?.relation else { return false }
      return (catalog.isConfined(old) || old.partitioning != nil)
        && BoundChoice(for: old, in: catalog).hasWholeValue(tablet.lower)
    }.map(\.id)
  }

  /// Whether a catalog that was erased for an earlier goal has nothing new to erase. So a `DROP` leaves the history that undoes it.
  package func catalogIsClean(after earlier: ErasureGoals) -> Bool {
    let before = earlier.catalog
    let wereConfined = catalogCauses.objects.allSatisfy { id in
      before.tablespaces[id]?.rule.confines ?? before.tables[id].map(before.isConfined)
        ?? catalog.tables[id].map { branchTimes.contains($0.readableFrom) } ?? false
    }
    return earlier.ofCatalog != 0 && wereConfined
      && Set(catalogCauses.bounds).isSuperset(of: earlier.catalogCauses.bounds)
  }

  private mutating func noteDeparture(of object: TableDescriptor) {
    for (_, range) in catalog.placedRanges(of: object) {
      let home = StorageID(startOf: range.lower).home
      // The first tablet of a relation that began with tablets of its own comes from no split.
      guard let first = catalog.tablet(of: range.lower), first.table != nil,
        first.parent != nil || first.hasAutomaticStart
      else { continue }
      separated.formUnion(catalog.tablets(in: range).map(\.id))
      if [home, object.tablespace].contains(where: { catalog.tablespaces[$0]?.rule.confines == true }) {
        departed[home, default: []].append(object.id)
      }
    }
  }

  package func goal(of id: TabletID) -> UInt64 {
    if id == .catalog { return ofCatalog }
    guard let tablet = catalog.tablets[id], catalog.hasConfiningRule else { return 0 }
    if tablet.bounds.isEmpty {
      // One that is about to take over others has no keys either.
      return catalog.isCurrent(tablet) ? 0 : Self.withoutKeys
    }
    let home = StorageID(startOf: tablet.lower).home
    guard tablet.table == nil else {
      // Nothing says any more whether a dropped one was split from a shared tablet.
      return departed[home] != nil && (separated.contains(id) || !catalog.isCurrent(tablet)) ? Self.ofOneRelation : 0
    }
    return goal(ofFilesAround: tablet.lower)
  }

  /// That of the shared tablets in a key's part of the key space.
  package func goal(ofFilesAround key: [UInt8]) -> UInt64 {
    let home = StorageID(startOf: key).home
    let gone = (departed[home] ?? []) + rewritten.filter { $0.storage.home != home || $0.isRegional }.map(\.id)
    return Self.goal(gone.map { UInt64($0.rawValue) + (unfinishedHomes.contains(home) ? 1 << 32 : 0) })
  }

  /// That of a store which is linked to the files around a key. They may have rows of any relation in that part of the key space.
  package func goal(of id: TabletID, linkedAround key: [UInt8]) -> UInt64 {
    let home = StorageID(startOf: key).home
    let tablespace = catalog.tablets[id].flatMap(catalog.tablespace(of:)) ?? home
    let hasLeft = tablespace != home && catalog.tablespaces[home]?.rule.confines == true
    return hasLeft ? Self.ofLinkedStore : goal(ofFilesAround: key)
  }

  /// Such tablets get no foreign values later, so they are erased once.
  private static let (ofOneRelation, withoutKeys): (UInt64, UInt64) = (1, 2)
  private static let ofLinkedStore: UInt64 = 3

  /// FNV-1a over the numbers, above the goals that have names.
  private static func goal(_ numbers: [UInt64]) -> UInt64 {
    numbers.isEmpty ? 0 : numbers.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ $1) &* 0x100_0000_01b3 } | 1 << 63
  }
}
