import BackupFiles
import Coding
import Keys
import MVCC
import Schema
import Transactions
import Values

/// Fills relations that an open transaction has adopted.
struct LoadTask: Sendable {
  enum Source: Sendable {
    /// The running cluster, as of a time.
    case cluster(HybridTime)
    case files(BackupAccess, FileSet)
  }

  /// From which on the catalog has the copies.
  var catalogVersion: UInt64
  /// As the source has them.
  var relations: [TableDescriptor]
  /// The new id of each old one.
  var ids: [TableID: TableID]
  /// Keys of the source.
  var ranges: [KeyRange]
  var source: Source
}

/// Yields the next rows in key order, as the bytes of a `VersionRun` without deletions; nil at the end.
typealias RowFeed = () async throws -> [UInt8]?

extension Selection {
  /// The old keys of its rows, by the old id of their tablespace.
  var ranges: [(tablespace: TableID, ranges: [KeyRange])] {
    var all: [TableID: [KeyRange]] = [:]
    for object in adoption.objects.compactMap({ image.catalog.tables[$0.id] }) {
      all[object.tablespace, default: []] += image.catalog.placedRanges(of: object).map(\.range)
    }
    return all.sorted { $0.key < $1.key }.map { ($0.key, $0.value.merged) }.filter { !$0.1.isEmpty }
  }

  /// The tablespace whose rule the new rows of an old one follow; nil while they may be anywhere.
  func tablespace(for id: TableID, in live: CatalogSnapshot) -> TablespaceDescriptor? {
    if adoption.defersPlacement { return nil }
    return adoption.tablespaces.first { $0.id == id } ?? live.tablespaces[adoption.known[id] ?? id]
  }
}

extension BackupService {
  /// Makes the objects of a selection in one transaction, which commits when they have their rows. So a failure at any step, or the
  /// end of this node, leaves nothing visible.
  /// - Parameter load: carries a task out, and returns how many bytes of rows it had. It may choose the task's source.
  func adopt(
    _ selection: Selection, _ load: (LoadTask, TablespaceDescriptor?) async throws -> Int
  ) async throws -> RestoreOutcome {
    let (adoption, old) = (selection.adoption, selection.image.catalog)
    let transaction = gateway.begin(TransactionOptions())
    var (ids, byteCount) = (adoption.known, 0)
    do {
      _ = try await transaction.change(.adopt(adoption), deadline: nil)
      let view = transaction.catalog
      for object in adoption.objects {
        let copy = view.relation(schema: object.schema, name: object.name)
        ids[object.id] = copy?.id
        for (part, id) in object.partIDs { ids[TableID(id)] = copy?.partIDs[part].map { TableID($0) } }
      }
      let relations = adoption.objects.compactMap { old.tables[$0.id] }.filter(\.isStored)
      if !adoption.linked.isEmpty { try await link(selection, ids: ids) }
      for (tablespace, all) in selection.ranges {
        let ranges = all.subtracting(adoption.linked.merged)
        let storages = Set(ranges.map { StorageID(startOf: $0.lower) })
        let task = LoadTask(
          catalogVersion: view.version,
          relations: relations.filter {
            $0.storages.contains { storages.contains($0) || ranges.contains($0.keyPrefix) }
          },
          ids: ids,
          ranges: ranges, source: .cluster(selection.image.time))
        byteCount += try await load(task, selection.tablespace(for: tablespace, in: view))
      }
      try await transaction.commit(deadline: nil)
    } catch {
      await runtime.spawn {
        await transaction.rollback()
        // Tablespaces are no part of a transaction. One that is in use by now stays.
        for name in adoption.tablespaces.map(\.name) {
          _ = try? await self.gateway.change(.tablespace(name, .drop), deadline: nil)
        }
      }.value
      throw error
    }
    await describe(ids, as: old)
    return RestoreOutcome(
      time: selection.image.time.rawValue, tableCount: adoption.objects.count(where: \.isTable),
      contentBytes: byteCount,
      warnings: selection.warnings + (ids.allSatisfy { $0 == $1 } ? [] : staleObjectIDs(in: adoption, ids: ids)))
  }

  /// A warning for each column whose values may still be the ids of the original's objects.
  private func staleObjectIDs(in adoption: Adoption, ids: [TableID: TableID]) -> [String] {
    let objectIDs = ObjectIDValues(catalog: gateway.catalog)
    // A single table comes without a schema, and without most of what its rows may name.
    let isWhole = adoption.objects.contains(where: \.isSchema) || adoption.known[TableDescriptor.publicSchema.id] != nil
    let copies = adoption.objects.compactMap { ids[$0.id].flatMap { objectIDs.catalog.tables[$0] } }
    return copies.filter { $0.isTable && $0.isStored }.flatMap { table -> [String] in
      let columns = objectIDs.positions(in: table).map { table.columns[$0] }.filter { !$0.isHidden }
      let isRenumbered = objectIDs.canRenumber(table)
      if isRenumbered, isWhole { return [] }
      let which = isRenumbered ? "of objects that were not restored with it" : "that the original's objects have"
      return columns.map { "column \"\($0.name)\" of \"\(table.name)\" keeps the OIDs \(which)" }
    }
  }

  /// Gives the copies the statistics of their originals.
  private func describe(_ ids: [TableID: TableID], as old: CatalogSnapshot) async {
    for (id, new) in ids.sorted(by: { $0.key < $1.key }) {
      guard let found = old.tables[id].flatMap(old.statistics(of:)), let table = gateway.catalog.tables[new],
        gateway.catalog.statistics[new] == nil
      else { continue }
      let columns = found.columns.filter {
        $0.key == TableStatistics.partitionsID
          || table.column(id: $0.key)?.type.kind == $0.value.type && (id == new || !$0.value.type.namesObject)
      }
      let statistics = TableStatistics(storage: table.storage, rowCount: found.rowCount, columns: columns)
      _ = try? await gateway.change(.describe(new, statistics), deadline: nil)
    }
  }

  /// Carries a task out on a node that may hold its rows.
  func load(_ task: LoadTask, for tablespace: TablespaceDescriptor?, in job: Job) async throws -> Int {
    var reader = ByteReader(try await run(.load(task), for: tablespace, in: job))
    return try reader.readNarrow()
  }

  func rows(of task: LoadTask, in job: Job) -> RowFeed {
    switch task.source {
    case .cluster(let time):
      var ranges = task.ranges
      return { [gateway] in
        ranges.isEmpty ? nil : try await gateway.export(firstOf: &ranges, since: nil, at: time).bytes
      }
    case .files(let access, let files):
      let reader = ChainReader(
        files, ranges: task.ranges, changeBytesMax: settings.changeBytes,
        spool: ChangeSpool(in: spoolDirectory, name: "\(runtime.random.next())", files: runtime.files),
        content: repository(access).content)
      return { try await job.perform { try reader.next() } }
    }
  }

  /// - Returns: how many bytes of rows there were.
  func load(_ task: LoadTask, from feed: RowFeed, in job: Job) async throws -> Int {
    await node.catalogReplica.reached(task.catalogVersion)
    let (rekeyer, runBytes) = (try Rekeyer(task.relations, ids: task.ids, in: gateway.catalog), settings.runBytes)
    var (byteCount, isAtEnd) = (0, false)
    try await withThrowingTaskGroup(of: Void.self) { group in
      while !isAtEnd {
        var bytes: [UInt8] = []
        while bytes.count < runBytes, !isAtEnd {
          if let more = try await feed() { bytes += more } else { isAtEnd = true }
        }
        let runs = try await job.perform { [bytes] in try rekeyer.runs(of: bytes, bytesMax: 3 * runBytes / 2) }
        // These were read while the tablets ingested the ones before.
        try await group.next()
        group.addTask { [count = bytes.count] in
          for (relation, run) in runs { try await self.ingest(run, into: relation) }
          job.did(count)
        }
        byteCount += bytes.count
      }
      try await group.waitForAll()
    }
    return byteCount
  }

  private func ingest(_ run: SortedRun, into relation: TableDescriptor) async throws {
    var rest = run
    while !rest.isEmpty {
      let catalog = gateway.catalog
      guard catalog.pending[relation.id] != nil else { throw SQLError.transactionLost }
      let skipped: [SortedRun]
      do {
        skipped = try await gateway.ingestFirstPart(
          of: &rest, into: relation, in: catalog, snapshot: nil, deadline: nil)
      } catch {
        guard error.state == .statementCompletionUnknown else { throw error }
        throw SQLError(.serializationFailure, "could not write the rows", detail: error.message, hint: "Try again.")
      }
      guard skipped.isEmpty else { throw SQLError(.dataCorrupted, "two rows of \"\(relation.name)\" have one key") }
    }
  }
}
