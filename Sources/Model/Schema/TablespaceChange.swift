import Keys
import Values

/// One change of a tablespace, by its name.
package enum TablespaceChange: Sendable {
  case create([TablespaceOption])
  /// Options that are not named stay, unless they say the same in other words.
  case set([TablespaceOption])
  case reset([String])
  case drop

  /// The tablespace as it is afterwards; nil where it is gone.
  /// - Parameter newID: for one that is made.
  /// - Throws: as PostgreSQL does; 42704 for one that there is not.
  package func applied(
    to name: String, newID: TableID, in catalog: CatalogSnapshot
  ) throws(SQLError) -> TablespaceDescriptor? {
    let known = catalog.tablespace(named: name)
    let isCluster = name == TablespaceDescriptor.clusterName
    if case .create(let options) = self {
      guard !name.utf8.starts(with: "pg_".utf8) || name == TablespaceDescriptor.referenceName else {
        throw SQLError(
          "42939", "unacceptable tablespace name \"\(name)\"",
          detail: "The prefix \"pg_\" is reserved for system tablespaces.")
      }
      guard known == nil else { throw SQLError(.duplicateObject, "tablespace \"\(name)\" already exists") }
      return try TablespaceDescriptor(id: newID, name: name, options: options)
    }
    guard known != nil || isCluster else { throw .undefinedTablespace(name) }
    let id = known?.id ?? TablespaceDescriptor.clusterID
    var options = known?.options ?? []
    switch self {
    case .create, .drop:
      guard !isCluster else { throw SQLError(.insufficientPrivilege, "permission denied for tablespace \(name)") }
      guard !catalog.isUsed(id) else {
        throw SQLError(.objectNotInPrerequisiteState, "tablespace \"\(name)\" is not empty")
      }
      return nil
    case .set(let new):
      // A rule is a text, or is in words: the one that is set takes the place of the other.
      let names = new.map(\.name).filter {
        $0 != "read_replica_placement" && !TablespaceDescriptor.optionsBesideRule.contains($0)
      }
      if names == ["replica_placement"] { options.removeAll { ["survive", "regions"].contains($0.name) } }
      if names.contains("survive"), !names.contains("replica_placement") {
        options.removeAll { $0.name == "replica_placement" }
      }
      for option in new {
        if let position = options.firstIndex(where: { $0.name == option.name }) {
          options[position] = option
        } else {
          options.append(option)
        }
      }
    case .reset(let names): options.removeAll { names.contains($0.name) }
    }
    // The cluster's tablespace needs no rule: without one, replicas may be anywhere.
    return isCluster && options.isEmpty ? nil : try TablespaceDescriptor(id: id, name: name, options: options)
  }
}

extension CatalogSnapshot {
  /// Whether a database, table or index lies in a tablespace, also one that only an open transaction sees.
  fileprivate func isUsed(_ tablespace: TableID) -> Bool {
    let locks = advisoryLocks(in: tablespace)?.id
    return tables.values.contains { $0.tablespace == tablespace && $0.id != locks && !$0.holdsMessages }
      || pending.values.contains { $0.states.contains { $0.table?.tablespace == tablespace } }
  }
}

extension SQLError {
  package static func undefinedTablespace(_ name: String) -> SQLError {
    SQLError(.undefinedObject, "tablespace \"\(name)\" does not exist")
  }
}
