import Keys

/// How busy a node was in its last window of measurement.
package struct NodeLoad: Hashable, Sendable {
  /// Equal for nodes that share their processors.
  package var machine: String
  /// Of the time of its busiest event loop.
  package var busyPercent: Int
  /// Idle time of the machine's processors: 100 for each idle core.
  package var idlePercent: Int

  package init(machine: String = "", busyPercent: Int = 0, idlePercent: Int = 0) {
    self.machine = machine
    self.busyPercent = busyPercent
    self.idlePercent = idlePercent
  }
}

/// What a tablet's leader served in its last window of measurement.
package struct TabletLoad: Hashable, Sendable {
  package var requestsPerSecond = 0
  /// Its part of the time of its event loop, estimated from its part of the requests.
  package var busyPercent = 0
  /// Whether its event loop was overloaded in this window and in the one before.
  package var isOverloaded = false
  /// Whether most requests came from one region.
  package var isRegional = false
  /// The node that sent more than half of them, if they were many.
  package var mainOrigin: NodeID?
  /// A key that divides the requests, and that few transactions cross.
  package var splitKey: [UInt8]?
  /// The busiest node of the region that most requests came from.
  package var regionalOrigin: NodeID?
  package var users = UserSample()

  package init() {}
}
