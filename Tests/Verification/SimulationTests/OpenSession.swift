import Node
import Operations
import Sessions
import Simulation
import Traces
import Values

/// A client's session on one node of a simulated cluster, without a statement timeout.
struct OpenSession {
  private let cluster: SimulatedCluster
  private let node: Int
  let session: any Session

  init(
    on node: Int, of cluster: SimulatedCluster, database: String = "apus", tracer: Tracer? = nil,
    connection: Int32? = nil
  ) throws {
    self.cluster = cluster
    self.node = node
    session = try cluster.run(on: node) {
      try await $0.openSession(timeout: "0", database: database, tracer: tracer, connection: connection)
    }
  }

  /// - Returns: the values of all rows, which are `bigint`s, with blanks between them.
  @discardableResult
  func run(_ sql: String) throws -> String { try start(sql)() }

  func meter(of sql: String) throws -> RoundTripMeter {
    let meter = RoundTripMeter()
    try cluster.run(on: node) { [session] _ in
      _ = try await RoundTripMeter.$current.withValue(meter) { try await session.run(sql) }
    }
    return meter
  }

  /// How often such a statement waits for another node.
  func remoteTrips(of sql: String) throws -> Int { try meter(of: sql).remoteCount }

  /// Sends statements without waiting for them.
  /// - Returns: what waits for their rows.
  func start(_ sql: String) throws -> () throws -> String {
    let task = try cluster.run(on: node) { [session] core in
      Task(executorPreference: core.runtime.loops[0]) { try await session.run(sql) }
    }
    return {
      try cluster.run(on: node) { _ in try await task.value }.joined().map { TextFormat.text($0, as: .int8) }
        .joined(separator: " ")
    }
  }
}

extension SimulatedCluster {
  func advance(seconds: UInt64) { world.advance(nanoseconds: seconds * 1_000_000_000) }
}
