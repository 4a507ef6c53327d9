import Keys
import Schema

extension CatalogSnapshot {
  /// Whether all nodes know the rows and commands that came with cluster version 14.
  var hasRedisVersion14: Bool { clusterVersion >= ClusterVersion.redisTracking }
}
