import Keys
import Operations
import Schema
import Tablet
import Values

/// The one tablet that has the rows of a statement, and all that its program uses.
struct WriteRoute {
  struct Use {
    let placed: PlacedRelation
    let writes: Bool

    var relation: TableDescriptor { placed.relation }
  }

  let tablet: TabletID
  let uses: [Use]
  let payload: MutateRequest.Payload
  let whole: MutateRequest.Whole
  private let placed: PlacedRelation

  var table: TableDescriptor { placed.relation }

  /// Nil where the statement takes several tablets, or several steps.
  init?(_ write: LeaderWrite, in catalog: CatalogSnapshot) {
    let (id, version): (TableID, UInt32)
    switch write.step {
    case .change(var mutation):
      if mutation.movesRows || mutation.needsCatalog { return nil }
      mutation.recordsSteps = catalog.recordsSteps(of: catalog.placed(mutation.table)?.relation)
      (payload, id, version) = (.rows(mutation), mutation.table, mutation.schemaVersion)
    case .lock(let read, let locking):
      if read.needsCatalog { return nil }
      (payload, id, version) = (.lock(read, locking), read.table, read.schemaVersion)
    case .hold(let held): (payload, id, version) = (.hold(held), held.table, held.schemaVersion)
    }
    guard let placed = catalog.placed(id), placed.relation.version == version,
      let tablet = placed.tablet ?? (write.keySource == nil ? payload.tablet(in: catalog, placed.relation) : nil),
      payload.selection.map(placed.relation.isStraddled) != true
    else { return nil }
    if let source = write.keySource, source.selection.tablet(in: catalog) != tablet || source.needsCatalog {
      return nil
    }
    var uses: [Use] = []
    for use in write.uses {
      guard let other = catalog.placed(use.relation), other.tablet == tablet, other.isSteady else { return nil }
      uses.append(Use(placed: other, writes: use.writes))
    }
    (self.placed, self.tablet, self.uses) = (placed, tablet, uses)
    whole = MutateRequest.Whole(catalogVersion: catalog.version, keySource: write.keySource, program: write.program)
  }

  /// Whether the leader has nothing to do but the step.
  var standsAlone: Bool { whole.program == nil && whole.keySource == nil }

  /// Whether a leader may take it as a whole statement. It passes on no changes of rows then.
  var fitsWhole: Bool {
    guard case .rows(let mutation) = payload else {
      if case .ranges? = payload.selection { return table.partitioning == nil }
      return true
    }
    if whole.program == nil, mutation.wantsChanges { return false }
    return switch mutation.mutation {
    case .insert(let rows, _): rows.count <= LeaderWrite.rowsMax
    case .update(.points(let keys), _, _), .delete(.points(let keys), _): keys.count <= LeaderWrite.rowsMax
    // Rows may be left that belong to no partition.
    case .update, .delete: table.partitioning == nil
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
