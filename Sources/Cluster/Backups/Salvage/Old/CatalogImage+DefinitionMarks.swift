extension CatalogImage {
  /// Whether leaders have logged which definitions they knew. Below cluster version 12 they did not, so any idle tablet would seem
  /// to be behind.
  var hasDefinitionMarks: Bool { clusterVersion >= 12 }
}
