import Keys
import Schema

/// What a transaction has changed in the catalog, and how its view of the catalog differs from the newest one.
struct OwnSchema: Sendable {
  /// Whether it changes the catalog, whose tablet then decides its commit.
  private(set) var isChanged = false
  /// The last statement that has sent a change, and the last one whose change may still be on its way to the catalog.
  private(set) var lastChange: UInt32 = 0
  private(set) var unsettledChange: UInt32 = 0
  /// The catalog as it has seen it last; nil, or of an older version, until somebody asks.
  private(set) var view: CatalogSnapshot?
  /// The definitions at the time of its snapshot, once it has asked for them.
  private(set) var snapshotCatalog: CatalogSnapshot?
  /// The tables that it changes, and whose tablets know.
  private(set) var fenced: Set<TableID> = []
  /// Those of which its snapshot has all rows: it changed them before, or no other transaction has written to them since.
  private var complete: Set<TableID> = []
  /// Those that another transaction has written to since its snapshot.
  private(set) var outdated: Set<TableID> = []
  /// With a snapshot of its own: the tables that it has used, by schema and name.
  private var names: [[[UInt8]]: TableID] = [:]

  // MARK: Changes

  mutating func beginChanges() { isChanged = true }

  mutating func noteChange(by statement: UInt32) {
    precondition(isChanged, "statement \(statement) changes the catalog, which would not decide its commit")
    lastChange = statement
  }

  /// The answer to the last change is lost.
  mutating func doubtLastChange() { unsettledChange = lastChange }

  mutating func fence(_ tables: [TableID]) {
    precondition(isChanged, "a transaction fences tables, and changes none")
    fenced.formUnion(tables)
  }

  mutating func release(_ table: TableID) { fenced.remove(table) }

  /// - Parameter statement: set where the catalog has forgotten the later changes.
  mutating func rollBack(to statement: UInt32?, keeping isKept: (TableID) -> Bool) {
    precondition(unsettledChange <= statement ?? .max, "a change could arrive behind its rollback")
    lastChange = statement ?? lastChange
    fenced = fenced.filter(isKept)
    complete.formIntersection(fenced)
  }

  // MARK: The snapshot

  func snapshotHasAllRows(of table: TableID) -> Bool { complete.contains(table) }

  /// - Parameter tables: those that were fenced before the snapshot's time was chosen.
  mutating func noteSnapshot(after tables: Set<TableID>) { complete = tables }

  mutating func noteUnchanged(_ table: TableID) { complete.insert(table) }

  mutating func noteOutdated(_ table: TableID) {
    outdated.insert(table)
    view = nil
  }

  mutating func keep(_ view: CatalogSnapshot) { self.view = view }

  /// - Returns: the first one that it was given.
  mutating func keep(snapshotCatalog given: CatalogSnapshot) -> CatalogSnapshot {
    let first = snapshotCatalog ?? given
    snapshotCatalog = first
    return first
  }

  /// - Returns: false where the transaction has used another table under this one's name.
  mutating func noteName(of table: TableDescriptor) -> Bool {
    let name = [Array(table.schema.utf8), Array(table.name.utf8)]
    if names[name] == nil { names[name] = table.id }
    return names[name] == table.id
  }
}
