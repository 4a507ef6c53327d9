import Coding
import Keys
import MVCC
import Schema
import Tablet
import Values

/// What a transaction has left to be judged of its deferred constraints. Of foreign keys: for each, the values that a row referred to
/// and that were missing, or that were taken away while rows might refer to them. Of UNIQUE constraints: the entries that were
/// written without a look for duplicates.
///
/// A foreign key is broken by a value that rows refer to and that is not there. So whatever led to a value's being here,
/// looking at both sides when the transaction commits says whether it is.
package struct DeferredKeys: Sendable {
  package struct Value: Sendable {
    /// As the referring columns hold it.
    var values: [Datum]
    /// Whether the referenced row went away; otherwise a row came that refers to nothing.
    var isReferencedGone: Bool
    /// Its place among all values that were left.
    fileprivate var number: Int
  }
  /// New entries of one unique index, by their document keys.
  package struct Entries: Sendable {
    var table: TableID
    var keys: Set<[UInt8]> = []
  }
  /// What is to be judged now.
  package struct Taken: Sendable {
    var keys: [(DeferrableConstraint, [Value])] = []
    var entries: [(index: TableID, Entries)] = []
    package var isEmpty: Bool { keys.isEmpty && entries.isEmpty }
  }
  private struct Modes {
    /// The statement that set them.
    var statement: UInt32
    var named: [DeferrableConstraint: Bool] = [:]
    var ofAll: Bool?
  }
  private struct Judged {
    var statement: UInt32
    var values: [DeferrableConstraint: [HashedKey: Value]] = [:]
    var entries: [TableID: Entries] = [:]
  }

  private var waiting: [DeferrableConstraint: [HashedKey: Value]] = [:]
  private var entries: [TableID: Entries] = [:]
  /// What was found in order, by the statements that judged it: once one of them is taken back, what it relied on may be gone.
  private var judged: [Judged] = []
  /// Of all of them.
  private(set) var count = 0
  private var nextNumber = 0
  /// The last ones hold.
  private var modes: [Modes] = []

  /// About the memory that they take.
  var byteCount: Int { count * 256 }

  package init() {}

  package mutating func set(_ names: [DeferrableConstraint]?, isDeferred: Bool, by statement: UInt32) {
    var new = modes.last ?? Modes(statement: statement)
    new.statement = statement
    if let names {
      for name in names { new.named[name] = isDeferred }
    } else {
      new.named = [:]
      new.ofAll = isDeferred
    }
    modes.append(new)
  }

  package func isDeferred(_ key: ForeignKey, of table: TableID) -> Bool {
    isDeferred(key.name, key.deferral, of: table)
  }

  package func isDeferred(_ index: IndexDescriptor, of table: TableID) -> Bool {
    isDeferred(index.name, index.deferral, of: table)
  }

  private func isDeferred(_ name: String, _ deferral: ConstraintDeferral, of table: TableID) -> Bool {
    let name = DeferrableConstraint(table: table, name: name)
    // A statement with several changes also names keys that are not deferrable, until its end.
    if let named = modes.last?.named[name] { return named }
    return deferral.isDeferrable && modes.last?.ofAll ?? (deferral == .initially)
  }

  package mutating func add(_ keys: [[UInt8]], of index: TableID, in table: TableID) {
    var known = entries.removeValue(forKey: index) ?? Entries(table: table)
    for key in keys where known.keys.insert(key).inserted { count += 1 }
    entries[index] = known
  }

  /// - Returns: false where the key is to be judged at once.
  package mutating func add(
    _ values: [[Datum]], of key: ForeignKey, in table: TableID, isReferencedGone: Bool
  ) -> Bool {
    guard isDeferred(key, of: table) else { return false }
    let name = DeferrableConstraint(table: table, name: key.name)
    for value in values {
      var encoded = ByteWriter()
      for datum in value { encoded.write(datum) }
      let added = Value(values: value, isReferencedGone: isReferencedGone, number: nextNumber)
      if waiting[name, default: [:]].updateValue(added, forKey: HashedKey(encoded.bytes)) == nil { count += 1 }
      nextNumber += 1
    }
    return true
  }

  /// Takes what this statement is to judge: all of it, or what is not deferred any more.
  package mutating func take(all: Bool, in catalog: CatalogSnapshot, by statement: UInt32) -> Taken {
    var taken = Taken()
    var judged = Judged(statement: statement)
    for name in waiting.keys.sorted(by: { ($0.table, $0.name) < ($1.table, $1.name) }) {
      let key = catalog.tables[name.table]?.foreignKeys.first { $0.name == name.name }
      if !all, let key, isDeferred(key, of: name.table) { continue }
      let values = waiting.removeValue(forKey: name) ?? [:]
      judged.values[name] = values
      taken.keys.append((name, Self.inOrder(values)))
    }
    for relation in entries.keys.sorted() {
      guard let left = entries[relation] else { continue }
      if !all, let index = catalog.tables[left.table]?.index(relation: relation), isDeferred(index, of: left.table) {
        continue
      }
      entries[relation] = nil
      judged.entries[relation] = left
      taken.entries.append((relation, left))
    }
    if !taken.isEmpty { self.judged.append(judged) }
    return taken
  }

  /// Takes what writes to some tables have left, deferred or not.
  package mutating func take(writesTo tables: Set<TableID>, in catalog: CatalogSnapshot, by statement: UInt32) -> Taken
  {
    var taken = Taken()
    var judged = Judged(statement: statement)
    for (name, all) in waiting.sorted(by: { ($0.key.table, $0.key.name) < ($1.key.table, $1.key.name) }) {
      guard let key = catalog.tables[name.table]?.foreignKeys.first(where: { $0.name == name.name }) else { continue }
      let values = all.filter { tables.contains($0.value.isReferencedGone ? key.referencedTable : name.table) }
      if values.isEmpty { continue }
      waiting[name] = all.filter { values[$0.key] == nil }
      judged.values[name] = values
      taken.keys.append((name, Self.inOrder(values)))
    }
    for (relation, left) in entries.sorted(by: { $0.key < $1.key }) where tables.contains(left.table) {
      entries[relation] = nil
      judged.entries[relation] = left
      taken.entries.append((relation, left))
    }
    if !taken.isEmpty { self.judged.append(judged) }
    return taken
  }

  private static func inOrder(_ values: [HashedKey: Value]) -> [Value] {
    values.values.sorted { $0.number < $1.number }
  }

  /// The statements after the mark are taken back. What they left to be judged stays, as it is in order without them.
  package mutating func rollBack(to mark: SavepointMark) {
    while let last = modes.last, last.statement > mark.sequence { modes.removeLast() }
    while let last = judged.last, last.statement > mark.sequence {
      judged.removeLast()
      for (name, values) in last.values { waiting[name, default: [:]].merge(values) { new, _ in new } }
      for (index, left) in last.entries {
        entries[index, default: Entries(table: left.table)].keys.formUnion(left.keys)
      }
    }
    count = (waiting.values.map(\.count) + entries.values.map(\.keys.count)).reduce(0, +)
    for judged in judged {
      count += (judged.values.values.map(\.count) + judged.entries.values.map(\.keys.count)).reduce(0, +)
    }
  }
}

extension DependentWrites {
  /// Judges deferred constraints.
  /// - Throws: 23505 for a duplicate, 23503 for a value that rows refer to and that is not there.
  package func check(_ deferred: DeferredKeys.Taken) async throws(SQLError) {
    for (index, entries) in deferred.entries { try await settle(entries, of: index) }
    for (name, values) in deferred.keys {
      // What was dropped meanwhile asks for nothing.
      guard let child = catalog.tables[name.table], let key = child.foreignKeys.first(where: { $0.name == name.name }),
        let table = catalog.tables[key.referencedTable]
      else { continue }
      for start in stride(from: 0, to: values.count, by: Self.rowsPerPart) {
        try await check(values[start...].prefix(Self.rowsPerPart), of: key, in: child, referring: table)
      }
    }
  }

  private func check(
    _ values: ArraySlice<DeferredKeys.Value>, of key: ForeignKey, in child: TableDescriptor,
    referring table: TableDescriptor
  ) async throws(SQLError) {
    // The values are known without their partitions. The search for rows that have them goes by the scope.
    var unlimited = key
    unlimited.scope = nil
    var keys = try ReferencedKeys(of: unlimited, on: child, in: catalog)
    for value in values { try keys.add(child.row(of: value.values, at: key.columns)) }
    guard let read = keys.read else { return }
    let absent = try keys.absent(from: try await lockReferenced(read, isOfSameTable: false))
    if absent.isEmpty { return }
    let gone = absent.map { GoneKeys.Key(old: key.values(in: $0), new: nil, encoded: []) }
    guard let row = try await first(of: ReferencingRows(child, key, gone), key, in: child) else { return }
    let broken = values.first { $0.values.isEqual(to: key.values(in: row), at: Array(key.columns.indices)) }
    throw broken?.isReferencedGone == false ? keys.missing(for: row) : table.stillReferenced(by: row, key, in: child)
  }
}

extension DependentWrites {
  /// Writes the entries that are still there as those of a unique index, so that each meets its duplicates.
  private func settle(_ entries: DeferredKeys.Entries, of index: TableID) async throws(SQLError) {
    if let table = catalog.tables[entries.table], let descriptor = table.index(relation: index), descriptor.isExclusion
    {
      return try await check(descriptor, of: table, at: entries.keys)
    }
    // What was dropped or emptied meanwhile asks for nothing.
    guard let relation = catalog.tables[index], let table = catalog.tables[entries.table],
      let descriptor = table.index(relation: index), let tie = descriptor.layout(of: table).tiePosition
    else { return }
    let keys = entries.keys.filter { relation.holds($0) }.sorted(by: KeyRange.isLess)
    if keys.isEmpty { return }
    func mutation(_ mutation: Mutation, wantsChanges: Bool) -> TableMutation {
      TableMutation(
        table: index, schemaVersion: relation.version, mutation: mutation, returning: nil, wantsChanges: wantsChanges)
    }
    let provisional = try await carrier.mutateAlone(
      mutation(.delete(.points(keys), filter: nil), wantsChanges: true), deadline: deadline)
    let settled = provisional.changes.compactMap(\.old).map { entry in
      let hasNull = entry.prefix(descriptor.keys.count).contains(where: \.isNull)
      if hasNull, !descriptor.nullsAreEqual { return entry }
      var entry = entry
      entry[tie] = .bytes([])
      return entry
    }
    if settled.isEmpty { return }
    do throws(SQLError) {
      _ = try await carrier.mutateAlone(
        mutation(.insert(rows: settled, onConflict: .fail), wantsChanges: false), deadline: deadline)
    } catch { throw error.renamed(to: table) }
  }
}
