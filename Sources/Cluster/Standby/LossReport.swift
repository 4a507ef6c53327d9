import Backups
import Keys
import MVCC
import Operations
import Schema
import SessionState
import SystemCatalog
import Values

/// Lists the net effect of a `Divergence`: first the definitions, then the rows in the order of their keys. The lines do not depend on
/// where pages end.
struct LossReport {
  let divergence: Divergence

  /// - Parameter start: nil for the first page.
  func page(from start: [UInt8]?, bytesMax: Int) async throws -> LostWrite.Page {
    let job = divergence.job
    let before = try await job.perform { try Leaf.all(in: divergence.common.catalog) }
    let after = try await job.perform { try Leaf.all(in: divergence.latest.catalog) }
    let former = Dictionary(before.map { ($0.range, $0) }) { first, _ in first }
    var page = LostWrite.Page()
    if start == nil {
      let replaced = after.filter { former[$0.range] == nil && divergence.common.catalog.tables[$0.object.id] != nil }
      page.lines =
        try await job.perform { tablespaces() + objects() } + replaced.map { LostWrite(.truncate, $0.object) }
    }
    var byteCount = 0
    for leaf in after {
      let old = former[leaf.range]
      var ranges = [leaf.range].intersection(KeyRange(lower: start ?? [], upper: KeyRange.everything.upper))
      while let next = ranges.first {
        guard byteCount < bytesMax else {
          page.resume = next.lower
          return page
        }
        let changes = try await divergence.changes(firstOf: &ranges, areNew: old == nil)
        byteCount += changes.reduce(0) { $0 + $1.old.count + $1.new.count }
        page.lines += try await job.perform { try changes.compactMap { try leaf.line(of: $0, formerly: old) } }
      }
    }
    return page
  }

  /// A standby's tablespaces keep their rules, so a change of one is not lost.
  private func tablespaces() -> [LostWrite] {
    func lines(_ action: LostWrite.Action, in image: CatalogImage, notIn other: CatalogImage) -> [LostWrite] {
      image.catalog.tablespaces.values.filter { !other.catalog.hasTablespace($0.id) }.map(\.name).sorted()
        .map { LostWrite(action: action, kind: "tablespace", name: $0) }
    }
    return lines(.drop, in: divergence.common, notIn: divergence.latest)
      + lines(.create, in: divergence.latest, notIn: divergence.common)
  }

  private func objects() -> [LostWrite] {
    let common = divergence.common
    let latest = divergence.latest
    var lines = common.objects.filter { latest.catalog.tables[$0.id] == nil && !$0.isRegion }.map {
      LostWrite(.drop, $0)
    }
    for new in latest.objects where !new.isRegion {
      guard var old = common.catalog.tables[new.id]?.versionless else {
        // These get a record with their first change.
        let isBuiltIn = new.isShared && [RoleDescriptor.superuserName, DatabaseDescriptor.ownName].contains(new.name)
        lines.append(LostWrite(isBuiltIn ? .alter : .create, new))
        continue
      }
      // `WriteStop` has given each sequence a new counter.
      old.storage = new.storage
      old.readableFrom = new.readableFrom
      // A dropped schema `public` keeps a record without a name.
      if old.encoded != new.encoded { lines.append(new.name.isEmpty ? LostWrite(.drop, old) : LostWrite(.alter, new)) }
      if let from = common.position(of: old), let to = latest.position(of: new), from != to {
        lines.append(LostWrite(.setval, new, old: from.values, new: to.values))
      }
    }
    // Each database has a schema without a name.
    return lines.filter { !$0.name.isEmpty }
  }
}

/// A table or a partition that has rows of its own.
private struct Leaf {
  let object: TableDescriptor
  let range: KeyRange
  let codec: RowCodec
  let format: FormatSettings

  /// In key order.
  static func all(in catalog: CatalogSnapshot) throws -> [Leaf] {
    var leaves: [Leaf] = []
    var formats: [String?: FormatSettings] = [:]
    for table in catalog.tables.values where table.isTable {
      let codec = RowCodec(table: table)
      let database = table.isOfOtherDatabase ? String(table.schema.prefix { $0 != DatabaseName.mark }) : nil
      let format = formats[database] ?? format(of: database, in: catalog)
      formats[database] = format
      if table.partitioning == nil {
        leaves.append(Leaf(object: table, range: table.wholeRange, codec: codec, format: format))
      }
      for object in catalog.partitions(of: table) where !object.isDivided {
        guard let number = object.partition?.number else { continue }
        let range = try table.keyRange(prefix: [.int2(number)], lower: nil, upper: nil)
        let own = codec.codec(of: StorageID(startOf: range.lower))
        leaves.append(Leaf(object: object.isRegion ? table : object, range: range, codec: own, format: format))
      }
    }
    return leaves.sorted { KeyRange.isLess($0.range.lower, $1.range.lower) }
  }

  /// Shows labels and objects by their names: the new primary may give their numbers other meanings.
  /// - Parameter database: nil for the cluster's own.
  private static func format(of database: String?, in catalog: CatalogSnapshot) -> FormatSettings {
    let view = database.map { DatabaseName(name: $0).view(of: catalog) } ?? catalog
    let facts = SessionFacts(ofNodeIn: database ?? DatabaseDescriptor.ownName)
    var format = FormatSettings.standard
    format.names = ObjectNames(CatalogNames(catalog: view, searchPath: [], facts: facts))
    return format
  }

  /// Nil where the row is as it was.
  func line(of change: Divergence.Change, formerly former: Leaf?) throws -> LostWrite? {
    let old = try former?.values(of: change.old)
    let new = try values(of: change.new)
    // Strings are equal also where only their normal forms are.
    func bytes(_ values: LostWrite.Values?) -> [String: [UInt8]]? {
      values?.compactMapValues { $0.map { Array($0.utf8) } }
    }
    if bytes(old) == bytes(new) { return nil }
    return LostWrite(old == nil ? .insert : new == nil ? .delete : .update, object, old: old, new: new)
  }

  private func values(of packed: ArraySlice<UInt8>) throws -> LostWrite.Values? {
    if packed.isEmpty { return nil }
    var values = LostWrite.Values()
    for (column, value) in zip(codec.table.columns, try codec.decode(packed.span)) where !column.isHidden {
      values.updateValue(
        value.isNull ? nil : TextFormat.text(value, as: column.type, settings: format), forKey: column.name)
    }
    return values
  }
}

extension SequencePosition {
  fileprivate var values: LostWrite.Values { ["last_value": "\(value)", "is_called": isCalled ? "t" : "f"] }
}

extension LostWrite {
  fileprivate init(_ action: Action, _ object: TableDescriptor, old: Values? = nil, new: Values? = nil) {
    self.init(action: action, kind: object.kindName, name: object.name, old: old, new: new)
    if object.isShared { return }
    let path = (object.isSchema ? object.name : object.schema)
      .split(separator: DatabaseName.mark, maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    database = path.count > 1 ? path[0] : DatabaseDescriptor.ownName
    name = object.isSchema ? path[path.count - 1] : object.plainName
    if !object.isSchema, !object.isOfNoSchema { schema = path.last }
  }
}
