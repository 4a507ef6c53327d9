import BackupFiles
import Coding
import Keys
import Schema
import Tablet
import Transport
import Values

/// The rows of a tablespace pass only through nodes that may hold them. So a coordinator hands their part of a job to such a node.
/// It also hands the parts of a large backup to the tablets' leaders.
enum BackupTask: Sendable {
  case export(ExportTask)
  /// Reads files, to find damage before anything is written.
  case check(BackupAccess, FileSet)
  case load(LoadTask)
  /// Asks for the backups that the node is writing.
  case running
  /// Asks for the bytes that ranges take in the node's replica of a tablet.
  case measure(TabletID, [KeyRange])
}

extension BackupService {
  /// - Parameter tablespace: whose rule the rows follow.
  /// - Returns: what the task answers.
  func run(_ task: BackupTask, for tablespace: TablespaceDescriptor?, in job: Job) async throws -> [UInt8] {
    let own = node.configuration.node
    guard let tablespace else { return try await perform(task, in: job) }
    let allowed = nodes(allowedBy: tablespace)
    if allowed.contains(own) { return try await perform(task, in: job) }
    let peers = node.transport.peerStatus()
    guard let other = allowed.first(where: { peers[$0]?.isConnected == true }) else {
      throw SQLError(.cannotConnectNow, "no node answers that may hold the rows of tablespace \"\(tablespace.name)\"")
    }
    return try await send(task, to: other)
  }

  func nodes(allowedBy tablespace: TablespaceDescriptor?) -> [NodeID] {
    gateway.catalog.nodes.values.filter { tablespace?.rule.forbids($0.place) != true }.map(\.id).sorted()
  }

  func send(_ task: BackupTask, to other: NodeID, timeoutSeconds: UInt64 = 7 * 86_400) async throws -> [UInt8] {
    var writer = ByteWriter()
    try writer.write(task)
    let answer: [UInt8]
    do throws(TransportError) {
      answer = try await node.transport.call(
        NodeService.backupTask.rawValue, writer.bytes, to: other, timeoutNanoseconds: timeoutSeconds * 1_000_000_000)
    } catch {
      throw SQLError(.cannotConnectNow, "node \(other.rawValue) has not finished its part: \(error)")
    }
    var reader = ByteReader(answer)
    guard try reader.readBool() else { throw try reader.readSQLError() }
    return try reader.readBytes()
  }

  func serve(_ request: [UInt8]) async -> [UInt8] {
    var (reader, writer) = (ByteReader(request), ByteWriter())
    do {
      let answer = try await perform(try reader.readTask(), in: Job(on: runtime))
      writer.write(true)
      writer.write(answer)
    } catch {
      writer.write(false)
      writer.write(SQLError(wrapping: error))
    }
    return writer.bytes
  }

  func perform(_ task: BackupTask, in job: Job) async throws -> [UInt8] {
    switch task {
    case .export(let task): return try await export(task, in: job).files.encoded()
    case .check(let access, let files):
      let repository = repository(access)
      for file in files.parts.map(\.file) {
        _ = try await job.perform { try repository.content(of: file).count }
        job.did(file.contentBytes)
      }
      return []
    case .load(let task): return try await load(task, from: rows(of: task, in: job), in: job).encoded()
    case .running: return progress.compactMap(\.backup).encoded()
    case .measure(let tablet, let ranges):
      return (await node.tablets.host(of: tablet).fileBytes(of: ranges, in: tablet) ?? []).encoded()
    }
  }
}

extension ByteWriter {
  fileprivate mutating func write(_ task: BackupTask) throws {
    switch task {
    case .export(let task):
      write(UInt8(1))
      write(try task.order.json)
      write(task.name.description)
      writeCount(task.number)
      writeOptional(task.location) { $0.write($1) }
      for ranges in [task.ranges, task.newRanges] { writeArray(ranges) { $0.write($1) } }
    case .check(let access, let files):
      write(UInt8(2))
      write(try access.json)
      files.write(to: &self)
    case .load(let task):
      write(UInt8(3))
      writeVarint(task.catalogVersion)
      writeArray(task.relations) { $0.write($1) }
      write(task.ids)
      writeArray(task.ranges) { $0.write($1) }
      switch task.source {
      case .cluster(let time):
        write(false)
        writeFixed(time.rawValue)
      case .files(let access, let files):
        write(true)
        write(try access.json)
        files.write(to: &self)
      }
    case .running: write(UInt8(4))
    case .measure(let tablet, let ranges):
      write(UInt8(5))
      writeVarint(tablet.rawValue)
      writeArray(ranges) { $0.write($1) }
    }
  }
}

extension ByteReader {
  fileprivate mutating func readTask() throws -> BackupTask {
    switch try readByte() {
    case 1:
      let order = try BackupOrder(json: try readBytes())
      guard let name = BackupName(try readString()) else { throw CodingError.malformed(what: "name of a backup") }
      return .export(
        ExportTask(
          order: order, name: name, number: try readNarrow(),
          location: try readOptional { reader throws(CodingError) in try reader.readString() },
          ranges: try read(), newRanges: try read()))
    case 2: return .check(try BackupAccess(json: try readBytes()), try FileSet(from: &self))
    case 3:
      return .load(
        LoadTask(
          catalogVersion: try readVarint(),
          relations: try read([TableDescriptor].self),
          ids: try read(), ranges: try read(),
          source: try readBool()
            ? .files(try BackupAccess(json: try readBytes()), try FileSet(from: &self))
            : .cluster(HybridTime(rawValue: try readFixed()))))
    case 4: return .running
    case 5: return .measure(TabletID(try readVarint()), try read())
    default: throw CodingError.malformed(what: "kind of a task")
    }
  }
}
