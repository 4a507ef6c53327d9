extension Manifest {
  /// Whether its cluster has recorded the backup's time in its `Timeline`. Timelines came with cluster version 13.
  package var isInTimeline: Bool { clusterVersion >= 13 }
}
