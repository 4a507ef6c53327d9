import CatalogChanges
import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// What a statement finds of a relation in this tablet.
extension TabletLeader {
  struct Refused: Error {
    var answer: TabletAnswer<MutateAnswer>
  }

  /// The search for the rows that a request does not name. It can run on any thread.
  func search(for request: MutateRequest, at time: HybridTime) -> Result<RowSearch, Refused> {
    guard let table = request.table else { return .failure(Refused(answer: .notReady)) }
    switch target(of: table.id, version: table.version, in: request.transaction) {
    case .failure(let refused): return .failure(refused)
    case .success(let target):
      let selection = request.searchedSelection ?? .points([])
      guard let reader = reader(of: selection, target.codec, at: time, for: request.transaction) else {
        return .failure(Refused(answer: .notReady))
      }
      return .success(
        RowSearch(
          request: request, target: target, reader: reader, time: time,
          countMax: environment.settings.searchedKeysMax))
    }
  }

  /// What a search sees; nil where the store is not ready for it.
  func reader(
    of selection: KeySelection, _ codec: RowCodec, at time: HybridTime, for context: TransactionContext?
  ) -> RowReader? {
    let transaction = context.flatMap { transactions[$0.id] }
    if let context, let transaction, context.epoch ?? transaction.epoch == transaction.epoch, !mustWaitForHeir(context)
    {
      dropStatements(takenBackBefore: context, of: transaction)
    }
    guard let store = tablet.store,
      let committed = tablet.committedIntents(in: selection, at: time, except: transaction?.id)
    else { return nil }
    var overlay = transaction.map { view(of: $0, scanning: selection) }
    if !committed.isEmpty { overlay = (overlay ?? OverlayView()).over(committed: committed) }
    return RowReader(store: store, codec: codec, historyCutoff: tablet.historyCutoff, overlay: overlay)
  }

  /// This tablet's rows of a relation, if the request and this node mean the same version of it.
  func target(
    of id: TableID, version: UInt32, in transaction: TransactionContext?
  ) -> Result<WriteTarget, Refused> {
    let catalog = environment.catalog.current
    if transaction != nil, let known = recentTargets[id], known.target.catalog === catalog, known.version == version,
      known.held === tablet.relations[id], tablet.isCurrent(id, version)
    {
      return .success(known.target)
    }
    guard let table = catalog.table(id, version: version) else {
      return .failure(Refused(answer: tablet.mismatch(id)))
    }
    // Its gateway knew nothing of the transaction that is changing the table, and has to look again. What that transaction
    // has made of the table only its own gateway knows.
    if catalog.holder(of: id, besides: transaction?.id) != nil, catalog.tables[id]?.version == version {
      return .failure(Refused(answer: .schemaMismatch(version: table.version)))
    }
    guard tablet.isCurrent(id, version) else {
      if fencedSince[id] == nil { fencedSince[id] = now }
      return .failure(Refused(answer: .notReady))
    }
    guard let held = tablet.held(table) else { return .failure(Refused(answer: tablet.answerToUnheld(table))) }
    guard !table.isFrozen else { return .failure(Refused(answer: .failed(.beingRewritten(table.name)))) }
    let target = WriteTarget(
      codec: held.codec, bounds: held.bounds, evaluator: held.evaluator,
      limits: transaction == nil ? MutationLimits() : .ofTransaction, catalog: catalog)
    // The leader keeps no target of a relation that a transaction is changing: it must refuse all other transactions.
    if transaction != nil, catalog.pending[id] == nil { recentTargets[id] = (version, held, target) }
    return .success(target)
  }
}
