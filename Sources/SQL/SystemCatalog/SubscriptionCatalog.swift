import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The relations about subscriptions. Where their progress cannot be read now, its columns are NULL.
enum SubscriptionCatalog {
  static let all = [subscriptions, relations, workers, errorCounts, own]

  private struct Subject {
    var object: TableDescriptor
    var own: SubscriptionDescriptor
    var database: String
    var progress: SubscriptionProgress?
    var worker: SessionStatus?
    /// The worker's sessions that copy a table now.
    var copiers: [SessionStatus] = []

    var id: Datum { .oid(object.id.rawValue) }
    var name: Datum { .text(object.plainName) }

    subscript(column: SubscriptionProgress.Column) -> Datum { progress?[column] ?? .null }

    var position: Datum { progress.flatMap { $0.position.rawValue > 0 ? $0.position.datum : nil } ?? .null }

    func isReady(_ table: SubscriptionDescriptor.Table) -> Bool {
      !table.isCopied || progress?.copies[table.number] != nil
    }
  }

  /// Of all databases.
  private static func subjects(_ input: VirtualTables.Input) async -> [Subject] {
    let (cluster, database) = (input.dataPlane.cluster, input.facts.database)
    let isInOwn = input.facts.clusterDatabases.contains(database)
    let others = cluster.catalog.tables.objects(.subscription).filter {
      $0.nameOfDatabase != (isInOwn ? nil : database)
    }
    let objects =
      input.catalog.subscriptions.map { ($0, database) }
      + others.map { ($0, $0.nameOfDatabase ?? input.facts.clusterDatabases.first ?? DatabaseDescriptor.ownName) }
    if objects.isEmpty { return [] }
    let all = try? await SubscriptionProgress.read(from: cluster)
    let sessions = await input.dataPlane.otherSessions() + input.registry.statuses
    return objects.compactMap { object, database in
      guard let own = object.subscription else { return nil }
      let progress = all.map { $0[object.id] ?? SubscriptionProgress() }
      let worker = progress?.worker(among: sessions)
      let copiers = sessions.filter {
        $0.progress != nil && $0.applicationName == worker?.applicationName && $0.database == worker?.database
      }
      return Subject(object: object, own: own, database: database, progress: progress, worker: worker, copiers: copiers)
    }
  }

  private static func view(_ name: String, _ rows: @escaping @Sendable (Subject, VirtualTables.Input) -> [Row])
    -> VirtualTable
  {
    var view = VirtualTable(name, from: .moment)
    let hidden: Row = view.hiddenCount > 0 ? [.oid(view.oid)] : []
    view.rows = { input in await subjects(input).flatMap { rows($0, input) }.map { $0 + hidden } }
    return view
  }

  private static let subscriptions = view("pg_subscription") { subject, input in
    let own = subject.own
    let skipped = own.skipped.flatMap { $0 < subject.progress?.position ?? $0 ? nil : $0 } ?? StreamPosition(0)
    let front: Row = [
      subject.id, input.databaseOIDs[subject.database] ?? .null, skipped.datum, subject.name, subject.object.ownerOID,
      .bool(own.isEnabled), .bool(own.isBinary), .bool(own.allowsStreaming), .text("d"), .bool(own.disablesOnError),
    ]
    let back: Row = [
      input.rights.isSuperuser ? .text(own.connection) : .null, own.slot.map(Datum.text) ?? .null,
      .text(own.synchronousCommit), .array(ArrayValue(own.publications.map(Datum.text), of: .text)),
    ]
    return [front + back]
  }

  private static let relations = view("pg_subscription_rel") { subject, input in
    guard subject.database == input.facts.database else { return [] }
    return subject.own.tables.filter { input.catalog.tables[$0.id] != nil }.map { table -> Row in
      let whole = input.catalog.tables[table.id]?.partition?.table ?? table.id
      let isCopying = subject.copiers.contains { [table.id, whole].contains($0.progress?.table) }
      let state = subject.isReady(table) ? "r" : isCopying ? "d" : "i"
      return [
        subject.id, .oid(table.id.rawValue), subject.progress == nil ? .null : .text(state),
        subject.progress?.copies[table.number]?.datum ?? .null,
      ]
    }
  }

  private static let workers = view("pg_stat_subscription") { subject, _ in
    // As in PostgreSQL, a subscription that fails has no worker.
    guard let worker = subject.worker, subject.progress?.error == nil else {
      return [[subject.id, subject.name] + Row(nulls: 7)]
    }
    return ([worker] + subject.copiers.filter { $0 != worker }).map { session -> Row in
      let copied: Datum = session.progress.map { .oid($0.table.rawValue) } ?? .null
      return [
        subject.id, subject.name, .int4(session.processID), copied, subject.position, subject[.sendTime],
        subject[.receiptTime], subject.position, subject[.sendTime],
      ]
    }
  }

  private static let errorCounts = view("pg_stat_subscription_stats") { subject, _ in
    let counts = [subject[.applyErrors], subject[.copyErrors]].map { count -> Datum in
      count.isNull && subject.progress != nil ? .int8(0) : count
    }
    return [[subject.id, subject.name] + counts + [.null]]
  }

  private static let own = VirtualTable(
    schema: "sys", name: "subscriptions", oid: 15_021,
    columns: [
      ("database", .text), ("name", .text), ("is_enabled", .boolean), ("node", .int8), ("pid", .int4),
      ("tables", .int8), ("tables_ready", .int8), ("applied_lsn", SQLType(.lsn)), ("applied_changes", .int8),
      ("error", .text), ("error_detail", .text), ("error_time", .timestampTZ),
    ]
  ) { input in
    await subjects(input).map { subject -> Row in
      let catalog = subject.database == input.facts.database ? input.catalog : input.dataPlane.cluster.catalog
      let (tables, worker) = (subject.own.tables.filter { catalog.tables[$0.id] != nil }, subject.worker?.processID)
      let node: Datum = worker.map { .int8(Int64(ProcessID.node(of: $0).rawValue)) } ?? .null
      let error: Datum = (subject.progress?.error ?? subject.progress?.warning).map(Datum.text) ?? .null
      let ready: Datum = subject.progress == nil ? .null : .int8(Int64(tables.count(where: subject.isReady)))
      return [
        .text(subject.database), subject.name, .bool(subject.own.isEnabled), node, worker.map(Datum.int4) ?? .null,
        .int8(Int64(tables.count)), ready, subject.position, subject[.changes], error, subject[.errorDetail],
        subject[.errorTime],
      ]
    }
  }
}
