import CatalogChanges
import Coding
import Keys
import MVCC
import Mutants
import Runtime
import Schema
import Storage

/// The newest version of a relation that a tablet's own log has heard of, kept as a document of the tablet.
///
/// A node that the catalog's leader does not hear may still lead a tablet, with a catalog that is behind, and take writes
/// that an index or a foreign key should have followed. Whoever changes a relation therefore writes the new version through
/// the log of each of its tablets: a leader that has the log knows from it that its catalog is not good enough.
package struct SchemaFence: Sendable {
  package var relation: TableID
  package var version: UInt32
  /// The transaction that changes the relation: its own writes there stand.
  package var owner: TransactionID?

  package init(_ relation: TableID, version: UInt32, owner: TransactionID?) {
    self.relation = relation
    self.version = version
    self.owner = owner
  }

  /// Storage 0 is no relation's. The relation's id follows.
  private static let prefix: [UInt8] = [0, 0, 0, 0, 0x66]

  package var document: DocumentWrite {
    let id = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: relation.rawValue >> $0) }
    return DocumentWrite(documentKey: Self.prefix + id, packedRow: CodedPair(version, owner).encoded())
  }

  /// The fence in a write of it; nil for any other write.
  init?(_ document: DocumentWrite) {
    guard document.documentKey.starts(with: Self.prefix), let row = document.packedRow,
      let fence = try? Self(document.documentKey, decoding: row)
    else { return nil }
    self = fence
  }

  private init(_ key: [UInt8], decoding row: [UInt8]) throws(CodingError) {
    guard key.count == Self.prefix.count + 4 else { throw .malformed(what: "key of a schema fence") }
    relation = TableID(key[Self.prefix.count...].reduce(0) { $0 << 8 | UInt32($1) })
    let fields = try CodedPair<UInt64, TransactionID?>(decodingStartOf: row)
    version = UInt32(clamping: fields.first)
    owner = fields.second
  }

  /// The greatest version written of each relation.
  static func versions(in store: any Store) throws -> [TableID: UInt32] {
    var versions: [TableID: UInt32] = [:]
    var cursor = try store.cursor(.regular, lower: prefix, upper: KeyRange(prefix: prefix)?.upper, pointPrefix: nil)
    while cursor.isValid {
      let value = cursor.value
      if !value.isEmpty, value[0] != VersionTag.tombstone, let key = VersionedKey.split(cursor.key)?.document {
        let fence = try Self(key, decoding: Array(value.dropFirst()))
        versions[fence.relation] = max(versions[fence.relation] ?? 0, fence.version)
      }
      try cursor.next()
    }
    return versions
  }
}

extension TabletReplica {
  /// Whether this node's catalog is as new as the tablet's log says that it must be.
  func isCurrent(_ relation: TableID, _ version: UInt32) -> Bool {
    requiredVersion(of: relation).map { version >= $0 } ?? false
  }

  /// Whether no fence has come that forbids what a transaction has written.
  func passesFences(_ transaction: OpenTransaction) -> Bool {
    transaction.written.allSatisfy { isCurrent($0.value.relation, $0.value.oldestVersion) }
  }

  /// Nil where the store cannot be read.
  fileprivate func requiredVersion(of relation: TableID) -> UInt32? {
    if let requiredVersions { return requiredVersions[relation] ?? 0 }
    guard let store else { return nil }
    do {
      let versions = try SchemaFence.versions(in: store)
      requiredVersions = versions
      return versions[relation] ?? 0
    } catch {
      storeFailed(error, "cannot read its store")
      return nil
    }
  }
}

extension TabletLeader {
  private static let fenceTimeoutNanoseconds: UInt64 = 1_000_000_000

  /// A gateway may fence a table before it changes it, and fail in between. The leader then has the table's version raised.
  /// Where this node's catalog is only behind, the catalog refuses that.
  func liftAbandonedFences() {
    let late = fencedSince.filter { now > $0.value + Self.fenceTimeoutNanoseconds }
    for id in late.keys.sorted() {
      fencedSince[id] = nil
      guard let table = environment.catalog.current.tables[id], !tablet.isCurrent(id, table.version),
        let services = environment.peers.services, Rule.liftsAbandonedFences.holds
      else { continue }
      probe("a leader asks to lift a fence")
      environment.loop.spawn { _ = await services.change(.nextVersion(of: table)) }
    }
  }

  /// A fence is about to be proposed: from here on nothing that was made under an older version gets into the log. What
  /// is in it already, or prepared, is older than the fence, so a read after the fence sees it or waits for it.
  func raise(_ fence: SchemaFence) {
    guard let known = tablet.requiredVersion(of: fence.relation) else { return }
    tablet.requiredVersions?[fence.relation] = max(known, fence.version)
    for (id, transaction) in transactions.sorted(by: { $0.key < $1.key }) where transaction.isOpen {
      let isOlder = transaction.written.contains {
        $0.value.relation == fence.relation && $0.value.oldestVersion < fence.version
      }
      guard isOlder else { continue }
      if id == fence.owner {
        transaction.adopt(fence.version, of: fence.relation)
        continue
      }
      probe("a schema fence ends a transaction")
      letGo(of: id)
    }
  }
}
