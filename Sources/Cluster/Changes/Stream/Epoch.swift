import Coding
import Keys
import MVCC
import Schema
import SessionState
import Sessions
import SystemCatalog
import Values

/// The tables of one database from one change of its definitions to the next.
final class Epoch {
  /// The time of that change.
  let start: HybridTime
  let catalog: CatalogSnapshot
  private(set) var leaves: [TableID: Leaf] = [:]
  /// Those whose changes are wanted, in key order.
  private(set) var wanted: [Leaf] = []

  /// - Parameter database: its record of today.
  init(from start: HybridTime, _ catalog: CatalogSnapshot, _ order: ChangeStream.Order, database: TableDescriptor)
    throws(SQLError)
  {
    (self.start, self.catalog) = (start, catalog)
    let names = CatalogNames(catalog: catalog, searchPath: order.searchPath, facts: order.facts)
    var format = order.format
    format.names = ObjectNames(names)
    for object in catalog.tables.values.sorted(by: { $0.id < $1.id }) where object.isPublishable && !object.isDivided {
      let leaf = try Leaf(
        object, route: try order.selection.route(of: object, in: catalog), names: names, format: format)
      leaves[object.id] = leaf
      if leaf.route != nil { wanted.append(leaf) }
    }
    let tablespace = (catalog.tables[database.id] ?? database).tablespace
    if let isWanted = order.wantsMessage, let table = catalog.messages(in: tablespace) {
      let route = ChangeRoute(target: table, actions: .insert, columns: nil, filters: [])
      let leaf = try Leaf(table, route: route, names: names, format: format)
      leaf.wantsMessage = { $0.database == database.id && isWanted($0.prefix) }
      leaves[table.id] = leaf
      wanted.append(leaf)
    }
    wanted.sort { KeyRange.isLess($0.range.lower, $1.range.lower) }
  }

  func wantedLeaf(with key: [UInt8]) -> Leaf? {
    let place = wanted.partitionPoint { !KeyRange.isLess(key, $0.range.upper) }
    return place < wanted.count && wanted[place].range.contains(key) ? wanted[place] : nil
  }
}

/// A table or a partition that has rows of its own.
final class Leaf {
  let object: TableDescriptor
  /// The table that keeps its rows: itself, or the partitioned one.
  let root: TableDescriptor
  let range: KeyRange
  /// Nil where its changes are not wanted.
  let route: ChangeRoute?
  let names: CatalogNames
  let format: FormatSettings
  /// Set where its rows are messages.
  fileprivate(set) var wantsMessage: ((LogicalMessage) -> Bool)?
  private let filter: RowFilter?

  private(set) lazy var table = route.map { ChangedTable($0, rowsOf: root, names: names, format: format) }
  private(set) lazy var uniqueKeys = UniqueKeys(of: root, in: names.catalog)
  private lazy var codec = RowCodec(table: root).codec(of: StorageID(startOf: range.lower))

  init(_ object: TableDescriptor, route: ChangeRoute?, names: CatalogNames, format: FormatSettings) throws(SQLError) {
    let root = object.partition.flatMap { names.catalog.tables[$0.table] } ?? object
    (self.object, self.root, self.route, self.names, self.format) = (object, root, route, names, format)
    range = try Self.range(of: object, in: root)
    filter = try route.map { route throws(SQLError) in try RowFilter(route, over: root, names: names) }
  }

  static func range(of object: TableDescriptor, in root: TableDescriptor) throws(SQLError) -> KeyRange {
    guard let partition = object.partition else { return root.wholeRange }
    return try root.keyRange(prefix: [.int2(partition.number)], lower: nil, upper: nil)
  }

  /// Nil for a deletion.
  func row(_ packed: ArraySlice<UInt8>) throws(SQLError) -> Row? {
    if packed.isEmpty { return nil }
    do { return try codec.decode(packed.span) } catch {
      throw SQLError(.dataCorrupted, "a row of table \"\(object.name)\" cannot be read: \(error)")
    }
  }

  /// Whether no consumer could tell two rows apart.
  func areAlike(_ old: Row, _ new: Row) -> Bool {
    root.columns.indices.allSatisfy { old[$0].isIdentical(to: new[$0]) || root.columns[$0].isHidden }
  }

  func change(old: Row?, new: Row?) -> Change? {
    guard let table else { return nil }
    guard let old else { return new.map { .insert(table, $0) } }
    return new.map { .update(table, old: old, new: $0) } ?? .delete(table, old)
  }

  /// What the consumer gets of a change. An update across a filter is an insert or a delete for it.
  func filtered(old: Row?, new: Row?) throws(SQLError) -> (old: Row?, new: Row?) {
    let action: PublicationDescriptor.Actions = old == nil ? .insert : new == nil ? .delete : .update
    guard let filter, route?.actions.contains(action) == true else { return (nil, nil) }
    if let wantsMessage, new.flatMap(LogicalMessage.init).map(wantsMessage) != true { return (nil, nil) }
    func passing(_ row: Row?) throws(SQLError) -> Row? {
      guard let row, try filter.passes(row, for: action) else { return nil }
      return row
    }
    return (try passing(old), try passing(new))
  }
}
