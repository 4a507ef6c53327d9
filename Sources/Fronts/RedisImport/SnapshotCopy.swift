import RedisServer

/// Makes the import's databases equal to a snapshot of the source. It writes only the keys that differ.
struct SnapshotCopy {
  let snapshot: RDBSnapshot
  private let target: ImportTarget
  private let report: ImportReport
  private let refusedCount: Int

  /// Checks the file and the databases, and changes nothing.
  init(
    of file: LocalFile, called title: String, database: Int?, skipsRefused: Bool, to target: ImportTarget,
    _ report: ImportReport
  ) throws {
    self.target = target
    self.report = report
    snapshot = try RDBSnapshot(file, called: title, database: database, report, refusal: ImportedCommand.refusal)
    let time = try target.time()
    report.say("The source has \(snapshot.contents(at: time)) to import.")
    if snapshot.otherCount > 0 {
      let others = counted(snapshot.otherCount, "key or library", "keys or libraries")
      report.say("The address names one database, which leaves out \(others).")
    }
    let refusals = snapshot.refusals.filter { $0.expiry ?? .max >= time }.map(\.text)
    refusedCount = refusals.count
    if refusedCount > 0 { report.say("Apus refuses:") }
    report.list(refusals)
    guard refusedCount == 0 || skipsRefused else {
      throw ImportFailure(
        "\(counted(refusedCount, "key")) cannot be imported",
        hint: "Change them at the source, or leave them out with --skip-refused.")
    }
    for database in Set(snapshot.summaries.keys.map(\.database)).sorted() { try target.claim(database) }
  }

  /// - Returns: whether anything differed.
  @discardableResult
  func run() throws -> Bool {
    let (names, time, present) = try differences()
    if names.isEmpty { return false }
    if target.state.position.take() != nil {
      report.say("Apus differs in \(counted(names.count, "key")), which the source's snapshot now replaces:")
      report.list(names)
    }
    func function(_ arguments: [Bytes]) throws {
      try target.write(
        ImportedCommand(
          database: RedisLimits.functionDatabase, arguments: ImportedCommand.words("FUNCTION") + arguments))
    }
    // A function may have moved to another library, so all are loaded again.
    let loadsLibraries = names.contains(where: \.isLibrary)
    if loadsLibraries { try function(ImportedCommand.words("FLUSH")) }
    func isWanted(_ name: KeyName) -> Bool { snapshot.summaries[name]?.isAlive(at: time) == true }
    for name in names where !name.isLibrary && !isWanted(name) { try target.delete(name) }
    try snapshot.read(saying: "Copied") { name, expiry, value in
      if value == nil, loadsLibraries { try function(ImportedCommand.words("LOAD", "REPLACE") + [name.key]) }
      guard let value, !name.isLibrary, names.contains(name), isWanted(name) else { return }
      // `XGROUP` fails on a stream that expires meanwhile.
      if case .stream(let stream) = value, let old = present.summaries[name], old.expiry == expiry,
        old.digest == snapshot.summaries[name]?.digest, old.isAlive(at: time + 3_600_000)
      {
        return try stream.groups.map { ImportedCommand.counters(of: $0, in: name) }.forEach(target.write)
      }
      var count = 0
      try ImportedCommand.replace(name, by: value, expiry: expiry) {
        try target.write($0)
        count += 1
        if count > 10 { report.progress("Copied \(count) parts of \(name).") }
      }
    }
    try target.commit()
    return true
  }

  /// Ends with a comparison that has found no difference.
  func runAndCompare() throws {
    guard try run(), case let names = try differences().names, !names.isEmpty else { return }
    report.say("These differ:")
    report.list(names)
    throw ImportFailure(
      "Apus differs from the source in \(counted(names.count, "key"))",
      hint: "Stop all that writes to Apus, and run the command again.")
  }

  /// Removes the import's state.
  func finish() throws {
    try target.commit(isLast: true)
    let rest = refusedCount > 0 ? ", but \(counted(refusedCount, "refused key is", "refused keys are")) missing" : ""
    report.say("Compared \(snapshot.contents(at: try target.time())): values and expiries are equal\(rest).")
    report.say("The import is finished. Connect the application to Apus.")
  }

  private func differences() throws -> (names: Set<KeyName>, time: Int, present: RDBSnapshot) {
    let present = try target.snapshot()
    let time = try target.time()
    return (snapshot.differences(from: present, at: time), time, present)
  }
}
