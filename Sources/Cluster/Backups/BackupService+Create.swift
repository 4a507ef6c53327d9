import BackupFiles
import Catalog
import Coding
import Keys
import Logging
import MVCC
import Node
import Scheduling
import Schema
import Transactions
import Values

/// Writes the data files of some ranges.
struct ExportTask: Sendable {
  var order: BackupOrder
  var name: BackupName
  /// Among the tasks of its backup.
  var number: Int
  /// Nil for the order's.
  var location: String?
  var ranges: [KeyRange]
  /// Those of them that the backup before has not.
  var newRanges: [KeyRange]
}

/// The end of a chain, as the backup that made it has left it. While no other backup is made, the next increment follows it without
/// a list of all manifests.
struct ChainEnd: Sendable {
  var full: BackupName
  var tip: BackupName
  /// `BackupStatus.Record.count` after the tip.
  var count: UInt64
}

extension BackupService {
  /// Makes an increment where the destination has a chain to go on with, and otherwise a full backup.
  /// - Parameter cleansUp: whether to delete what interrupted backups have left.
  package func create(_ order: BackupOrder, cleansUp: Bool = true) async throws -> BackupOutcome {
    try await create(order, cleansUp: cleansUp, after: nil).outcome
  }

  /// - Parameter known: what the last call for the same order has returned.
  /// - Returns: no end where another backup was made meanwhile.
  func create(_ order: BackupOrder, cleansUp: Bool, after known: ChainEnd?) async throws -> (
    outcome: BackupOutcome, end: ChainEnd?
  ) {
    try await withJob { job in
      var order = order
      let database = order.database.flatMap(database(named:))
      if order.database != nil { order.database = database?.name ?? DatabaseDescriptor.ownName }
      if let database, gateway.catalog.schema(named: database.prefix) == nil {
        throw SQLError(.invalidCatalogName, "database \"\(database.name)\" does not exist")
      }
      let repository = repository(order.access)
      let count = record.count ?? 0
      var warnings: [String] = []
      let chain = try await chain(for: order, in: repository, after: known, job) { warnings.append($0) }
      order.access = order.access.answered
      var parent = chain?.tip
      if cleansUp {
        try await removeLeftovers(in: repository, job)
        if let tip = parent?.name,
          let file = try await job.perform({ try repository.missingFile(in: try repository.names().chain(of: tip)) })
        {
          (parent, warnings) = (nil, ["the backups before lack \(file), so this one is full"])
        }
      }
      // The schedule's next increment follows a full backup, so this one has to cover the time before itself.
      let isScheduled = schedule?.order.access.location == order.access.location
      let earlier =
        order.isFull && isScheduled ? record.scheduled.map { gateway.holdHistory(from: HybridTime(rawValue: $0)) } : nil
      defer { extendLifetime(earlier) }
      let time = try await gateway.timeForBackup()
      let hold = gateway.holdHistory(from: parent?.name.time ?? time)
      defer { extendLifetime(hold) }
      let name = BackupName(time: time, since: parent?.name.time, node: node.configuration.node)
      job.progress.withLock { $0.backup = name.description }
      job.begin("writing")
      let manifest = try await write(name, after: parent, order, job) { order.database == nil || $0.isIn(database) }
      try await note { $0.attempted = max($0.attempted ?? 0, time.rawValue) }
      try await job.perform { try repository.put(manifest) }
      if earlier != nil { try await cover(upTo: time, order, job) { order.database == nil || $0.isIn(database) } }
      var isAlone = false
      try? await note { record in
        isAlone = record.count ?? 0 == count
        (record.newest, record.count) = (max(record.newest ?? 0, time.rawValue), (record.count ?? 0) + 1)
      }
      let outcome = BackupOutcome(
        name: name.description, time: time.rawValue, isFull: parent == nil,
        contentBytes: manifest.files.reduce(0) { $0 + $1.contentBytes }, storedBytes: manifest.storedBytes,
        warnings: warnings
          + status.tablespaces.filter { $0.value == nil }.keys.sorted().map {
            "tablespace \"\($0)\" names places and no backup_destination, so its rows go with all others"
          })
      let full = parent == nil ? name : chain?.full
      return (outcome, isAlone ? full.map { ChainEnd(full: $0, tip: name, count: count + 1) } : nil)
    }
  }

  /// Adds an increment that ends with a full backup, unless another one has the times just before that.
  private func cover(
    upTo time: HybridTime, _ order: BackupOrder, _ job: Job, where isWanted: (TableDescriptor) -> Bool
  ) async throws {
    let repository = repository(order.access)
    let last = try await job.perform {
      let all = try repository.names().all
      if all.contains(where: { $0.since ?? .max < time && time <= $0.time }) { return Manifest?.none }
      return try all.last { $0.time < time }.flatMap(repository.soundManifest)
    }
    guard let last, try await !isOfLostHistory(last) else { return }
    let name = BackupName(time: time, since: last.name.time, node: node.configuration.node)
    job.progress.withLock { $0.backup = name.description }
    let manifest = try await write(name, after: last, order, job, where: isWanted)
    try await job.perform { try repository.put(manifest) }
  }

  /// - Parameter warn: is told where the cluster has lost the history of the newest backup.
  /// - Returns: the chain that the next backup goes on with; nil where that has to be full.
  /// - Throws: where the destination has backups of another cluster or database, or with another key.
  func chain(
    for order: BackupOrder, in repository: Repository, after known: ChainEnd? = nil, _ job: Job,
    warn: (String) -> Void = { _ in }
  ) async throws -> (full: BackupName, tip: Manifest)? {
    if let known, known.count == record.count, known.tip.time.rawValue == record.attempted,
      let tip = try? await job.perform({ try [known.full, known.tip].map(repository.manifest)[1] })
    {
      return (known.full, tip)
    }
    let chains = try await job.perform { try repository.names() }
    guard let newest = try await job.perform({ try repository.newestSoundManifest(of: chains) }) else { return nil }
    func refusal(_ what: String) -> SQLError {
      SQLError(
        .objectNotInPrerequisiteState, "\(order.access.location) has backups of \(what)", hint: "Choose another path.")
    }
    guard newest.lineage == node.lineage else { throw refusal("another cluster") }
    guard newest.database == order.database else {
      throw refusal(newest.database.map { "database \"\($0)\"" } ?? "the whole cluster")
    }
    if try await isOfLostHistory(newest) {
      let cause = "the cluster has another history than the backup \(newest.name): \(TimelineRecorder.causeOfGap)"
      logger.warning("a chain of backups ends", metadata: ["reason": "\(cause)"])
      warn("\(cause), so this one is full")
      return nil
    }
    // A promotion ends all chains. Without a timeline this is also the only sign that the disks were set back.
    let isOwnHistory = newest.name.time.rawValue <= record.attempted ?? 0
    guard !order.isFull, newest.name == chains.tip, isOwnHistory, let full = chains.newestFull else { return nil }
    return try await job.perform { try repository.soundManifest(full) } == nil ? nil : (full, newest)
  }

  private func isOfLostHistory(_ backup: Manifest) async throws -> Bool {
    guard backup.isInTimeline else { return false }
    return try await !node.timeline.contains(backup.name.time)
  }

  private func write(
    _ name: BackupName, after parent: Manifest?, _ order: BackupOrder, _ job: Job,
    where isWanted: (TableDescriptor) -> Bool
  ) async throws -> Manifest {
    var manifest = Manifest(
      name: name, lineage: node.lineage, clusterVersion: node.clusterVersion, database: order.database)
    try await node.timeline.record(through: name.time)
    (manifest.catalog, manifest.isCatalogWhole) = try await gateway.exportCatalog(since: name.since, at: name.time)
    let catalog = try await node.catalog(asNewAs: name.time)
    if order.database != nil {
      let since = manifest.isCatalogWhole ? nil : name.since
      manifest.catalog = try await records(manifest.catalog, since: since, in: catalog, where: isWanted)
    }
    let keys = BackedUpKeys(in: catalog, from: name.since ?? name.time, where: isWanted)
    if keys.byTablespace.keys.contains(where: { catalog.tablespaces[$0]?.backupDestination != nil }) {
      // Such a destination may serve other repositories, too. This empty file says which of its leftovers are ours.
      let repository = repository(order.access)
      manifest.files.append(
        try await job.perform { try repository.put([], of: name, part: "mark", at: nil, ranges: [], isWhole: false) })
    }
    for (number, (id, ranges)) in keys.byTablespace.sorted(by: { $0.key < $1.key }).enumerated() {
      let tablespace = catalog.tablespaces[id]
      let task = ExportTask(
        order: order, name: name, number: number, location: tablespace?.backupDestination, ranges: ranges,
        newRanges: parent.map { ranges.subtracting($0.ranges) } ?? [])
      let export = SharedExport(of: task, following: tablespace, taskCount: keys.byTablespace.count, by: self, in: job)
      manifest.files += try await export.run()
    }
    // Rows that the catalog has let go of meanwhile may have been missed.
    let after = try await node.catalog(asNewAs: try await gateway.timeForBackup())
    let lost = keys.all.subtracting(BackedUpKeys(in: after, from: .zero, where: isWanted).all)
    manifest.ranges = keys.all.subtracting(lost)
    if !lost.isEmpty || after.revisions.latest > name.time {
      try await requireWhole(manifest, where: isWanted)
    }
    manifest.chainBytes =
      parent.map { ($0.chainBytes.full, $0.chainBytes.increments + manifest.storedBytes) } ?? (manifest.storedBytes, 0)
    return manifest
  }

  /// A run of the catalog's records, without those of objects that are not wanted.
  ///
  /// An increment also gets the earlier positions of the sequences whose definitions it has. They may have come with a renamed
  /// database, and then no earlier backup has them.
  /// - Parameter since: the beginning of an increment; nil where the run has the whole catalog.
  private func records(
    _ run: [UInt8], since: HybridTime?, in catalog: CatalogSnapshot, where isWanted: (TableDescriptor) -> Bool
  ) async throws -> [UInt8] {
    var (kept, entries) = (VersionRun(), VersionRun.Entries(of: run))
    var (sequences, earlier): (Set<TableID>, ArraySlice<RecordVersion>) = ([], [])
    while true {
      let isAtEnd = try !entries.next()
      let key = isAtEnd ? nil : CatalogRecord.Key(decoding: entries.key)
      // All definitions stand before the first position.
      let isDefinition = if case .table? = key { true } else { false }
      if !isDefinition, let since, !sequences.isEmpty {
        earlier = try await positions(of: sequences, at: since)[...]
        sequences = []
      }
      while let first = earlier.first, isAtEnd || KeyRange.isLess(first.key, entries.key) {
        kept.append(first.key, time: first.time, row: first.row[...])
        earlier.removeFirst()
      }
      if isAtEnd { return kept.bytes }
      guard let key else { continue }
      let object: TableDescriptor? =
        switch entries.row.isEmpty ? nil : try CatalogRecord.decode(key: key, value: entries.row) {
        case .table(let object)?: object
        case .retired(let retired)?: retired.relation
        case .statistics(let id, _)?, .sequence(let id, _)?, .pending(let id, _)?: catalog.anyTable(id)
        default: nil
        }
      if object.map({ $0.isShared || isWanted($0) }) ?? true {
        kept.append(entries.key, time: entries.time, row: entries.row)
        if case .table(let id) = key, object?.sequence != nil { sequences.insert(id) }
      } else if case .table = key, since != nil {
        // It may have left with a database that was renamed, and an earlier backup has it.
        kept.append(entries.key, time: entries.time, row: [])
      }
    }
  }

  private typealias RecordVersion = (key: [UInt8], time: HybridTime, row: [UInt8])

  /// The records that say how far sequences had counted at a time, in key order.
  private func positions(of sequences: Set<TableID>, at time: HybridTime) async throws -> [RecordVersion] {
    guard let first = sequences.min(), let last = sequences.max() else { return [] }
    let (lower, upper) = (
      CatalogRecord.Key.sequence(first).encoded, CatalogRecord.Key.sequence(TableID(last.rawValue + 1)).encoded
    )
    var (ranges, found): ([KeyRange], [RecordVersion]) = ([KeyRange(lower: lower, upper: upper)], [])
    while !ranges.isEmpty {
      var entries = VersionRun.Entries(of: try await gateway.export(firstOf: &ranges, since: nil, at: time).bytes)
      while try entries.next() {
        guard case .sequence(let id)? = CatalogRecord.Key(decoding: entries.key), sequences.contains(id) else {
          continue
        }
        found.append((entries.key, entries.time, Array(entries.row)))
      }
    }
    return found
  }

  /// - Throws: 40001 unless the backup has all rows of its own time.
  private func requireWhole(_ manifest: Manifest, where isWanted: (TableDescriptor) -> Bool) async throws {
    let time = manifest.name.time
    let run = manifest.isCatalogWhole ? manifest.catalog : try await gateway.exportCatalog(since: nil, at: time).run
    let needed = BackedUpKeys(in: try CatalogImage(at: time, from: [run]).catalog, from: time, where: isWanted)
    guard needed.all.subtracting(manifest.ranges).isEmpty else {
      throw SQLError(
        .serializationFailure, "a partition or a tablespace was dropped while the backup was made", hint: "Try again.")
    }
  }

  /// - Parameter bytesMax: it begins no further file once it has read so much.
  /// - Returns: with the files, a task for the ranges that are left.
  func export(_ task: ExportTask, upTo bytesMax: Int = .max, in job: Job) async throws -> (
    files: [DataFile], rest: ExportTask
  ) {
    let whole = try await unrecorded(of: task)
    let (repository, start) = (repository(task.order.access), runtime.clock.monotonicNanoseconds())
    return try await withThrowingTaskGroup(of: DataFile.self) { writing in
      var (files, byteCount): ([DataFile], Int) = ([], 0)
      var left: [KeyRange] = []
      for (since, var ranges) in [(task.name.since, task.ranges.subtracting(whole)), (nil, whole)] {
        var next: Gateway.Exported?
        while next != nil || !ranges.isEmpty && byteCount < bytesMax {
          let file = try await fill(&next, from: &ranges, since: since, at: task.name.time) { count in
            byteCount += count
            job.did(count)
            await job.pace(byteCount, since: start, bytesPerSecond: task.order.bytesPerSecond)
          }
          let fileRanges = file.flatMap(\.ranges)
          guard let isWhole = file.first?.isWhole, let first = fileRanges.first, let last = fileRanges.last else {
            continue
          }
          // This one was read while the one before was written.
          if let written = try await writing.next() { files.append(written) }
          let covered = isWhole ? fileRanges.merged : [KeyRange(lower: first.lower, upper: last.upper)]
          let part = "\(task.number).\(files.count)"
          writing.addTask {
            try await job.perform {
              // Not on the event loop, which the copy would hold up for milliseconds.
              var bytes: [UInt8] = []
              bytes.reserveCapacity(file.reduce(0) { $0 + $1.bytes.count })
              for batch in file { bytes += batch.bytes }
              return try repository.put(
                bytes, of: task.name, part: part, at: task.location, ranges: covered, isWhole: isWhole)
            }
          }
        }
        left += ranges
      }
      for try await written in writing { files.append(written) }
      var rest = task
      rest.ranges = left.merged
      rest.newRanges = rest.ranges.flatMap(whole.intersection)
      return (files, rest)
    }
  }

  /// Reads the batches of one file, and takes them off the ranges.
  /// - Parameter next: a batch that did not fit into the file before.
  private func fill(
    _ next: inout Gateway.Exported?, from ranges: inout [KeyRange], since: HybridTime?, at time: HybridTime,
    didRead: (Int) async -> Void
  ) async throws -> [Gateway.Exported] {
    var file = next.take().map { [$0] } ?? []
    var byteCount = file.first?.bytes.count ?? 0
    while !ranges.isEmpty, next == nil, byteCount < settings.fileBytes {
      await node.scheduler.awaitBackgroundTurn()
      let batch = try await gateway.export(firstOf: &ranges, since: since, at: time)
      if batch.bytes.isEmpty, !batch.isWhole { continue }
      if file.isEmpty || file[0].isWhole == batch.isWhole {
        file.append(batch)
        byteCount += batch.bytes.count
      } else {
        next = batch
      }
      await didRead(batch.bytes.count)
    }
    return file
  }

  /// The new ranges, unless they were empty at the time of the backup before. Then their changes say all.
  private func unrecorded(of task: ExportTask) async throws -> [KeyRange] {
    guard let since = task.name.since else { return [] }
    var ranges = task.newRanges
    do {
      while !ranges.isEmpty {
        guard try await gateway.export(firstOf: &ranges, since: nil, at: since).bytes.isEmpty else {
          return task.newRanges
        }
      }
      return []
    } catch {
      guard error.state == SQLError.snapshotTooOld.state else { throw error }
      return task.newRanges
    }
  }

  /// Deletes the data files of backups that have no manifest, and that their node has given up.
  func removeLeftovers(in repository: Repository, _ job: Job) async throws {
    let files = try await job.perform { try repository.dataFiles(at: nil) }
    var left = Set(files.keys).subtracting(try await job.perform { try repository.names().all })
    for writer in Set(left.map(\.node)).sorted() where gateway.catalog.nodes[writer] != nil {
      let running = await runningBackups(on: writer)
      left = left.filter { $0.node != writer || running?.contains($0.description) == false }
    }
    // One of them may have been finished before its node was asked.
    left.subtract(try await job.perform { try repository.names().all })
    if left.isEmpty { return }
    do {
      for location in Set(gateway.catalog.tablespaces.values.compactMap(\.backupDestination)).sorted() {
        try await job.perform { [left] in try repository.deleteDataFiles(of: left, at: location) }
      }
    } catch {
      // This node may not reach that destination. The files here stay, so that a later run finds those there.
      return logger.warning("an interrupted backup has left files", metadata: ["error": "\(error)"])
    }
    try await job.perform { [left] in try repository.deleteDataFiles(of: left, at: nil) }
  }

  /// - Returns: nil where the node does not answer.
  private func runningBackups(on writer: NodeID) async -> [String]? {
    if writer == node.configuration.node { return progress.compactMap(\.backup) }
    return try? await [String](decodingStartOf: send(.running, to: writer, timeoutSeconds: 2))
  }
}
