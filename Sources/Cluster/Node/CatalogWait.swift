import Catalog
import Mutants
import Schema
import Tablet
import Transactions

/// Waits until this node has a version of the catalog, for the node that settles a change.
struct CatalogWait: Sendable {
  let catalog: CatalogBox
  let replica: CatalogReplica
  let tablets: TabletDirectory
  /// Those of this node's gateway.
  let commits: CommitGate

  func answer(_ request: AwaitCatalogRequest) async -> CatalogService.CatalogAnswer {
    if catalog.current.version < request.version {
      if tablets.isDiskStalled { return .noRoom }
      if await tablets.isDiskFull, Rule.schemaChangesPassFullDisks.holds { return .noRoom }
    }
    await replica.reached(request.version)
    if request.awaitsWriters { await commits.requireCatalog(request.version) }
    return .reached
  }
}
