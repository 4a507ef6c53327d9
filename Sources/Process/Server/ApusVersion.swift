import Keys
import Runtime

/// The version of this program. `version()` in SQL, `apus --version` and the metrics show the same.
package enum ApusVersion {
  package static let text = "0.1.0"

  /// The cluster versions that it knows, or pretends to for a test of upgrades.
  package static let clusterVersions =
    ClusterVersion
    .initial...max(
      ClusterVersion.initial,
      RealRuntime.Disturbance.fromEnvironment().pretendedVersion ?? ClusterVersion.known.upperBound)
}
