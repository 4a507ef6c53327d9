import Coding
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// How a column of a system relation leads to the objects that its rows are about.
///
/// Where a query's filter lists the values of such a column, the rows of these objects are made alone. So a look at one table does
/// not make the rows of all. A key may find too many objects: the filter is tested afterwards as always.
enum RowKey {
  /// The id of the object, of its type, or of one of its parts, such as an index.
  case id
  /// The same, or 0 in rows of any object.
  case optionalID
  /// The id of a relation that the object refers to, or is a partition of.
  case target
  /// The name of the object, of its array type, or of one of its indexes or constraints.
  case name
  /// The same, or the name of one of its constraint triggers.
  case constraintName
  /// The name of a schema, where the row is about that schema.
  case schema
  /// The name or the id of the object's schema.
  case member

  /// The keys of most views of `information_schema`.
  static let ofTable: [String: RowKey] = ["table_schema": .member, "table_name": .name]
  static let ofConstraint: [String: RowKey] = ["constraint_schema": .member, "constraint_name": .constraintName]
  static let ofTableConstraint = ofTable.merging(ofConstraint) { first, _ in first }
  /// The same for views such as `pg_tables`.
  static func named(_ column: String) -> [String: RowKey] { ["schemaname": .member, column: .name] }

  var reach: VirtualTable.Reach {
    switch self {
    case .id, .optionalID, .target, .schema: .object
    case .name, .constraintName: .namesakes
    case .member: .schema
    }
  }

  /// Lists of ids, each ascending, that have all objects with a row of this value; nil where the key cannot tell.
  fileprivate func objects(with value: Datum, in catalog: CatalogSnapshot) -> [[TableID]]? {
    switch (self, value) {
    case (_, .null): []
    case (.optionalID, .oid(0)): nil
    case (.id, .oid(let oid)), (.optionalID, .oid(let oid)): catalog.holders(of: oid).map { [$0] }
    case (.target, .oid(let oid)): catalog.users(of: oid).map { [$0] }
    case (.name, .text(let name)): catalog.namesakes(name)
    case (.constraintName, .text(let name)):
      catalog.namesakes(name)
        // Partitions have the `NOT NULL` constraints of their table.
        + catalog.tables.objects(.named(name)).filter { $0.columns.contains { $0.notNullName == name } }.map {
          catalog.tables.ids(.partition(of: $0.id))
        }
        + catalog.tables.objects(.hasTriggers).filter { $0.trigger(named: name)?.deferral != nil }.flatMap {
          [[$0.id], catalog.tables.ids(.partition(of: $0.id))]
        }
    case (.schema, .text(let name)): [catalog.schema(named: name).map { [$0.id] } ?? []]
    case (.member, .text(let name)): [catalog.tables.ids(.member(of: name))]
    case (.member, .oid(let oid)): catalog.schemaName(oid).map { [catalog.tables.ids(.member(of: $0))] }
    default: nil
    }
  }
}

extension VirtualTables.Choice {
  /// A condition with more values is left to the filter, unless it is the narrowest.
  private static let intersectedListsMax = 32

  /// Nil where the filter may leave rows about any object.
  /// - Parameter keys: by the places of their columns.
  init?(by keys: [Int: RowKey], _ input: VirtualTables.Input) {
    let catalog = input.catalog
    var conditions: [[[TableID]]] = []
    self.init()
    for (column, values) in input.filter?.conjuncts.compactMap(\.listedValues) ?? [] {
      guard let key = keys[column] else { continue }
      if key == .constraintName, input.facts.dialect >= .postgres18, values.contains(where: \.mayNameNotNull) {
        continue
      }
      let lists = values.compactMap { key.objects(with: $0, in: catalog) }
      guard lists.count == values.count else { continue }
      conditions.append(lists.flatMap { $0 }.filter { !$0.isEmpty })
      let ids: [UInt32] = values.compactMap { if case .oid(let oid) = $0 { oid } else { nil } }
      let texts: [String] = values.compactMap { if case .text(let text) = $0 { text } else { nil } }
      switch key {
      case .id: self.ids = Set(ids)
      case .name, .constraintName: names = Set(texts)
      case .member: schemas = Set(texts + ids.compactMap(catalog.schemaName))
      case .optionalID, .target, .schema: break
      }
    }
    guard let narrowest = conditions.min(by: { $0.reduce(0) { $0 + $1.count } < $1.reduce(0) { $0 + $1.count } })
    else { return nil }
    let others = conditions.filter { $0.count <= Self.intersectedListsMax }
    let found = Set(narrowest.joined()).filter { id in others.allSatisfy { $0.contains { $0.containsSorted(id) } } }
    objects = found.sorted().compactMap { catalog.tables[$0] }.filter(\.isListed)
  }
}

extension VirtualTables.Input {
  /// Those that rows are needed about, by id.
  var objects: [TableDescriptor] { choice?.objects ?? catalog.sortedObjects }

  /// The same, where only objects with a tag have rows. Others may be among them.
  func objects(_ tag: ObjectTag) -> [TableDescriptor] { choice?.objects ?? catalog.listed(tag) }

  var tables: [TableDescriptor] { objects.filter(\.isTable) }

  var tablesAndPartitions: [TableDescriptor] { objects.filter { $0.isTable || $0.partition != nil } }

  /// The same, as users see them.
  var presentedTables: [TableDescriptor] { tablesAndPartitions.map(catalog.presented) }

  var listedIndexes: [ListedIndex] { presentedTables.flatMap { catalog.listedIndexes(of: $0) } }

  /// Whether rows are needed about an object that is built in.
  func needs(_ oid: UInt32, named name: String, in schema: @autoclosure () -> String) -> Bool {
    guard let choice else { return true }
    return choice.ids?.contains(oid) != false && choice.names?.contains(name) != false
      && choice.schemas?.contains(schema()) != false
  }

  /// The relations of `pg_catalog` and its like that rows are needed about.
  var systemRelations: [VirtualTable] {
    let candidates = choice?.ids?.sorted().compactMap(views.table(oid:)) ?? views.tables
    return candidates.filter { view in needs(view.oid, named: view.name, in: view.schema) }
  }
}

extension CatalogSnapshot {
  func schemaName(_ oid: UInt32) -> String? {
    RelationCatalog.systemSchemas.first { $0.oid == oid }?.name
      ?? tables[TableID(oid)].flatMap { $0.isSchema && $0.isListed ? $0.name : nil }
  }

  /// The objects that may have an id, for themselves or for a part. Nil for the default of a partition.
  fileprivate func holders(of oid: UInt32) -> [TableID]? {
    let object = tables[TableID(oid)]
    let type = SQLType(oid: oid)?.ownObject.flatMap { tables[TableID($0)] }
    let found = [object?.indexedTable ?? object?.id, type?.id, partitionPartIndex.owners[oid]].compactMap { $0 }
    let all = Set(found + tables.ids(.part(oid)) + NotNullConstraint.owners(of: oid, in: self).map(\.id)).sorted()
    return all.isEmpty && oid >> 31 == 1 ? nil : all
  }

  /// A relation and the objects that may refer to it, with their partitions. Nil for the id of anything else.
  fileprivate func users(of oid: UInt32) -> [TableID]? {
    guard let object = tables[TableID(oid)], object.isRelation, !object.isIndex else { return nil }
    let table = object.partition.flatMap { tables[$0.table] }
    let users = ([object] + (table.map { [$0] } ?? [])).flatMap { [$0.id] + tables.ids(.mentions($0.id)) }
    return Set(users + users.flatMap { tables.ids(.partition(of: $0)) }).sorted()
  }

  /// Ascending lists of the objects that `RowKey.name` finds.
  func namesakes(_ name: String) -> [[TableID]] {
    var lists = [tables.ids(.named(name)), partitionPartIndex.partitions[name] ?? []]
    lists += possibleElements(ofArrayNamed: name)
    // `information_schema` makes this name up from the ids of the schema and the table, and the column's number.
    if name.hasSuffix("_not_null"), let table = name.split(separator: "_").dropFirst().first.flatMap({ UInt32($0) }) {
      lists.append([TableID(table)])
    }
    return lists
  }
}

extension Datum {
  /// Whether it may be the derived name of a `NOT NULL` constraint. The catalog has no index of these.
  fileprivate var mayNameNotNull: Bool { if case .text(let name) = self { name.contains("_not_null") } else { false } }
}

extension [TableID] {
  /// - Precondition: the list is ascending.
  fileprivate func containsSorted(_ id: TableID) -> Bool {
    let place = partitionPoint { $0 < id }
    return place < count && self[place] == id
  }
}
