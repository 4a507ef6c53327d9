import Keys
import Runtime
import Synchronization
import Values

/// Where queries put the rows that their memory does not hold: files in a folder of the node.
///
/// Nothing in it outlives its query, so nothing is synced, and the folder is emptied when the node starts.
package struct SpillSpace: Sendable {
  private let files: any FileSystem
  private let directory: String
  private let loop: any Loop
  private let worker: any BlockingWorker
  /// Bytes that all queries of the node may have there, so that none fills the disk.
  private let byteCountMax: Int
  /// Room on the disk that they leave to the data, without which the node cannot take part.
  private let freeByteCountMin: Int
  private let folder: Folder
  /// Nil where it is not noted whose rows the files hold.
  package let sources: SpillSources?
  /// Counts what goes through this copy of the space.
  package var meter: SpillMeter?
  /// Counts what the session of this copy writes.
  package var sessionMeter: SpillMeter?

  /// What all statements of the node share.
  private final class Folder: Sendable {
    let state = Mutex(State())
  }

  private struct State {
    var filesMade = 0
    var byteCount = 0
    /// By path.
    var sources: [String: SpillSources] = [:]
  }

  /// - Parameter loop: where the worker's answers go.
  package init(
    _ directory: String, files: any FileSystem, blocking: any BlockingWorkers, loop: any Loop,
    byteCountMax: Int = 8 << 30, freeByteCountMin: Int = 1 << 30
  ) {
    self.directory = directory
    self.files = files
    self.loop = loop
    self.byteCountMax = byteCountMax
    self.freeByteCountMin = freeByteCountMin
    (folder, sources) = (Folder(), nil)
    worker = blocking.makeWorker(named: "spill")
    worker.submit(on: loop) {
      if files.exists(directory) { try files.removeTree(directory) }
      try files.createDirectory(directory)
    } completion: { _ in
      // What does not work now shows when the first query needs it.
    }
  }

  /// The same space for one statement, which notes the tablets that it reads.
  package init(notingSourcesIn space: SpillSpace) {
    (directory, files, loop, worker) = (space.directory, space.files, space.loop, space.worker)
    (byteCountMax, freeByteCountMin) = (space.byteCountMax, space.freeByteCountMin)
    (folder, sources, meter, sessionMeter) = (space.folder, SpillSources(), space.meter, space.sessionMeter)
  }

  /// The files on the disk now, each with the tablets whose rows it may hold. Blocks.
  package func listFiles() -> [(name: String, byteCount: UInt64, tablets: [TabletID])] {
    ((try? files.list(directory)) ?? []).compactMap { name in
      let path = "\(directory)/\(name)"
      let sources = folder.state.withLock { $0.sources[path] }
      return (try? files.size(path)).map { (name, $0, sources?.tablets ?? []) }
    }
  }

  /// Bytes that queries have there now.
  package var byteCount: Int { folder.state.withLock(\.byteCount) }

  func newPath() -> String {
    let number = folder.state.withLock { state in
      state.filesMade += 1
      return state.filesMade
    }
    return "\(directory)/\(number)"
  }

  /// Appends to a file, which is made if it is not open yet.
  /// - Throws: 53100 where the disk has little room left.
  package func append(_ bytes: [UInt8], to file: (any AppendFile)?, at path: String) async throws(SQLError)
    -> any AppendFile
  {
    meter?.written.add(bytes.count, ordering: .relaxed)
    sessionMeter?.written.add(bytes.count, ordering: .relaxed)
    if file == nil {
      sessionMeter?.files.add(1, ordering: .relaxed)
      folder.state.withLock { $0.sources[path] = sources }
    }
    return try await run { [files, directory, freeByteCountMin] in
      guard try files.freeByteCount(directory) >= UInt64(freeByteCountMin + bytes.count) else { throw Self.fullDisk }
      let file = try file ?? files.openForAppend(path)
      try file.append(bytes)
      return file
    }
  }

  package func read(_ path: String, offset: Int, count: Int) async throws(SQLError) -> [UInt8] {
    meter?.read.add(count, ordering: .relaxed)
    return try await run { [files] in try files.read(path, offset: UInt64(offset), count: count) }
  }

  /// Counts what is about to be written.
  /// - Throws: 53100 where queries have as much there as they may.
  package func reserve(_ byteCount: Int) throws(SQLError) {
    let fits = folder.state.withLock { state in
      guard state.byteCount + byteCount <= byteCountMax else { return false }
      state.byteCount += byteCount
      return true
    }
    if fits { return }
    throw SQLError(
      .diskFull, "temporary files are too large",
      detail: "The queries of a node may write \(byteCountMax >> 20) MiB of what their memory does not hold.",
      hint: "Add a WHERE or LIMIT, or raise work_mem.")
  }

  private static let fullDisk = SQLError(
    .diskFull, "the disk has little room left",
    detail: "A query wrote what its memory does not hold. The rest of the room is for the data.",
    hint: "Free space, add a WHERE or LIMIT, or raise work_mem.")

  /// Does what blocks on a thread for that.
  private func run<Value: Sendable>(
    _ work: @escaping @Sendable () throws -> Value
  ) async throws(SQLError) -> Value {
    // Reading back what was written may be all that a query still does.
    try await Pace.yieldIfDue()
    let result = await withCheckedContinuation { continuation in
      worker.submit(on: loop, work) { continuation.resume(returning: $0) }
    }
    do { return try result.get() } catch {
      if let error = error as? SQLError { throw error }
      if let error = error as? FileError, error.isOutOfSpace, !error.isOutOfDescriptors { throw Self.fullDisk }
      throw SQLError(.ioError, "temporary files cannot be used: \(error)")
    }
  }

  /// Removes a file, soon.
  package func remove(_ path: String, byteCount: Int) {
    worker.submit(on: loop) { [files] in
      try files.remove(path)
    } completion: { [self] _ in
      // It may not be there: the disk was full when it was to be made.
      folder.state.withLock { state in
        state.byteCount -= byteCount
        state.sources[path] = nil
      }
    }
  }
}

/// The bytes that a statement or a session wrote to its files and read from them, for EXPLAIN ANALYZE and `pg_stat_database`.
package final class SpillMeter: Sendable {
  package let written = Atomic(0)
  package let read = Atomic(0)
  package let files = Atomic(0)

  package init() {}
}
