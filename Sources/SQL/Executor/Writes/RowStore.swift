import KeyValueLayer
import Keys
import Plan
import Schema
import Values

/// The rows of one table with the entries of its indexes, as keys of the key-value layer.
///
/// A *claim* is a write that another row can refuse: a row at a new key, or an entry of a unique or exclusion constraint. All removals of
/// a batch come before its claims, so a key may pass from one of its rows to another.
struct RowStore: Sendable {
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

    static let claims: Parts = [.rowClaims, .entryClaims]
    static let indexes: Parts = [.entries, .entryClaims]
    static let all: Parts = [.rows, .rowClaims, .entries, .entryClaims]
  }

  private struct Index {
    var entries: IndexEntries
    var relation: TableDescriptor
    var columns: [Int]
    /// A deferrable constraint has provisional entries, which no other row refuses.
    var makesClaims: Bool
    var exclusion: Exclusion?
  }

  let table: TableDescriptor
  let keyValues: KeyValueTransaction
  private let indexes: [Index]
  private let keyPositions: [Int]
  /// The columns that a foreign key can refer to by way of an index.
  private let referableColumns: [Int]

  /// - Throws: 40001 where an index is gone.
  init(_ table: TableDescriptor, _ keyValues: KeyValueTransaction) throws(SQLError) {
    let catalog = keyValues.base.catalog
    var (indexes, referable): ([Index], Set<Int>) = ([], [])
    for index in table.indexes {
      guard let relation = catalog.tables[index.relation] else { throw .indexDropped(index.name) }
      let makesClaims = (index.isUnique || index.isExclusion) && !index.deferral.isDeferrable
      let isChecked = makesClaims && index.isExclusion && index.state.addsEntries
      indexes.append(
        Index(
          entries: IndexEntries(of: index, on: table), relation: relation,
          columns: index.columnsUsed(of: table).sorted(),
          makesClaims: makesClaims, exclusion: isChecked ? try Exclusion(index, of: table, in: catalog) : nil))
      let columns = index.keys.compactMap(\.column)
      if index.isUnique, index.predicate == nil, columns.count == index.keys.count { referable.formUnion(columns) }
    }
    (self.table, self.keyValues, self.indexes) = (table, keyValues, indexes)
    (keyPositions, referableColumns) = (table.keyPositions, referable.sorted())
  }

  /// Whether the row gets another key, or another spelling of it.
  func moves(_ change: RowChange) -> Bool { change.old != nil && change.new != nil && !change.keeps(keyPositions) }

  /// Whether an update gives up a key that another row could claim.
  func freesKey(_ change: RowChange) -> Bool {
    moves(change) || indexes.contains { $0.makesClaims && !change.keeps($0.columns) }
  }

  /// Whether new values in these columns concern an index.
  func hasIndex(on columns: [Int]) -> Bool { indexes.contains { $0.columns.contains(where: columns.contains) } }

  /// The rows that an update or a delete replaces are locked, and no key occurs twice.
  /// - Throws: 23505 or 23P01 for a claim that is refused.
  func write(_ changes: [RowChange], _ parts: Parts = .all) async throws(SQLError) {
    var batch = WriteBatch()
    if parts.contains(.rows) { try await addRows(of: changes, to: &batch) }
    if parts.contains(.rowClaims) {
      batch.insert(changes.compactMap { $0.old == nil || moves($0) ? $0.new : nil }, into: table)
    }
    var (additions, excluded): (WriteBatch, [(Exclusion, [Row])]) = (WriteBatch(), [])
    for index in indexes {
      let concerned = changes.filter { !$0.keeps(index.columns) }
      if concerned.isEmpty { continue }
      var entries = EntryChanges(index.entries, relation: index.relation)
      for change in concerned { try entries.add(change) }
      if parts.contains(.entries) { entries.addRemovals(to: &batch) }
      guard parts.contains(index.makesClaims ? .entryClaims : .entries) else { continue }
      entries.addAdditions(to: &additions)
      if let exclusion = index.exclusion { excluded.append((exclusion, concerned.compactMap(\.new))) }
    }
    batch.append(additions)
    do throws(SQLError) {
      // The holder of an exclusion constraint's lock must meet no entry of a writer that waits for it.
      for (exclusion, rows) in excluded { try await lock(rows, for: exclusion) }
      try await keyValues.write(batch)
      for (exclusion, rows) in excluded { try await check(rows, by: exclusion) }
    } catch { throw explained(error) }
  }

  private func addRows(of changes: [RowChange], to batch: inout WriteBatch) async throws(SQLError) {
    var (deleted, moved, rekeyed, replaced): ([[UInt8]], [[UInt8]], [[UInt8]], [Row]) = ([], [], [], [])
    for change in changes {
      guard let old = change.old else { continue }
      guard let new = change.new else {
        deleted.append(try table.documentKey(for: old))
        continue
      }
      guard change.keeps(keyPositions) else {
        moved.append(try table.documentKey(for: old))
        continue
      }
      replaced.append(new)
      if !change.keeps(referableColumns) { rekeyed.append(try table.documentKey(for: old)) }
    }
    // As in PostgreSQL, an update conflicts with FOR KEY SHARE only if a value of a key really changes.
    _ = try await keyValues.lock(rekeyed, in: table, RowLocking(strength: .update, policy: .wait), seeing: .newest)
    batch.delete(deleted, from: table)
    batch.delete(moved, from: table, areMoved: true)
    batch.put(replaced, into: table)
  }

  // MARK: Deferrable constraints

  /// Judges the provisional entries of rows. Those that are gone since ask for nothing.
  func settle(_ rows: [Row], in descriptor: IndexDescriptor) async throws(SQLError) {
    guard let index = indexes.first(where: { $0.relation.id == descriptor.relation }) else { return }
    if descriptor.isExclusion {
      let exclusion = try Exclusion(descriptor, of: table, in: keyValues.base.catalog)
      let keys = try rows.map { row throws(SQLError) in try table.documentKey(for: row) }
      let present = try await exclusion.rows(at: keys.filter { table.holds($0) }, reading: newestRows)
      try await lock(present, for: exclusion)
      return try await check(present, by: exclusion)
    }
    var (keys, known): ([[UInt8]], Set<[UInt8]>) = ([], [])
    for row in rows {
      guard let provisional = try index.entries.entry(for: row, isProvisional: true),
        let entry = try index.entries.entry(for: row)
      else { continue }
      let key = try index.relation.documentKey(for: provisional)
      // An entry with a NULL meets no other in either form.
      guard index.relation.holds(key), key != (try index.relation.documentKey(for: entry)) else { continue }
      if known.insert(key).inserted { keys.append(key) }
    }
    let found = try await keyValues.lock(
      keys, in: index.relation, RowLocking(strength: .update, policy: .wait), seeing: .newest)
    keys.removeAll { found[$0] == nil }
    var batch = WriteBatch()
    batch.delete(keys, from: index.relation)
    // Included columns may have changed since the row was queued.
    let entries = keys.compactMap { key -> Row? in
      guard var entry = found[key], let tie = descriptor.layout(of: table).tiePosition else { return nil }
      entry[tie] = .bytes([])
      return entry
    }
    batch.insert(entries, into: index.relation)
    do throws(SQLError) { try await keyValues.write(batch) } catch { throw explained(error) }
  }

  // MARK: Exclusion constraints

  private func lock(_ rows: [Row], for exclusion: Exclusion) async throws(SQLError) {
    try await keyValues.base.mutateAlone(inOrder: try exclusion.locks(for: rows), deadline: keyValues.deadline)
  }

  private func check(_ rows: [Row], by exclusion: Exclusion) async throws(SQLError) {
    try await exclusion.check(rows, reading: newestRows)
  }

  private func newestRows(_ read: TableRead) async throws(SQLError) -> [Row] {
    try await keyValues.base.readNewest(
      keyValues.current(read), locking: Exclusion.locking, deadline: keyValues.deadline
    ).all()
  }

  /// An error of an index's relation is one of its table.
  private func explained(_ error: SQLError) -> SQLError {
    if error.state == .undefinedTable, keyValues.base.catalog.tables[table.id] != nil {
      return .tableChanged(table.name)
    }
    guard error.state == .uniqueViolation else { return error }
    var renamed = error
    (renamed.schema, renamed.table) = (table.schema, table.name)
    return renamed
  }
}

extension RowChange {
  /// Whether it is an update that leaves these columns as they are.
  func keeps(_ positions: [Int]) -> Bool {
    guard let old, let new else { return false }
    return positions.allSatisfy { old[$0].isIdentical(to: new[$0]) }
  }
}

extension SQLError {
  /// Whether another row has refused a claim.
  var refusesClaim: Bool { state == .uniqueViolation || state == .exclusionViolation }

  /// Whether it follows from the values of a row, and leaves the transaction able to go on.
  var isOfRow: Bool { !["08", "25", "40", "53", "55", "57", "58", "72", "XX"].contains(state.code.prefix(2)) }

  static func indexDropped(_ name: String) -> SQLError {
    SQLError(
      .serializationFailure, "index \"\(name)\" was dropped by another statement", hint: "Run the statement again.")
  }

  static func tableChanged(_ name: String) -> SQLError {
    SQLError(
      .serializationFailure, "table \"\(name)\" was changed during the statement", hint: "Run the statement again.")
  }
}
