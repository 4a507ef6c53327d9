import Keys
import Logging
import Runtime
import Schema
import Transactions
import Transport
import Values

/// Brings a cluster of an earlier release to the oldest cluster version that this release serves.
package enum Migration {
  private static let attemptNanoseconds: UInt64 = 5_000_000_000
  private static let pauseNanoseconds: UInt64 = 50_000_000

  /// A member that still runs an earlier release at such a version. While there is one, a node has to leave its data alone.
  package static func olderNode(among members: [NodeID: Address], asking probe: VersionProbe) async -> NodeID? {
    for (node, address) in members.sorted(by: { $0.key < $1.key }) where node != probe.identity.node {
      if await probe.versions(of: node, at: address)?.isTooOld(for: probe.versions) == true { return node }
    }
    return nil
  }

  /// Whether a change of the cluster version is the migration. Unlike a finalize, it needs no answer from every member: a node that
  /// has marked its directory talks to no release that does not know the new version.
  package static func isStep(to version: UInt32, from catalog: CatalogSnapshot, on transport: Transport) -> Bool {
    catalog.clusterVersion < version && version == transport.versions.known.lowerBound
  }

  /// Returns when this node's catalog has the version. Every node calls it, and the first change that commits does the work.
  package static func run(
    through gateway: Gateway, on transport: Transport, loop: any Loop, logger: Logger, while isRunning: () -> Bool
  ) async {
    let version = transport.versions.known.lowerBound
    let found = gateway.catalog.clusterVersion
    guard found < version else { return }
    logger.notice("the migration begins", metadata: ["from_version": "\(found)", "to_version": "\(version)"])
    while gateway.catalog.clusterVersion < version {
      guard isRunning() else { return }
      do {
        let deadline = Deadline(nanoseconds: gateway.monotonicNanoseconds + attemptNanoseconds)
        _ = try await gateway.change(.upgrade(to: version), deadline: deadline)
      } catch {
        logger.warning("the cluster is not migrated yet", metadata: ["error": "\(error.message)"])
      }
      await loop.sleep(nanoseconds: pauseNanoseconds)
    }
    logger.notice("the cluster is migrated")
  }
}
