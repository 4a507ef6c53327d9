import Binder
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The relations about publications and replication slots.
package enum ReplicationCatalog {
  static let all = [publications, relations, schemas, tables, slots, senders]

  private static let publications = VirtualTable(
    "pg_publication",
    ["oid", "pubname", "pubowner", "puballtables", "pubviaroot", "pubinsert", "pubupdate", "pubdelete", "pubtruncate"]
  ) { input in
    input.catalog.publications.compactMap { object -> Row? in
      guard let own = object.publication else { return nil }
      let actions: [PublicationDescriptor.Actions] = [.insert, .update, .delete, .truncate]
      let front: Row = [
        .oid(object.id.rawValue), .text(object.plainName), object.ownerOID, .bool(own.hasAllTables),
        .bool(own.isViaRoot),
      ]
      return front + actions.map { .bool(own.actions.contains($0)) }
    }
  }

  /// Each row begins with the ids of the member, of its publication, and of its table or schema.
  private static func members(in catalog: CatalogSnapshot, _ rest: (TableDescriptor, PublicationMember) -> Row?)
    -> [Row]
  {
    catalog.publications.flatMap { catalog.members(naming: $0.id) }.compactMap { member -> Row? in
      guard let own = member.publicationMember, let rest = catalog.tables[own.object].flatMap({ rest($0, own) }) else {
        return nil
      }
      return [member.id, own.publication, own.object].map { .oid($0.rawValue) } + rest
    }
  }

  private static let relations = VirtualTable("pg_publication_rel", ["oid", "prpubid", "prrelid", "prqual", "prattrs"])
  { input in
    members(in: input.catalog) { table, member in
      table.isSchema
        ? nil : [member.filter.map(Datum.text) ?? .null, numbers(of: member.columns, in: table, input.catalog)]
    }
  }

  private static let schemas = VirtualTable("pg_publication_namespace", ["oid", "pnpubid", "pnnspid"]) { input in
    members(in: input.catalog) { schema, _ in schema.isSchema ? [] : nil }
  }

  private static let tables = VirtualTable(
    "pg_publication_tables", ["pubname", "schemaname", "tablename", "attnames", "rowfilter"]
  ) { input in
    let names = CatalogNames(catalog: input.catalog, searchPath: [], facts: input.facts)
    return input.catalog.publications.flatMap { publication in
      targets(of: publication, in: input.catalog).map { use -> Row in
        let columns = columns(of: use, in: input.catalog, input.facts.dialect)
        return [
          .text(publication.plainName), .text(use.target.schema), .text(use.target.name),
          columns.isEmpty ? .null : .array(ArrayValue(columns.map(Datum.text), of: .name)),
          use.filter.map { .text(names.naming($0)) } ?? .null,
        ]
      }
    }
  }

  /// Generated columns are never sent. PostgreSQL 15 lists them all the same.
  private static func columns(of use: PublishedTable, in catalog: CatalogSnapshot, _ dialect: Dialect) -> [String] {
    catalog.columns(of: use.target).visibleColumns.filter { dialect < .postgres18 || !$0.isGenerated }.map(\.name)
      .filter { use.member?.columns?.contains($0) ?? true }
  }

  private static func publication(named name: String, in catalog: CatalogSnapshot) throws(SQLError) -> TableDescriptor {
    guard let publication = catalog.publication(named: name) else {
      throw SQLError(.undefinedObject, "publication \"\(name)\" does not exist")
    }
    return publication
  }

  /// The rows of `pg_get_publication_tables` in dialect 18. A partition is left out if a table above it is among them.
  package static func tables(ofPublications names: [String], in catalog: CatalogSnapshot) throws(SQLError) -> [Row] {
    var all: [(publication: TableID, use: PublishedTable)] = []
    for name in names {
      let publication = try publication(named: name, in: catalog)
      all += targets(of: publication, in: catalog).map { (publication.id, $0) }
    }
    let ids = Set(all.map(\.use.target.id))
    let topmost = all.filter { _, use in
      !sequence(first: use.target, next: catalog.parent(of:)).dropFirst().contains { ids.contains($0.id) }
    }
    return topmost.map { publication, use -> Row in
      [
        .oid(publication.rawValue), .oid(use.target.id.rawValue),
        numbers(of: columns(of: use, in: catalog, .postgres18), in: use.target, catalog),
        use.filter.map(Datum.text) ?? .null,
      ]
    }
  }

  /// The same in dialect 15.
  package static func tables(ofPublication name: String, in catalog: CatalogSnapshot) throws(SQLError) -> [Row] {
    targets(of: try publication(named: name, in: catalog), in: catalog).map { use in
      [
        .oid(use.target.id.rawValue), numbers(of: use.member?.columns, in: use.target, catalog),
        use.filter.map(Datum.text) ?? .null,
      ]
    }
  }

  /// The tables and partitions under whose names a publication sends rows.
  private static func targets(of publication: TableDescriptor, in catalog: CatalogSnapshot) -> [PublishedTable] {
    catalog.sortedObjects.compactMap { table in
      guard let use = catalog.published(table, by: publication), use.target.id == table.id,
        !table.isDivided || publication.publication?.isViaRoot == true
      else { return nil }
      return use
    }
  }

  private static func numbers(of names: [String]?, in table: TableDescriptor, _ catalog: CatalogSnapshot) -> Datum {
    guard let names else { return .null }
    let columns = catalog.columns(of: table)
    return ConstraintCatalog.vector(names.compactMap(columns.position(ofColumnNamed:)).sorted().map { $0 + 1 })
  }

  // MARK: Slots

  private static let slots = view("pg_replication_slots") { slot, session, input in
    let own =
      input.facts.clusterDatabases.contains(input.facts.database) ? input.facts.database : DatabaseDescriptor.ownName
    let database =
      slot.database.flatMap { input.dataPlane.cluster.catalog.tables[$0] }.map { String($0.name.dropLast()) } ?? own
    return [
      "slot_name": .text(slot.name), "plugin": .text(slot.plugin), "slot_type": .text("logical"),
      "datoid": input.databaseOIDs[database] ?? .null, "database": .text(database),
      "temporary": .bool(slot.isTemporary),
      "active": .bool(session != nil), "active_pid": session.map { .int4($0.processID) } ?? .null,
      "restart_lsn": slot.loss == nil ? slot.confirmed.datum : .null, "confirmed_flush_lsn": slot.confirmed.datum,
      "wal_status": .text(slot.loss == nil ? "reserved" : "lost"), "two_phase": .bool(false),
    ]
  }

  private static let senders = view("pg_stat_replication") { slot, session, input in
    guard let session, let progress = slot.progress else { return nil }
    let (role, rights) = (input.catalog.role(of: session), input.rights)
    var row: [String: Datum] = [
      "pid": .int4(session.processID), "usesysid": .oid(role.rawValue), "usename": .text(session.user),
      "application_name": .text(session.applicationName),
    ]
    guard rights.hasPrivileges(of: .readAllStats) else { return row }
    (row["state"], row["sync_state"], row["sync_priority"]) = (.text("streaming"), .text("async"), .int4(0))
    row["backend_start"] = ActivityView.time(session.start)
    row["client_addr"] = session.clientAddress.flatMap {
      try? TextFormat.parse($0, as: SQLType(.inet), settings: .standard, now: 0)
    }
    row["client_port"] = session.clientPort.map { .int4(Int32($0)) }
    let positions = [
      "sent_lsn": progress.sent, "write_lsn": progress.written, "flush_lsn": slot.confirmed,
      "replay_lsn": progress.applied,
    ]
    for (column, position) in positions where position.rawValue > 0 { row[column] = position.datum }
    return row
  }

  /// - Parameter values: of a slot and the session that owns it, by the names of columns; nil for no row.
  private static func view(
    _ name: String,
    _ values: @escaping @Sendable (ReplicationSlot, SessionStatus?, VirtualTables.Input) -> [String: Datum]?
  ) -> VirtualTable {
    var view = VirtualTable(name, from: .moment)
    view.rows = { [columns = view.columns] input in
      let slots = await input.dataPlane.replicationSlots()
      let others = slots.contains { $0.owner != nil } ? await input.dataPlane.otherSessions() : []
      let sessions = input.registry.statuses + others
      return slots.compactMap { values($0, $0.session(among: sessions), input) }.map { row in
        columns.map { row[$0.name] ?? .null }
      }
    }
    return view
  }
}
