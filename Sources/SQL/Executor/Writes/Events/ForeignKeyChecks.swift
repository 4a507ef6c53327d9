import KeyValueLayer
import Keys
import Mutants
import Operations
import Schema
import Synchronization
import Values

/// The checks of one foreign key. They look at the rows that are committed now, and lock what they rely on.
struct ForeignKeyChecks {
  /// A foreign key with its table. The statements of one catalog share it.
  final class Subject: Sendable {
    let key: ForeignKey
    fileprivate let table: TableDescriptor
    private let known = Mutex<ReferencedKeys.Layout?>(nil)

    init(_ key: ForeignKey, of table: TableDescriptor) {
      self.key = key
      self.table = table
    }

    fileprivate func referencedKeys(in catalog: CatalogSnapshot) throws(SQLError) -> ReferencedKeys {
      if let layout = known.withLock({ $0 }), layout.holds(in: catalog) { return ReferencedKeys(layout, in: catalog) }
      let layout = try ReferencedKeys.Layout(of: key, on: table, in: catalog)
      known.withLock { $0 = layout }
      return ReferencedKeys(layout, in: catalog)
    }
  }

  private let subject: Subject
  private let child: TableDescriptor
  private let keyValues: KeyValueTransaction

  /// Without an index each part of a search costs a scan.
  private static let (indexedKeysMax, scannedKeysMax) = (128, 2_000)
  /// An error names the earliest key that one of so many rows refers to.
  private static let comparedRowsMax = 1_000

  init(_ key: ForeignKey, of child: TableDescriptor, _ keyValues: KeyValueTransaction) {
    self.init(Subject(key, of: child), keyValues)
  }

  init(_ subject: Subject, _ keyValues: KeyValueTransaction) {
    self.subject = subject
    self.keyValues = keyValues
    // The actions search the snapshot, of which a newer index lacks entries.
    var searched = subject.table
    if case let newer = keyValues.base.catalog.incomplete, !newer.isEmpty {
      searched.indexes.removeAll { newer.contains($0.relation) }
    }
    self.child = searched
  }

  private var key: ForeignKey { _read { yield subject.key } }
  private var catalog: CatalogSnapshot { keyValues.base.catalog }

  private var hasProxyLocks: Bool {
    guard let parent = catalog.tables[key.referencedTable] else { return false }
    return parent.keyLayout.hasProxyLocks && parent.partitioning == nil && parent.id != child.id && !key.hasPeriod
  }

  // MARK: The referring side

  /// Locks the keys that rows refer to. Above `READ COMMITTED` a key has to be in the snapshot too.
  /// - Returns: the places of the rows whose keys are not there, with an error where no such key can be.
  func missing(_ rows: [Row]) async throws(SQLError) -> [(index: Int, error: SQLError?)] {
    while true {
      let before = catalog.tables[key.referencedTable]
      do throws(SQLError) { return try await missing(rows, asksSnapshot: snapshotCounts, byProxy: hasProxyLocks) } catch
      {
        // The check has waited for a change of the referenced table, and COPY cannot run again as a whole.
        guard error.needsNewPlan, let before, let after = catalog.tables[key.referencedTable],
          before.version != after.version, key.referencedColumns.allSatisfy({ before.keepsColumn(at: $0, in: after) })
        else { throw error }
      }
    }
  }

  /// False also where the snapshot is older than the table or the index, and so has none of its keys. PostgreSQL does not ask the
  /// snapshot of a partitioned table either.
  private var snapshotCounts: Bool {
    guard keyValues.base.options.isolation > .readCommitted, let parent = catalog.tables[key.referencedTable] else {
      return false
    }
    let start = keyValues.base.earliestRead
    guard !parent.isDivided || key.referencedPartition != nil, parent.readableFrom <= start else {
      return false
    }
    if parent.indexes.allSatisfy({ $0.readableFrom <= start }) { return true }
    let target = (try? subject.referencedKeys(in: catalog))?.target.id
    return parent.indexes.allSatisfy { $0.relation != target || $0.readableFrom <= start }
  }

  private func missing(_ rows: [Row], asksSnapshot: Bool, byProxy: Bool = false) async throws(SQLError) -> [(
    index: Int, error: SQLError?
  )] {
    if rows.isEmpty { return [] }
    if key.hasPeriod {
      return try await PeriodChecks(key, of: child, keyValues).violations(by: rows, asksSnapshot: asksSnapshot)
        .map { ($0.index, $0.error) }
    }
    let keys = try subject.referencedKeys(in: catalog)
    let references = References(of: rows, by: keys)
    if keys.partitionNumbers != nil {
      let locator = KeyLocator(keys: keys, child: child, keyValues: keyValues)
      let found = try await locator.lock(referredToBy: rows)
      let seen = asksSnapshot ? try await locator.inSnapshot(referredToBy: rows, likely: found) : found
      let kept = references.keys { found[$0] != nil && seen[$0] != nil }
      return references.missing(from: SmallSet(kept), goneSinceSnapshot: Set(references.keys { seen[$0] != nil }))
    }
    let wanted = asksSnapshot ? try await keyValues.present(references.keys, in: keys.target) : references.keys
    let pinned = byProxy ? try await pin(wanted, of: keys, beside: rows[0]) : nil
    let (found, hasWaited) = if let pinned { (pinned, false) } else { try await lock(wanted, of: keys) }
    if found.count == rows.count { return [] }
    return references.missing(
      from: found, goneSinceSnapshot: asksSnapshot || hasWaited ? Set(wanted).subtracting(found) : [])
  }

  /// Takes proxy locks in the tablet of a referring row.
  /// - Returns: the keys that are there; nil where they have to be locked themselves.
  private func pin(_ wanted: [[UInt8]], of keys: ReferencedKeys, beside row: Row) async throws(SQLError)
    -> SmallSet<[UInt8]>?
  {
    // Other transactions may know other tablets of the table, or not know the foreign key.
    guard !wanted.isEmpty, !keyValues.base.hasOwnCatalog(by: .changes), let document = try? child.documentKey(for: row),
      let range = KeyRange(prefix: document)
    else { return nil }
    let locks = ProxyLocks(for: wanted, of: key, in: child, ranges: [range], strength: .keyShare)
    return try await keyValues.pin(wanted, in: keys.target, by: locks)
  }

  /// Whether a key that goes during the check's wait is a conflict. PostgreSQL takes a new snapshot of a partitioned table.
  var mindsWaits: Bool {
    keyValues.base.options.isolation > .readCommitted && catalog.tables[key.referencedTable]?.isDivided == true
  }

  /// - Returns: the keys that are there; with `mindsWaits`, also whether it has waited.
  private func lock(_ wanted: [[UInt8]], of keys: ReferencedKeys) async throws(SQLError) -> (
    found: SmallSet<[UInt8]>, hasWaited: Bool
  ) {
    let mindsWaits = mindsWaits
    if mindsWaits {
      let mark = keyValues.mark()
      do throws(SQLError) { return (try await keys.pin(wanted, in: keyValues, mayWait: false), false) } catch {
        guard error.state == .lockNotAvailable else { throw error }
        try await keyValues.rollback(to: mark)
      }
    }
    return (try await keys.pin(wanted, in: keyValues, mayWait: true), mindsWaits)
  }

  /// A row that has been deleted or has got another value since it was written asks for nothing.
  /// - Throws: 23503.
  func requireReferenced(by written: [Row]) async throws(SQLError) {
    let rows = child.isPlaced(by: key) ? try await withoutGoneRows(written) : written
    let suspects = try await missing(rows)
    if suspects.isEmpty { return }
    let keys = try subject.referencedKeys(in: catalog)
    let documents = try suspects.map { suspect throws(SQLError) in try child.documentKey(for: rows[suspect.index]) }
    let current = try await keyValues.lock(
      documents.filter { child.holds($0) }, in: child, ReferencedKeys.locking, seeing: .newest)
    for (suspect, document) in zip(suspects, documents) {
      let row = rows[suspect.index]
      if current[document]?.isEqual(to: row, at: key.columns) == true { throw suspect.error ?? keys.missing(for: row) }
    }
    // It may have another primary key by now.
    let gone = suspects.map { GoneKeys.Key(old: key.values(in: rows[$0.index]), new: nil) }.filter {
      !$0.old.contains(where: \.isNull)
    }
    if let row = try await firstRow(referringTo: gone) { throw keys.missing(for: row) }
  }

  /// Spares the search of all regions for the parent of a row that its transaction has deleted again. A row that follows its parent
  /// moves only to a parent that is there, or with a check of its own.
  private func withoutGoneRows(_ rows: [Row]) async throws(SQLError) -> [Row] {
    let locator = KeyLocator(keys: try subject.referencedKeys(in: catalog), child: child, keyValues: keyValues)
    let numbers = try await locator.lock(referredToBy: rows, looksFurther: false)
    let documents = try zip(rows, numbers).map { row, number throws(SQLError) in
      number != nil || key.values(in: row).contains(where: \.isNull) ? nil : try child.documentKey(for: row)
    }
    let doubtful = documents.compactMap(\.self).filter { child.holds($0) }
    if doubtful.isEmpty { return rows }
    let current = try await keyValues.lock(doubtful, in: child, ReferencedKeys.locking, seeing: .newest)
    return zip(rows, documents).filter { row, document in
      document.map { !child.holds($0) || current[$0]?.isEqual(to: row, at: key.columns) == true } ?? true
    }.map(\.0)
  }

  // MARK: The referenced side

  /// Waits for the transactions that refer to these keys under proxy locks, and keeps further ones from it.
  func excludeReferences(to gone: [GoneKeys.Key]) async throws(SQLError) {
    guard hasProxyLocks, Rule.removalsTakeProxyLocks.holds else { return }
    var unlimited = key
    unlimited.scope = nil
    let references = References(
      of: gone.map { child.row(of: $0.old, at: key.columns) },
      by: try ReferencedKeys(of: unlimited, on: child, in: catalog))
    _ = try await keyValues.take(
      ProxyLocks(for: references.keys, of: key, in: child, ranges: child.allKeys.asRanges, strength: .update))
  }

  /// Those of some keys that went away which no row has now.
  func stillMissing(_ keys: [GoneKeys.Key]) async throws(SQLError) -> [GoneKeys.Key] {
    let rows = keys.map { child.row(of: $0.old, at: key.columns) }
    return try await missing(rows, asksSnapshot: false).map { keys[$0.index] }
  }

  /// - Parameter mayComeBack: whether it is enough that another row has the key now.
  /// - Throws: 23503. In dialect 18 it is 23001 where keys may not come back, which is under `RESTRICT`.
  func requireUnreferenced(_ keys: [GoneKeys.Key], of table: TableDescriptor, mayComeBack: Bool, in dialect: Dialect)
    async throws(SQLError)
  {
    guard let row = try await blockingRow(of: keys, mayComeBack: mayComeBack) else { return }
    let compared = key.comparedTypes(of: child, in: catalog)
    let values = zip(key.columns, key.referencedColumns).map { own, referenced in
      let value = compared[own].map(row[own].groupable) ?? row[own]
      return value.converted(from: child.columns[own].type, toKeyOf: table.columns[referenced].type) ?? value
    }
    let shown = table.shownKey(key.referencedColumns, values, in: catalog)
    let restricts = !mayComeBack && dialect >= .postgres18
    var error = SQLError(
      restricts ? "23001" : .foreignKeyViolation,
      "update or delete on table \"\(table.name)\" violates \(restricts ? "RESTRICT setting of " : "")"
        + "foreign key constraint \"\(key.name)\" on table \"\(child.name)\"",
      detail: "\(shown) is \(restricts ? "" : "still ")referenced from table \"\(child.name)\"."
    ).with(.stillReferenced)
    (error.schema, error.table, error.constraint) = (child.schema, child.name, key.name)
    error.partition = key.scope?.numbers.first
    throw error
  }

  /// A row with the values of a key that may not go.
  private func blockingRow(of keys: [GoneKeys.Key], mayComeBack: Bool) async throws(SQLError) -> Row? {
    if key.hasPeriod {
      return try await PeriodChecks(key, of: child, keyValues).firstReferenced(among: keys)
        .map { child.row(of: $0.old, at: key.columns) }
    }
    // Mostly no row refers to a deleted key, and keys that pass between rows are all there.
    if mayComeBack, keys[0].new == nil, try await firstRow(referringTo: keys) == nil { return nil }
    return try await firstRow(referringTo: mayComeBack ? try await absent(keys) : keys)
  }

  private func absent(_ keys: [GoneKeys.Key]) async throws(SQLError) -> [GoneKeys.Key] {
    // The values are known without the partitions of the rows that have them.
    var unlimited = key
    unlimited.scope = nil
    let rows = keys.map { child.row(of: $0.old, at: key.columns) }
    let checks = ForeignKeyChecks(unlimited, of: child, keyValues)
    return try await checks.missing(rows, asksSnapshot: false).map { keys[$0.index] }
  }

  /// The row that refers to the earliest of the keys.
  private func firstRow(referringTo keys: [GoneKeys.Key]) async throws(SQLError) -> Row? {
    for part in try parts(of: keys) {
      let rows = try await newestRows(part, limit: Self.comparedRowsMax)
      if rows.isEmpty { continue }
      let byValue = Dictionary(rows.map { (comparable(key.values(in: $0)), $0) }) { first, _ in first }
      return keys.lazy.compactMap { byValue[comparable($0.old)] }.first ?? rows[0]
    }
    return nil
  }

  // MARK: Searching

  /// Values of the referring columns, equal where SQL says so.
  func comparable(_ values: [Datum]) -> GroupKey {
    let compared = key.comparedTypes(of: child, in: catalog)
    return GroupKey(
      zip(values, key.columns).map { $0.groupable(as: compared[$1] ?? child.columns[$1].type.kind) })
  }

  /// Searches for some keys. A row is compared with one key of several columns after the other, so those go in parts.
  func parts(of keys: [GoneKeys.Key]) throws(SQLError) -> [ReferencingRows] {
    if keys.isEmpty { return [] }
    guard keys.count > Self.indexedKeysMax, key.columns.count > 1 else {
      return [ReferencingRows(child, key, keys, in: catalog)]
    }
    let size = try isUnindexed(keys[0]) ? Self.scannedKeysMax : Self.indexedKeysMax
    return stride(from: 0, to: keys.count, by: size).map {
      ReferencingRows(child, key, Array(keys[$0...].prefix(size)), in: catalog)
    }
  }

  /// Whether a search reads the whole table.
  func isUnindexed(_ gone: GoneKeys.Key) throws(SQLError) -> Bool {
    let rows = ReferencingRows(child, key, [gone], in: catalog)
    guard case .ranges(let ranges) = try rows.path(in: catalog) else { return false }
    return !ranges.isEmpty && ranges == rows.scannedRanges
  }

  /// The referring rows, locked. They have only the columns of the foreign key and of the primary key.
  func newestRows(_ rows: ReferencingRows, limit: Int?) async throws(SQLError) -> [Row] {
    let positions = key.columns + child.keyPositions
    let search = ReferenceSearch(rows: rows, child: child, keyValues: keyValues)
    return try await search.lock(columns: positions, limit: limit).map { child.row(of: $0, at: positions) }
  }
}

extension TableDescriptor {
  fileprivate func keepsColumn(at position: Int, in later: TableDescriptor) -> Bool {
    position < min(columns.count, later.columns.count) && columns[position].id == later.columns[position].id
      && columns[position].type == later.columns[position].type
  }
}

extension ReferencedKeys {
  /// Locks some of them. For a unique index it locks the rows before their entries, as a writer of those rows does.
  /// - Returns: those that are there.
  func pin(_ wanted: [[UInt8]], in keyValues: KeyValueTransaction, mayWait: Bool) async throws(SQLError) -> SmallSet<
    [UInt8]
  > {
    let policy: LockWaitPolicy = mayWait ? .wait : .noWait
    if target.id != referenced.id {
      let waiting = mayWait ? Conflicts.waiting : RowLocking(strength: .keyShare, policy: policy)
      let entries = try await keyValues.lock(wanted, in: target, waiting, seeing: .newest)
      let owners = try entries.values.map { entry throws(SQLError) in try referenced.owner(of: entry, in: target) }
      _ = try await keyValues.pin(owners, in: referenced, policy)
    }
    return try await keyValues.pin(wanted, in: target, policy)
  }
}

/// The keys that some rows refer to by one foreign key.
struct References {
  /// Nil where a row refers to nothing; an error where no such key can be.
  private let wanted: [Result<[UInt8]?, SQLError>]

  init(of rows: [Row], by keys: ReferencedKeys) {
    wanted = rows.map { row in Result { () throws(SQLError) in try keys.documentKey(referredToBy: row) } }
  }

  var keys: [[UInt8]] { wanted.compactMap { try? $0.get() } }

  /// Those of the rows at some places.
  func keys(where isMeant: (Int) -> Bool) -> [[UInt8]] {
    wanted.indices.filter(isMeant).compactMap { try? wanted[$0].get() }
  }

  /// - Returns: the places of the rows whose keys are not there, with an error where that is not all to say.
  func missing(from found: SmallSet<[UInt8]>, goneSinceSnapshot gone: Set<[UInt8]> = []) -> [(
    index: Int, error: SQLError?
  )] {
    wanted.enumerated().compactMap { index, result in
      switch result {
      case .failure(let error): return (index, error)
      case .success(let key):
        guard let key, !found.contains(key) else { return nil }
        return (index, gone.contains(key) ? SQLError.concurrentUpdate() : nil)
      }
    }
  }
}

extension SQLError {
  /// In any dialect.
  package var breaksForeignKey: Bool { state == .foreignKeyViolation || cause == .stillReferenced }
}
