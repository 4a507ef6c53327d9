import Keys
import Logging
import Operations
import Runtime
import Schema
import SessionState
import Synchronization
import Values

/// Runs one revision of a subscription: copies its new tables, follows its stream, and begins again after an error.
final class Worker {
  private let object: TableDescriptor
  private let own: SubscriptionDescriptor
  private let session: LocalSession
  private let progress: ProgressRow
  /// As the subscription's database sees the cluster.
  private let dataPlane: any DataPlane
  private let runtime: Runtime
  private let logger: Logger

  private var carefulThrough = StreamPosition(0)
  private var hasFailedCopy = false
  /// Since the last progress.
  private var failureCount = 0

  private static let millisecond: UInt64 = 1_000_000

  init(
    of object: TableDescriptor, _ own: SubscriptionDescriptor, in session: LocalSession, as status: SessionStatus,
    _ dataPlane: any DataPlane, _ runtime: Runtime, _ logger: Logger
  ) {
    (self.object, self.own, self.session) = (object, own, session)
    (self.dataPlane, self.runtime, self.logger) = (dataPlane, runtime, logger)
    progress = ProgressRow(of: object.id, revision: own.revision, for: status, session)
  }

  /// It may have been renamed.
  private var name: String { (dataPlane.catalog.tables[object.id] ?? object).plainName }

  /// Returns when the task is cancelled, or the worker is replaced.
  func run() async {
    guard (try? await progress.claim()) != nil else { return }
    while !Task.isCancelled, !progress.isLost {
      do throws(SQLError) { try await attempt() } catch {
        failureCount += 1
        // A cluster or a publisher that elects a leader is worth no alarm.
        await recover(from: error, countedAs: .applyErrors, isSilent: error.mayPass && failureCount < 5)
        await runtime.sleep(nanoseconds: min(5_000, 100 << min(failureCount, 6)) * Self.millisecond)
      }
    }
  }

  private func attempt() async throws(SQLError) {
    guard let owner = dataPlane.catalog.roleObject(object.access.owner), owner.role?.isSuperuser == true else {
      throw SQLError(.insufficientPrivilege, "the owner of the subscription is no superuser")
    }
    try await session.run("ROLLBACK")
    try await session.run("SET ROLE \(SQLText.quotedIdentifier(owner.name))")
    try await copyTables(besides: try await progress.read().copies)
    let (position, copies) = try await progress.read()
    let applier = Applier(of: own.tables, copies: copies, session, dataPlane.catalog)
    let follower = Follower(own, from: position, try await connect(), applier, session, progress, runtime)
    (follower.carefulThrough, follower.endsErrors) = (carefulThrough, !hasFailedCopy)
    defer { if follower.stored > position { failureCount = 0 } }
    do throws(SQLError) {
      // The other tables go on between the attempts at a copy.
      try await follower.run(for: hasFailedCopy ? 5_000 * Self.millisecond : nil) { dataPlane.catalog }
    } catch {
      guard !error.mayPass, let commit = follower.lastCommit, commit >= follower.stored else { throw error }
      guard commit > carefulThrough else { throw error.about("transaction finished at \(commit)") }
      // The next attempt finds the transaction that fails, unless only the order of a batch was at fault.
      carefulThrough = commit
    }
  }

  private func connect() async throws(SQLError) -> Publisher {
    try await Publisher(to: own.connection, as: name, runtime)
  }

  // MARK: Copies

  private func copyTables(besides copies: [Int64: StreamPosition]) async throws(SQLError) {
    let (catalog, hadFailed) = (dataPlane.catalog, hasFailedCopy)
    var connection: Publisher?
    hasFailedCopy = false
    for entry in own.tables {
      guard entry.isCopied, copies[entry.number] == nil, let table = catalog.tables[entry.id] else { continue }
      let publisher = if let connection { connection } else { try await connect() }
      if connection == nil, !hadFailed, !hasFailedCopy { try await progress.endError() }
      connection = publisher
      do throws(SQLError) {
        try await copy(table, as: entry.number, from: publisher)
        failureCount = 0
      } catch  where !error.mayPass && !progress.isLost {
        (connection, hasFailedCopy) = (nil, true)
        await recover(from: error.about("copy of table \"\(table.schema).\(table.name)\""), countedAs: .copyErrors)
        try await progress.requireOwn()
      }
    }
  }

  /// Each table has a snapshot of its own. An older one would keep the publisher's vacuum back, and miss the rows of a table that
  /// is rewritten meanwhile.
  private func copy(_ table: TableDescriptor, as number: Int64, from publisher: Publisher) async throws(SQLError) {
    let (name, slot) = (TableName(schema: table.schema, name: table.name), "apus_copy_\(runtime.random.next())")
    let position = try await publisher.beginSnapshot(slot: slot)
    let selection = try await publisher.selection(of: name, in: own.publications)
    let columns = try TargetTable.columns(of: table, named: selection.columns, in: dataPlane.catalog).map(\.name)
    try await publisher.beginCopy("SELECT \(columns.commas) \(selection.clauses)")
    let input = CopyInput(publisher)
    try await session.run("BEGIN")
    try await session.run(
      "COPY \(name.quoted) \(columns.isEmpty ? "" : "(\(columns.commas)) ")FROM STDIN", input: input.next)
    try await progress.store(copy: number, at: position)
    try await session.run("COMMIT")
    try await publisher.endSnapshot(slot: slot)
  }

  // MARK: Errors

  /// Rolls back, and shows the error. Where that fails too, the next attempt tells.
  private func recover(from failure: SQLError, countedAs counter: SubscriptionProgress.Column, isSilent: Bool = false)
    async
  {
    guard (try? await session.run("ROLLBACK")) != nil, !isSilent, !progress.isLost else { return }
    var error = failure
    // A placement rule may forbid storing the values of a row where the error goes.
    if !dataPlane.catalog.tablespaces.isEmpty, ["22", "23"].contains(error.state.code.prefix(2)) {
      error.detail = nil
      if let quote = error.message.firstRange(of: ": \"") { error.message = String(error.message[..<quote.lowerBound]) }
    }
    do throws(SQLError) {
      // The owner may have lost its attribute.
      try await session.run("BEGIN; SET LOCAL ROLE NONE")
      try await progress.store(error, countedAs: error.mayPass ? nil : counter)
      try await session.run("COMMIT")
      logger.error(
        "a subscription has failed",
        metadata: ["subscription": "\(name)", "state": "\(error.state.code)", "reason": "\(error.message)"])
      guard own.disablesOnError, !error.mayPass else { return }
      try await session.run("RESET ROLE")
      try await session.run("ALTER SUBSCRIPTION \(SQLText.quotedIdentifier(name)) DISABLE")
    } catch { _ = try? await session.run("ROLLBACK") }
  }
}

/// The rows that a publisher sends, as `COPY FROM STDIN` asks for them.
private final class CopyInput: Sendable {
  private let publisher: Publisher
  private let hasEnded = Atomic(false)

  init(_ publisher: Publisher) { self.publisher = publisher }

  @Sendable func next() async throws(SQLError) -> [UInt8]? {
    while !hasEnded.load(ordering: .relaxed) {
      let (bytes, isLast) = try await publisher.copyData()
      hasEnded.store(isLast, ordering: .relaxed)
      if !bytes.isEmpty { return bytes }
    }
    return nil
  }
}

extension SQLError {
  /// Whether it is about a connection, a conflict of transactions, a busy slot or a server that stops, and not about the data.
  fileprivate var mayPass: Bool {
    ["40", "57"].contains(state.code.prefix(2)) || ["08006", "55006", "55P03", "53300"].contains(state.code)
  }
}
