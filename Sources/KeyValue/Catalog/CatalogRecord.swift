import CatalogChanges
import Coding
import Keys
import Schema

/// The documents of the catalog tablet: keys, values, and what they mean.
///
/// Key: table id 1 (4 bytes, big-endian) · kind · id (8 bytes, big-endian). Value, in the place of a packed row: the
/// descriptor's own encoding.
package enum CatalogRecord: Sendable {
  case version(UInt64)
  /// The greatest ids given out so far; ids are never used again.
  case counters(CatalogCounters)
  case node(NodeDescriptor)
  case table(TableDescriptor)
  case tablet(TabletDescriptor)
  case sequence(TableID, SequencePosition)
  case pending(TableID, PendingTable)
  case tablespace(TablespaceDescriptor)
  case retired(RetiredRelation)
  case nodeNumber(NodeNumber)
  case statistics(TableID, TableStatistics)
  case balance(isOn: Bool)
  case clusterVersion(UInt32)
  case spentToken(UInt64, by: [UInt8])
  case note(BackupNote, [UInt8])
  case slot(ReplicationSlot)

  package enum Key: Hashable, Sendable {
    case version
    case counters
    case node(NodeID)
    case table(TableID)
    case tablet(TabletID)
    case sequence(TableID)
    case pending(TableID)
    case tablespace(TableID)
    case retired(StorageID)
    case nodeNumber(NodeID)
    case statistics(TableID)
    case balance
    case clusterVersion
    case spentToken(UInt64)
    case note(BackupNote)
    case slot(UInt64)
  }

  private static let prefix: [UInt8] = [0, 0, 0, 1]

  package var key: Key {
    switch self {
    case .version: .version
    case .counters: .counters
    case .node(let node): .node(node.id)
    case .table(let table): .table(table.id)
    case .tablet(let tablet): .tablet(tablet.id)
    case .sequence(let id, _): .sequence(id)
    case .pending(let id, _): .pending(id)
    case .tablespace(let tablespace): .tablespace(tablespace.id)
    case .retired(let retired): .retired(retired.key)
    case .nodeNumber(let number): .nodeNumber(number.id)
    case .statistics(let id, _): .statistics(id)
    case .balance: .balance
    case .clusterVersion: .clusterVersion
    case .spentToken(let id, _): .spentToken(id)
    case .note(let note, _): .note(note)
    case .slot(let slot): .slot(slot.key)
    }
  }
}

extension CatalogRecord.Key {
  package var encoded: [UInt8] {
    let (kind, id): (UInt8, UInt64) =
      switch self {
      case .version: (1, 0)
      case .counters: (2, 0)
      case .node(let id): (3, UInt64(id.rawValue))
      case .table(let id): (4, UInt64(id.rawValue))
      case .tablet(let id): (5, id.rawValue)
      case .sequence(let id): (6, UInt64(id.rawValue))
      case .pending(let id): (7, UInt64(id.rawValue))
      case .tablespace(let id): (8, UInt64(id.rawValue))
      case .retired(let storage): (9, storage.number)
      case .statistics(let id): (10, UInt64(id.rawValue))
      case .nodeNumber(let id): (11, UInt64(id.rawValue))
      case .balance: (12, 0)
      case .clusterVersion: (20, 0)
      case .spentToken(let id): (21, id)
      case .note(let note): (22, UInt64(note.rawValue))
      case .slot(let key): (23, key)
      }
    return CatalogRecord.keyBytes(kind: kind, id: id)
  }

  package init?(decoding bytes: some Collection<UInt8>) {
    let bytes = Array(bytes)
    guard bytes.count == 13, Array(bytes[0..<4]) == [0, 0, 0, 1] else { return nil }
    let id = bytes[5...].reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    switch bytes[4] {
    case 1: self = .version
    case 2: self = .counters
    case 3: self = .node(NodeID(UInt32(truncatingIfNeeded: id)))
    case 4: self = .table(TableID(UInt32(truncatingIfNeeded: id)))
    case 5: self = .tablet(TabletID(id))
    case 6: self = .sequence(TableID(UInt32(truncatingIfNeeded: id)))
    case 7: self = .pending(TableID(UInt32(truncatingIfNeeded: id)))
    case 8: self = .tablespace(TableID(UInt32(truncatingIfNeeded: id)))
    case 9:
      self = .retired(
        StorageID(table: UInt32(truncatingIfNeeded: id >> 32), index: UInt32(truncatingIfNeeded: id)))
    case 10: self = .statistics(TableID(UInt32(truncatingIfNeeded: id)))
    case 11: self = .nodeNumber(NodeID(UInt32(truncatingIfNeeded: id)))
    case 12: self = .balance
    case 20: self = .clusterVersion
    case 21: self = .spentToken(id)
    case 22:
      guard let note = BackupNote(rawValue: UInt8(truncatingIfNeeded: id)) else { return nil }
      self = .note(note)
    case 23: self = .slot(id)
    default: return nil
    }
  }
}

extension CatalogRecord {
  fileprivate static func keyBytes(kind: UInt8, id: UInt64) -> [UInt8] {
    var bytes = prefix
    bytes.append(kind)
    for shift in stride(from: UInt64(56), through: 0, by: -8) { bytes.append(UInt8(truncatingIfNeeded: id >> shift)) }
    return bytes
  }

  /// The key range of all catalog documents.
  package static let lower: [UInt8] = prefix
  package static let upper: [UInt8] = [0, 0, 0, 2]
  /// Those that describe objects and tablets. The others are about nodes, or hold secrets.
  package static let definitions = KeyRange(lower: prefix + [4], upper: prefix + [11])
  /// The descriptors of objects alone.
  package static let objects = KeyRange(lower: prefix + [4], upper: prefix + [5])
  /// What open transactions have made of objects.
  package static let pendingObjects = KeyRange(lower: prefix + [7], upper: prefix + [8])
}

package struct CatalogCounters: Hashable, Sendable {
  /// Of tables and all other objects.
  package var table: UInt32
  package var tablet: UInt64
  package var replica: UInt64
  /// Of tables and of their indexes.
  package var storage: UInt32
  package init(table: UInt32, tablet: UInt64, replica: UInt64, storage: UInt32) {
    self.storage = storage
    self.table = table
    self.tablet = tablet
    self.replica = replica
  }

  /// Users' tables start at 16384 as in PostgreSQL; the others below 1000 are the system's own.
  package static let initial = CatalogCounters(table: 16383, tablet: 999, replica: 999, storage: 999)
}
