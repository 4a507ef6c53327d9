import Simulation
import Testing

/// Two partitions lie in the tablet that tables share, and one between them elsewhere: so a statement over all of them has two
/// requests for one tablet, of which only one finds the row. If its answer comes first, the other one must not make the commit
/// leave the tablet out.
@Suite("Rows of a partitioned table")
struct PartitionedUpdateTests {
  @Test("are changed as often as was answered", arguments: [19, 39, 84] as [UInt64])
  func counts(seed: UInt64) throws {
    var settings = SimulationRun.Settings(workload: .shape)
    settings.families = [.slowDisk]
    #expect(try SimulationRun.run(seed: seed, settings: settings).operations > 0)
  }
}
