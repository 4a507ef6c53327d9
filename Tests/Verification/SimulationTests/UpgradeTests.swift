import Keys
import Node
import Simulation
import Testing
import Values

@Suite("Upgrades")
struct UpgradeTests {
  private let old = ClusterVersion.known
  private let earlier = ClusterVersion.initial...ClusterVersion.oldest - 1
  private let next = ClusterVersion.known.upperBound + 1
  private var new: ClosedRange<UInt32> { old.lowerBound...next }

  private func restart(_ node: Int, of cluster: SimulatedCluster, knowing versions: ClosedRange<UInt32>) throws {
    if cluster.isUp(node) { cluster.crash(node, .powerCut) }
    cluster.versions[node] = versions
    try cluster.start(node)
    cluster.world.advance(nanoseconds: 5_000_000_000)
  }

  /// Why the cluster refuses; nil where it does not.
  private func finalize(_ version: UInt32, in cluster: SimulatedCluster) throws -> String? {
    try cluster.run(on: 2) { core in
      do throws(SQLError) {
        _ = try await core.run("SELECT apus_finalize_upgrade(\(version))", timeout: "30s")
        return nil
      } catch { return error.message }
    }
  }

  private func versions(in cluster: SimulatedCluster) -> [UInt32?] {
    cluster.members.map { cluster.registry.core(of: $0)?.upgradeStatus.clusterVersion }
  }

  @Test(
    "Nodes go forth and back until the upgrade is finalized, and never back after it", arguments: [1, 2] as [UInt64])
  func forthAndBack(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try cluster.run(on: 1) { _ = try await $0.run("CREATE TABLE t (id int PRIMARY KEY)", timeout: "30s") }
    let steps = [(1, new), (2, new), (3, new), (1, old), (3, old), (3, new)]
    for (number, (node, known)) in steps.enumerated() {
      try restart(node, of: cluster, knowing: known)
      try cluster.run(on: node) { _ = try await $0.run("INSERT INTO t VALUES (\(number))", timeout: "30s") }
    }
    #expect(try finalize(next, in: cluster)?.hasSuffix("node 1 knows versions up to \(old.upperBound)") == true)
    try restart(1, of: cluster, knowing: new)
    cluster.crash(3, .kill)
    cluster.world.advance(nanoseconds: 5_000_000_000)
    #expect(try finalize(next, in: cluster)?.hasSuffix("node 3 is not heard") == true)
    try restart(3, of: cluster, knowing: new)
    #expect(try finalize(next + 1, in: cluster)?.contains("knows versions up to \(next)") == true)
    #expect(versions(in: cluster) == [old.upperBound, old.upperBound, old.upperBound])

    for _ in 0..<2 { #expect(try finalize(next, in: cluster) == nil) }
    #expect(versions(in: cluster) == [next, next, next])
    #expect(try finalize(old.upperBound, in: cluster)?.contains("cannot go back") == true)

    // The directory is marked as soon as the finalize is acknowledged.
    #expect(throws: SimulationFailure.self) { try restart(3, of: cluster, knowing: old) }
    #expect(cluster.registry.takeFailure()?.contains("was written in format \(next)") == true)
    // With an empty directory, the old release gets no further than the handshake.
    cluster.crash(3, .kill)
    cluster.lose(.folder, of: 3)
    try restart(3, of: cluster, knowing: old)
    let (isReady, waits) = try cluster.run(on: 3) { ($0.readiness.isReady, await $0.absentees()) }
    #expect(!isReady && waits?.contains("the cluster is at version \(next)") == true, "\(waits ?? "")")
    try restart(3, of: cluster, knowing: new)
    try ClusterWatch(cluster).settle()
    #expect(try cluster.run(on: 3) { try await $0.run("SELECT id FROM t", timeout: "30s").count } == steps.count)
    #expect(versions(in: cluster) == [next, next, next])
  }

  /// Three nodes of a release that knows only versions below this one's, with one row.
  private func earlierCluster(seed: UInt64) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: seed)
    for node in cluster.members { cluster.versions[node] = earlier }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try cluster.run(on: 1) { _ = try await $0.run("CREATE TABLE t AS SELECT 1 AS id", timeout: "30s") }
    return cluster
  }

  @Test("A node that meets a running release below its oldest version ends, and can go back")
  func besideEarlierRelease() throws {
    let cluster = try earlierCluster(seed: 1)
    #expect(throws: SimulationFailure.self) { try restart(3, of: cluster, knowing: old) }
    #expect(cluster.registry.takeFailure()?.contains("Stop all nodes") == true)
    try restart(3, of: cluster, knowing: earlier)
    try ClusterWatch(cluster).settle()
    // With an empty directory, it gets no further than the handshake.
    cluster.crash(3, .kill)
    cluster.lose(.folder, of: 3)
    try restart(3, of: cluster, knowing: old)
    let (isReady, waits) = try cluster.run(on: 3) { ($0.readiness.isReady, await $0.absentees()) }
    #expect(!isReady && waits?.contains("stop all nodes") == true, "\(waits ?? "")")
    #expect(versions(in: cluster).prefix(2) == [earlier.upperBound, earlier.upperBound])
  }

  @Test("A majority migrates before it serves, through crashes, and an absent member follows", arguments: 1...12)
  func migration(seed: Int) throws {
    let cluster = try earlierCluster(seed: UInt64(seed))
    for node in cluster.members { cluster.crash(node, .powerCut) }
    for node in [1, 2] {
      cluster.versions[node] = old
      cluster.launch(node)
    }
    // Each seed cuts the power at another point, from before the mark to behind the commit.
    cluster.world.advance(nanoseconds: 1_000_000 << UInt64(seed))
    for node in [1, 2] { cluster.crash(node, .powerCut) }
    for node in [1, 2] { try cluster.start(node) }
    #expect(versionOfFirstReadyNode(in: cluster) == old.lowerBound)
    try restart(3, of: cluster, knowing: earlier)
    #expect(cluster.registry.core(of: 3)?.readiness.isReady == false)
    try restart(3, of: cluster, knowing: old)
    try ClusterWatch(cluster).settle()
    #expect(versions(in: cluster).allSatisfy { $0 == old.lowerBound })
    #expect(try cluster.run(on: 3) { try await $0.run("TABLE t", timeout: "30s").count } == 1)
  }

  @Test("A new cluster begins at the newest version that all founders know", arguments: [false, true])
  func newCluster(isMixed: Bool) throws {
    let cluster = SimulatedCluster(seed: 1)
    cluster.versions = [1: new, 2: new, 3: isMixed ? old : new]
    try cluster.startAll()
    #expect(versionOfFirstReadyNode(in: cluster) == (isMixed ? old.upperBound : next))
    try ClusterWatch(cluster).settle()
    #expect(versions(in: cluster).allSatisfy { $0 == (isMixed ? old.upperBound : next) })
  }

  @Test("A new cluster gets its version also where founders crash before it has one", arguments: [[3], [1, 2, 3]])
  func interruptedBeginning(crashed: [Int]) throws {
    let cluster = SimulatedCluster(seed: 1)
    try cluster.startAll()
    let cores = cluster.members.compactMap(cluster.registry.core)
    let isFounded = cluster.world.run(until: { cores.allSatisfy { $0.lineage != 0 } }, limitNanoseconds: Self.limit)
    try #require(isFounded && versions(in: cluster).allSatisfy { $0 == ClusterVersion.initial })
    for node in crashed { cluster.crash(node, .kill) }
    cluster.advance(seconds: 20)
    for node in crashed { try cluster.start(node) }
    #expect(versionOfFirstReadyNode(in: cluster) == old.upperBound)
  }

  private static let limit: UInt64 = 60_000_000_000

  private func versionOfFirstReadyNode(in cluster: SimulatedCluster) -> UInt32? {
    let cores = cluster.members.compactMap(cluster.registry.core)
    cluster.world.run(until: { cores.contains { $0.readiness.isReady } }, limitNanoseconds: Self.limit)
    return cores.first { $0.readiness.isReady }?.catalog.current.clusterVersion
  }
}
