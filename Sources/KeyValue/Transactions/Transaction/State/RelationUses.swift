import Keys
import Schema

/// What a transaction has done to each relation, and with which of its statements.
struct RelationUses: Sendable {
  private struct Use {
    /// Where its rows lay when the transaction first wrote to it, or read it under a snapshot of its own.
    var storage: StorageID?
    /// The oldest version under which the transaction has written to it, and the first statement that did so.
    var oldestVersion: UInt32?
    var writtenSince: UInt32 = 0
    /// The last statement that has written to it, or tried to.
    var lastWrite: UInt32 = 0
    /// The first statement that has locked or written rows of it, and the first that has written some. A change of the relation waits
    /// for the transaction, unless a savepoint has undone these statements.
    var firstLock: UInt32?
    var firstWrite: UInt32?
  }

  private var uses = SmallDictionary<TableID, Use>()

  @inline(__always)
  private mutating func change(_ relation: TableID, _ body: (inout Use) -> Void) {
    uses.change(relation, default: Use()) { use in
      body(&use)
      precondition(use.firstWrite == nil || use.firstLock != nil, "rows of \(relation) are written and not locked")
    }
  }

  // MARK: Versions and storages

  var hasWritten: Bool { uses.contains { $0.value.oldestVersion != nil } }

  /// The oldest versions under which it has written to relations, in no order.
  var writtenVersions: [(relation: TableID, version: UInt32)] {
    var all: [(relation: TableID, version: UInt32)] = []
    all.reserveCapacity(uses.count)
    for (relation, use) in uses { if let version = use.oldestVersion { all.append((relation, version)) } }
    return all
  }

  var storages: [TableID: StorageID] { uses.reduce(into: [:]) { $0[$1.key] = $1.value.storage } }

  func storage(of relation: TableID) -> StorageID? { uses[relation]?.storage }

  func hasWritten(to relation: TableID, after statement: UInt32) -> Bool { uses[relation]?.lastWrite ?? 0 > statement }

  mutating func note(writing table: TableDescriptor, by statement: UInt32) {
    note(writing: table.id, version: table.version, in: table.storage, by: statement...statement)
  }

  /// - Parameter storage: nil leaves the known one.
  mutating func note(writing relation: TableID, version: UInt32, in storage: StorageID?, by span: ClosedRange<UInt32>) {
    change(relation) { use in
      if use.oldestVersion == nil { use.writtenSince = span.lowerBound }
      use.oldestVersion = min(use.oldestVersion ?? .max, version)
      use.storage = storage ?? use.storage
      use.lastWrite = span.upperBound
    }
  }

  /// The first storage that is noted for a relation stays.
  mutating func note(_ storage: StorageID, of relation: TableID) {
    change(relation) { $0.storage = $0.storage ?? storage }
  }

  /// A rollback has released a table that the transaction had changed. The rows that it wrote before are right under this version.
  mutating func restore(version: UInt32, of table: TableID) {
    change(table) { if $0.oldestVersion != nil { $0.oldestVersion = version } }
  }

  /// A rollback has brought an earlier state of a table back.
  /// - Parameter isOwn: says whether the transaction's changes gave the table a storage.
  mutating func restore(storageOf table: TableDescriptor, isOwn: (StorageID) -> Bool) {
    change(table.id) { if let known = $0.storage, isOwn(known) { $0.storage = table.storage } }
  }

  mutating func forgetWrites(to relation: TableID) { uses[relation]?.oldestVersion = nil }

  /// A statement that runs again under a newer version must not leave the older one behind.
  mutating func forgetWrites(after statement: UInt32, keepsStorages: Bool) {
    for (relation, use) in uses where use.writtenSince > statement {
      uses[relation]?.oldestVersion = nil
      uses[relation]?.writtenSince = 0
      if !keepsStorages { uses[relation]?.storage = nil }
    }
  }

  // MARK: Rows

  /// Whether it has written rows of a relation; false where it has only locked some, and nil where it has done neither.
  func writesRows(of relation: TableID) -> Bool? {
    guard let use = uses[relation], use.firstLock != nil else { return nil }
    return use.firstWrite != nil
  }

  mutating func note(using relation: TableID, writes: Bool, by statement: UInt32) {
    change(relation) { use in
      use.firstLock = use.firstLock ?? statement
      if writes { use.firstWrite = use.firstWrite ?? statement }
    }
  }

  mutating func forgetRows(after statement: UInt32) {
    for (relation, use) in uses where use.firstWrite ?? use.firstLock ?? 0 > statement {
      uses[relation]?.firstWrite = nil
      if use.firstLock ?? 0 > statement { uses[relation]?.firstLock = nil }
    }
  }
}
