import Keys

extension TableName {
  /// The table whose keys are the advisory locks of the databases in a tablespace.
  package static func advisoryLocks(in tablespace: TableID) -> TableName {
    let suffix = tablespace == TablespaceDescriptor.clusterID ? "" : "_\(tablespace.rawValue)"
    return TableName(schema: "sys", name: "advisory_locks" + suffix)
  }
}

extension CatalogSnapshot {
  /// The first lock makes it, and it is dropped with its tablespace.
  package func advisoryLocks(in tablespace: TableID) -> TableDescriptor? {
    let name = TableName.advisoryLocks(in: tablespace)
    return table(schema: name.schema, name: name.name)
  }
}
