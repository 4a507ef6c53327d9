import BackupFiles
import Catalog
import CatalogChanges
import Keys
import Logging
import Node
import Operations
import Runtime
import Schema
import SessionRegistry
import Synchronization
import Tablet
import Transactions
import Transport
import Values

/// A node's part in backups, restores and branches. The node that is asked coordinates a job.
package final class BackupService: BackupPlane {
  package struct Settings: Sendable {
    /// A data file is closed once it has so many bytes of rows.
    package var fileBytes = 16 << 20
    package var runBytes = 4 << 20
    /// Of changes that a restore keeps in memory.
    package var changeBytes = 128 << 20
    /// A branch copies so many bytes of files, or a hundredth of all, and every relation below a quarter of that.
    package var copiedBytes = 512 << 10
    /// Those under which clients reach the cluster's own database.
    package var ownDatabases: Set<String> = [DatabaseDescriptor.ownName]
    /// Finds the schemas that may be unused.
    package var automaticSchemas: @Sendable (CatalogSnapshot) -> [UnusedSchema] = { _ in [] }

    package init() {}
  }

  let node: NodeCore
  let settings: Settings
  let logger: Logger
  private let open: BackupAccess.Opener
  private let jobs = Mutex<[(job: Job, kind: BackupWork.Kind, start: UInt64)]>([])
  /// The task that keeps the schedule.
  let scheduler = Mutex<Task<Void, Never>?>(nil)

  var gateway: Gateway { node.gateway }
  var runtime: Runtime { node.runtime }
  var spoolDirectory: String { "\(node.configuration.dataDirectory)/restore" }

  package init(on node: NodeCore, settings: Settings, logger: Logger, open: @escaping BackupAccess.Opener) {
    (self.node, self.settings, self.logger, self.open) = (node, settings, logger, open)
    node.transport.handle(NodeService.backupTask.rawValue, on: node.runtime.loops[0]) { [weak self] _, bytes, _ in
      await self?.serve(bytes) ?? []
    }
  }

  package func answer(_ request: [UInt8]) async throws(SQLError) -> [UInt8] {
    let request = try BackupRequest(json: request)
    do {
      switch request {
      case .create(let order): return try await create(order).json
      case .restore(let access, let time, let scope, let defers):
        return try await restore(scope, from: access, at: time.map(HybridTime.init), defersPlacement: defers).json
      case .branch(let name, let origin, let time):
        return try await branch(name, from: database(named: origin), at: time.map(HybridTime.init), record: nil).json
      case .branches: return try branches.json
      case .schedule(let schedule): return try await set(schedule).json
      case .status: return try status.json
      case .jobs: return try progress.json
      }
    } catch {
      throw SQLError(wrapping: error)
    }
  }

  package func copy(_ template: DatabaseName?, as record: TableDescriptor) async throws(SQLError) {
    do { _ = try await branch(record.name, from: template, at: nil, record: record) } catch {
      throw SQLError(wrapping: error)
    }
  }

  var progress: [JobProgress] { jobs.withLock { $0.map { $0.job.progress.withLock { $0 } } } }

  /// The jobs that this node coordinates.
  package var work: [BackupWork] {
    jobs.withLock { $0 }.map { job, kind, start in
      let progress = job.progress.withLock { $0 }
      return BackupWork(
        kind: kind, phase: progress.phase, start: start, doneBytes: progress.doneBytes, totalBytes: progress.totalBytes)
    }
  }

  /// Nil for the cluster's own.
  func database(named name: String) -> DatabaseName? {
    settings.ownDatabases.contains(name) ? nil : DatabaseName(name: name)
  }

  func repository(_ access: BackupAccess) -> Repository { Repository(access, open: open) }

  func withJob<T>(_ kind: BackupWork.Kind = .backup, _ body: (Job) async throws -> T) async throws -> T {
    try await gateway.requireCurrentCatalog(deadline: nil)
    let job = Job(on: runtime)
    jobs.withLock { $0.append((job, kind, runtime.clock.wallMicroseconds())) }
    defer { jobs.withLock { $0.removeAll { $0.job === job } } }
    return try await body(job)
  }

  // MARK: What the catalog notes

  var schedule: BackupSchedule? { node.catalogReplica.note(.schedule).flatMap { try? BackupSchedule(json: $0) } }

  var record: BackupStatus.Record {
    node.catalogReplica.note(.status).flatMap { try? BackupStatus.Record(json: $0) } ?? BackupStatus.Record()
  }

  func note(_ change: (inout BackupStatus.Record) -> Void) async throws {
    var new = record
    change(&new)
    try await node.set(.status, to: try new.json)
  }

  /// Has the next backup to any destination be a full one.
  package func endChains() async throws { try await note { ($0.attempted, $0.scheduled) = (nil, nil) } }

  package var status: BackupStatus {
    let (record, schedule) = (record, schedule)
    let newest = (schedule == nil ? record.newest : record.scheduled).map(HybridTime.init)
    let placed = gateway.catalog.tablespaces.values.filter { $0.rule.confines || $0.backupDestination != nil }
    return BackupStatus(
      record: record,
      schedule: schedule.map {
        BackupStatus.Schedule(
          location: $0.order.access.location, database: $0.order.database, isEncrypted: $0.order.access.key != nil,
          intervalSeconds: $0.intervalSeconds, fullSeconds: $0.fullSeconds, keepSeconds: $0.keepSeconds)
      },
      ageSeconds: newest.map { max(0, Double(node.clock.latest().microseconds) - Double($0.microseconds)) / 1e6 },
      tablespaces: Dictionary(placed.map { ($0.name, $0.backupDestination) }) { first, _ in first })
  }
}

extension NodeCore {
  /// Returns when this node has the note, or another one has replaced it.
  package func set(_ note: BackupNote, to bytes: [UInt8]?) async throws(SQLError) {
    let before = catalogReplica.note(note)
    if bytes == before { return }
    _ = try await gateway.change(.note(note, bytes), deadline: nil)
    for _ in 0..<200 where catalogReplica.note(note) == before { await runtime.sleep(nanoseconds: 5_000_000) }
  }
}
