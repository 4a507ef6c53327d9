import Coding
import Keys
import Node
import Raft
import Runtime
import Tablet
import Testing
import Transport
import WriteAheadLog

/// A data directory on a simulated disk, where every random number is the same.
private struct Directory {
  private struct Constant: RandomSource {
    func next() -> UInt64 { 0x0a0b_0c0d }
  }

  let path = "/data"
  let world = SimulatedWorld(seed: 1)
  var runtime: Runtime

  /// - Parameter bytes: of the file `name`, which is missing without them.
  init(_ name: String, _ bytes: [UInt8]?) throws {
    runtime = world.makeRuntime(node: 1)
    runtime.random = Constant()
    try runtime.files.createDirectory(path)
    if let bytes { try runtime.files.replace("\(path)/\(name)", with: bytes) }
  }
}

extension Sample {
  /// - Parameter use: opens the file, and writes it unless it was there (`isNew`).
  private static func file(_ name: String, _ use: @escaping (Directory, _ isNew: Bool) throws -> Void) throws -> Sample
  {
    func after(_ bytes: [UInt8]?) throws -> [UInt8] {
      let directory = try Directory(name, bytes)
      try use(directory, bytes == nil)
      return try directory.runtime.files.read("\(directory.path)/\(name)")
    }
    return Sample(name, bytes: try after(nil), rewrite: after)
  }

  static func identities() throws -> [Sample] {
    let members = [NodeID(2): Address(host: "::1", port: 7_433), NodeID(3): Address(host: "h", port: 7_434)]
    let founders: Folders = [NodeID(2): 5, NodeID(3): 7]
    let sample = try file("identity") { directory, isNew in
      var file = try NodeIdentityFile.open(
        directory: directory.path, cluster: ClusterID(high: 8, low: 9), node: NodeID(2), members: isNew ? members : [:],
        runtime: directory.runtime)
      try file.raiseFormat(to: ClusterVersion.known.upperBound, files: directory.runtime.files)
      if isNew { try file.join(founders, files: directory.runtime.files) }
      #expect(file.members == members && file.founders == founders && file.format == Format.directory.version)
    }
    return [sample]
  }

  static func folderRecords() throws -> [Sample] {
    let sample = try file("folders") { directory, isNew in
      let record = try FolderRecord(directory: directory.path, files: directory.runtime.files)
      if isNew { try record.countLoss() }
      let peer = NodeIdentity(cluster: ClusterID(high: 8, low: 9), node: NodeID(3), incarnation: 7)
      #expect(record.heard(peer, isNew ? 500 : 0) == 500)
      try record.save()
    }
    return [sample]
  }

  static func reachedTimes() throws -> [Sample] {
    let sample = try file("reached-time") { directory, isNew in
      let reached = try ReachedTime(directory: directory.path, files: directory.runtime.files)
      if isNew { try reached.save(Example.time) }
      #expect(reached.latest(with: LogRecovery()) == Example.time)
    }
    return [sample]
  }

  static func backlogs() throws -> [Sample] {
    let previous = LogPosition(term: Term(2), index: LogIndex(299))
    let entry = Entry(position: LogPosition(term: Term(2), index: LogIndex(300)), payload: .command([0x68, 0x69]))
    let appends = [Append(previous: previous, entries: [entry], commit: entry.index, round: 0, horizon: 0)]
    let sample = try file("backlog-1") { directory, isNew in
      let files = BacklogFiles(directory.runtime.files)
      let path = "\(directory.path)/backlog-1"
      let piece = Backlog.Piece(previous: previous, last: entry.index, byteCount: 2)
      if isNew {
        _ = try files.write(Backlog.File(path: path, created: 7, pieces: [piece]), of: appends)
      }
      let found = try files.file(at: path)
      #expect(try found.created == 7 && found.extents?.map(files.append) == appends)
    }
    return [sample]
  }

  static func logSegments() throws -> [Sample] {
    let entries = (1...3).map { LogEntry(index: $0, term: 7, payload: [UInt8($0), 9]) }
    let records: [LogRecord] = [
      .entries(group: 300, entries), .truncate(group: 300, from: 3), .hardState(group: 300, [4, 5]),
      .snapshot(group: 301, SnapshotMark(index: 20, term: 6, data: [8])), .groupRemoved(group: 302),
    ]
    /// Opens a log that has this first segment, and appends the records if there is none.
    func open(_ bytes: [UInt8]?) throws -> (segment: [UInt8], recovered: LogRecovery) {
      let name = "0000000000000001.wal"
      let directory = try Directory(name, bytes)
      let (runtime, path) = (directory.runtime, directory.path)
      let recovered = directory.world.run(on: runtime) { () -> LogRecovery? in
        var settings = WriteAheadLog.Settings()
        settings.reserveBytes = 0
        let opened = try? await WriteAheadLog.open(
          directory: path, runtime: runtime, settings: settings, loop: runtime.loops[0], onFailure: { _ in })
        if bytes == nil { await opened?.log.append(records) }
        return opened?.recovered
      }
      guard case let recovered?? = recovered else { throw CodingError.malformed(what: "log") }
      return (try runtime.files.read("\(path)/\(name)"), recovered)
    }
    let sample = Sample("every kind of record", bytes: try open(nil).segment) { bytes in
      let (segment, recovered) = try open(bytes)
      #expect(recovered.damage.isEmpty && recovered.groups[300]?.entries == Array(entries.prefix(2)))
      #expect(recovered.groups[300]?.hardState == [4, 5] && recovered.groups[301]?.snapshot?.index == 20)
      return segment
    }
    return [sample]
  }
}
