import BackupFiles
import Coding
import Keys
import Logging
import Node
import Runtime
import Schema
import Transactions
import Values

/// Writes the data files of one tablespace. The coordinator writes the first file, and a small backup ends with that. Of the rest,
/// each node that reaches the destination writes the ranges that it leads, and the coordinator writes all others.
struct SharedExport: Sendable {
  /// Ranges that follow each other. A restore reads in key order, so a file must not span the rows of another one.
  private struct Share {
    let writer: NodeID
    /// Counts the shares, from 1.
    let place: Int
    var ranges: [KeyRange]
  }

  private let task: ExportTask
  private let tablespace: TablespaceDescriptor?
  private let taskCount: Int
  private let service: BackupService
  private let job: Job

  private var coordinator: NodeID { service.node.configuration.node }

  /// - Parameter taskCount: how many such tasks the backup has.
  init(
    of task: ExportTask, following tablespace: TablespaceDescriptor?, taskCount: Int, by service: BackupService,
    in job: Job
  ) {
    self.task = task
    self.tablespace = tablespace
    self.taskCount = taskCount
    self.service = service
    self.job = job
  }

  func run() async throws -> [DataFile] {
    let allowed = service.nodes(allowedBy: tablespace)
    guard tablespace == nil || allowed.contains(coordinator) else {
      return try Self.files(in: try await service.run(.export(task), for: tablespace, in: job))
    }
    let (first, rest) = try await service.export(task, upTo: service.settings.fileBytes, in: job)
    if rest.ranges.isEmpty { return first }
    let shares = try await shares(of: rest.ranges, among: allowed)
    let byWriter = Dictionary(grouping: shares, by: \.writer).sorted { $0.key < $1.key }.map(\.value)
    var written = try await withThrowingTaskGroup(of: [Int: [DataFile]].self) { group in
      for own in byWriter { group.addTask { try await write(own, of: rest, writerCount: byWriter.count) } }
      var written: [Int: [DataFile]] = [:]
      for try await files in group { written.merge(files) { first, _ in first } }
      return written
    }
    for share in shares where written[share.place] == nil {
      // Under other names: the node that has failed may still be writing.
      let again = part(of: rest, share.ranges, number: number(at: shares.count + share.place), writerCount: 1)
      written[share.place] = try await service.export(again, in: job).files
    }
    return first + shares.flatMap { written[$0.place] ?? [] }
  }

  /// No two tasks of a backup have the same number.
  private func number(at place: Int) -> Int { task.number + place * taskCount }

  private func part(of rest: ExportTask, _ ranges: [KeyRange], number: Int, writerCount: Int) -> ExportTask {
    var part = rest
    part.number = number
    part.ranges = ranges.merged
    part.newRanges = part.ranges.flatMap(rest.newRanges.intersection)
    part.order.bytesPerSecond = (rest.order.bytesPerSecond + writerCount - 1) / writerCount
    return part
  }

  /// Runs the shares of one node in turn, until that node fails.
  /// - Returns: the files by the places of their shares.
  private func write(_ shares: [Share], of rest: ExportTask, writerCount: Int) async throws -> [Int: [DataFile]] {
    var written: [Int: [DataFile]] = [:]
    for share in shares {
      let part = part(of: rest, share.ranges, number: number(at: share.place), writerCount: writerCount)
      if share.writer == coordinator {
        written[share.place] = try await service.export(part, in: job).files
        continue
      }
      do {
        let files = try Self.files(in: try await service.send(.export(part), to: share.writer))
        job.did(files.reduce(0) { $0 + $1.contentBytes })
        written[share.place] = files
        service.runtime.faults.probe("a leader writes its share of a backup")
      } catch {
        await deleteFiles(from: "\(part.number).")
        if Task.isCancelled { throw SQLError(.queryCanceled, "canceling statement due to user request") }
        service.logger.warning(
          "the coordinator of a backup takes over a node's share",
          metadata: ["node": "\(share.writer)", "error": "\(error)"])
        break
      }
    }
    return written
  }

  private func shares(of ranges: [KeyRange], among allowed: [NodeID]) async throws -> [Share] {
    let leaders = await service.gateway.leaders()
    let map = service.gateway.catalog.map
    let parts = ranges.flatMap(map.parts(of:))
    let others = Set(parts.compactMap { leaders[$0.tablet] }).intersection(allowed).subtracting([coordinator])
    let writers = try await nodesThatReachDestination(among: others.sorted())
    var led = parts.compactMap { part in
      leaders[part.tablet].flatMap { writers.contains($0) ? (writer: $0, range: part.range) : nil }
    }
    led += ranges.subtracting(led.map(\.range)).map { (coordinator, $0) }
    var shares: [Share] = []
    for (writer, range) in led.sorted(by: { KeyRange.isLess($0.range.lower, $1.range.lower) }) {
      if shares.last?.writer != writer { shares.append(Share(writer: writer, place: shares.count + 1, ranges: [])) }
      shares[shares.count - 1].ranges.append(range)
    }
    return shares
  }

  /// Those that can read a file which the coordinator has just written. The same path may be another disk on another machine.
  private func nodesThatReachDestination(among nodes: [NodeID]) async throws -> Set<NodeID> {
    if nodes.isEmpty { return [] }
    let repository = service.repository(task.order.access)
    let part = "\(task.number).probe"
    let probe = try await job.perform { [task] in
      try repository.put([], of: task.name, part: part, at: task.location, ranges: [], isWhole: false)
    }
    var access = task.order.access
    access.store.hasAnswered = nil
    let check = BackupTask.check(access, FileSet(of: probe))
    let reaching = await withTaskGroup(of: NodeID?.self) { group in
      for node in nodes {
        group.addTask { (try? await service.send(check, to: node, timeoutSeconds: 5)).map { _ in node } }
      }
      var reaching: Set<NodeID> = []
      for await case let node? in group { reaching.insert(node) }
      return reaching
    }
    await deleteFiles(from: part)
    return reaching
  }

  /// No manifest lists them, so a failure only leaves some bytes behind.
  private func deleteFiles(from part: String) async {
    let repository = service.repository(task.order.access)
    try? await job.perform { [task] in try repository.deleteDataFiles(of: task.name, partsFrom: part, at: task.location)
    }
  }

  private static func files(in answer: [UInt8]) throws -> [DataFile] { try [DataFile](decodingStartOf: answer) }
}
