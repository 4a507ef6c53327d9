import BackupFiles
import Catalog
import CatalogChanges
import Coding
import Keys
import Logging
import MVCC
import Operations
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

  /// The new id of each old one, and the tasks that fill the copies which are not linked.
  /// - Parameter view: has the copies.
  fileprivate func loads(into view: CatalogSnapshot) -> (
    ids: [TableID: TableID], tasks: [(LoadTask, TablespaceDescriptor?)]
  ) {
    var ids = adoption.known
    for object in adoption.objects {
      let copy = view.relation(schema: object.schema, name: object.name)
      ids[object.id] = copy?.id
      for (part, id) in object.partIDs { ids[TableID(id)] = copy?.partIDs[part].map { TableID($0) } }
    }
    ids = adoption.addingPartitionIndexes(to: ids)
    let stored = adoption.objects.compactMap { image.catalog.tables[$0.id] }.filter(\.isStored)
    var tasks: [(LoadTask, TablespaceDescriptor?)] = []
    for (id, all) in ranges {
      let ranges = all.subtracting(adoption.linked.merged)
      let storages = Set(ranges.map { StorageID(startOf: $0.lower) })
      let relations = stored.filter { $0.storages.contains { storages.contains($0) || ranges.contains($0.keyPrefix) } }
      let task = LoadTask(
        catalogVersion: view.version, relations: relations, ids: ids, ranges: ranges, source: .cluster(image.time))
      tasks.append((task, tablespace(for: id, in: view)))
    }
    return (ids, tasks)
  }
}

extension BackupService {
  /// Carries a task out, and returns how many bytes of rows it had. It may choose the task's source.
  typealias Loader = (LoadTask, TablespaceDescriptor?) async throws -> Int

  private static let attemptsMax: UInt64 = 5

  /// Makes the objects of a selection in one transaction, which commits when they have their rows. So a failure at any step, or the
  /// end of this node, leaves nothing visible. A transaction that a change of leader has ended is run again.
  func adopt(_ selection: Selection, in job: Job, _ load: Loader) async throws -> RestoreOutcome {
    if let change = selection.ownRecord { _ = try await gateway.change(change, deadline: nil) }
    var attempt: UInt64 = 1
    while true {
      do {
        let (ids, byteCount) = try await adoptOnce(selection, in: job, load)
        await describe(ids, as: selection.image.catalog)
        let (adoption, isRenumbered) = (selection.adoption, ids.contains { $0 != $1 })
        let stale = isRenumbered ? try? await job.perform { self.staleObjectIDs(in: adoption, ids: ids) } : nil
        return RestoreOutcome(
          time: selection.image.time.rawValue, tableCount: adoption.objects.count(where: \.isTable),
          contentBytes: byteCount, warnings: selection.warnings + (stale ?? []))
      } catch let error as SQLError where error.state == .serializationFailure && attempt < Self.attemptsMax {
        runtime.faults.probe("a restore or a branch begins again")
        logger.notice("a restore or a branch begins again", metadata: ["reason": "\(error.message)"])
        job.repeatPhase()
        await runtime.sleep(nanoseconds: attempt * 500_000_000)
        if Task.isCancelled { throw error }
        attempt += 1
      }
    }
  }

  /// - Returns: the new id of each old one, and the bytes of all rows.
  private func adoptOnce(_ selection: Selection, in job: Job, _ load: Loader) async throws -> ([TableID: TableID], Int)
  {
    let adoption = selection.adoption
    let transaction = gateway.begin(TransactionOptions())
    do {
      for schema in selection.replaced { try await schema.drop(in: transaction, ifAmong: settings.automaticSchemas) }
      do throws(SQLError) { _ = try await transaction.change(.adopt(adoption), deadline: nil) } catch {
        // The rollback undoes it in either case.
        throw error.state == .statementCompletionUnknown ? .transactionLost : error
      }
      let (catalog, owner) = (gateway.catalog, transaction.id)
      let (ids, tasks) = try await job.perform { selection.loads(into: catalog.view(of: owner)) }
      if !adoption.linked.isEmpty { try await link(selection, ids: ids) }
      var byteCount = 0
      for (task, tablespace) in tasks { byteCount += try await load(task, tablespace) }
      try await transaction.commit(deadline: nil)
      return (ids, byteCount)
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
    try await Int(decodingStartOf: run(.load(task), for: tablespace, in: job))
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
        spool: ChangeSpool(in: spoolDirectory, name: "\(runtime.random.next())", files: runtime.temporaryFiles),
        content: repository(access).content)
      return { try await job.perform { try reader.next() } }
    }
  }

  /// - Returns: how many bytes of rows there were.
  func load(_ task: LoadTask, from feed: RowFeed, in job: Job) async throws -> Int {
    await node.catalogReplica.reached(task.catalogVersion)
    let (catalog, runBytes) = (gateway.catalog, settings.runBytes)
    let rekeyer = try await job.perform { try Rekeyer(task.relations, ids: task.ids, in: catalog) }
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
