import Coding
import Keys
import Schema
import Values

/// Makes the rows of relations those of their copies. Most only get another storage id.
package struct Rekeyer: Sendable {
  private struct Target: Sendable {
    var relation: TableDescriptor
    var storage: StorageID
    var codecs: (old: RowCodec, new: RowCodec)
    /// Columns whose values name a type that has another id now.
    var retyped: [Int]
    /// Columns whose values may name objects that have other ids now.
    var naming: [Int]
    /// Whether the rows change their order: one of these may be in the key or the tie, or the hash is another one.
    var changesKeys: Bool
    /// The source, where its copy hashes the same values in another way.
    var rehashed: TableDescriptor?
    /// Of a unique index: the column that may hold a key of its table, and the copy of that table.
    var tie: (position: Int, table: TableDescriptor)?
  }

  private var targets: [StorageID: Target] = [:]
  private let renumbering: Renumbering

  /// - Parameters:
  ///   - catalog: has the copies, under their new ids.
  ///   - renumbersValues: whether a value that names a copied object is to name its copy.
  package init(
    _ relations: [TableDescriptor], ids: [TableID: TableID], in catalog: CatalogSnapshot, renumbersValues: Bool = true
  ) throws(SQLError) {
    let keepsIDs = !renumbersValues || ids.allSatisfy { $0 == $1 }
    renumbering = Renumbering { keepsIDs ? $0 : ids[TableID($0)]?.rawValue ?? $0 }
    let objectIDs = ObjectIDValues(catalog: catalog)
    for old in relations {
      guard let new = ids[old.id].flatMap(catalog.anyTable), new.columns.count == old.columns.count else {
        throw SQLError(.serializationFailure, "the copy of \"\(old.name)\" was rolled back", hint: "Try again.")
      }
      let retyped = old.columns.indices.filter {
        let (before, after) = (old.columns[$0].type, new.columns[$0].type)
        let isRenumbered = before != after || before.kind.collation?.oid != after.kind.collation?.oid
        return isRenumbered && [.array, .record].contains(before.representation)
      }
      let naming = keepsIDs || !objectIDs.canRenumber(new) ? [] : objectIDs.positions(in: new)
      let codecs = (old: RowCodec(table: old), new: RowCodec(table: new))
      let tie = new.indexedTable.flatMap(catalog.anyTable).flatMap { table in
        table.index(relation: new.id)?.layout(of: table).tiePosition.map { (position: $0, table: table) }
      }
      let isRehashed = old.primaryKey.hashesTags != new.primaryKey.hashesTags
      for storage in old.storages {
        targets[storage] = Target(
          relation: new, storage: new.storage(like: storage.keyPrefix, of: old),
          codecs: (codecs.old.codec(of: storage), codecs.new), retyped: retyped, naming: naming,
          changesKeys: isRehashed
            || !naming.isEmpty && (tie != nil || new.keyPositions.contains(where: naming.contains)),
          rehashed: isRehashed ? old : nil, tie: tie)
      }
    }
  }

  /// Whether a copy of a relation surely has the same bytes, but for its storage id.
  package static func keepsRows(of relation: TableDescriptor, in catalog: CatalogSnapshot) -> Bool {
    if let table = relation.indexedTable.flatMap(catalog.anyTable),
      table.index(relation: relation.id)?.mayHaveTies(in: table) == true
    {
      return false
    }
    return relation.columns.map(\.type).allSatisfy { type in
      if case .composite = type.modifier { return false }
      if (type.kind.element ?? type.kind).namesObject { return false }
      return type.representation != .array || type.kind.ownObject == nil && type.kind.collation == nil
    }
  }

  /// - Parameter bytes: of a `VersionRun` without deletions.
  package func runs(of bytes: [UInt8], bytesMax: Int) throws -> [(relation: TableDescriptor, run: SortedRun)] {
    var runs: [(relation: TableDescriptor, run: SortedRun)] = []
    var entries = VersionRun.Entries(of: bytes)
    var isValid = try entries.next()
    var (key, row, values): ([UInt8], [UInt8], Row) = ([], [], [])
    while isValid {
      let storage = StorageID(startOf: entries.key)
      guard let target = targets[storage] else { throw SQLError(.dataCorrupted, "a row belongs to no relation") }
      key = target.storage.keyPrefix
      values = Row(nulls: target.relation.columns.count)
      var run = SortedRun()
      var (unsorted, unsortedBytes): ([(key: [UInt8], row: [UInt8])], Int) = ([], 0)
      let isPlain = target.tie == nil && target.retyped.isEmpty && target.naming.isEmpty && target.rehashed == nil
      while isValid, StorageID(startOf: entries.key) == storage, run.byteCount + unsortedBytes < bytesMax {
        if isPlain {
          guard entries.append(to: &run, under: &key, prefixCount: PrimaryKey.storageIDSize) else { break }
        } else {
          key.removeLast(key.count - PrimaryKey.storageIDSize)
          key += entries.key.dropFirst(PrimaryKey.storageIDSize)
          if let source = target.rehashed {
            key = try target.relation.documentKey(keyValues: try source.keyValues(of: entries.key))
          }
          row.removeAll(keepingCapacity: true)
          row += entries.row
          try convert(&key, &row, for: target, scratch: &values)
          if target.changesKeys {
            unsorted.append((key, row))
            unsortedBytes += key.count + row.count
          } else if !row.withUnsafeBytes({ run.append(key, row: $0) }) {
            break
          }
        }
        isValid = try entries.next()
      }
      for (key, row) in unsorted.sorted(by: { KeyRange.isLess($0.key, $1.key) })
      where !row.withUnsafeBytes({ run.append(key, row: $0) }) {
        throw SQLError(.dataCorrupted, "two rows of \"\(target.relation.name)\" have one key")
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
    if tie.isEmpty, target.retyped.isEmpty, target.naming.isEmpty { return }
    var values = try target.codecs.old.decode(row.span)
    for position in target.retyped {
      var writer = ByteWriter()
      writer.write(values[position])
      values[position] = try Datum(decodingStartOf: writer.bytes, renumbering: renumbering)
    }
    for position in target.naming {
      let type = target.relation.columns[position].type.kind
      values[position] = ObjectIDValues.renumbered(values[position], of: type, by: renumbering)
    }
    if let (position, table) = target.tie, !tie.isEmpty {
      // The table's key stands before the tie.
      let owner = position - table.keyPositions.count..<position
      if target.naming.contains(where: owner.contains) {
        var row = Row(nulls: table.columns.count)
        for (place, value) in zip(table.keyPositions, values[owner]) { row[place] = value }
        values[position] = .bytes(try table.documentKey(for: row))
      } else {
        let storage =
          if case .int2(let number) = values[0] { table.storage(ofPartition: number) } else { table.storage }
        values[position] = .bytes(storage.keyPrefix + tie.dropFirst(PrimaryKey.storageIDSize))
      }
    }
    if !tie.isEmpty || target.changesKeys { key = try target.relation.documentKey(for: values) }
    row.removeAll(keepingCapacity: true)
    try target.codecs.new.encode(values, into: &row)
  }
}

extension IndexDescriptor {
  /// Whether an entry may hold the document key of its row, which begins with the table's storage id (`IndexLayout`).
  package func mayHaveTies(in table: TableDescriptor) -> Bool {
    guard layout(of: table).tiePosition != nil else { return false }
    if deferral.isDeferrable { return true }
    return !nullsAreEqual && !keys.allSatisfy { key in key.column.map { table.columns[$0].isNotNull } ?? false }
  }
}
