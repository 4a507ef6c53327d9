import Values

/// What sessions ask of the node's service for standby clusters.
package protocol StandbyPlane: Sendable {
  /// Executes an encoded request of `apus standby`, or of a standby that follows this cluster.
  func answer(_ request: [UInt8]) async throws(SQLError) -> [UInt8]
}
