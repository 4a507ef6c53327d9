import KeyValueLayer
import Keys
import Mutants
import Operations
import Plan
import Schema
import Values

/// `ON CONFLICT`: which row each of some proposed ones meets. It names its look-ups, and `ConflictResolver` makes them.
struct Conflicts {
  struct LookUp {
    var keys: [[UInt8]]
    var relation: TableDescriptor
    var locking: RowLocking
  }

  enum Meeting {
    /// Its keys are free, and are its own from now on.
    case nothing
    /// `DO NOTHING` skips it.
    case ignored
    /// `DO UPDATE` has locked this row.
    case row(key: [UInt8], Row)
  }

  private let arbiter: Arbiter
  /// False where the entry of an index says enough.
  private let readsRows: Bool
  /// The next one comes last.
  private var indexLookUps: [(index: TableWrites.Index, keys: [[UInt8]])] = []
  /// The keys of the table that are still to be looked up, behind the indexes.
  private var documents: [[UInt8]] = []
  /// The key of the row that has each key of the arbiter.
  private var owners = SmallDictionary<[UInt8], [UInt8]>()
  /// For `DO UPDATE`: the rows that may be changed.
  private var rows = SmallDictionary<[UInt8], LockedRow>()

  /// It locks nothing, but waits for a transaction that is taking a key away.
  static let waiting = RowLocking(strength: .keyShare, policy: .waitOnly)
  /// The same for a transaction that has written the row in any way. Above `READ COMMITTED` it minds every change since the snapshot.
  static let watching = RowLocking(strength: .share, policy: .waitOnly)

  /// - Parameters:
  ///   - readsRows: whether `DO NOTHING` also looks at the row of each index entry that it meets.
  ///   - rivals: by global key, the entries that the proposed rows meet in other partitions than their own.
  init(of proposed: [Row], by arbiter: Arbiter, readsRows: Bool, rivals: [TableID: [Row]]) throws(SQLError) {
    (self.arbiter, self.readsRows) = (arbiter, readsRows || arbiter.updates)
    if arbiter.hasPrimaryKey {
      documents = try proposed.map { row throws(SQLError) in try arbiter.table.documentKey(for: row) }
    }
    for index in arbiter.indexes {
      var keys: [[UInt8]] = []
      for row in proposed {
        if let entry = try Arbiter.entry(of: row, in: index) { keys.append(try index.relation.documentKey(for: entry)) }
      }
      if !keys.isEmpty { indexLookUps.append((index, keys)) }
      for entry in rivals[index.relation.id] ?? [] { try note(entry, of: index) }
    }
    indexLookUps.reverse()
  }

  /// Nil once all are made.
  var nextLookUp: LookUp? {
    if let next = indexLookUps.last {
      return LookUp(keys: next.keys, relation: next.index.relation, locking: Self.waiting)
    }
    return documents.isEmpty
      ? nil : LookUp(keys: documents, relation: arbiter.table, locking: arbiter.locking)
  }

  /// - Parameter found: the rows of `nextLookUp`.
  mutating func take(_ found: SmallDictionary<[UInt8], LockedRow>) throws(SQLError) {
    if let lookUp = indexLookUps.popLast() {
      for key in lookUp.keys { if let entry = found[key]?.row { try note(entry, of: lookUp.index) } }
      return
    }
    for document in documents {
      guard let row = found[document]?.row else { continue }
      // A row may have got other keys before it was locked.
      for key in readsRows ? try arbiter.keys(of: row) : [document] { owners[key] = document }
    }
    (documents, rows) = ([], found)
  }

  private mutating func note(_ entry: Row, of index: TableWrites.Index) throws(SQLError) {
    let document = try arbiter.table.owner(of: entry, in: index.relation)
    if readsRows { documents.append(document) } else { owners[try Arbiter.key(of: entry, in: index)] = document }
  }

  /// Whether the look-ups have found no row.
  var isEmpty: Bool { owners.isEmpty }

  /// Whether a row has one of the keys of this proposed one.
  func hasKey(of row: Row) throws(SQLError) -> Bool { try arbiter.keys(of: row).contains { owners[$0] != nil } }

  /// The proposed rows come in their order.
  /// - Throws: 21000 where `DO UPDATE` meets a row that the statement has inserted or changed.
  mutating func meet(_ row: Row) throws(SQLError) -> Meeting {
    precondition(indexLookUps.isEmpty && documents.isEmpty, "a row meets others before they are looked up")
    let own = try arbiter.keys(of: row)
    guard let owner = own.lazy.compactMap({ [owners] in owners[$0] }).first else {
      let document = try arbiter.table.documentKey(for: row)
      for key in own { owners[key] = document }
      return .nothing
    }
    if !Rule.skippedRowsTakeNoKeys.holds { for key in own { owners[key] = owner } }
    guard arbiter.updates else { return .ignored }
    guard let stored = rows[owner]?.row else { throw .secondUpdate }
    return .row(key: owner, stored)
  }

  mutating func noteChange(ofRowAt key: [UInt8]) { rows[key] = nil }
}

/// The keys by which rows of a table are duplicates of each other.
final class Arbiter: Sendable {
  let writes: TableWrites
  let table: TableDescriptor
  let hasPrimaryKey: Bool
  let hasExclusion: Bool
  let updates: Bool
  /// How a row that is met is locked. As in PostgreSQL, the columns that an update names decide: it has no values yet.
  let locking: RowLocking
  fileprivate let indexes: [TableWrites.Index]

  /// - Parameters:
  ///   - relations: of indexes. An exclusion constraint has no such keys.
  ///   - assignsPrimaryKey: as in `ConflictArbiter`.
  init(
    hasPrimaryKey: Bool, indexes relations: [TableID], action: ConflictAction, assignsPrimaryKey: Bool,
    of writes: TableWrites
  ) throws(SQLError) {
    self.writes = writes
    (table, self.hasPrimaryKey) = (writes.table, hasPrimaryKey)
    if case .update(let assignments, _) = action {
      let namesKey = assignsPrimaryKey || assignments.contains { writes.lockingColumns.contains($0.column) }
      (updates, locking) = (true, RowLocking(strength: namesKey ? .update : .noKeyUpdate, policy: .wait))
    } else {
      (updates, locking) = (false, Conflicts.watching)
    }
    let named = writes.indexes.filter { relations.contains($0.relation.id) }
    guard named.count == relations.count else { throw .tableChanged(writes.table.name) }
    indexes = named.filter { !$0.entries.index.isExclusion }
    hasExclusion = indexes.count < named.count
  }

  /// The document keys, in the table and in the indexes, that no two rows may share.
  fileprivate func keys(of row: Row) throws(SQLError) -> [[UInt8]] {
    var keys = hasPrimaryKey ? [try table.documentKey(for: row)] : []
    for index in indexes {
      if let entry = try Self.entry(of: row, in: index) { keys.append(try Self.key(of: entry, in: index)) }
    }
    return keys
  }

  var hasGlobalKey: Bool { indexes.contains { $0.global != nil } }

  /// The values of its global keys that some new rows would take.
  func globalClaims(of rows: [Row]) throws(SQLError) -> GlobalClaims {
    var claims = GlobalClaims()
    for index in indexes { if let key = index.global { try claims.add(rows, releasing: [], of: key, index.entries) } }
    return claims
  }

  fileprivate static func key(of entry: Row, in index: TableWrites.Index) throws(SQLError) -> [UInt8] {
    if let identity = try index.global?.identity(of: entry) { return identity }
    return try index.relation.documentKey(for: entry)
  }

  /// Nil for a row that the index's predicate leaves out, or whose key holds a NULL that is no other's equal.
  fileprivate static func entry(of row: Row, in index: TableWrites.Index) throws(SQLError) -> Row? {
    guard let entry = try index.entries.entry(for: row), case .bytes(let tie)? = entry.last,
      tie.isEmpty || !Rule.nullsNeverConflict.holds
    else { return nil }
    return entry
  }
}

extension TableDescriptor {
  /// An entry of a unique index ends with the primary key of its row, and the tie.
  func ownerPositions(in index: TableDescriptor) -> Range<Int> {
    index.columns.indices.dropLast().suffix(primaryKey.columns.count)
  }

  /// The key of the row that has an entry of a unique index.
  func owner(of entry: Row, in index: TableDescriptor) throws(SQLError) -> [UInt8] {
    try documentKey(keyValues: ownerPositions(in: index).map { entry[$0] })
  }
}
