import Keys
import Runtime
import Schema

/// The version of this program. `version()` in SQL, `apus --version` and the metrics show the same.
package enum ApusVersion {
  package static let text = ServerVersion.release

  /// The cluster versions that it knows, or pretends to for a test of upgrades.
  package static var clusterVersions: ClosedRange<UInt32> {
    let known = ClusterVersion.known
    let newest = RealRuntime.Disturbance.fromEnvironment().pretendedVersion ?? known.upperBound
    return known.lowerBound...max(known.lowerBound, newest)
  }
}
