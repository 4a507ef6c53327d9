import Coding
import Keys
import MVCC
import Schema
import Values

/// Makes the rows of relations those of their copies. Most only get another storage id.
struct Rekeyer: Sendable {
  private struct Target: Sendable {
    var relation: TableDescriptor
    var storage: StorageID
    var codecs: (old: RowCodec, new: RowCodec)
    /// Columns whose values name a type that has another id now.
    var retyped: [Int]
    /// Of a unique index: the column that may hold a key of its table, and the copy of that table.
    var tie: (position: Int, table: TableDescriptor)?
  }

  private var targets: [StorageID: Target] = [:]
  private let renumbering: Renumbering

  /// - Parameter catalog: has the copies, under their new ids.
  init(_ relations: [TableDescriptor], ids: [TableID: TableID], in catalog: CatalogSnapshot) throws(SQLError) {
    renumbering = Renumbering { ids[TableID($0)]?.rawValue ?? $0 }
    for old in relations {
      guard let new = ids[old.id].flatMap(catalog.anyTable), new.columns.count == old.columns.count else {
        throw .transactionLost
      }
      let retyped = old.columns.indices.filter {
        let (before, after) = (old.columns[$0].type, new.columns[$0].type)
        let isRenumbered = before != after || before.kind.collation?.oid != after.kind.collation?.oid
        return isRenumbered && [.array, .record].contains(before.representation)
      }
      let codecs = (old: RowCodec(table: old), new: RowCodec(table: new))
      let tie = new.indexedTable.flatMap(catalog.anyTable).flatMap { table in
        table.index(relation: new.id)?.layout(of: table).tiePosition.map { (position: $0, table: table) }
      }
      for storage in old.storages {
        targets[storage] = Target(
          relation: new, storage: new.storage(like: storage.keyPrefix, of: old),
          codecs: (codecs.old.codec(of: storage), codecs.new), retyped: retyped, tie: tie)
      }
    }
  }

  /// Whether a copy of a relation surely has the same bytes, but for its storage id.
  static func keepsRows(of relation: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    if let table = relation.indexedTable.flatMap(catalog.anyTable),
      table.index(relation: relation.id)?.layout(of: table).tiePosition != nil
    {
      return false
    }
    return relation.columns.map(\.type).allSatisfy { type in
      if case .composite = type.modifier { return false }
      return type.representation != .array || type.kind.ownObject == nil && type.kind.collation == nil
    }
  }

  /// - Parameter bytes: of a `VersionRun` without deletions.
  func runs(of bytes: [UInt8], bytesMax: Int) throws -> [(relation: TableDescriptor, run: SortedRun)] {
    var runs: [(relation: TableDescriptor, run: SortedRun)] = []
    var entries = VersionRun.Entries(of: bytes)
    var isValid = try entries.next()
    var (key, row, values): ([UInt8], [UInt8], Row) = ([], [], [])
    while isValid {
      let storage = StorageID(startOf: entries.key)
      guard let target = targets[storage] else { throw SQLError(.dataCorrupted, "a row belongs to no relation") }
      key = target.storage.keyPrefix
      values = Row(repeating: .null, count: target.relation.columns.count)
      var run = SortedRun()
      let isPlain = target.tie == nil && target.retyped.isEmpty
      while isValid, StorageID(startOf: entries.key) == storage, run.byteCount < bytesMax {
        if isPlain {
          guard entries.append(to: &run, under: &key, prefixCount: PrimaryKey.storageIDSize) else { break }
        } else {
          key.removeLast(key.count - PrimaryKey.storageIDSize)
          key += entries.key.dropFirst(PrimaryKey.storageIDSize)
          row.removeAll(keepingCapacity: true)
          row += entries.row
          try convert(&key, &row, for: target, scratch: &values)
          guard row.withUnsafeBytes({ run.append(key, row: $0) }) else { break }
        }
        isValid = try entries.next()
      }
      guard !run.isEmpty else { throw SQLError(.dataCorrupted, "a row has no key") }
      runs.append((target.relation, run))
    }
    return runs
  }

  private func convert(_ key: inout [UInt8], _ row: inout [UInt8], for target: Target, scratch: inout Row) throws {
    var tie: [UInt8] = []
    if let position = target.tie?.position {
      try target.codecs.old.decode(row.span, columns: [position], into: &scratch)
      if case .bytes(let bytes) = scratch[position] { tie = bytes }
    }
    if tie.isEmpty, target.retyped.isEmpty { return }
    var values = try target.codecs.old.decode(row.span)
    for position in target.retyped {
      var writer = ByteWriter()
      writer.write(values[position])
      var reader = ByteReader(writer.bytes)
      reader.renumbering = renumbering
      values[position] = try reader.readDatum()
    }
    if let (position, table) = target.tie, !tie.isEmpty {
      let storage = if case .int2(let number) = values[0] { table.storage(ofPartition: number) } else { table.storage }
      let prefix = storage.keyPrefix
      values[position] = .bytes(prefix + tie.dropFirst(prefix.count))
      key = try target.relation.documentKey(for: values)
    }
    row.removeAll(keepingCapacity: true)
    try target.codecs.new.encode(values, into: &row)
  }
}
