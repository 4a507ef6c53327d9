import Glibc
import Logging
import Runtime
import Storage
import Synchronization
import WriteAheadLog

/// Brings all files of a running node under its newest key, and then retires the others ("Rotation" on the module's page).
/// The same steps encrypt a plain directory, and decrypt one.
package final class KeyRotation: Sendable {
  /// One look at the disk.
  private struct Remainder: Sendable {
    var goal: UInt64
    var stores: StoreSurvey
    var isNothing: Bool
  }

  private static let pieceBytes = 4 << 20
  /// A copy leaves this much of the disk to the node's writes.
  private static let spareBytes = 128 << 20

  private let keys: DirectoryKeys
  private let log: WriteAheadLog
  private let runtime: Runtime
  private let bytesPerSecond: Int
  private let logger: Logger
  private let markPlain: @Sendable () throws -> Void
  /// Runs all steps, so no two overlap.
  private let worker: any BlockingWorker
  private let shown: Mutex<EncryptionStatus>
  /// The last segment of the log that may have records of another key than `goal`.
  private let logEnd = Mutex<(goal: UInt64, segment: UInt64)?>(nil)
  private let isStopped = Atomic(false)

  /// - Parameter markPlain: notes in the directory that it has no encrypted file any more. It may block.
  package init(
    of keys: DirectoryKeys, log: WriteAheadLog, runtime: Runtime, bytesPerSecond: Int, logger: Logger,
    markPlain: @escaping @Sendable () throws -> Void
  ) {
    self.keys = keys
    self.log = log
    self.runtime = runtime
    self.bytesPerSecond = bytesPerSecond
    self.logger = logger
    self.markPlain = markPlain
    worker = runtime.blocking.makeWorker(named: "encryption")
    shown = Mutex(keys.status)
  }

  package var status: EncryptionStatus { shown.withLock { $0 } }

  package func start() { runtime.spawn { await self.keepRewriting() } }

  package func stop() {
    isStopped.store(true, ordering: .relaxed)
    worker.shutdown()
  }

  /// Makes a new key. The files follow in the background.
  package func rotate() async throws {
    try await work { [self] in
      try keys.addKey()
      shown.withLock { [status = keys.status] in $0 = status }
      logger.notice("the node has a new key", metadata: ["generation": "\(status.keyGeneration ?? 0)"])
      crash(at: "encryption.key-added")
      // The background reports a failure.
      _ = try? findRemainder()
    }
  }

  private func keepRewriting() async {
    while !isStopped.load(ordering: .relaxed) {
      var pause: UInt64 = 250_000_000
      if status.isRewriting {
        let began = runtime.clock.monotonicNanoseconds()
        var problem: String?
        do {
          let remainder = try await work { try self.findRemainder() }
          // A walk of many stores is slow, and a node may wait long for its log.
          pause = max(pause, 4 * (runtime.clock.monotonicNanoseconds() - began))
          problem = remainder.stores.failure
          if remainder.isNothing { try await work { try self.finish(remainder) } }
          for file in remainder.stores.files {
            do { try await rewrite(file) } catch { problem = problem ?? "\(file.paths[0]): \(error)" }
          }
        } catch {
          problem = "\(error)"
        }
        if isStopped.load(ordering: .relaxed) { return }
        if let problem, status.problem == nil {
          logger.warning("files are not rewritten under their new key yet", metadata: ["error": "\(problem)"])
        }
        shown.withLock { $0.problem = problem }
        if problem != nil { pause = max(pause, 5_000_000_000) }
      }
      await runtime.sleep(nanoseconds: pause)
    }
  }

  // MARK: The steps

  /// It lies on the file system of the stores, as a hard link needs.
  private var copyPath: String { "\(keys.directory)/tablets/rewritten.sst" }

  private func findRemainder() throws -> Remainder {
    let (goal, storeFiles) = (keys.goal, keys.fileKeys.storeFiles)
    let lastSegment = logEnd.withLock { end in
      if let end, end.goal == goal { return end.segment }
      let segment = log.beginErasingEarlierKeys()
      end = (goal, segment)
      return segment
    }
    let logBytes = try log.byteCount(ofSegmentsThrough: lastSegment)
    let moves = storeFiles.moveCount
    let stores = StoreSurvey(of: keys.directory, lacking: goal, on: runtime.files)
    var status = keys.status
    (status.plainBytes, status.oldKeyBytes) = (stores.plainBytes, stores.encryptedBytes)
    if status.state == .encrypting {
      status.plainBytes += Int(logBytes ?? 0)
    } else {
      status.oldKeyBytes += Int(logBytes ?? 0)
    }
    shown.withLock { shown in
      status.problem = shown.problem
      shown = status
    }
    let isComplete = stores.failure == nil && moves == storeFiles.moveCount
    return Remainder(goal: goal, stores: stores, isNothing: isComplete && logBytes == nil && stores.files.isEmpty)
  }

  /// Copies a file under the current key, and makes each of its names a hard link of the copy.
  private func rewrite(_ file: StoreSurvey.File) async throws {
    let (storeFiles, copy) = (keys.fileKeys.storeFiles, copyPath)
    // After a crash the copy may be a link of a file in use, which must not grow.
    try await work { try self.removeCopy() }
    do {
      guard file.paths != [copy], try await makeCopy(of: file) else { return try await work { try self.removeCopy() } }
      try await work { [self] in
        crash(at: "encryption.file-copied")
        for path in file.paths where path != copy {
          if try storeFiles.replace(path, found: file.found, with: copy) { crash(at: "encryption.file-replaced") }
        }
        try removeCopy()
      }
    } catch {
      try? await work { try self.removeCopy() }
      // Its store was removed meanwhile.
      if case StorageError.missing = error { return }
      throw error
    }
    shown.withLock { shown in
      let left = file.keyID == 0 ? \EncryptionStatus.plainBytes : \EncryptionStatus.oldKeyBytes
      shown[keyPath: left] = max(0, shown[keyPath: left] - file.found.byteCount)
    }
  }

  /// - Returns: false where the file has gone or changed. The next survey finds what is there.
  private func makeCopy(of file: StoreSurvey.File) async throws -> Bool {
    let (storeFiles, copy, byteCount) = (keys.fileKeys.storeFiles, copyPath, file.found.byteCount)
    guard let source = file.paths.first(where: { $0 != copy }) else { return false }
    let free = try await work { [self] in try runtime.files.freeByteCount(keys.directory) }
    guard free >= byteCount + Self.spareBytes else {
      throw EncryptionError("a copy needs \((byteCount + Self.spareBytes) >> 20) MiB of free disk space")
    }
    for offset in stride(from: 0, to: max(1, byteCount), by: Self.pieceBytes) {
      let count = min(Self.pieceBytes, byteCount - offset)
      let isCopied = try await work {
        do {
          guard try file.isAt(source) else { return false }
          let piece = try storeFiles.read(source, offset: offset, count: count)
          try storeFiles.append(piece, to: copy)
          return try piece.count == count && file.isAt(source)
        } catch StorageError.missing {
          return false
        }
      }
      guard isCopied else { return false }
      await runtime.sleep(nanoseconds: UInt64(count) * 1_000_000_000 / UInt64(max(1, bytesPerSecond)))
    }
    return true
  }

  private func removeCopy() throws(FileError) {
    for path in [copyPath, copyPath + ".link"] where runtime.files.exists(path) { try runtime.files.remove(path) }
  }

  private func finish(_ remainder: Remainder) throws {
    try removeCopy()
    // Otherwise a power failure could bring a replaced file back, after its key has gone.
    for directory in remainder.stores.directories {
      do { try runtime.files.syncDirectory(directory) } catch { if error.code != ENOENT { throw error } }
    }
    crash(at: "encryption.all-rewritten")
    if remainder.goal == 0 {
      try markPlain()
      crash(at: "encryption.marked-plain")
      try keys.removeRing()
    } else {
      try keys.retireKeys(before: remainder.goal)
    }
    crash(at: "encryption.keys-retired")
    let status = keys.status
    guard !status.isRewriting else { return }
    shown.withLock { $0 = status }
    logger.notice(status.state == .plain ? "no file is encrypted any more" : "all files have the newest key")
  }

  /// For tests, which end the process between any two steps.
  private func crash(at point: StaticString) {
    if runtime.faults.perturb(point) { kill(getpid(), SIGKILL) }
  }

  private func work<Value: Sendable>(_ step: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { done in
      worker.submit(on: runtime.loops[0], step) { done.resume(with: $0) }
    }
  }
}
