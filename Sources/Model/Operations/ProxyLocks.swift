import Coding
import Keys
import Schema

/// Locks in the tablets of a referring table that stand for keys of a global table.
///
/// A transaction that refers to a key shares its proxy lock in one of these tablets, and then looks for the key. A transaction that has
/// taken a key away holds its proxy lock in all of them, and then looks for referring rows. So one of the two sees the other's commit.
package struct ProxyLocks: Sendable {
  /// In the referring table.
  package var held: HeldKeys
  package let referenced: TableID

  /// Storage 0 is no relation's.
  private static let prefix: [UInt8] = [0, 0, 0, 0, 0x72]

  /// A lock is named by a hash of 16 bits. That bounds their number, and keeps values out of the referring table's log.
  /// - Parameters:
  ///   - documents: keys of the referenced table, or of its unique index.
  ///   - ranges: keys of `child`. Each tablet that has some of them gets all the locks.
  package init(
    for documents: [[UInt8]], of key: ForeignKey, in child: TableDescriptor, ranges: [KeyRange],
    strength: RowLockStrength
  ) {
    var columns = ByteWriter()
    for position in key.columns { columns.writeVarint(UInt64(child.columns[position].id)) }
    // A rewrite gives the referenced rows another storage.
    let hashes = Set(documents.map { KeyHash.hash16(of: columns.bytes + $0.dropFirst(PrimaryKey.storageIDSize)) })
    let start = Self.prefix + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: child.id.rawValue >> $0) }
    held = HeldKeys(
      table: child.id, schemaVersion: child.version,
      keys: hashes.sorted().map { start + [UInt8($0 >> 8), UInt8($0 & 0xff)] },
      locking: RowLocking(strength: strength, policy: .wait))
    held.proxyRanges = ranges
    referenced = key.referencedTable
  }

  package static func isProxy(_ key: [UInt8]) -> Bool { key.starts(with: prefix) }
}
