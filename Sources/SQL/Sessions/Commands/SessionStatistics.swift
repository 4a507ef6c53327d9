import Binder
import Definitions
import Executor
import Expressions
import Keys
import Operations
import Runtime
import Scheduling
import Schema
import SessionRegistry
import SessionState
import SystemCatalog
import Values

/// Has tables analyzed for a session: by `ANALYZE`, and by itself after commits that have changed many rows.
enum SessionStatistics {
  /// ANALYZE of tables, one after the other. It computes on a thread for queries.
  static func analyze(_ tables: [TableDescriptor], in session: isolated SQLSession) async throws(SQLError) {
    let analysis = analysis(session, deadline: session.statementDeadline())
    for table in tables where table.isTable {
      guard let transaction = session.transaction, let data = transaction.data,
        data.hasOwnCatalog(by: .changes) || data.hasWritten(to: table.id, since: SavepointMark(sequence: 0))
          || transaction.rowsChanged[table.id] != nil
      else {
        try await session.queryLoop.compute { () throws(SQLError) in try await analysis.run(table.id) }
        continue
      }
      var all = transaction.statistics?.tables ?? [:]
      all[table.id] = try await session.queryLoop.compute { () throws(SQLError) in
        try await analysis.statistics(of: table, in: data)
      }
      transaction.statistics = OwnStatistics(all)
    }
    for table in tables {
      session.registry.rowsChanged.begin(table.id)
      session.registry.rowsChanged.noteAnalysis(of: table.id, isAutomatic: false, at: session.clock.wallMicroseconds())
    }
    // A build would wait for the session's own transaction.
    guard session.transaction?.phase == .implicit, session.transaction?.data == nil, !session.settings.isReadOnly else {
      return
    }
    for table in tables {
      do throws(SQLError) {
        try await retraining(
          session, deadline: session.statementDeadline(), shownAs: session.activity, on: session.queryLoop
        ).run(table.id)
      } catch {
        // After any other error the old index stays, and the next analysis tries again.
        if error.state == .queryCanceled { throw error }
      }
    }
  }

  /// After the commit of their transaction, which a failure here must not put in doubt.
  static func publish(_ statistics: OwnStatistics, in session: isolated SQLSession) async {
    let analysis = analysis(session, deadline: session.statementDeadline())
    for (id, own) in statistics.tables.sorted(by: { $0.key < $1.key }) { try? await analysis.publish(own, of: id) }
  }

  private static func analysis(_ session: isolated SQLSession, deadline: Deadline?) -> TableAnalysis {
    TableAnalysis(dataPlane: session.dataPlane, deadline: deadline, node: ProcessID.node(of: session.facts.processID)) {
      [facts = session.facts] sql, table, catalog in
      CatalogNames(catalog: catalog, searchPath: [], facts: facts).bindingContext.measurable(sql, over: table)
    }
  }

  private static func retraining(
    _ session: isolated SQLSession, deadline: Deadline?, shownAs activity: SessionActivity, on queryLoop: any Loop
  )
    -> IndexRetraining
  {
    IndexRetraining(
      dataPlane: session.dataPlane, loop: session.loop, queryLoop: queryLoop, limits: session.limits.execution,
      deadline: deadline,
      activity: activity)
  }

  /// A transaction has committed: counts what it changed, and sees to it that tables of which many rows have changed are analyzed.
  static func count(_ rowsChanged: SmallDictionary<TableID, RowChanges>, in session: isolated SQLSession) {
    let catalog = session.dataPlane.catalog
    for (table, changes) in rowsChanged {
      session.counts.rows += changes
      guard session.registry.rowsChanged.add(changes, to: table, in: catalog), session.limits.analyzesByItself else {
        continue
      }
      let loop = session.admission?.scheduler.threads.makeBackgroundLoop() ?? session.queryLoop
      let analysis = analysis(session, deadline: nil)
      let retraining = retraining(
        session, deadline: nil, shownAs: SessionActivity(facts: session.facts, startMicroseconds: 0), on: loop)
      loop.spawn { [clock = session.clock, dataPlane = session.dataPlane, changed = session.registry.rowsChanged] in
        // A load often comes in several transactions.
        await loop.sleep(nanoseconds: Self.analysisDelayNanoseconds)
        repeat {
          changed.begin(table)
          let began = clock.monotonicNanoseconds()
          // Where it fails, the next change tries again.
          if (try? await analysis.run(table)) != nil {
            changed.noteAnalysis(of: table, isAutomatic: true, at: clock.wallMicroseconds())
            try? await retraining.run(table)
          }
          let took = clock.monotonicNanoseconds() - began
          await loop.sleep(nanoseconds: max(Self.analysisPauseNanoseconds, 20 * took))
        } while changed.end(table, in: dataPlane.catalog)
      }
    }
  }

  /// Has this node sample the values that the catalog does not have, once for each version of the catalog.
  static func complete(in session: isolated SQLSession) {
    let catalog = session.dataPlane.catalog
    guard !catalog.tablespaces.isEmpty, session.limits.analyzesByItself,
      session.registry.rowsChanged.beginCompleting(session.facts.database, at: catalog.version)
    else { return }
    let analysis = analysis(session, deadline: nil)
    session.queryLoop.spawn { [changed = session.registry.rowsChanged, database = session.facts.database] in
      // Where it fails, the next version tries again.
      try? await analysis.completeConfinedTables()
      changed.endCompleting(database)
    }
  }

  private static var analysisDelayNanoseconds: UInt64 { 2_000_000_000 }
  /// Between two analyses of a table: one whose rows change all the time costs no more than a scan a minute, and a large one is
  /// scanned for no more than a twentieth of the time.
  private static var analysisPauseNanoseconds: UInt64 { 60_000_000_000 }
}
