import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// The rule and the partitions that a table is to have as a regional one.
struct RegionLayout {
  private(set) var rule: RegionalRule
  /// The partitions get the numbers from 1, in this order.
  private(set) var tablespaces: [TableID] = []
  /// That of the partition for all other rows.
  private var otherwise = TablespaceDescriptor.clusterID
  private let context: BindingContext

  /// - Throws: where the placement does not fit the table.
  init(_ placement: RowPlacement, of table: TableDescriptor, _ context: BindingContext) throws(SQLError) {
    let catalog = context.catalog
    let positions = try placement.columns.map { name throws(SQLError) in try table.requirePosition(of: name) }
    let named = try placement.tablespaces.map { name throws(SQLError) in try catalog.tablespaceID(named: name) }
    self.context = context
    switch placement {
    case .column(_, let values, let others):
      rule = RegionalRule(.column(positions[0]))
      tablespaces = named.sorted()
      otherwise = try catalog.tablespaceID(named: others)
      rule.values = zip(named, placement.tablespaces).sorted { $0.0 < $1.0 }.map { values[$0.1] ?? [] }
    case .prefix(_, let values, let others):
      rule = RegionalRule(.column(positions[0]))
      rule.listsPrefixes = true
      otherwise = try catalog.tablespaceID(named: others)
      for (tablespace, name) in zip(named, placement.tablespaces) {
        rule.values += values[name, default: []].map { [$0] }
        tablespaces += values[name, default: []].map { _ in tablespace }
      }
      rule.values.append([])
      tablespaces.append(otherwise)
    case .writer:
      rule = RegionalRule(.writer)
      let all = named.isEmpty ? catalog.tablespaceOfEachRegion(beginningWithThatOf: table) : named
      tablespaces = Set(all).sorted()
      otherwise = all.first ?? otherwise
    case .parent:
      if let column = positions.map({ table.columns[$0] }).first(where: \.isGenerated) {
        throw .unsupported("a placement with the generated column \"\(column.name)\"")
      }
      rule = RegionalRule(.parent(positions))
      let regions = catalog.partitions(of: try Self.parent(of: table, by: positions, in: catalog))
      tablespaces = regions.sorted { $0.partition?.number ?? 0 < $1.partition?.number ?? 0 }.map(\.tablespace)
      otherwise = regions.first { $0.partition?.condition == nil }?.tablespace ?? otherwise
    }
    guard Set(tablespaces).count > 1 else {
      throw SQLError(
        .invalidParameterValue, "a regional table needs at least two tablespaces",
        hint: "Create one for each region, and name them in the placement.")
    }
  }

  private static func parent(of table: TableDescriptor, by positions: [Int], in catalog: CatalogSnapshot)
    throws(SQLError) -> TableDescriptor
  {
    let key = table.foreignKeys.first {
      $0.isEnforced && $0.referencedTable != table.id && $0.columns.sorted() == positions.sorted()
    }
    guard let parent = key.flatMap({ catalog.tables[$0.referencedTable] }) else {
      let names = positions.map { table.columns[$0].name }.joined(separator: ", ")
      throw SQLError(.undefinedObject, "table \"\(table.name)\" has no foreign key (\(names)) to another table")
    }
    guard parent.isRegional else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(parent.name)\" is not regional",
        hint: "Give it a placement before \"\(table.name)\".")
    }
    let above = sequence(first: parent) { $0.parentKey.flatMap { catalog.tables[$0.referencedTable] } }
    guard !above.prefix(catalog.tables.values.count).contains(where: { $0.id == table.id }) else {
      throw SQLError(
        .invalidTableDefinition, "the rows of \"\(parent.name)\" already follow those of \"\(table.name)\"")
    }
    return parent
  }

  /// - Parameter table: with the column of the partition's number at the front of its key.
  func partitioning(of table: TableDescriptor) throws(SQLError) -> Partitioning {
    var partitioning = Partitioning(strategy: .list, columns: [table.columns[table.keyPositions[0]].id])
    if case .column(let position) = rule.source {
      let key = ExpressionSyntax.column([table.columns[position].name], at: nil)
      partitioning = try PartitionKeyBuilder(context: context, table: table)
        .partitioning(PartitioningSyntax(strategy: rule.listsPrefixes ? .range : .list, keys: [key], location: nil))
    }
    partitioning.regional = rule
    return partitioning
  }

  /// Where no column decides, each partition lists its own number. So a row stays where it was put.
  /// - Parameter table: with its `partitioning`, and with no id that the catalog knows.
  func partitions(of table: TableDescriptor) throws(SQLError) -> [TableDescriptor] {
    var listed: [Datum] = []
    let type = table.columns[table.partitionKeyPositions[0]].type
    return try tablespaces.enumerated().map { (place, tablespace) throws(SQLError) in
      let name = context.catalog.regionName(of: table.name, in: tablespace)
      let builder = PartitionBuilder(context: context, table: table, name: name)
      var partition: Partition
      if rule.listsPrefixes {
        partition = try builder.partition(within: rule.values[place].first.map(Self.bound(ofPrefix:)) ?? .others)
      } else {
        let texts = rule.values.isEmpty ? ["\(place + 1)"] : rule.values[place]
        partition = try builder.partition(.values(texts.map { .constant(.string($0), at: nil) }))
        if case .values(let values) = partition.bound {
          for (value, text) in zip(values, texts) {
            guard !listed.contains(where: { Datum.compare($0, value, as: type) == 0 }) else {
              throw SQLError(.invalidParameterValue, "the placement lists \"\(text)\" twice")
            }
            listed.append(value)
          }
        }
        if tablespace == otherwise { partition = try builder.partition(within: .others) }
      }
      partition.number = Int16(clamping: place + 1)
      partition.isRegion = true
      var object = TableDescriptor(.partition(partition), schema: table.schema, name: name)
      object.tablespace = tablespace
      return object
    }
  }

  private static func bound(ofPrefix prefix: String) -> Partition.Bound {
    let start = Array(prefix.utf8)
    let end = KeyRange.successor(ofPrefix: start).map { Partition.RangeEnd.value(.bytes($0)) } ?? .maximum
    return .range(from: [.value(.bytes(start))], to: [end])
  }
}

extension CatalogSnapshot {
  /// For each region, the oldest tablespace of a user that lies wholly there.
  fileprivate func tablespaceOfEachRegion(beginningWithThatOf table: TableDescriptor) -> [TableID] {
    let own = tablespaces.values.filter { !$0.name.hasPrefix("pg_") }.sorted { $0.id < $1.id }
    let all = nodes.values.sorted { $0.id < $1.id }.compactMap { node in
      own.first { $0.rule.stays(inRegionOf: node.place) }.map { (place: node.place, id: $0.id) }
    }
    let home = all.filter { tablespaces[table.tablespace]?.rule.leads(inRegionOf: $0.place) == true }
    return (home + all).map(\.id)
  }
}
