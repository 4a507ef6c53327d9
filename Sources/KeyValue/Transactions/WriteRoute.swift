import Expressions
import Keys
import Schema
import Tablet
import Values

/// The one tablet that has the rows of a statement, and all that follows from them.
struct WriteRoute {
  let dependents: TableDependents
  let tablet: TabletID
  /// What the statement may reach besides its table.
  let related: [TableDependents.Relation]
  let payload: MutateRequest.Payload
  let whole: MutateRequest.Whole

  /// Nil where the statement takes several tablets, or several steps.
  init?(_ write: LeaderWrite, in catalog: CatalogSnapshot, _ box: CatalogBox) {
    switch write.action {
    case .change(var mutation):
      guard let dependents = box.dependents(of: mutation.table, version: mutation.schemaVersion, in: catalog),
        let related = dependents.relations(reachedBy: mutation.mutation), !mutation.movesRows, !mutation.needsCatalog,
        related.isEmpty || !mutation.wantsChanges
      else { return nil }
      if case .arbiters(let indexes, let hasPrimaryKey)? = write.lookup,
        case .insert(_, .update(let assignments, let filter)) = mutation.mutation
      {
        // The leader gives a proposed row the key of the row that it meets.
        let used = assignments.reduce(into: filter?.columnsUsed ?? []) { $0.formUnion($1.value.columnsUsed) }
        let width = dependents.table.columns.count
        guard indexes.count == 1, !hasPrimaryKey,
          !dependents.table.keyPositions.contains(where: { used.contains(width + $0) })
        else { return nil }
      }
      if !related.isEmpty { mutation.wantsChanges = true }
      (self.dependents, self.related, payload) = (dependents, related, .rows(mutation))
    case .lock(let read, let locking):
      guard !read.pipeline.needsCatalog,
        let dependents = box.dependents(of: read.table, version: read.schemaVersion, in: catalog)
      else { return nil }
      (self.dependents, related, payload) = (dependents, [], .lock(read, locking))
    }
    whole = MutateRequest.Whole(catalogVersion: catalog.version, lookup: write.lookup)
    guard let tablet = dependents.tablet ?? (write.lookup == nil ? payload.tablet(in: catalog, dependents.table) : nil),
      related.allSatisfy({ $0.tablet == tablet }), payload.selection.map(dependents.table.isStraddled) != true
    else { return nil }
    if case .rows(let entries)? = write.lookup,
      entries.selection.tablet(in: catalog) != tablet || entries.pipeline.needsCatalog
    {
      return nil
    }
    self.tablet = tablet
  }

  /// Whether the leader has nothing to do but change the rows.
  var standsAlone: Bool { related.isEmpty && whole.lookup == nil }

  /// Whether a leader may take it as a whole statement. It passes on no changes of rows then.
  var fitsWhole: Bool {
    guard case .rows(let mutation) = payload else {
      if case .ranges? = payload.selection { return dependents.table.partitioning == nil }
      return true
    }
    if related.isEmpty, mutation.wantsChanges { return false }
    return switch mutation.mutation {
    case .insert(let rows, _): rows.count <= MutateRequest.Whole.rowsMax
    case .update(.points(let keys), _, _), .delete(.points(let keys), _): keys.count <= MutateRequest.Whole.rowsMax
    // Rows may be left that belong to no partition.
    case .update, .delete: dependents.table.partitioning == nil
    }
  }
}

extension MutateRequest.Payload {
  fileprivate func tablet(in catalog: CatalogSnapshot, _ table: TableDescriptor) -> TabletID? {
    guard case .rows(let mutation) = self, case .insert(let rows, _) = mutation.mutation else {
      return selection?.tablet(in: catalog)
    }
    var sole: TabletID?
    for row in rows {
      guard let key = try? table.documentKey(for: row), let tablet = catalog.map.tablet(of: key),
        sole ?? tablet == tablet
      else { return nil }
      sole = tablet
    }
    return sole
  }
}

extension KeySelection {
  fileprivate func tablet(in catalog: CatalogSnapshot) -> TabletID? {
    guard let first = firstKey, let part = catalog.map.part(with: first), isWithin([part.range]) else { return nil }
    return part.tablet
  }
}
