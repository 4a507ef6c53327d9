import CatalogChanges
import Keys
import Operations
import Runtime
import Schema
import SessionRegistry
import Values

/// Asks the catalog to split tablets, and waits until it has.
package struct TabletSplits {
  package let dataPlane: any DataPlane
  package let loop: any Loop
  package let deadline: Deadline?

  package init(dataPlane: any DataPlane, loop: any Loop, deadline: Deadline?) {
    self.dataPlane = dataPlane
    self.loop = loop
    self.deadline = deadline
  }

  /// Has the tablets of a table cut at document keys where they are not yet: each tablet at one key at a time.
  func cut(_ table: TableDescriptor, at keys: [[UInt8]]) async throws(SQLError) {
    while true {
      let catalog = dataPlane.catalog
      guard catalog.tables[table.id]?.storage == table.storage else {
        throw SQLError(
          .objectNotInPrerequisiteState, "table \"\(table.name)\" was rewritten or dropped while it was to be split")
      }
      var left: [TabletID: [[UInt8]]] = [:]
      for key in keys {
        guard let part = catalog.map.part(with: key), part.range.lower != key,
          catalog.tablets[part.tablet]?.lower != TabletSpan.bound(at: key)
        else { continue }
        left[part.tablet, default: []].append(key)
      }
      if left.isEmpty { return }
      for (tablet, keys) in left.sorted(by: { $0.key < $1.key }) where catalog.tablets[tablet]?.split == nil {
        try await plan(.splitTablet(tablet, .plan(key: keys[keys.count / 2])))
      }
      try await awaitCuts { catalog in left.keys.contains { catalog.tablets[$0]?.split == nil } }
    }
  }

  /// Has a tablet cut in two where that leaves each half about as much.
  /// - Returns: the number of the new one.
  package func splitTablet(_ number: Int64) async throws(SQLError) -> Datum {
    let id = TabletID(UInt64(bitPattern: number))
    func parts() -> Set<TabletID> { Set(dataPlane.catalog.tablets.values.filter { $0.parent == id }.map(\.id)) }
    guard dataPlane.catalog.tablets[id] != nil else {
      throw SQLError(
        .undefinedObject, "there is no tablet \(number)", hint: "SELECT tablet_id FROM sys.tablets lists them.")
    }
    let before = parts()
    try await plan(.splitTablet(id, .plan(key: [])))
    try await awaitCuts { $0.tablets[id]?.split == nil }
    guard let new = parts().subtracting(before).max() else {
      throw SQLError(
        .objectNotInPrerequisiteState, "tablet \(number) has too little data to be cut in two",
        hint: "ALTER TABLE … SPLIT AT VALUES cuts it where you say.")
    }
    return .int8(Int64(bitPattern: new.rawValue))
  }

  private func plan(_ change: CatalogChange) async throws(SQLError) {
    _ = try await dataPlane.change(change, deadline: deadline)
  }

  /// A cut waits for transactions that have something in the tablet. What is planned is done, also where this statement is cancelled.
  private func awaitCuts(until isDone: (CatalogSnapshot) -> Bool) async throws(SQLError) {
    while !isDone(dataPlane.catalog) {
      guard await loop.sleep(nanoseconds: 10_000_000) else { throw RunningStatement.Reason.userRequest.error }
    }
  }
}
