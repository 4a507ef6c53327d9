import Catalog
import Coding
import Keys
import MVCC
import Operations
import Schema
import Values

/// The definitions of one database as of a time, and their changes since.
struct CatalogHistory {
  /// Nil stands for a dropped object.
  private typealias Changes = [(id: TableID, object: TableDescriptor?)]

  /// The schema that stands for the database; nil for the cluster's own.
  private let database: TableID?
  private var objects: ObjectTable = [:]
  /// Oldest first.
  private var upcoming: ArraySlice<(time: HybridTime, changes: Changes)> = []
  private var readThrough: HybridTime

  init(of database: TableID?, at time: HybridTime, _ reader: VersionReader) async throws(SQLError) {
    (self.database, readThrough) = (database, time)
    objects = ObjectTable(try await Self.versions(since: nil, through: time, reader).compactMap(\.object))
  }

  /// - Returns: whether any object of the cluster has changed.
  mutating func read(through time: HybridTime, _ reader: VersionReader) async throws(SQLError) -> Bool {
    guard time > readThrough else { return false }
    let versions = try await Self.versions(since: readThrough, through: time, reader)
    upcoming += Dictionary(grouping: versions, by: \.time).sorted { $0.key < $1.key }.map { time, versions in
      (time, versions.map { ($0.id, $0.object) })
    }
    readThrough = time
    return !versions.isEmpty
  }

  /// Applies changes up to the next one that concerns the database.
  /// - Returns: its time; nil where there is none up to `limit`.
  mutating func advance(through limit: HybridTime) -> HybridTime? {
    while let (time, changes) = upcoming.first, time <= limit {
      upcoming.removeFirst()
      let isOwn = changes.contains { [$0.object, objects[$0.id]].contains { $0.map(belongs) ?? false } }
      for (id, object) in changes { objects[id] = object }
      if isOwn { return time }
    }
    return nil
  }

  /// As the sessions of the database see it.
  var catalog: CatalogSnapshot {
    Self.view(of: database, in: CatalogSnapshot(version: 0, tables: objects, tablets: [:], nodes: [:]))
  }

  static func view(of database: TableID?, in cluster: CatalogSnapshot) -> CatalogSnapshot {
    guard let database else { return cluster }
    return cluster.tables[database].map { DatabaseName(name: String($0.name.dropLast())).view(of: cluster) } ?? .empty
  }

  private func belongs(_ object: TableDescriptor) -> Bool {
    // The record of a database says which table has its messages.
    if object.holdsMessages || object.database != nil { return true }
    guard let database else { return !object.isOfOtherDatabase }
    return objects[database].map { (object.isSchema ? object.name : object.schema).utf8.starts(with: $0.name.utf8) }
      ?? false
  }

  private static func versions(since: HybridTime?, through time: HybridTime, _ reader: VersionReader)
    async throws(SQLError)
    -> [(time: HybridTime, id: TableID, object: TableDescriptor?)]
  {
    var all: [(time: HybridTime, id: TableID, object: TableDescriptor?)] = []
    try await reader.read([CatalogRecord.objects], since: since, at: time) { version throws(SQLError) in
      guard let key = CatalogRecord.Key(decoding: version.key), case .table(let id) = key else { return true }
      guard case .table(let object)? = try CatalogRecord(key, version.row) else {
        all.append((version.time, id, nil))
        return true
      }
      let space = (object.isSchema ? object.name : object.schema).split(separator: DatabaseName.mark).last ?? ""
      if TemporarySchema.processID(of: String(space)) == nil { all.append((version.time, id, object)) }
      return true
    }
    return all
  }
}

extension CatalogRecord {
  /// Nil for a deletion.
  init?(_ key: Key, _ value: ArraySlice<UInt8>) throws(SQLError) {
    if value.isEmpty { return nil }
    do { self = try Self.decode(key: key, value: value) } catch {
      throw SQLError(.dataCorrupted, "an earlier record of the catalog cannot be read: \(error)")
    }
  }
}
