import Keys

/// The tables and partitions in which a foreign key works although they are under `DISABLE TRIGGER ALL`
/// (`TableDescriptor.skipsForeignKeys`).
///
/// PostgreSQL has triggers for each key, side and partition, and the statement disables those that exist. A key or a partition that is
/// added later gets enabled ones.
package struct EnabledObjects: Equatable, Sendable {
  /// Those that check their rows.
  package var referring: [TableID]
  /// Those that run the key's actions.
  package var referenced: [TableID]

  package init(referring: [TableID] = [], referenced: [TableID] = []) {
    self.referring = referring
    self.referenced = referenced
  }

  package var isEmpty: Bool { referring.isEmpty && referenced.isEmpty }
}

extension TableDescriptor {
  /// Whether one side of a foreign key is disabled for all rows of this table.
  /// - Parameter enabled: that side of the key's `enabledIn`.
  package func skipsKey(enabledIn enabled: [TableID]) -> Bool { skipsForeignKeys && enabled.isEmpty }
}

extension CatalogSnapshot {

  /// Those of a foreign key that is added now.
  package func enabledObjects(ofKeyFrom table: TableDescriptor, to referenced: TableDescriptor) -> EnabledObjects {
    EnabledObjects(referring: disabledObjects(of: table), referenced: disabledObjects(of: referenced))
  }

  private func disabledObjects(of table: TableDescriptor) -> [TableID] {
    ([table] + partitions(below: table)).filter { table.skipsForeignKeys || $0.skipsForeignKeys }.map(\.id)
  }

  /// Whether a new partition of a table or partition gets a row trigger that is not disabled where it was created.
  package func passesOnEnabledTrigger(_ parent: TableDescriptor) -> Bool {
    ([parent] + ancestors(of: parent)).flatMap(\.triggers).contains { $0.isForEachRow && $0.enabling != .disabled }
  }
}
