import Coding
import Keys

// A running read outlives the changes of its table that leave its rows where they are. It goes on under a later version, because
// the tablets know no other one.

extension TableDescriptor {
  /// Whether a read that was planned for this version yields the same rows under a later one. The later one may have further
  /// columns, indexes and constraints, other triggers and comments, and may be frozen.
  package func readsAlike(in later: TableDescriptor) -> Bool {
    guard isStored, later.id == id, later.storage == storage, later.columns.count >= columns.count else { return false }
    let (indexes, keys, checks) = (
      Set(indexes.filter(\.state.isReadable).map(\.relation)), Set(foreignKeys.filter(\.isValidated).map(\.name)),
      Set(checks.filter(\.isValidated).map(\.name))
    )
    func essence(of version: TableDescriptor) -> [UInt8] {
      var table = version
      table.columns.removeLast(version.columns.count - columns.count)
      table.indexes.removeAll { !indexes.contains($0.relation) }
      table.foreignKeys.removeAll { !keys.contains($0.name) }
      for place in table.foreignKeys.indices { table.foreignKeys[place].enabledIn = EnabledObjects() }
      table.checks.removeAll { !checks.contains($0.name) }
      (table.version, table.isFrozen, table.triggers, table.partitionParts) = (0, false, [], [])
      (table.partIDs, table.partPlaces, table.comments, table.storedAccess) = ([:], [], [:], nil)
      return table.encoded()
    }
    return essence(of: self) == essence(of: later)
  }

  /// Whether a later version finds and decodes the rows that were written under this one. It may lack indexes and constraints, and
  /// have dropped columns, other names and further partitions. So this version's plans may be wrong for later rows.
  package func keepsRows(in later: TableDescriptor) -> Bool {
    guard isStored, later.isStored, later.id == id, later.storage == storage, later.readableFrom == readableFrom,
      later.primaryKey.columns == primaryKey.columns, later.primaryKey.hashColumnCount == primaryKey.hashColumnCount,
      later.columns.count >= columns.count
    else { return false }
    func bytes(_ stored: [StoredColumn]) -> [UInt8] {
      var writer = ByteWriter()
      for column in stored.prefix(columns.count) {
        writer.writeVarint(UInt64(column.id))
        writer.writeOptional(column.missingValue) { $0.write($1) }
      }
      return writer.bytes
    }
    func stored(_ column: ColumnDescriptor) -> StoredColumn {
      StoredColumn(id: column.id, missingValue: column.missingValue)
    }
    return zip(columns, later.columns).allSatisfy { $0.type == $1.type && $0.readableFrom == $1.readableFrom }
      && bytes(columns.map(stored)) == bytes(later.columns.map(stored))
      && partitionStorages.all.allSatisfy { number, own in
        guard let other = later.partitionStorages[number], other.id == own.id else { return false }
        return own.columns == nil && other.columns == nil
          || bytes(storedColumns(ofPartition: number)) == bytes(later.storedColumns(ofPartition: number))
      }
  }
}

/// Says which reads of a relation can go on from one of its versions to a later one.
struct ReadLimits: Sendable {
  /// Nothing is known of earlier versions.
  private var firstVersion: UInt32
  /// Oldest first: a read goes beyond `version` only if it reads as of a time before `time`.
  private var limits: [(version: UInt32, time: HybridTime)] = []

  private static let countMax = 1_000

  init(from version: UInt32) { firstVersion = version }

  /// - Parameter time: of the commit of the change. All rows that were written under the new version are at least as new.
  mutating func note(from old: TableDescriptor, to new: TableDescriptor, at time: HybridTime) {
    // A read that locks gets the newest rows, for which its role may have no privilege any more.
    if old.version == new.version || old.readsAlike(in: new) && old.storedAccess == new.storedAccess { return }
    limits.append((old.version, old.keepsRows(in: new) ? time : .zero))
    if limits.count > Self.countMax { firstVersion = limits.removeFirst().version + 1 }
  }

  func allow(from planned: UInt32, to later: UInt32, at time: HybridTime) -> Bool {
    firstVersion <= planned && planned <= later
      && limits.allSatisfy { !(planned..<later).contains($0.version) || time < $0.time }
  }
}

extension CatalogSnapshot {
  /// The version of a relation under which a read as of a time goes on: the newest one, or the last one before the relation was
  /// emptied or rewritten, or lost a partition. Nil where none of them yields the read's rows.
  package func continuation(of relation: TableDescriptor, at time: HybridTime) -> TableDescriptor? {
    func goesOn(under later: TableDescriptor) -> Bool {
      later.id == relation.id && later.version >= relation.version
        && (relation.readsAlike(in: later) || letsRead(later, plannedAt: relation.version, asOf: time))
    }
    if let newest = tables[relation.id], goesOn(under: newest) { return newest }
    return retired.values.filter { time < $0.until }.flatMap { [$0.relation] + $0.indexes }.filter(goesOn)
      .max { $0.version < $1.version }
  }

  /// Whether a read that was planned for an earlier version of a relation yields the same rows under a later one.
  package func letsRead(_ later: TableDescriptor, plannedAt version: UInt32, asOf time: HybridTime) -> Bool {
    revisions.objects[later.id]?.readLimits?.allow(from: version, to: later.version, at: time) ?? false
  }
}
