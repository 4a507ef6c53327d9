import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import Values

/// Turns changes of one table's rows into writes of the key-value layer: the rows, and the entries of all indexes. It stores nothing.
///
/// A *claim* is a write that another row can refuse: an entry of a unique or exclusion constraint, or a row at a new key. All entries
/// of such a row are claims too, as the row that has its key now may have equal ones. The removals of a batch come before its claims, so a
/// key may pass from one of its rows to another.
final class TableWrites: Sendable {
  /// Which writes of some changes are meant.
  struct Parts: OptionSet {
    let rawValue: UInt8
    /// Rows that go, or stay at their keys.
    static let rows = Parts(rawValue: 1)
    /// Rows at new keys.
    static let rowClaims = Parts(rawValue: 2)
    /// Entries that go, and new ones that no row can refuse.
    static let entries = Parts(rawValue: 4)
    static let entryClaims = Parts(rawValue: 8)
    /// The stronger locks of rows whose unique keys change.
    static let locks = Parts(rawValue: 16)

    /// With `rows`: those that are deleted are on their way to another partition.
    static let leaving = Parts(rawValue: 32)

    static let claims: Parts = [.rowClaims, .entryClaims]
    static let indexes: Parts = [.entries, .entryClaims]
    static let all: Parts = [.rows, .rowClaims, .indexes, .locks]
  }

  final class Index: Sendable {
    let entries: IndexEntries
    let relation: TableDescriptor
    let columns: [Int]
    /// A deferrable constraint has provisional entries, which no other row refuses.
    let makesClaims: Bool
    let exclusion: Exclusion?
    let global: GlobalKey?

    fileprivate init(_ index: IndexDescriptor, of table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError)
    {
      guard let relation = catalog.tables[index.relation] else { throw .indexDropped(index.name) }
      let makesClaims = (index.isUnique || index.isExclusion) && !index.deferral.isDeferrable
      exclusion =
        makesClaims && index.isExclusion && index.state.addsEntries ? try Exclusion(index, of: table, in: catalog) : nil
      global = index.state.addsEntries ? GlobalKey(index, of: table, in: catalog) : nil
      precondition(global == nil || makesClaims, "global key \(index.name) is deferrable")
      (entries, columns) = (IndexEntries(of: index, on: table), index.columnsUsed(of: table).sorted())
      (self.relation, self.makesClaims) = (relation, makesClaims)
    }
  }

  struct Writes {
    /// Rows that have to be locked `FOR UPDATE` first. As in PostgreSQL, an update conflicts with `FOR KEY SHARE` only if a value of a
    /// key really changes.
    var rekeyed: [[UInt8]] = []
    var batch = WriteBatch()
    /// New rows that an exclusion constraint has to judge.
    var excluded: [(exclusion: Exclusion, rows: [Row])] = []
    var global = GlobalClaims()

    static let locking = RowLocking(strength: .update, policy: .wait)
  }

  let table: TableDescriptor
  let indexes: [Index]
  /// The columns whose assignment makes an upsert lock `FOR UPDATE`.
  let lockingColumns: [Int]
  private let keyPositions: [Int]
  /// The keys that a foreign key can refer to by way of an index, with the partitions that have them; nil for all.
  private let referable: [(columns: [Int], scope: PartitionScope?)]

  /// Those of its key, its indexes and its foreign keys.
  let followedColumns: [Int]
  let hasStableChecks: Bool
  let isRegional: Bool
  /// Where the rows of other tables lie with its own: the columns that they refer to, and that of the partition's number.
  let columnsOfParent: [Int]

  /// Made once for each catalog, where that has the same table.
  /// - Throws: 40001 where an index is gone.
  static func of(_ table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) -> TableWrites {
    let known = catalog.derived.value(for: table.id) {
      catalog.tables[table.id].flatMap { try? TableWrites($0, in: catalog) }
    }
    if let known, known.table.isUnchangedCopy(of: table) { return known }
    return try TableWrites(table, in: catalog)
  }

  private init(_ table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
    indexes = try table.indexes.map { index throws(SQLError) in try Index(index, of: table, in: catalog) }
    referable = table.indexes.compactMap { index in
      let columns = table.referableColumns(of: index)
      return columns.isEmpty ? nil : (columns, table.scope(of: index))
    }
    (self.table, keyPositions) = (table, table.keyPositions)
    lockingColumns = table.lockingColumns
    hasStableChecks = table.hasStableChecks
    isRegional = table.isRegional
    let referenced = catalog.followers(of: table).flatMap(\.key.referencedColumns)
    columnsOfParent = referenced.isEmpty ? [] : referenced + [table.keyPositions[0]]
    followedColumns = keyPositions + indexes.flatMap(\.columns) + table.foreignKeys.flatMap(\.columns)
  }

  /// Whether the row gets another key, or another spelling of it.
  func moves(_ change: RowChange) -> Bool { change.old != nil && change.new != nil && !change.keeps(keyPositions) }

  /// Streams send such a move as an update, and any other one as a delete and an insert.
  private func movesInPartition(_ change: RowChange) -> Bool {
    moves(change) && table.declaredPartitionPosition.map { change.keeps([$0]) } ?? true
  }

  /// Whether an update conflicts with `FOR KEY SHARE`.
  func changesKey(_ change: RowChange) -> Bool { moves(change) || changesReferable(change) }

  private func changesReferable(_ change: RowChange) -> Bool {
    referable.contains { columns, scope in
      guard !change.keeps(columns) else { return false }
      guard let scope, let place = table.partitionPosition, case .int2(let number)? = change.old?[place] else {
        return true
      }
      return scope.numbers.contains(number)
    }
  }

  func takesKey(_ change: RowChange) -> Bool { change.old == nil || moves(change) }

  /// Whether an update gives up a key that another row could claim.
  func freesKey(_ change: RowChange) -> Bool {
    moves(change) || indexes.contains { $0.makesClaims && !change.keeps($0.columns) }
  }

  /// The rows that an update or a delete replaces are locked, and no key occurs twice.
  /// - Parameter models: by the relations of the indexes that have some.
  func writes(of changes: [RowChange], _ parts: Parts, models: [TableID: IndexModels] = [:]) throws(SQLError) -> Writes
  {
    var writes = Writes()
    if parts.contains(.locks) { writes.rekeyed = try rekeyed(by: changes) }
    if parts.contains(.rows) { try addRows(of: changes, areLeaving: parts.contains(.leaving), to: &writes.batch) }
    // A row that moves to another tablet gets there in one request with its entries.
    var additions = WriteBatch()
    if parts.contains(.rowClaims) {
      additions.insert(changes.compactMap { movesInPartition($0) ? $0.new : nil }, into: table, areMoved: true)
      additions.insert(changes.compactMap { takesKey($0) && !movesInPartition($0) ? $0.new : nil }, into: table)
    }
    for index in indexes {
      let concernedCount = changes.count { !$0.keeps(index.columns) }
      if concernedCount == 0 || parts.isDisjoint(with: .indexes) { continue }
      let own = models[index.relation.id] ?? IndexModels()
      func entries(of changes: [RowChange]) throws(SQLError) -> EntryChanges {
        var entries = EntryChanges(index.entries, relation: index.relation)
        for change in changes { try entries.add(change, by: own) }
        return entries
      }
      let concerned = concernedCount == changes.count ? changes : changes.filter { !$0.keeps(index.columns) }
      let adding =
        parts.contains(.indexes)
        ? concerned : concerned.filter { parts.contains(index.makesClaims || takesKey($0) ? .entryClaims : .entries) }
      let all = try entries(of: concerned)
      if parts.contains(.entries) { all.addRemovals(to: &writes.batch) }
      try (adding.count == concerned.count ? all : entries(of: adding)).addAdditions(to: &additions)
      if let key = index.global, !adding.isEmpty {
        let released = parts.contains(.entries) ? concerned.compactMap(\.old) : []
        try writes.global.add(adding.compactMap(\.new), releasing: released, of: key, index.entries)
      }
      if let exclusion = index.exclusion, !adding.isEmpty {
        writes.excluded.append((exclusion, adding.compactMap(\.new)))
      }
    }
    writes.batch.append(consume additions)
    return writes
  }

  /// The keys of the rows that stay in their places, and get other values in a unique key.
  func rekeyed(by changes: [RowChange]) throws(SQLError) -> [[UInt8]] {
    if referable.isEmpty { return [] }
    var keys: [[UInt8]] = []
    for change in changes where change.keeps(keyPositions) && changesReferable(change) {
      if let old = change.old { keys.append(try table.documentKey(for: old)) }
    }
    return keys
  }

  private func addRows(of changes: [RowChange], areLeaving: Bool, to batch: inout WriteBatch) throws(SQLError) {
    var (deleted, moved, replaced): ([[UInt8]], [[UInt8]], [Row]) = ([], [], [])
    var newKeys: [[UInt8]: [UInt8]] = [:]
    for change in changes {
      guard let old = change.old else { continue }
      guard let new = change.new else {
        deleted.append(try table.documentKey(for: old))
        continue
      }
      if change.keeps(keyPositions) { replaced.append(new) } else { moved.append(try table.documentKey(for: old)) }
      // The insert reports a new key that is too long.
      if movesInPartition(change) { newKeys[moved[moved.count - 1]] = try? table.documentKey(for: new) }
    }
    batch.delete(deleted, from: table, areMoved: areLeaving)
    batch.delete(moved, from: table, areMoved: true, newKeys: newKeys)
    batch.put(replaced, into: table)
  }
}
