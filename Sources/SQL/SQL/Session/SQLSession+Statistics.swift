import Binder
import Definitions
import Executor
import Expressions
import Keys
import Operations
import Runtime
import Scheduling
import Schema
import SessionState
import SystemCatalog
import Values

extension SQLSession {
  /// ANALYZE of tables, one after the other. It computes on a thread for queries.
  func analyze(_ tables: [TableDescriptor]) async throws(SQLError) {
    let analysis = analysis(deadline: statementDeadline())
    for table in tables where table.isTable {
      guard let transaction, let data = transaction.data,
        data.changesSchema || data.hasWritten(to: table.id, since: SavepointMark(sequence: 0))
          || transaction.rowsChanged[table.id] != nil
      else {
        try await queryLoop.compute { () throws(SQLError) in try await analysis.run(table.id) }
        continue
      }
      var all = transaction.statistics?.tables ?? [:]
      all[table.id] = try await queryLoop.compute { () throws(SQLError) in
        try await analysis.statistics(of: table, in: data)
      }
      transaction.statistics = OwnStatistics(all)
    }
    for table in tables {
      registry.rowsChanged.begin(table.id)
      registry.rowsChanged.noteAnalysis(of: table.id, isAutomatic: false, at: clock.wallMicroseconds())
    }
    // A build would wait for the session's own transaction.
    guard transaction?.phase == .implicit, transaction?.data == nil, !settings.isReadOnly else { return }
    for table in tables {
      do throws(SQLError) {
        try await retraining(deadline: statementDeadline(), shownAs: activity, on: queryLoop).run(table.id)
      } catch {
        // After any other error the old index stays, and the next analysis tries again.
        if error.state == .queryCanceled { throw error }
      }
    }
  }

  /// After the commit of their transaction, which a failure here must not put in doubt.
  func publish(_ statistics: OwnStatistics) async {
    let analysis = analysis(deadline: statementDeadline())
    for (id, own) in statistics.tables.sorted(by: { $0.key < $1.key }) { try? await analysis.publish(own, of: id) }
  }

  private func analysis(deadline: Deadline?) -> TableAnalysis {
    TableAnalysis(dataPlane: dataPlane, deadline: deadline, node: ProcessID.node(of: facts.processID)) {
      [facts] sql, table, catalog in
      CatalogNames(catalog: catalog, searchPath: [], facts: facts).bindingContext.measurable(sql, over: table)
    }
  }

  private func retraining(deadline: Deadline?, shownAs activity: SessionActivity, on queryLoop: any Loop)
    -> IndexRetraining
  {
    IndexRetraining(
      dataPlane: dataPlane, loop: loop, queryLoop: queryLoop, limits: limits.execution, deadline: deadline,
      activity: activity)
  }

  /// For a scan that a leader has run. The executor counts those of the gateway.
  func count(_ scan: Scan) { registry.scans.count(scan, by: facts.processID, in: catalog) }

  /// A transaction has committed: counts what it changed, and sees to it that tables of which many rows have changed are analyzed.
  func count(_ rowsChanged: [TableID: RowChanges]) {
    let catalog = dataPlane.catalog
    for (table, changes) in rowsChanged {
      counts.rows += changes
      guard registry.rowsChanged.add(changes, to: table, in: catalog), limits.analyzesByItself else { continue }
      let loop = admission?.scheduler.threads.makeBackgroundLoop() ?? queryLoop
      let analysis = analysis(deadline: nil)
      let retraining = retraining(deadline: nil, shownAs: SessionActivity(facts: facts, startMicroseconds: 0), on: loop)
      loop.spawn { [clock, dataPlane, changed = registry.rowsChanged] in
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
  func completeStatistics() {
    let catalog = dataPlane.catalog
    guard !catalog.tablespaces.isEmpty, limits.analyzesByItself,
      registry.rowsChanged.beginCompleting(facts.database, at: catalog.version)
    else { return }
    let analysis = analysis(deadline: nil)
    queryLoop.spawn { [changed = registry.rowsChanged, database = facts.database] in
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
