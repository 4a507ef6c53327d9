import Coding
import Keys
import Values

/// Which changes a subscriber gets. Its tables and schemas are objects of their own (`PublicationMember`).
package struct PublicationDescriptor: Sendable {
  package struct Actions: OptionSet, Sendable {
    package let rawValue: UInt8
    package init(rawValue: UInt8) { self.rawValue = rawValue }

    package static let insert = Actions(rawValue: 1)
    package static let update = Actions(rawValue: 2)
    package static let delete = Actions(rawValue: 4)
    package static let truncate = Actions(rawValue: 8)
    package static let all = Actions(rawValue: 15)

    package init?(named name: String) {
      guard let place = ["insert", "update", "delete", "truncate"].firstIndex(of: name) else { return nil }
      rawValue = 1 << UInt8(place)
    }
  }

  package var hasAllTables: Bool
  package var actions = Actions.all
  /// `publish_via_partition_root`.
  package var isViaRoot = false

  package init(hasAllTables: Bool) { self.hasAllTables = hasAllTables }
}

/// A table, a partition or a schema in a publication. It goes with either.
///
/// It names columns by their names, since a rewrite or `ATTACH` gives them other ids.
package struct PublicationMember: Sendable {
  package var publication: TableID
  package var object: TableID
  /// Nil for all.
  package var columns: [String]?
  /// The row filter as stored SQL, and the columns that it reads.
  package var filter: String?
  package var filterColumns: [String] = []

  package init(of publication: TableID, _ object: TableID) { (self.publication, self.object) = (publication, object) }

  package func reads(_ column: String) -> Bool { filterColumns.contains(column) || columns?.contains(column) == true }
}

/// How one publication sends the rows of a table or a partition.
package struct PublishedTable: Sendable {
  package var actions: PublicationDescriptor.Actions
  /// Under whose name and columns they go: the table itself, or one above it.
  package var target: TableDescriptor
  /// What lists the target, with its columns and its filter.
  package var member: PublicationMember?
  /// Whether all tables or all of its schema are published, so that no filter applies.
  package var isUnfiltered: Bool

  package var filter: String? { isUnfiltered ? nil : member?.filter }
}

extension TableDescriptor {
  package var publication: PublicationDescriptor? {
    if case .publication(let own)? = auxiliary?.definition { own } else { nil }
  }

  package var publicationMember: PublicationMember? {
    if case .publicationMember(let own)? = auxiliary?.definition { own } else { nil }
  }

  /// Whether it is a table or a partition of users that outlives sessions.
  package var isPublishable: Bool {
    (isTable && !isMaterializedView || partition != nil && !isRegion) && schema != "sys" && !schema.utf8.contains(0x1f)
      && TemporarySchema.processID(of: schema) == nil && !isOfLargeObjects
  }
}

extension CatalogSnapshot {
  /// Those of this database, by id.
  package var publications: [TableDescriptor] { tables.objects(.publication).filter { !$0.schema.utf8.contains(0x1f) } }

  package func publication(named name: String) -> TableDescriptor? {
    publications.first { $0.auxiliary?.name.utf8.elementsEqual(name.utf8) == true }
  }

  /// The members of a publication, or those that list a table or a schema.
  package func members(naming id: TableID) -> [TableDescriptor] {
    tables.objects(.mentions(id)).filter { $0.publicationMember != nil }
  }

  /// The members that list a table or its schema.
  func memberships(of table: TableDescriptor) -> [PublicationMember] {
    [table.id, schema(named: table.schema)?.id].flatMap { $0.map(members) ?? [] }.compactMap(\.publicationMember)
  }

  /// How a publication sends a table or a partition; nil where it does not.
  package func published(_ table: TableDescriptor, by publication: TableDescriptor) -> PublishedTable? {
    guard let own = publication.publication, table.isPublishable else { return nil }
    func members(of object: TableDescriptor) -> [PublicationMember] {
      memberships(of: object).filter { $0.publication == publication.id }
    }
    let line = sequence(first: table) { $0.partition.flatMap { self.tables[$0.parent ?? $0.table] } }
    guard let top = Array(line).last(where: { own.hasAllTables || !members(of: $0).isEmpty }) else { return nil }
    let target = own.isViaRoot ? top : table
    let listing = members(of: target)
    return PublishedTable(
      actions: own.actions, target: target, member: listing.first { $0.object == target.id },
      isUnfiltered: listing.contains { $0.object != target.id })
  }

  /// The columns by which a subscriber finds a row of a table or a partition; nil where it has no replica identity.
  package func identityColumns(of object: TableDescriptor) -> [String]? {
    let table = presented(object)
    let key: IndexDescriptor?
    switch table.traits.replicaIdentity {
    case .nothing: return nil
    case .full: return table.visibleColumns.map(\.name)
    case .index(let id) where id != table.partIDs[.primaryKeyIndex]: key = table.index(relation: TableID(id))
    case .standard, .index: key = table.keyAndIndexes.first { $0.isPrimaryKey && !$0.deferral.isDeferrable }
    }
    return key?.keys.compactMap { $0.column.map { table.columns[$0] } }.filter { !$0.isHidden }.map(\.name)
  }
}

extension PublicationDescriptor: Record {
  package static var blank: Self { Self(hasAllTables: false) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&hasAllTables)
    try coder.byte(&actions)
    try coder.field(&isViaRoot)
  }
}

extension PublicationMember: Record {
  package static var blank: Self { Self(of: TableID(0), TableID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&publication)
    try coder.field(&object)
    try coder.field(&columns)
    try coder.storedSQL(&filter)
    try coder.field(&filterColumns)
  }
}
