import Keys
import MVCC
import Values

extension Repository {
  package struct Verdict: Sendable {
    package var backupCount = 0
    package var fileCount = 0
    package var byteCount = 0
    /// Each makes some backup useless.
    package var problems: [String] = []
    /// Files that no backup needs.
    package var notes: [String] = []
  }

  /// Reads, decrypts and parses every file of every backup.
  package func verify(progress: (Verdict) -> Void = { _ in }) throws -> Verdict {
    let chains = try names()
    guard let oldest = chains.all.first else { throw noBackups }
    var verdict = Verdict()
    var lineage: UInt64?
    func attempt(_ work: () throws -> Void) throws {
      do { try work() } catch let error as SQLError {
        // A wrong key is wrong for all files.
        if error.state == .invalidParameterValue, verdict.backupCount == 0 { throw error }
        verdict.problems.append(error.message)
      }
    }
    for name in chains.all {
      if let since = name.since, chains.parent(of: name) == nil {
        verdict.problems.append("the backup of \(since.utc) is missing, and \(name) needs it")
      }
      try attempt {
        let manifest = try manifest(name)
        verdict.backupCount += 1
        lineage = lineage ?? manifest.lineage
        guard manifest.lineage == lineage else { throw Self.foreign(name, to: oldest) }
        for file in manifest.files {
          try attempt {
            var entries = VersionRun.Entries(of: try content(of: file))
            do { while try entries.next() {} } catch { throw SQLError(.dataCorrupted, "\(file.name) has no rows") }
          }
          (verdict.fileCount, verdict.byteCount) = (verdict.fileCount + 1, verdict.byteCount + file.storedBytes)
          progress(verdict)
        }
      }
    }
    let listed = Set(chains.all)
    verdict.notes += try dataFiles(at: nil).keys.sorted().filter { !listed.contains($0) }.map {
      "\($0) has data and no manifest: it is under way, was interrupted, or has lost that file"
    }
    for directory in ["manifests", "data"] {
      verdict.notes += try destination(nil).list(directory).filter { BackupName($0.prefix { $0 != "." }) == nil }.map {
        "\(directory)/\($0) is foreign: it belongs to no backup"
      }
    }
    return verdict
  }

  /// Deletes the backups that no restore to a time from `start` on needs.
  ///
  /// The newest goes first, and its manifest before its files. So what an interruption leaves can still be restored.
  /// - Returns: them, newest first.
  /// - Throws: before it deletes any, where the newest backup lacks a file.
  package func prune(before start: HybridTime, isDryRun: Bool = false) throws -> [BackupName] {
    var check = ChainCheck()
    return try prune(before: start, isDryRun: isDryRun, check: &check)
  }

  /// - Parameter check: has looked at the newest chain before.
  package func prune(before start: HybridTime, isDryRun: Bool, check: inout ChainCheck) throws -> [BackupName] {
    let chains = try names()
    let expired = chains.expired(before: start)
    if !expired.isEmpty, let tip = chains.tip,
      let file = try check.missingFile(in: try chains.chain(of: tip), of: self)
    {
      throw SQLError("58P01", "the newest backup lacks \(file), so the older ones stay", hint: "Make a full backup.")
    }
    for name in expired where !isDryRun {
      // Without its manifest, only the files in the repository's own place are known.
      let files =
        try soundManifest(name)?.files.map { ($0.name, $0.location) }
        ?? (dataFiles(at: nil)[name] ?? []).map { ($0, nil) }
      try destination(nil).delete("manifests/\(name)")
      // The first one leads to the leftovers in other places.
      for (file, location) in files.reversed() { try delete(dataFile: file, at: location) }
    }
    return expired
  }

  /// Reads the manifests, and looks for their data files without reading these.
  /// - Returns: the first one that is not there.
  package func missingFile(in backups: [BackupName]) throws -> String? {
    var check = ChainCheck()
    return try check.missingFile(in: backups, of: self)
  }

  package var noBackups: SQLError { SQLError("58P01", "there is no backup in \(access.location)") }

  static func foreign(_ name: BackupName, to other: BackupName) -> SQLError {
    SQLError(.dataCorrupted, "\(name) is foreign: it is of another cluster than \(other)")
  }
}
