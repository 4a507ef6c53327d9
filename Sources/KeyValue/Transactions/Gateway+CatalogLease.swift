import Catalog
import Keys
import Runtime
import Schema
import Synchronization
import Tablet
import Values

extension Gateway {
  package var catalogIsCurrent: Bool { router.catalog.isCurrent(at: router.now) }

  /// Waits for this node's catalog lease. Time in which the loop was too busy to run the statement does not count against
  /// `catalogTimeout`: the loop could not renew the lease then either, and the error would end the client's connection.
  package func requireCurrentCatalog(deadline: Deadline?) async throws(SQLError) {
    if catalogIsCurrent { return }
    router.runtime.faults.probe("a statement waits for the catalog")
    leaseWaiterCount.add(1, ordering: .relaxed)
    defer { leaseWaiterCount.subtract(1, ordering: .relaxed) }
    let end = deadline?.nanoseconds ?? .max
    var waited: UInt64 = 0
    while !catalogIsCurrent {
      try requireDiskForCatalog()
      let began = router.now
      guard waited < Self.catalogTimeout, began < end else { throw catalogUnheard }
      let pause = min(leaseWaitPause, end - began)
      guard await router.loop.sleep(nanoseconds: pause) else {
        throw SQLError(.queryCanceled, "canceling statement due to user request")
      }
      waited += min(router.now - began, 2 * pause)
    }
  }

  /// In nanoseconds. It grows with the number of waiting statements, which together must leave the loop time for the renewal.
  private var leaseWaitPause: UInt64 {
    max(20_000_000, UInt64(leaseWaiterCount.load(ordering: .relaxed)) * 250_000)
  }

  /// A version of the catalog reaches this node through its disk. A statement that waited for a stalled one would keep its client
  /// from the other nodes, and its transaction's locks from other clients.
  func requireDiskForCatalog() throws(SQLError) {
    guard router.tablets.isDiskStalled else { return }
    throw SQLError(
      .cannotConnectNow, "the disk of this node has stalled, so the node cannot follow changes of the catalog",
      detail: "Nothing was changed.", hint: "Ask another node.")
  }

  /// Several elections, in nanoseconds: a node that is cut off says so rather than keep its clients.
  static let catalogTimeout: UInt64 = 10_000_000_000

  private var catalogUnheard: SQLError {
    let end = router.catalog.leaseEnd
    let silence = (router.now - min(router.now, end - min(end, CatalogLease.duration))) / 1_000_000_000
    let cause = router.lostRegions(askedSince: end).text.map { ": \($0)" } ?? ""
    return SQLError(
      .cannotConnectNow,
      end == 0
        ? "this node has not heard from the catalog yet"
        : "this node has not heard from the catalog for \(silence) s\(cause)",
      detail: "Tables may have been created, changed or dropped meanwhile. Nothing was changed.",
      hint: "Ask another node. A majority of the catalog's replicas must be alive and in reach; see the view sys.nodes."
    )
  }

  /// Returns when every node has a version of the catalog, or surely serves nobody without it. Where the catalog's leader
  /// cannot be asked, this node waits by itself, for as long as any lease may last. A cancel does not shorten it: the change
  /// is committed, and that is what the client will hear.
  func settleCatalog(_ version: UInt64) async {
    await router.loop.spawn {
      let deadline = Deadline(nanoseconds: self.router.now + Self.catalogTimeout)
      if (try? await self.ask(.settle(version, awaitsWriters: true), deadline: deadline)) == nil {
        await self.services.settleCatalog(version)
      }
    }.value
    services.displaced.noteSpread(of: version)
  }

  /// Whether a node may read the table in a place that a write would miss (`DisplacedTables`). If so, it asks the catalog's leader once.
  func isAwaitingSpread(for table: TableID) -> Bool {
    guard let version = services.displaced.version(of: table) else { return false }
    if services.displaced.beginAsking(about: version) {
      router.runtime.faults.probe("a write waits until all nodes know where its table is")
      // The task must inherit nothing from the statement that happens to ask.
      router.loop.execute { self.router.loop.spawn { await self.askWhetherSpread(version) } }
    }
    return true
  }

  /// Without an answer, writers wait until all earlier leases are over.
  private func askWhetherSpread(_ version: UInt64) async {
    let deadline = Deadline(nanoseconds: router.now + CatalogLease.duration)
    guard (try? await ask(.settle(version, awaitsWriters: false), deadline: deadline)) != nil else { return }
    services.displaced.noteSpread(of: version)
  }

  package func works(on relation: TableID, _ isWorking: Bool) {
    unfinished.withLock { _ = isWorking ? $0.insert(relation).memberAfterInsert : $0.remove(relation) }
  }

  /// Holds this node's catalog lease for as long as the catalog's leader can be asked.
  package func keepCatalogLease(while isRunning: () -> Bool) async {
    while isRunning() {
      var asked = router.now
      do throws(SQLError) {
        let deadline = Deadline(nanoseconds: router.now + CatalogLease.duration)
        let version = try await askCatalog(deadline: deadline) { node, timeout in
          asked = self.router.now
          let unfinished = self.unfinished.withLock { $0.sorted() }
          return await self.services.renewCatalogLease(node, unfinished, min(timeout, CatalogLease.renewal))
        }
        await services.catalogReached(version)
        let wasCutOff = !catalogIsCurrent
        router.catalog.extendLease(to: asked + CatalogLease.duration)
        // Others may have been given what this node's sessions had locked.
        if wasCutOff { for transaction in transactions.all { router.loop.spawn { await transaction.reviseLocks() } } }
        await router.loop.sleep(nanoseconds: router.loop.delay(every: CatalogLease.renewal))
      } catch {
        await router.loop.sleep(nanoseconds: 20_000_000)
      }
    }
  }
}
