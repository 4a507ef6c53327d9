import Backups
import Logging
import Node
import Runtime
import Schema
import Simulation
import TestSupport
import Testing
import Values

@Suite("Backups and branches in simulation")
struct BackupTests {
  @Test("each copy has what was read at its time, under faults")
  func underFaults() async throws {
    let reports = try await onAllCores([WorkloadKind.bank, .index, .alter, .load]) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      settings.backsUp = true
      return try (1...2).map { try SimulationRun.run(seed: $0, settings: settings) }
    }.joined()
    #expect(reports.hits("a restore is compared") >= 4)
    #expect(reports.hits("a branch links files") >= 2)
    #expect(reports.hits("a copy is compared") > reports.hits("a restore is compared"))
  }

  @Test("a branch that too few replicas can link copies its rows, and leaves no tablet or file of the attempt")
  func failedLinks() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 4)
    cluster.world.faults.set("fail to link a replica", probability: 0.5)
    try cluster.run(on: 1) { core in
      _ = try await core.run("INSERT INTO t VALUES (1), (2), (3)", timeout: "9s")
      var settings = BackupService.Settings()
      settings.copiedBytes = 0
      let service = BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in
        throw SQLError(.internalError, "a branch needs no destination")
      }
      for number in 1...8 { _ = try await service.branch("b\(number)", from: nil, at: nil, record: nil) }
    }
    cluster.world.advance(nanoseconds: 20_000_000_000)
    try watch.settle()
    let linked = cluster.world.faults.probeCounts.first { $0.name == "a branch links files" }?.count ?? 0
    #expect((1...7).contains(linked))
    for node in cluster.members {
      let (catalog, links) = try cluster.run(on: node) { core in
        (core.catalog.current, try core.runtime.files.list("\(core.configuration.dataDirectory)/links"))
      }
      #expect(catalog.tablets.values.allSatisfy { !$0.awaitsLink })
      #expect(Set(links).isSubset(of: catalog.tablets.keys.map { "\($0.rawValue)" }))
    }
  }
}
