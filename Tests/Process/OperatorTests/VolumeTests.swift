import Operator
import TestSupport
import Testing

@Suite struct VolumeTests {
  private let gibibyte = 0x1p30

  /// Its volumes have 1Gi, and ask for more than the store can give.
  private func mistyped() throws -> World {
    var world = try World()
    world.volumeBytesMax = 100 * gibibyte
    world.settle()
    world.spec.storage.size = "2Ti"
    world.run(rounds: 5)
    #expect(world.seen.volumes.values.allSatisfy { $0.requestedBytes == 0x1p41 })
    return world
  }

  @Test("a size that the store cannot give can be taken back", arguments: [("2Gi", 0x1p31), ("1Gi", 0x1p30 + 0x1p20)])
  func takenBack(size: String, bytes: Double) throws {
    var world = try mistyped()
    world.spec.storage.size = "0.5Gi"
    world.round()
    #expect(world.verdict == .refused("a volume cannot shrink to 0.5Gi"))
    world.spec.storage.size = size
    world.settle()
    #expect(world.verdict == .accepted)
    #expect(world.seen.volumes.values.map(\.capacityBytes) == [bytes, bytes, bytes])
  }

  @Test("the earlier size is accepted although the store has rounded it up")
  func rounded() throws {
    var world = try mistyped()
    for node in 1...3 { world.seen.volumes[node]?.capacityBytes = 4 * gibibyte }
    world.spec.storage.size = "1Gi"
    world.settle()
    #expect(world.verdict == .accepted)
  }

  @Test("a claim that never got a volume of the mistyped size is made again", arguments: [false, true])
  func unbound(isFounded: Bool) throws {
    var world = try isFounded ? mistyped() : World()
    world.volumeBytesMax = 100 * gibibyte
    world.spec.storage.size = "2Ti"
    world.spec.size = 4
    world.run(rounds: 20)
    world.spec.storage.size = "2Gi"
    world.settle()
    #expect(world.seen.volumes.values.map(\.capacityBytes) == Array(repeating: 2 * gibibyte, count: 4))
  }

  @Test("a request that an administrator has raised stays")
  func raisedByHand() throws {
    var world = try mistyped()
    world.seen.volumes[2]?.requestedBytes = 500 * gibibyte
    world.spec.storage.size = "2Gi"
    world.run(rounds: 20)
    #expect(world.seen.volumes.mapValues { $0.requestedBytes / gibibyte } == [1: 2, 2: 500, 3: 2])
  }

  @Test("a file system that grows only at a mount gets one restart, after the kubelet has had its time")
  func growthAtMount() throws {
    var world = try World()
    world.settle()
    world.growsAtMount = true
    world.spec.storage.size = "2Gi"
    world.run(rounds: 2)
    world.history = []
    world.run(rounds: 10)
    #expect(world.history == [])
    #expect(world.waits.first == "the volume of node 1 is growing: its file system may need a restart of the pod")
    world.settle()
    #expect(world.history == [.restart(1), .restart(2), .restart(3)])
    #expect(world.seen.volumes.values.allSatisfy { $0.capacityBytes == 2 * gibibyte })
  }

  @Test("a restart that does not help is not repeated")
  func restartDoesNotHelp() throws {
    var world = try World()
    world.settle()
    world.growsAtMount = true
    world.spec.storage.size = "2Gi"
    world.run(rounds: 3)
    for node in 1...3 { world.seen.pods[node]?.uid = "later" }
    world.history = []
    world.run(rounds: 100)
    #expect(world.history == [])
    #expect(world.waits.first == "the volume of node 1 is growing: its file system has not grown since the restart")
  }
}
