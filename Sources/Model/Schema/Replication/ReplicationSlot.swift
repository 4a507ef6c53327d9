import Coding
import Keys
import Values

/// How far a consumer has read the changes of one database. The catalog keeps it, so the consumer can go on through any node.
package struct ReplicationSlot: Hashable, Sendable {
  /// The session that reads the slot. It loses the slot when its node does not list it any more.
  package struct Owner: Hashable, Sendable {
    package var processID: Int32
    /// Of the session: a node gives out its process ids again after a restart.
    package var start: UInt64

    package init(processID: Int32, start: UInt64) { (self.processID, self.start) = (processID, start) }
  }

  /// What a stream has sent, and what its client has reported. Zero for nothing.
  package struct Progress: Hashable, Sendable {
    package var sent = StreamPosition(0)
    package var written = StreamPosition(0)
    package var applied = StreamPosition(0)

    package init() {}
  }

  package var name: String
  package var plugin: String
  /// The schema that stands for its database; nil for the cluster's own.
  package var database: TableID?
  package var isTemporary: Bool
  /// The consumer needs no transaction before it.
  package var confirmed: StreamPosition
  package var owner: Owner?
  /// Set while the owner streams.
  package var progress: Progress?
  /// Why the changes behind `confirmed` cannot be read any more.
  package var loss: String?

  package static let countMax = 100
  /// Stands for the plugin in the slot of a standby cluster, which needs the history of all keys.
  package static let standbyPlugin = "apus_standby"
  /// The plugin that sends published tables only.
  package static let publishingPlugin = "pgoutput"

  package init(name: String, plugin: String, database: TableID?, isTemporary: Bool, confirmed: StreamPosition) {
    (self.name, self.plugin, self.database) = (name, plugin, database)
    (self.isTemporary, self.confirmed) = (isTemporary, confirmed)
  }

  /// What the catalog files it under: the FNV-1a hash of its name.
  package var key: UInt64 { FNV.hash(name.utf8) }

  /// Whether the writes to its database have to record their steps.
  package var wantsSteps: Bool { loss == nil && plugin != Self.standbyPlugin }

  /// A slot ends with its database.
  package func isOrphan(in catalog: CatalogSnapshot) -> Bool { database.map { catalog.tables[$0] == nil } ?? false }

  /// The keys whose history it needs.
  package func heldRanges(in catalog: CatalogSnapshot) -> [KeyRange] {
    if plugin == Self.standbyPlugin { return [.everything] }
    func isOwn(_ object: TableDescriptor) -> Bool { catalog.isStreamed(object, with: database) }
    // A publication or a table that has changed since the slot's position may have had other members or another schema then.
    let publications = catalog.tables.objects(.publication).filter(isOwn)
    func hasChanged(_ object: TableDescriptor) -> Bool {
      catalog.revisions.objects[object.id]?.time ?? .zero > confirmed.time
    }
    let isNarrow = plugin == Self.publishingPlugin && !publications.contains(where: hasChanged)
    func isRead(_ table: TableDescriptor) -> Bool {
      !isNarrow || table.holdsMessages || publications.contains { $0.publication?.hasAllTables == true }
        || ([table] + catalog.partitions(of: table)).contains { hasChanged($0) || !catalog.memberships(of: $0).isEmpty }
    }
    let current = catalog.tables.values.filter { $0.isTable && isOwn($0) && isRead($0) }
    let retired = catalog.retired.values.filter { $0.until > confirmed.time }.map(\.relation).filter(isOwn)
    return (current + retired).flatMap(\.storages).map(\.wholeRange).merged
  }
}

extension CatalogSnapshot {
  /// Whether the slots of a database may need an object.
  package func isStreamed(_ object: TableDescriptor, with database: TableID?) -> Bool {
    if object.holdsMessages { return true }
    guard let database else { return !object.schema.utf8.contains(0x1f) }
    return tables[database].map { object.schema.utf8.starts(with: $0.name.utf8) } ?? false
  }

  /// Whether the writes to a relation record their steps. Only the catalog of a node knows, and no view of it.
  package func recordsSteps(of relation: @autoclosure () -> TableDescriptor?) -> Bool {
    guard !streamedDatabases.isEmpty, let table = relation(), table.isTable else { return false }
    return streamedDatabases.contains { isStreamed(table, with: $0) }
  }
}

extension SQLError {
  /// Nothing was changed. The caller has to read the slot again.
  package static var staleSlot: SQLError {
    SQLError(.serializationFailure, "another session has changed the replication slot").with(.staleSlot)
  }
}

extension ReplicationSlot: Record {
  package static var blank: Self {
    Self(name: "", plugin: "", database: nil, isTemporary: false, confirmed: StreamPosition(0))
  }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.version(SchemaFormat.version, of: "replication slot")
    try coder.field(&name)
    try coder.field(&plugin)
    try coder.field(&database)
    try coder.field(&isTemporary)
    try coder.fixed(&confirmed.rawValue)
    try coder.field(&owner)
    try coder.field(&progress)
    try coder.field(&loss)
  }
}

extension ReplicationSlot.Owner: Record {
  package static var blank: Self { Self(processID: 0, start: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&processID)
    try coder.fixed(&start)
  }
}

extension ReplicationSlot.Progress: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&sent.rawValue)
    try coder.fixed(&written.rawValue)
    try coder.fixed(&applied.rawValue)
  }
}

extension ReplicationSlot {
  package static func requireValid(name: String) throws(SQLError) {
    guard (1...63).contains(name.utf8.count) else {
      throw SQLError(
        name.isEmpty ? "42602" : "42622", "replication slot name \"\(name)\" is too \(name.isEmpty ? "short" : "long")")
    }
    guard name.utf8.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789_".utf8.contains) else {
      throw SQLError(
        "42602", "replication slot name \"\(name)\" contains invalid character",
        hint: "Replication slot names may only contain lower case letters, numbers, and the underscore character.")
    }
  }
}
