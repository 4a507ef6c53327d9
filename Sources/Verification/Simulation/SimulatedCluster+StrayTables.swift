import Node
import Schema
import Values

extension SimulatedCluster {
  /// Enters a distributed table into another one's colocation group, and leaves its rows in tablets of their own. Cluster version 12
  /// has stored all members of a group so.
  package func makeStray(_ name: String, inGroupOf other: String) throws {
    world.faults.isPaused = true
    defer { world.faults.isPaused = false }
    try run(on: 1) { core in
      let catalog = core.gateway.catalog
      guard var table = catalog.table(schema: "public", name: name),
        let member = catalog.table(schema: "public", name: other)
      else { throw SQLError(.undefinedTable, "there are no tables \(name) and \(other)") }
      table.keyLayout.colocation = member.keyLayout.colocation
      _ = try await core.gateway.change(.redefine(table), deadline: nil)
    }
  }
}
