import Keys
import Schema

extension CatalogSnapshot {
  /// Whether all nodes know the rows, commands, batches and questions that came with cluster version 13.
  var hasRedisVersion13: Bool { clusterVersion >= ClusterVersion.redisFamilies }
}
