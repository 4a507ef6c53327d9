import Mutants
import Runtime

extension NodeConfiguration {
  /// The switches for tests that act on this process, each as it was set. A node in service has none.
  package var faultSwitches: [String] {
    let disturbance = RealRuntime.Disturbance.fromEnvironment()
    var switches: [String] = []
    if let points = disturbance.perturb, !points.isEmpty { switches.append("APUS_PERTURB=\(points)") }
    if disturbance.wallSkewMicroseconds != 0 {
      switches.append("APUS_WALL_SKEW_US=\(disturbance.wallSkewMicroseconds)")
    }
    if let version = disturbance.pretendedVersion { switches.append("APUS_PRETEND_VERSION=\(version)") }
    if !linkDelays.isEmpty { switches.append("link_delays_ms=\(linkDelays.joined(separator: ","))") }
    #if !PACKAGE
      switches += Rule.allCases.filter { !$0.holds }.map { "mutant \($0.rawValue)" }
    #endif
    return switches
  }
}
