import Keys
import Node
import Runtime
import Sessions
import Synchronization
import Values

/// A client that creates, fills, truncates and drops tables of its own, one at a time. They lie in a shared tablet, next to the
/// rows of the workload. A table stays behind where a fault stops the client.
final class Neighbour: Sendable {
  private let state = Mutex((tableCount: 0, isBusy: false))

  var isBusy: Bool { state.withLock { $0.isBusy } }

  /// - Returns: false where the client is still busy with its last table.
  func begin(in cluster: SimulatedCluster) -> Bool {
    guard !isBusy else { return false }
    let number = state.withLock { state in
      state = (state.tableCount + 1, true)
      return state.tableCount
    }
    let client = SimulatedClient(10_000 + number, of: cluster)
    client.loop.spawn {
      _ = await client.ask { core throws(SQLError) in try await Self.use("neighbour_\(number)", core, client) }
      self.state.withLock { $0.isBusy = false }
    }
    return true
  }

  private static func use(_ table: String, _ core: NodeCore, _ client: SimulatedClient) async throws(SQLError) {
    let tablespace = core.catalog.current.tablespaces.values.map(\.name).min()
    for statement in [
      "CREATE TABLE \(table) (k bigint PRIMARY KEY, v bigint UNIQUE) TABLESPACE \(tablespace ?? "pg_default")",
      "INSERT INTO \(table) SELECT i, i FROM generate_series(1, 12) i", "TRUNCATE \(table)",
      "INSERT INTO \(table) VALUES (20, 1) ON CONFLICT DO NOTHING",
    ] { _ = try await core.run(statement, timeout: "4s") }
    let keys = try await core.run("SELECT k FROM \(table)", timeout: "4s").map { PairTable.integer($0[0]) }
    if keys != [20] {
      client.registry.failed(Int(core.configuration.node.rawValue), "finds \(keys) in the truncated \(table)")
    }
    _ = try await core.run("DROP TABLE \(table)", timeout: "4s")
    core.runtime.faults.probe("a neighbouring table is dropped")
  }
}
