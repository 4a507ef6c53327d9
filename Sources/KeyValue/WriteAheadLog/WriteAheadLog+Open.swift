import Runtime

extension WriteAheadLog {
  /// Opens the log in a directory, which is made if it does not exist, and reads it back. A new segment is begun in any
  /// case: nothing is ever appended to a file of an earlier run.
  ///
  /// - Parameters:
  ///   - loop: where the log does its own short work, such as completing appends.
  ///   - onFailure: runs on `loop` when writing or syncing has failed. No append completes from then on; end the node.
  ///   - onLostFrames: runs before anything is written, where the log is new or may count on from a lower number than it had reached.
  ///     A later start does not report the same loss again. It may block.
  /// - Throws: `WriteAheadLogError` for a log that this node must not touch, `FileError` where files cannot be read or
  ///   written. Damage is no error: it is in the recovery.
  package static func open(
    directory: String, runtime: Runtime, settings: Settings = Settings(), loop: any Loop,
    onFailure: @escaping @Sendable (WriteAheadLogError) -> Void,
    onLostFrames: @escaping @Sendable () throws -> Void = {}
  ) async throws -> (log: WriteAheadLog, recovered: LogRecovery) {
    let worker = runtime.blocking.makeWorker(named: "write-ahead log")
    return try await withCheckedThrowingContinuation { continuation in
      worker.submit(on: loop) {
        try openBlocking(
          directory: directory, runtime: runtime, settings: settings, loop: loop, worker: worker, onFailure: onFailure,
          onLostFrames: onLostFrames)
      } completion: { result in
        if case .failure = result { worker.shutdown() }
        continuation.resume(with: result)
      }
    }
  }

  private static func openBlocking(
    directory: String, runtime: Runtime, settings: Settings, loop: any Loop, worker: any BlockingWorker,
    onFailure: @escaping @Sendable (WriteAheadLogError) -> Void, onLostFrames: () throws -> Void
  ) throws -> (log: WriteAheadLog, recovered: LogRecovery) {
    let files = runtime.files
    try files.createDirectory(directory)
    let replay = try LogReplay(directory: directory, files: files, cipher: settings.cipher)
    // Whether a log that has no segment is a new one, or was lost, its node has to find out.
    let hasLostFrames = replay.catalog.mayMissGroups || replay.lastPath == nil
    if hasLostFrames { try onLostFrames() }
    if let cut = replay.cut { try files.truncate(cut.path, to: UInt64(cut.byteCount)) }
    if let last = replay.lastPath {
      // Before the next segment makes this one's tail something that must be whole. Also where nothing was cut: a process
      // that was killed between write and sync leaves bytes that are read back and may still be lost with the power.
      let file = try files.openForAppend(last)
      try file.sync()
      file.close()
    }
    let logID = replay.logID ?? runtime.random.next()
    var catalog = replay.catalog
    if hasLostFrames { catalog.damage(LogCatalog.unnamedGroups) }
    let writer = try createSegment(
      number: replay.nextSegment, sequence: replay.nextSequence, statements: catalog.restatements, logID: logID,
      directory: directory, files: files, cipher: settings.cipher)
    catalog.addSegment(writer.segment, byteCount: writer.byteCount)
    let log = WriteAheadLog(
      writer: writer, catalog: catalog, directory: directory, logID: logID, runtime: runtime, settings: settings,
      loop: loop, worker: worker, onFailure: onFailure)

    var recovery = replay.recovery
    recovery.mayMissGroups = catalog.groups[LogCatalog.unnamedGroups] != nil
    recovery.groups[LogCatalog.unnamedGroups] = nil
    for (group, state) in catalog.groups {
      guard let first = state.firstIndex else { continue }
      do {
        recovery.groups[group]?.entries = try log.entries(of: group, from: first, byteCountMax: .max)
      } catch WriteAheadLogError.corrupt {
        // It was intact a moment ago: the disk is failing.
        recovery.groups[group]?.isDamaged = true
        log.markDamaged(group)
      }
    }
    // What holds nothing that can be read goes at once: if a header became readable again, which names a log of which nothing else
    // is left, the log would be taken for two.
    log.reclaim()
    return (log, recovery)
  }

  /// Ends `LogRecovery.mayMissGroups`: every group that the node should have is in the log.
  package func hasAllGroups() async {
    await append([.groupRemoved(group: LogCatalog.unnamedGroups)])
  }

  private func markDamaged(_ group: UInt64) {
    catalog.withLock { $0.damage(group) }
  }
}

extension LogRecord {
  /// About how many bytes it takes in a frame.
  var approximateByteCount: Int {
    switch self {
    case .entries(_, let entries): entries.reduce(24) { $0 + $1.payload.count + 4 }
    case .hardState(_, let state): state.count + 24
    case .snapshot(_, let mark): mark.data.count + 32
    case .truncate, .groupRemoved: 24
    }
  }
}

extension LogCatalog.Run {
  /// The entries of the record that this run is, or begins, if the bytes are intact.
  func entries(in stored: [UInt8], cipher: (any LogCipher)?) -> [LogEntry]? {
    guard stored.count == byteCount, CRC32C.of(stored[...]) == crc,
      let body = isEncrypted ? cipher?.decrypt(stored[...]) : stored,
      case .record(.entries(_, let entries))? = try? DecodedRecord(.entries, group: 0, body: body[...])
    else { return nil }
    return entries
  }
}
