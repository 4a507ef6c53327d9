import Keys

/// A *global table* lies in the tablespace `pg_reference`. Every node has a replica of it, and reads that under a read lease.
extension CatalogSnapshot {
  /// Nil where the cluster has no global tables.
  package var globalTablespace: TableID? { tablespace(named: TablespaceDescriptor.referenceName)?.id }

  /// Whether the replicas of a tablet hold read leases.
  package func isGlobal(_ id: TabletID) -> Bool {
    guard let global = globalTablespace, let tablet = tablets[id] else { return false }
    return tablet.lower != tablet.upper && tablespace(of: tablet) == global
  }
}
