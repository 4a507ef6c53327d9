import Schema

extension CatalogSnapshot {
  /// Whether all nodes know what came with cluster version 14.
  var hasRedisVersion14: Bool { clusterVersion >= 14 }
}
