import BackupFiles
import Backups
import Expressions
import Keys
import Logging
import Node
import Operations
import Runtime
import Schema
import Synchronization
import Transactions
import Values

/// Makes backups and branches beside a workload and its faults. Each restore and each branch has to have the rows that an ordinary
/// read saw at its time.
final class BackupWatch: Sendable {
  /// The rows of all tables, by their names.
  struct Sample: Sendable {
    var time: HybridTime
    var tables: [String: [String]]
    var catalog: CatalogSnapshot

    /// Nil where both have the same rows, in any order.
    func difference(from expected: Sample) -> String? {
      for name in Set(expected.tables.keys).union(tables.keys).sorted()
      where expected.tables[name]?.sorted() != tables[name]?.sorted() {
        let (wanted, found) = (Set(expected.tables[name] ?? ["no table"]), Set(tables[name] ?? ["no table"]))
        return "\(name) lacks \(wanted.subtracting(found).sorted().prefix(3)), "
          + "and has \(found.subtracting(wanted).sorted().prefix(3))"
      }
      return nil
    }
  }

  private struct State {
    var samples: [Sample] = []
    var services: [ObjectIdentifier: BackupService] = [:]
    var copyCount = 0
    var problem: String?
  }

  private let state = Mutex(State())
  private let destination = MemoryDestination()
  private let registry: NodeRegistry
  private let access = BackupAccess(location: "/backups", key: BackupKey(text: String(repeating: "a5", count: 32)))

  init(_ cluster: SimulatedCluster) { registry = cluster.registry }

  func run(_ client: SimulatedClient, until isDone: @Sendable () -> Bool) async {
    while !isDone() {
      let (branches, isFull) = (client.oneIn(4), client.oneIn(6))
      _ = await client.ask { core throws(SQLError) in try await self.backUp(at: core, isFull: isFull) }
      await client.think(maxNanoseconds: 1_000_000_000)
      _ = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
        guard let sample = try await Self.sample(of: nil, at: core) else { return }
        self.state.withLock { $0.samples.append(sample) }
        guard branches else { return }
        try await self.compare(sample, at: core) { service, name in
          _ = try await service.branch(name, from: nil, at: sample.time, record: nil)
        }
      }
      await client.think(maxNanoseconds: 1_000_000_000)
    }
  }

  /// Restores some of the sampled times, once the cluster is whole again.
  func check(_ cluster: SimulatedCluster) throws {
    cluster.endFaultsOfRuns()
    try cluster.patiently { try await self.backUp(at: $0, isFull: false) }
    let repository = Repository(access) { [destination] _, _ in destination }
    if let problem = try repository.verify().problems.first { throw cluster.failed(problem) }
    let samples = state.withLock { $0.samples }
    for sample in stride(from: samples.count - 1, through: 0, by: -max(1, samples.count / 4)).map({ samples[$0] }) {
      try cluster.patiently { core in
        do throws(SQLError) {
          try await self.compare(sample, at: core) { service, name in
            _ = try await service.restore(.database("apus", as: name), from: self.access, at: sample.time)
          }
          core.runtime.faults.probe("a restore is compared")
        } catch {
          guard error.cause == .uncoveredTime else { throw error }
          core.runtime.faults.probe("no backup covers a sampled time")
        }
      }
    }
    if let problem = state.withLock({ $0.problem }) { throw cluster.failed(problem) }
  }

  private func backUp(at core: NodeCore, isFull: Bool) async throws(SQLError) {
    var order = BackupOrder(access: access)
    order.isFull = isFull
    try await noting { _ = try await service(on: core).create(order) }
  }

  private func compare(
    _ sample: Sample, at core: NodeCore, copy: (BackupService, _ name: String) async throws -> Void
  ) async throws(SQLError) {
    let database = DatabaseName(
      name: state.withLock { state in
        state.copyCount += 1
        return "copy\(state.copyCount)"
      })
    try await noting { try await copy(service(on: core), database.name) }
    guard let found = try await Self.sample(of: database, at: core) else {
      throw SQLError(.serializationFailure, "the catalog has changed")
    }
    if let difference = found.difference(from: sample) { note("\(database.name) as of \(sample.time): \(difference)") }
    for table in Self.tables(of: database, in: core.catalog.current) {
      for finding in try await core.gateway.inconsistencies(of: table.id, deadline: nil)
      where !finding.contains("did not answer") {
        note("\(database.name): \(finding)")
      }
    }
    core.runtime.faults.probe("a copy is compared")
  }

  /// Faults may end a job, but never with an error that blames the data.
  private func noting(_ work: () async throws -> Void) async throws(SQLError) {
    do { try await work() } catch {
      let error = SQLError(wrapping: error)
      if [.dataCorrupted, .internalError, .ioError, "58P01"].contains(error.state) {
        note("\(error.state): \(error.message)")
      }
      throw error
    }
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  /// Every running node gets one, since any of them may be given a task.
  private func service(on core: NodeCore) -> BackupService {
    var settings = BackupService.Settings()
    (settings.fileBytes, settings.runBytes, settings.changeBytes) = (500, 700, 2_000)
    settings.copiedBytes = 0
    func own(_ core: NodeCore) -> BackupService {
      state.withLock { state in
        let service =
          state.services[ObjectIdentifier(core)]
          ?? BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { [destination] _, _ in
            destination
          }
        state.services[ObjectIdentifier(core)] = service
        return service
      }
    }
    for other in registry.running.compactMap(registry.core) { _ = own(other) }
    return own(core)
  }

  private static func tables(of database: DatabaseName?, in catalog: CatalogSnapshot) -> [TableDescriptor] {
    func outer(_ name: String) -> String { database?.outer(name) ?? name }
    let aside = catalog.tables.values.filter {
      $0.isSchema && $0.name.utf8.starts(with: outer(Alterations.sidePrefix).utf8)
    }
    return ([outer("public"), outer("kv0")] + aside.map(\.name).sorted()).flatMap(catalog.objects(in:)).filter(
      \.isTable)
  }

  /// - Returns: nil where an object has changed meanwhile, so that the tables may not be those of that time.
  static func sample(of database: DatabaseName?, at core: NodeCore) async throws(SQLError) -> Sample? {
    func lastChange() async throws(SQLError) -> HybridTime {
      try await core.catalog(asNewAs: try await core.gateway.timeForBackup()).revisions.latest
    }
    let before = try await lastChange()
    let (time, catalog) = (try await core.gateway.timeForBackup(), core.catalog.current)
    await core.runtime.sleep(nanoseconds: 1_000_000)
    let sample = try await sample(of: database, in: catalog, asOf: time, at: core)
    return try await lastChange() == before ? sample : nil
  }

  /// - Parameter catalog: has the tables of that time.
  static func sample(of database: DatabaseName?, in catalog: CatalogSnapshot, asOf time: HybridTime, at core: NodeCore)
    async throws(SQLError) -> Sample
  {
    var sample = Sample(time: time, tables: [:], catalog: catalog)
    let transaction = core.gateway.begin(
      TransactionOptions(isolation: .repeatableRead, isReadOnly: true, readTime: sample.time))
    do throws(SQLError) {
      for table in tables(of: database, in: sample.catalog) {
        let columns = table.columns.enumerated().filter { !$1.isHidden }.map { Expression.column($0, $1.type) }
        let read = TableRead(
          table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
          pipeline: RowPipeline(filter: nil, output: .rows(projection: columns, limit: nil)), isOrdered: true)
        let batches = try await transaction.read(read, seeing: .snapshot, locking: nil, deadline: nil)
        var rows: [String] = []
        while let batch = try await batches.next() { rows += batch.map { "\($0)" } }
        sample.tables[table.name] = rows
      }
    } catch {
      await transaction.rollback()
      throw error
    }
    await transaction.rollback()
    return sample
  }
}

extension SimulatedCluster {
  /// For work after the faults have ended.
  func patiently(_ work: @escaping @Sendable (NodeCore) async throws -> Void) throws {
    for _ in 0..<5 {
      do { return try run(on: members[0], work) } catch let error as SQLError where error.mayPass {
        world.advance(nanoseconds: 2_000_000_000)
      }
    }
    try run(on: members[0], work)
  }

  /// A standby's copy or a restore is one transaction of many sorted runs. In some seeds every fourth run kills its gateway, or fills
  /// a disk, or those of all replicas. Each of these aborts the transaction. Like all faults, they have to end before progress is due.
  func endFaultsOfRuns() {
    for point in [CommitPoint.ingest.death.description, "a store has no room for a run"] {
      world.faults.set(point, probability: 0)
    }
  }
}

extension SQLError {
  /// A gateway may still stop in a commit, as the faults have told it to.
  fileprivate var mayPass: Bool {
    [.serializationFailure, .objectNotInPrerequisiteState, .statementCompletionUnknown].contains(state)
  }
}
