import Coding
import Expressions
import KeyValueLayer
import Keys
import Operations
import Runtime
import Schema
import Values

/// The time of the node that runs a command.
struct Circumstances: Sendable {
  let clock: HybridClock

  /// Hybrid time never goes back, also from one leader to the next. So a key that has expired stays so.
  var milliseconds: Int { Int(clock.now().microseconds / 1000) }
}

/// The requests of some clients, which a tablet's leader runs one after the other in one turn of its loop.
package struct LeaderBatch: Sendable {
  /// Each has the requests of one client, in order.
  let jobs: [ArraySlice<Request>]

  package init(jobs: [ArraySlice<Request>]) { self.jobs = jobs }
}

/// What an encoded program or plan of this module begins with: a mark that none of SQL's has, and its table.
package struct BatchTarget: Sendable {
  let table: TableID
  let version: UInt32
  let database: Int

  package init(_ table: TableDescriptor, database: Int) {
    (self.table, version, self.database) = (table.id, table.version, database)
  }

  init(_ table: KeyTable) { self.init(table.relation, database: table.database) }

  /// Nil where the catalog has another version of the table.
  func resolved(in catalog: CatalogSnapshot, by tables: KnownTables) -> KeyTable? {
    guard database <= RedisLimits.functionDatabase, let found = try? tables.table(of: database, in: catalog) else {
      return nil
    }
    return found.relation.id == table && found.relation.version == version ? found : nil
  }
}

/// A batch with writes. They go into the log as one record, with the replies, so a repeated request gets those.
struct WriteBatchProgram: WriteProgram {
  let target: BatchTarget
  let batch: LeaderBatch
  /// Whether it is a part of a transaction over several tablets.
  var commitsLater = false
  /// The node keeps programs and plans, and the services keep the node.
  weak let services: RedisServices?

  func run(after _: MutationResult, over tablet: any LocalTransaction, _ context: EvaluationContext) throws(SQLError)
    -> MutationResult
  {
    guard let services, let table = target.resolved(in: tablet.catalog, by: services.databases.known) else {
      throw .needsSteps
    }
    let keyValues = LocalKeyValues(tablet)
    let run = BatchRun(over: TabletRows(table, .writes(keyValues)), services)
    if commitsLater { run.commitMilliseconds = TransactionRun.commitMilliseconds }
    run.space.buffer.reserve(count: batch.jobs.reduce(0) { $0 + $1.count })
    let outcomes = try run.run(batch) { () throws(SQLError) in
      for writes in run.space.buffer.takeBatches() { try keyValues.write(writes) }
    }
    return MutationResult(affectedCount: 0, returned: outcomes)
  }
}

/// Runs batches that only read. The batch is the one parameter, so a node gets the plan once for each version of a table.
final class ReadBatchPlan: LeaderPlan {
  let table: KeyTable
  let encoded: EncodedPlan?
  private let context = EvaluationContext(statementTime: 0, transactionTime: 0)
  private weak let services: RedisServices?

  init(_ table: KeyTable, _ services: RedisServices?) {
    self.table = table
    self.services = services
    encoded = EncodedPlan(bytes: BatchTarget(table).encoded, readsSession: false)
  }

  var relations: [RelationUse] { [table.whole] }

  /// - Parameter isSpread: whether it may read all tablets that the leader's node leads.
  func read(_ batch: LeaderBatch, in tablet: TabletID, isSpread: Bool = false) -> LeaderRead {
    var writer = ByteWriter(reservingCapacity: 1024)
    batch.write(to: &writer)
    if isSpread { writer.write(true) }
    var read = LeaderRead(self, context.with(parameters: [.bytes(writer.bytes)]), in: tablet)
    read.readsOtherTablets = isSpread
    return read
  }

  func run(over tablet: any LeaderRows, _ context: EvaluationContext) throws(SQLError) -> [Row] {
    guard let services, case .bytes(let bytes)? = context.parameters.first else { throw .needsSteps }
    guard let (batch, isSpread) = try? LeaderBatch.read(decoding: bytes, database: table.database) else {
      throw .needsSteps
    }
    let run = BatchRun(over: TabletRows(table, .reads(tablet)), services)
    run.waitsAsWhole = isSpread
    return try run.run(batch) { () throws(SQLError) in }
  }
}
