import Keys
import Logging
import Operations
import Runtime
import Schema
import SessionState
import Values

/// Runs one revision of a subscription: copies its new tables, follows its stream, and begins again after an error.
final class Worker {
  private let context: WorkerContext
  private let session: LocalSession
  private let progress: ProgressRow

  private var carefulThrough = StreamPosition(0)
  /// Of the transaction whose error is about to be stored.
  private var failedCommit: StreamPosition?
  private var hasFailedCopy = false
  /// Since the last progress.
  private var failureCount = 0

  private static let millisecond: UInt64 = 1_000_000

  init(_ context: WorkerContext, in session: LocalSession) {
    self.context = context
    self.session = session
    progress = context.progress(in: session)
  }

  private var own: SubscriptionDescriptor { context.own }
  private var dataPlane: any DataPlane { context.dataPlane }
  private var runtime: Runtime { context.runtime }

  /// Returns when the task is cancelled, or the worker is replaced.
  func run() async {
    guard (try? await progress.claim()) != nil else { return }
    let watch = SourceWatch(context: context)
    let watching = context.importRecord.map { _ in runtime.spawn(on: runtime.queries.last) { await watch.run() } }
    while !Task.isCancelled, !progress.isLost {
      do throws(SQLError) { try await attempt() } catch {
        failureCount += 1
        // A cluster or a publisher that elects a leader is worth no alarm.
        await recover(from: error, countedAs: .applyErrors, isSilent: error.mayPass && failureCount < 5)
        await runtime.sleep(nanoseconds: min(5_000, 100 << min(failureCount, 6)) * Self.millisecond)
      }
    }
    watching?.cancel()
    await watching?.value
  }

  private func attempt() async throws(SQLError) {
    try await session.run("ROLLBACK")
    try await context.takeOwnersRole(in: session)
    try await copyTables(besides: try await progress.read().copies)
    let (position, copies) = try await progress.read()
    let applier = Applier(of: own.tables, copies: copies, session, dataPlane.catalog)
    let follower = SubscriptionFollower(
      own, from: position, try await context.connect(), applier, session, progress, runtime)
    (follower.carefulThrough, follower.endsErrors) = (carefulThrough, !hasFailedCopy)
    defer { if follower.stored > position { failureCount = 0 } }
    do throws(SQLError) {
      // The other tables go on between the attempts at a copy.
      try await follower.run(for: hasFailedCopy ? 5_000 * Self.millisecond : nil) { dataPlane.catalog }
    } catch {
      guard !error.mayPass, let commit = follower.lastCommit, commit >= follower.stored else { throw error }
      guard commit > carefulThrough else {
        failedCommit = commit
        throw error
      }
      // The next attempt finds the transaction that fails, unless only the order of a batch was at fault.
      carefulThrough = commit
    }
  }

  private func copyTables(besides copies: [Int64: StreamPosition]) async throws(SQLError) {
    let hadFailed = hasFailedCopy
    hasFailedCopy = false
    guard let copier = Copier(besides: copies, context) else { return }
    let laneCount = try await copier.prepare()
    if !hadFailed { try await progress.endError() }
    let failures = try await copier.run(laneCount: laneCount)
    if try await progress.read().copies.count > copies.count { failureCount = 0 }
    for failure in failures where !failure.mayPass {
      hasFailedCopy = true
      await recover(from: failure, countedAs: .copyErrors)
    }
    if let failure = failures.first(where: \.mayPass) { throw failure }
  }

  // MARK: Errors

  /// Rolls back, and shows the error. Where that fails too, the next attempt tells.
  private func recover(from failure: SQLError, countedAs counter: SubscriptionProgress.Column, isSilent: Bool = false)
    async
  {
    let commit = failedCommit.take()
    guard (try? await session.run("ROLLBACK")) != nil, !isSilent, !progress.isLost else { return }
    let catalog = dataPlane.catalog
    var error = StorableError(
      failure, of: nil, for: [SubscriptionProgress.table(in: catalog)],
      loggedAt: ProcessID.node(of: context.worker.processID), in: catalog)
    if let commit { error = error.about("transaction finished at \(commit)") }
    do throws(SQLError) {
      // The owner may have lost its attribute.
      try await session.run("BEGIN; SET LOCAL ROLE NONE")
      try await progress.store(error, countedAs: failure.mayPass ? nil : counter)
      try await session.run("COMMIT")
      context.logger.error(
        "a subscription has failed",
        metadata: ["subscription": "\(context.name)", "state": "\(error.state.code)", "reason": "\(error.message)"])
      guard own.disablesOnError, !failure.mayPass else { return }
      try await session.run("RESET ROLE")
      try await session.run("ALTER SUBSCRIPTION \(SQLText.quotedIdentifier(context.name)) DISABLE")
    } catch { _ = try? await session.run("ROLLBACK") }
  }
}

extension SQLError {
  /// Whether it is about a connection, a conflict of transactions, a busy slot or a server that stops, and not about the data.
  var mayPass: Bool {
    ["40", "57"].contains(state.code.prefix(2)) || ["08006", "55006", "55P03", "53300"].contains(state.code)
  }
}
