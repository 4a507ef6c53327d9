import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A statement whose keys all lie in one tablet is one request to its leader.
extension GatewayTransaction {
  func request(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    let catalog = gateway.catalog
    guard let route = route(of: write, in: catalog), let tablet = catalog.tablets[route.tablet]
    else { return nil }
    try borrowing?.requireNumbers(after: mark().sequence)
    var readTime: HybridTime?
    if route.searches || options.isolation > .readCommitted {
      readTime = try await self.readTime(of: [route.searchedSelection ?? .points([])])
      if let readTime { hasRead(at: readTime) }
    }
    noteReads(of: route, in: catalog)
    return try await TabletStatement.run(
      route, in: tablet, of: self, searches: route.searches, at: readTime, deadline: deadline)
  }

  /// Nil where the statement has to wait for a change of a table, or to fail because of one.
  private func route(of write: LeaderWrite, in catalog: CatalogSnapshot) -> WriteRoute? {
    guard options.readTime == nil, !isHomeRegionOnly, let route = WriteRoute(write, in: catalog),
      route.fitsWhole, !router.runtime.faults.perturb("carry out a statement in steps"),
      gateway.isWritable(route.table.id, by: self),
      route.uses.allSatisfy({ gateway.isWritable($0.relation.id, by: self) }),
      state.withLock({ $0.mayTake(route) }), !needsProof(for: route.table, in: route.tablet)
    else { return nil }
    // `LockedReferences` has more to lock.
    if case .lock(_, let locking) = write.step, locking.strength == .update, route.table.keyLayout.hasProxyLocks {
      return nil
    }
    if options.isolation == .readCommitted { return route }
    if let source = write.keySource {
      // Rows that fail its condition are not locked, so a serializable transaction has to know their keys.
      if case .lock = write.step, options.isolation == .serializable { return nil }
      guard (try? table(of: source)) != nil else { return nil }
    }
    let table: TableDescriptor? =
      switch write.step {
      case .change(let mutation): try? self.table(of: mutation)
      case .lock(let read, _): try? self.table(of: read)
      case .hold(let held):
        try? self.table(of: route.table.read(Array(route.table.columns.indices), of: .points(held.keys), where: nil))
      }
    guard table != nil, !seesOwnCatalog,
      route.uses.allSatisfy({ (try? self.table($0.relation.id, version: $0.relation.version)) != nil })
    else { return nil }
    return route
  }

  /// A serializable transaction remembers where it has searched. Locks stand for the rest.
  private func noteReads(of route: WriteRoute, in catalog: CatalogSnapshot) {
    guard options.isolation == .serializable, let selection = route.searchedSelection,
      let tablet = catalog.tablets[route.tablet]
    else { return }
    var relation = route.table
    if let source = route.whole.keySource, let other = catalog.tables[source.table] { relation = other }
    note(reading: [(tablet, selection)], of: relation)
  }
}

extension WriteRoute {
  /// Where the leader looks for the rows; nil where the statement names them.
  fileprivate var searchedSelection: KeySelection? {
    if let source = whole.keySource { return source.selection }
    if case .lock(let read, _) = payload { return read.selection }
    if case .ranges(let ranges)? = payload.selection { return .ranges(ranges) }
    return nil
  }

  fileprivate var searches: Bool {
    if case .rows(let mutation) = payload, mutation.hasFoundKeys { true } else { searchedSelection != nil }
  }
}

extension GatewayTransaction.State {
  /// Whether no other request is under way, and no relation was emptied since the transaction wrote to it.
  fileprivate func mayTake(_ route: WriteRoute) -> Bool {
    func isSame(_ relation: TableDescriptor) -> Bool {
      relations.storage(of: relation.id) ?? relation.storage == relation.storage
    }
    return isActive && !schema.isChanged && statements.isIdle && isSame(route.table)
      && route.uses.allSatisfy { isSame($0.relation) }
  }
}
