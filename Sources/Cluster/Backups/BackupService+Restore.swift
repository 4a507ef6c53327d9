import BackupFiles
import Keys
import Operations
import PlacementRules
import Schema
import Transactions
import Values

extension BackupService {
  /// - Parameter time: nil for that of the newest backup.
  package func restore(
    _ scope: RestoreScope, from access: BackupAccess, at time: HybridTime?, defersPlacement: Bool = false
  ) async throws -> RestoreOutcome {
    try await withJob(.restore) { job in
      job.begin("reading the manifests")
      let repository = repository(access)
      let live = gateway.catalog
      let point = try await job.perform {
        var point = try RestorePoint(at: time, in: repository)
        point.preferCopies(at: Set(live.tablespaces.values.compactMap(\.backupDestination)), in: repository)
        return point
      }
      let newest = point.manifests[0]
      guard newest.clusterVersion <= live.clusterVersion else {
        throw SQLError(
          .objectNotInPrerequisiteState,
          "the backup is of cluster version \(newest.clusterVersion), and this one is older")
      }
      var unused: [UnusedSchema] = []
      // One that cannot be read counts as used. A restore under a new name does not depend on it.
      for schema in settings.automaticSchemas(live) where (try? await schema.isEmpty(at: gateway)) == true {
        unused.append(schema)
      }
      var selection = try await job.perform { [unused] in
        let image = try CatalogImage(at: point.time, from: point.catalogRuns)
        return try self.select(scope, of: image, only: newest.database, into: live, replacing: unused)
      }
      selection.adoption.defersPlacement = defersPlacement
      try selection.requireRules(in: live)
      let (image, parts) = (selection.image, try await job.perform { [selection] in selection.ranges })
      if let range = parts.flatMap(\.ranges).first(where: { !point.covers($0) }) {
        throw SQLError(
          .invalidParameterValue,
          "no backup covers \(point.time.utc) for \"\(image.catalog.relation(of: range.lower)?.name ?? "")\"",
          detail:
            "Before the next backup it was dropped or emptied and its rows were gone, or its database was renamed.",
          hint: newest.name.since.map { "Nearest: \($0.utc)." }
        ).with(.uncoveredTime)
      }
      let files = parts.map { point.files(for: $0.ranges) }
      let total = files.flatMap(\.parts).reduce(0) { $0 + $1.file.contentBytes }
      job.begin("checking the files", totalBytes: total)
      for (part, files) in zip(parts, files) {
        _ = try await run(
          .check(access.answered, files), for: selection.tablespace(for: part.tablespace, in: live), in: job)
      }
      job.begin("restoring", totalBytes: total)
      return try await adopt(selection, in: job) { task, tablespace in
        var task = task
        task.source = .files(access.answered, point.files(for: task.ranges))
        return try await load(task, for: tablespace, in: job)
      }
    }
  }

  /// - Parameter only: the one database that the backup has, if it has not all.
  private func select(
    _ scope: RestoreScope, of image: CatalogImage, only: String?, into live: CatalogSnapshot,
    replacing unused: [UnusedSchema]
  ) throws -> Selection {
    func source(_ name: String) throws -> DatabaseName? {
      guard let only, database(named: only) != database(named: name) else { return database(named: name) }
      throw SQLError(.invalidCatalogName, "these are backups of database \"\(only)\" alone")
    }
    switch scope {
    case .all:
      guard let only else { return try Selection(cluster: image, into: live, replacing: unused) }
      return try select(.database(only, as: only), of: image, only: only, into: live, replacing: unused)
    case .database(let name, let new):
      return try Selection(
        database: try source(name), of: image, as: database(named: new), record: nil, into: live, replacing: unused)
    case .table(let name, let schema, let table, let into, let newSchema, let newName):
      return try Selection(
        table: TableName(schema: schema, name: table), in: try source(name), of: image,
        as: TableName(schema: newSchema, name: newName), in: database(named: into), into: live)
    }
  }

  // MARK: Branches

  /// - Parameters:
  ///   - origin: nil for the cluster's own database.
  ///   - past: nil for now.
  ///   - record: that of the new database; nil for a copy of the origin's.
  package func branch(
    _ name: String, from origin: DatabaseName?, at past: HybridTime?, record: TableDescriptor?
  ) async throws -> RestoreOutcome {
    try await withJob(.branch) { job in
      guard let target = database(named: name) else { throw SQLError("42P04", "database \"\(name)\" already exists") }
      let now = try await gateway.timeForBackup()
      let time = past ?? now
      guard time.microseconds <= now.microseconds else {
        throw SQLError(.invalidParameterValue, "\(time.utc) is in the future")
      }
      let hold = gateway.holdHistory(from: time)
      defer { extendLifetime(hold) }
      let version = try await gateway.reachCatalogVersion(at: time)
      let live = gateway.catalog
      let scope = try await job.perform { BranchScope(of: origin, in: live, since: version) }
      if scope.objects != nil { runtime.faults.probe("a branch reads no object of other databases") }
      let run = try await gateway.exportCatalog(since: nil, at: time, in: scope.ranges).run
      var selection = try await job.perform {
        let image = try CatalogImage(at: time, from: [run], only: scope.objects)
        let originName = origin?.name ?? DatabaseDescriptor.ownName
        var record = record ?? image.catalog.databaseObject(named: originName)
        record.database?.origin = (originName, time)
        return try Selection(database: origin, of: image, as: target, record: record, into: live)
      }
      try await requireRows(of: selection, in: job)
      job.begin("branching")
      let linked = try await rangesToLink(of: selection, in: job)
      selection.adoption.linked = linked.ranges
      do {
        var outcome = try await branch(selection, in: job)
        if !linked.ranges.isEmpty { outcome.linkedBytes = linked.byteCount }
        return outcome
      } catch is LinkFailure {
        runtime.faults.probe("a branch copies what it could not link")
        selection.adoption.linked = []
        return try await branch(selection, in: job)
      }
    }
  }

  private func branch(_ selection: Selection, in job: Job) async throws -> RestoreOutcome {
    try await adopt(selection, in: job) { task, tablespace in
      let byteCount = try await load(task, for: tablespace, in: job)
      try await requireRows(of: selection, in: job)
      return byteCount
    }
  }

  /// - Throws: 72000 where the cluster has let go of a relation that was dropped or emptied since the selection's time.
  private func requireRows(of selection: Selection, in job: Job) async throws {
    let catalog = try await node.catalog(asNewAs: try await gateway.timeForBackup())
    let lost = try await job.perform {
      let storages = Set(selection.image.catalog.tables.values.filter(\.isStored).flatMap(\.storages))
      let kept = BackedUpKeys(in: catalog, from: .zero) { $0.storages.contains(where: storages.contains) }.all
      return selection.ranges.flatMap(\.ranges).merged.subtracting(kept).first
    }
    guard let lost else { return }
    throw SQLError(
      SQLError.snapshotTooOld.state,
      "the rows that \"\(selection.image.catalog.relation(of: lost.lower)?.name ?? "")\" had at that time are gone",
      hint: "Restore a backup.")
  }

  var branches: [Branch] {
    let catalog = gateway.catalog
    return catalog.tables.values.sorted { $0.id < $1.id }.compactMap { record in
      guard let (origin, time) = record.database?.origin else { return nil }
      // An earlier release may have dropped it, or the branch was restored without it.
      let exists = database(named: origin).map { catalog.schema(named: $0.prefix) != nil } ?? true
      return Branch(name: record.name, origin: exists && origin != record.name ? origin : "", time: time.rawValue)
    }
  }
}

extension Selection {
  /// - Throws: all rules that the cluster's nodes cannot keep.
  fileprivate func requireRules(in live: CatalogSnapshot) throws {
    let obstacles = adoption.tablespaces.compactMap { tablespace in
      VoterChoice(rule: tablespace.rule, nodes: live.placementNodes).impossibility.map {
        "\"\(tablespace.name)\": \($0)"
      }
    }
    guard !obstacles.isEmpty, !adoption.defersPlacement else { return }
    throw SQLError(
      .objectNotInPrerequisiteState,
      "this cluster cannot keep the rule of tablespace \(obstacles.joined(separator: "; "))",
      detail: "Nothing was changed.",
      hint: "Add nodes, create a tablespace of that name with another rule first, or give --defer-placement.")
  }
}
