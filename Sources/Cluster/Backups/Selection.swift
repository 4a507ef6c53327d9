import CatalogChanges
import Coding
import Keys
import Operations
import Schema
import Synchronization
import Values

/// Chooses the objects of an image that a restore takes, gives them their new names, and finds what they need in the cluster.
struct Selection: Sendable {
  private(set) var image: CatalogImage
  let live: CatalogSnapshot
  var adoption = Adoption()
  var warnings: [String] = []
  /// Turns the jobs of the cluster's own database off, where the restore does not bring its record.
  var ownRecord: CatalogChange?
  /// What the restore drops first.
  private(set) var replaced: [UnusedSchema] = []
  /// Above every id of the image.
  private var lastID: UInt32

  private init(_ image: CatalogImage, _ live: CatalogSnapshot) {
    (self.image, self.live) = (image, live)
    let ids = image.catalog.tables.values.flatMap { [$0.id.rawValue] + $0.partIDs.values }
    lastID = (ids + image.catalog.tablespaces.keys.map(\.rawValue) + [16_383]).max() ?? 0
  }

  /// Everything, for a cluster that has nothing.
  init(cluster image: CatalogImage, into live: CatalogSnapshot, replacing unused: [UnusedSchema] = []) throws {
    self.init(image, live)
    replaced = unused
    try requireEmpty("the cluster") { !$0.isShared }
    if let rule = image.catalog.tablespaces[TablespaceDescriptor.clusterID], live.tablespaces[rule.id] == nil {
      adoption.tablespaces.append(rule)
    }
    for id in image.catalog.tablespaces.keys.sorted() where id != TablespaceDescriptor.clusterID { try need(id) }
    for object in objects {
      if case .shared(.tablespace(let id)) = object.kind,
        adoption.known[id] != nil
          || live.tables[live.tablespaceObject(id).id] != nil && id == TablespaceDescriptor.clusterID
      {
        continue
      }
      if object.role != nil || object.database != nil, let own = live.relation(schema: object.schema, name: object.name)
      {
        adoption.known[object.id] = own.id
      } else {
        adoption.objects.append(object)
      }
    }
    try complete()
    turnJobsOff()
  }

  /// - Parameters:
  ///   - source: nil for the cluster's own database, as is `target`.
  ///   - record: the new database's; nil for a copy of the old one's.
  init(
    database source: DatabaseName?, of image: CatalogImage, as target: DatabaseName?, record: TableDescriptor?,
    into live: CatalogSnapshot, replacing unused: [UnusedSchema] = []
  ) throws {
    self.init(image, live)
    try requireDatabase(source)
    if let target {
      guard live.schema(named: target.prefix) == nil else {
        throw SQLError("42P04", "database \"\(target.name)\" already exists")
      }
      guard (1...63).contains(target.name.utf8.count), !target.name.contains(DatabaseName.mark) else {
        throw SQLError("42602", "invalid database name \"\(target.name)\"")
      }
      if source == nil { try renumberPublicSchema() }
      adoption.objects.append(TableDescriptor(.schema, id: drawID(), schema: "", name: target.prefix))
    } else {
      replaced = unused
      try requireEmpty("the cluster's own database") { $0.isIn(nil) }
    }
    for var object in objects where object.isIn(source) {
      let plain = Self.plain(object.space, in: source)
      if plain.isEmpty { continue }
      object.space = target?.outer(plain) ?? plain
      if object.isSchema, object.name == "public" { adoption.known[object.id] = TableDescriptor.publicSchema.id }
      adoption.objects.append(object)
    }
    let old = self.image.catalog.databaseObject(named: source?.name ?? DatabaseDescriptor.ownName)
    var new = record ?? old
    (new.id, new.name) = (drawID(), target?.name ?? DatabaseDescriptor.ownName)
    new.database?.defaults = old.database?.defaults ?? []
    if let locale = old.database?.locale, new.database?.locale == DatabaseLocale() { new.database?.locale = locale }
    if live.relation(schema: new.schema, name: new.name) == nil { adoption.objects.append(new) }
    try complete()
    turnJobsOff(returning: source == target ? new.name : nil)
  }

  /// A table with its indexes, partitions and sequences.
  init(
    table name: TableName, in source: DatabaseName?, of image: CatalogImage, as newName: TableName,
    in target: DatabaseName?, into live: CatalogSnapshot
  ) throws {
    self.init(image, live)
    try requireDatabase(source)
    guard let table = image.catalog.table(schema: source?.outer(name.schema) ?? name.schema, name: name.name) else {
      if let id = image.catalog.relation(schema: source?.outer(name.schema) ?? name.schema, name: name.name)?.partition?
        .table
      {
        throw SQLError(
          .featureNotSupported, "\"\(name.name)\" is a partition",
          hint: "Restore its table \"\(image.catalog.tables[id]?.name ?? "")\" under a new name.")
      }
      throw SQLError(.undefinedTable, "there is no table \"\(name.schema).\(name.name)\" as of \(image.time.utc)")
    }
    if let target, live.schema(named: target.prefix) == nil {
      throw SQLError(.invalidCatalogName, "database \"\(target.name)\" does not exist")
    }
    let schema = target?.outer(newName.schema) ?? newName.schema
    guard live.schema(named: schema) != nil else {
      throw SQLError("3F000", "schema \"\(newName.schema)\" does not exist in that database")
    }
    guard (1...63).contains(newName.name.utf8.count) else { throw SQLError("42602", "a name has 1 to 63 bytes") }
    var parts = TableParts(of: table, in: image.catalog)
    warnings += parts.dropForeignKeys().map { "foreign key \"\($0)\" is left out" }
    if parts.dropParents() { warnings.append("the table inherits from no other") }
    if image.catalog.hasChildren(table.id) { warnings.append("the tables that inherit from it are left out") }
    adoption.objects = parts.renamed(TableName(schema: schema, name: newName.name), among: live)
    try complete(moving: (source, target))
    pauseExpiry()
  }

  private var objects: [TableDescriptor] { image.catalog.tables.values.sorted { $0.id < $1.id } }

  private mutating func drawID() -> TableID {
    lastID += 1
    return TableID(lastID)
  }

  private static func plain(_ space: String, in database: DatabaseName?) -> String {
    String(decoding: space.utf8.dropFirst(database?.prefix.utf8.count ?? 0), as: UTF8.self)
  }

  private func requireDatabase(_ database: DatabaseName?) throws {
    guard let database, image.catalog.schema(named: database.prefix) == nil else { return }
    throw SQLError(.invalidCatalogName, "there is no database \"\(database.name)\" as of \(image.time.utc)")
  }

  private func requireEmpty(_ what: String, where counts: (TableDescriptor) -> Bool) throws {
    let ignored = Set(replaced.flatMap(\.objects) + [TableDescriptor.publicSchema.id])
    let found = live.tables.values.filter { $0.isLasting && !ignored.contains($0.id) && counts($0) }
    guard let first = found.min(by: { $0.id < $1.id }) else { return }
    throw SQLError(
      .objectNotInPrerequisiteState, "\(what) is not empty: it has \(first.shownKind.replacing("\u{1f}", with: " "))",
      hint: "Restore into a new cluster, or one database or table under a new name.")
  }

  /// The own database's schema `public` has a fixed id, which its copy cannot have.
  private mutating func renumberPublicSchema() throws {
    let (old, new) = (TableDescriptor.publicSchema.id, drawID())
    let renumbering = Renumbering { $0 == old.rawValue ? new.rawValue : $0 }
    try image.edit { tables in
      for object in tables.values {
        let copy = try object.renumbered(by: renumbering)
        tables[copy.id] = copy
      }
      tables[old]?.name = ""
    }
  }

  // MARK: What the objects need

  /// Finds what the objects refer to in the cluster, by its name, or takes it along.
  private mutating func complete(moving: (from: DatabaseName?, to: DatabaseName?)? = nil) throws {
    var taken = Set(adoption.objects.map(\.id) + adoption.tablespaces.map(\.id))
    var place = 0
    while place < adoption.objects.count {
      let object = adoption.objects[place]
      for id in try NamedIDs(in: object).all where adoption.known[id] == nil && taken.insert(id).inserted {
        try need(id, moving: moving)
      }
      adoption.positions[object.id] = object.sequence == nil ? nil : image.positions[object.id]
      if object.isStored, let old = image.catalog.tables[object.id] {
        adoption.splits[object.id] = image.splits(of: old)
      }
      place += 1
    }
  }

  private mutating func need(_ id: TableID, moving: (from: DatabaseName?, to: DatabaseName?)? = nil) throws {
    if let tablespace = image.catalog.tablespaces[id], id != TablespaceDescriptor.clusterID {
      if let own = live.tablespace(named: tablespace.name) {
        adoption.known[id] = own.id
        if own.rule != tablespace.rule {
          warnings.append("tablespace \"\(own.name)\" exists, and keeps its other rule")
        }
      } else {
        adoption.tablespaces.append(tablespace)
      }
      return
    }
    guard var object = image.catalog.tables[id], id.rawValue >= 16_384 else { return }
    if object.role == nil {
      guard let (source, target) = moving, object.isIn(source) else { return }
      let plain = Self.plain(object.space, in: source)
      object.space = target?.outer(plain) ?? plain
    }
    if let own = live.relation(schema: object.schema, name: object.name) {
      guard own.canStandIn(for: object, in: live, and: image.catalog) else {
        throw needsDatabase(object, "it is another one now")
      }
      adoption.known[id] = own.id
    } else if object.isStored || object.sequenceOwner != nil {
      throw needsDatabase(object, "it does not exist now")
    } else if !object.isShared, live.schema(named: object.schema) == nil {
      let schema = Self.plain(object.schema, in: moving?.1)
      throw SQLError(
        .objectNotInPrerequisiteState, "the table needs \"\(object.name)\", whose schema \"\(schema)\" does not exist",
        hint: "Create that schema first, or restore the whole database under a new name.")
    } else {
      adoption.objects.append(object)
      if object.role != nil { warnings.append("role \"\(object.name)\" is restored, too") }
    }
  }

  private func needsDatabase(_ object: TableDescriptor, _ reason: String) -> SQLError {
    SQLError(
      .objectNotInPrerequisiteState, "the table needs \"\(object.name)\", and \(reason)",
      hint: "Restore the whole database under a new name.")
  }
}

extension TableDescriptor {
  /// Whether rows that were written with the other type or collation mean the same with this one. They hold the numbers of
  /// labels and the fields of composite values, and were checked and sorted by the old rules.
  fileprivate func canStandIn(for old: TableDescriptor, in catalog: CatalogSnapshot, and oldCatalog: CatalogSnapshot)
    -> Bool
  {
    func shape(_ type: SQLType) -> String { type.kind.oid < 16_384 ? TypeCatalog.format(type) : "" }
    func facts(_ object: TableDescriptor) -> [String] {
      if let domain = object.domain {
        return ["domain", shape(domain.type), "\(domain.isNotNull)"] + domain.checks.map(\.sql)
      }
      if let function = object.function { return ["function", shape(function.result)] }
      if let rules = object.collation?.definition {
        return ["collation", rules.locale ?? "", "\(rules.isDeterministic)"]
      }
      if let range = object.rangeType { return ["range", shape(SQLType(range.subtype))] }
      if object.isComposite { return ["composite"] + object.visibleColumns.flatMap { [$0.name, shape($0.type)] } }
      return object.labels == nil ? [] : ["enum"]
    }
    let names = Dictionary((labels ?? []).map { ($0.number, $0.name) }) { $1 }
    guard facts(self) == facts(old), (old.labels ?? []).allSatisfy({ names[$0.number] == $0.name }) else {
      return false
    }
    func definition(of type: SQLType, in catalog: CatalogSnapshot) -> TableDescriptor? {
      catalog.tables[TableID((type.kind.element ?? type.kind).oid)]
    }
    func parts(_ object: TableDescriptor) -> [SQLType] {
      object.isComposite ? object.visibleColumns.map(\.type) : object.domain.map { [$0.type] } ?? []
    }
    return zip(parts(self), parts(old)).allSatisfy { part, oldPart in
      guard let oldType = definition(of: oldPart, in: oldCatalog) else { return true }
      return definition(of: part, in: catalog)?.canStandIn(for: oldType, in: catalog, and: oldCatalog) == true
    }
  }
}

/// Every id that a descriptor has, found by decoding it.
private final class NamedIDs: Sendable {
  private let found = Mutex<Set<UInt32>>([])

  init(in object: TableDescriptor) throws {
    _ = try object.renumbered(by: Renumbering { id in self.found.withLock { $0.insert(id).memberAfterInsert } })
  }

  var all: [TableID] { found.withLock { $0.sorted() }.map { TableID($0) } }
}
