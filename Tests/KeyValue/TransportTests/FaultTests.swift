import Keys
import Runtime
import Synchronization
import Testing
import Transport

@Suite("Transport and faults")
struct FaultTests {
  @Test("A partition ends calls as timed out, shows as silence, and heals")
  func partition() {
    let cluster = Cluster(3)
    cluster.world.network.cutBoth(1, 2)
    #expect(cluster.call(Service.echo, [1], from: 1, to: 2) == .failure(.timedOut(mayHaveRun: true)))
    #expect(cluster.wait(5) { !cluster[1].isConnected(to: 2) && !cluster[2].isConnected(to: 1) })
    #expect(cluster[1].lastError(of: 2).contains("nothing was heard"))
    // The first attempt to dial again fails after its time is over; from then on calls fail at once.
    cluster.world.advance(nanoseconds: 4 * second)
    let unreachable = Result<[UInt8], TransportError>.failure(.unreachable(NodeID(2)))
    let timedOut = Result<[UInt8], TransportError>.failure(.timedOut(mayHaveRun: false))
    let result = cluster.call(Service.echo, [2], from: 1, to: 2)
    #expect(result == unreachable || result == timedOut)
    #expect(cluster.call(Service.echo, [3], from: 1, to: 3) == .success([3]))
    cluster.world.network.heal()
    #expect(cluster.wait { cluster[1].isConnected(to: 2) && cluster[2].isConnected(to: 1) })
    #expect(cluster.call(Service.echo, [4], from: 1, to: 2) == .success([4]))
    #expect(cluster[2].ran.withLock { ran in ran.allSatisfy { $0 != [2] } })
    let changes = cluster[1].changes.withLock { $0.filter { $0.node == NodeID(2) }.map(\.change) }
    #expect(changes.first == .connected(incarnation: 1) && changes.last == .connected(incarnation: 1))
    #expect(changes.count == 3)
  }

  @Test("A link that is cut one way is noticed on both sides")
  func oneWay() {
    let cluster = Cluster(2)
    cluster.world.network.cut(from: 1, to: 2)
    #expect(cluster.wait(6) { !cluster[1].isConnected(to: 2) && !cluster[2].isConnected(to: 1) })
    cluster.world.network.heal()
    #expect(cluster.wait { cluster[1].isConnected(to: 2) && cluster[2].isConnected(to: 1) })
  }

  @Test("A reset ends the calls that wait, with their fate unknown, and is dialed again at once")
  func reset() {
    let cluster = Cluster(2)
    let node = cluster[1]
    let result = Mutex<Result<[UInt8], TransportError>?>(nil)
    node.runtime.spawn {
      let answer = await node.call(Service.hang, to: 2, timeout: 100 * second)
      result.withLock { $0 = answer }
    }
    cluster.world.advance(nanoseconds: second)
    cluster.world.network.reset(1, 2)
    #expect(cluster.wait(1) { result.withLock { $0 } == .failure(.disconnected(mayHaveRun: true)) })
    #expect(cluster.wait(1) { cluster[1].isConnected(to: 2) && cluster[2].isConnected(to: 1) })
    #expect(cluster.wait(1) { cluster[2].cancelled.withLock { $0 } == 1 })
    #expect(cluster.call(Service.echo, [1], from: 1, to: 2) == .success([1]))
  }

  @Test("A node that loses power leaves half-open connections: silence ends them, and its return is a new incarnation")
  func powerCut() {
    var cluster = Cluster(2)
    cluster.world.crash(2, .powerCut)
    #expect(cluster.call(Service.echo, from: 1, to: 2) == .failure(.timedOut(mayHaveRun: true)))
    let one = cluster[1]
    #expect(cluster.wait(5) { !one.isConnected(to: 2) })
    // It is being dialed, and nothing says that it is not there.
    #expect(cluster.call(Service.echo, from: 1, to: 2) == .failure(.unreachable(NodeID(2))))
    cluster.start(2, incarnation: 2)
    cluster[2].transport.setPeers(cluster.peers(of: 2))
    let restarted = cluster
    #expect(restarted.wait { restarted[1].isConnected(to: 2) && restarted[2].isConnected(to: 1) })
    #expect(restarted[1].transport.peerStatus()[NodeID(2)]?.incarnation == 2)
    #expect(restarted.call(Service.echo, [1], from: 1, to: 2) == .success([1]))
    #expect(restarted.call(Service.echo, [2], from: 2, to: 1) == .success([2]))
  }

  @Test("A killed process is noticed at once, and a call to it fails without having left")
  func kill() {
    let cluster = Cluster(2)
    cluster.world.crash(2, .kill)
    #expect(cluster.wait(1) { !cluster[1].isConnected(to: 2) })
    cluster.world.advance(nanoseconds: second)
    #expect(cluster.call(Service.echo, from: 1, to: 2) == .failure(.unreachable(NodeID(2))))
  }

  @Test("A node that stood still does not drop its connections for the silence in which it could not listen")
  func stoodStill() {
    let cluster = Cluster(2)
    cluster.world.pause(1)
    cluster.world.advance(nanoseconds: 2 * second)
    cluster.world.resume(1)
    cluster.world.advance(nanoseconds: 2 * second)
    #expect(cluster[1].isConnected(to: 2) && cluster[2].isConnected(to: 1))
    #expect(cluster[1].changes.withLock { $0.count } == 1)
  }

  @Test("Stopping ends what waits")
  func stop() {
    let cluster = Cluster(2)
    let node = cluster[1]
    let result = Mutex<Result<[UInt8], TransportError>?>(nil)
    node.runtime.spawn {
      let answer = await node.call(Service.hang, to: 2, timeout: 100 * second)
      result.withLock { $0 = answer }
    }
    cluster.world.advance(nanoseconds: second)
    #expect(cluster.world.run(on: node.runtime) { await node.transport.stop() } != nil)
    #expect(cluster.wait(1) { result.withLock { $0 } == .failure(.disconnected(mayHaveRun: true)) })
    #expect(cluster.call(Service.echo, from: 1, to: 2) == .failure(.unreachable(NodeID(2))))
    #expect(cluster.wait(2) { !cluster[2].isConnected(to: 1) })
  }

  /// What a run of random faults left behind.
  private struct Aftermath: Equatable {
    var hash: UInt64
    var results: [[UInt8]: Result<[UInt8], TransportError>]
    var ran: [[UInt8]]
    var posts: [[UInt8]]
  }

  private static func chaos(seed: UInt64) -> Aftermath {
    let cluster = Cluster(2, seed: seed, loops: 2)
    let (node, world) = (cluster[1], cluster.world)
    let results = Mutex<[[UInt8]: Result<[UInt8], TransportError>]>([:])
    node.runtime.spawn {
      for n in 0..<600 {
        let name = [UInt8(n >> 8), UInt8(n & 255)]
        node.transport.post(name, channel: 1, to: NodeID(2))
        node.runtime.spawn {
          let answer = await node.call(Service.echo, name, to: 2, timeout: second / 5)
          results.withLock { $0[name] = answer }
        }
        await node.runtime.sleep(nanoseconds: node.runtime.random.below(50_000_000))
      }
    }
    var random = SeededRandom(seed: seed)
    for _ in 0..<30 {
      world.advance(nanoseconds: random.below(second))
      switch random.below(5) {
      case 0: world.network.reset(1, 2)
      case 1: world.network.cut(from: 1, to: 2)
      case 2: world.network.cut(from: 2, to: 1)
      case 3: world.network.stall(from: 1, to: 2, nanoseconds: random.below(second))
      default: world.network.heal()
      }
    }
    world.network.heal()
    _ = cluster.wait(100) { results.withLock { $0.count } == 600 }
    world.advance(nanoseconds: 10 * second)
    return Aftermath(
      hash: world.eventHash, results: results.withLock { $0 }, ran: cluster[2].ran.withLock { $0 },
      posts: cluster[2].posts.withLock { $0.map(\.payload) })
  }

  @Test(
    "Whatever breaks: nothing arrives twice, answers are right, and what did not leave did not run", arguments: 1...12)
  func nothingTwice(number: Int) {
    let seed = UInt64(number)
    let run = Self.chaos(seed: seed)
    #expect(run.results.count == 600, "seed \(seed)")
    #expect(Set(run.posts).count == run.posts.count, "a post came twice; seed \(seed)")
    #expect(run.posts == run.posts.sorted { $0.lexicographicallyPrecedes($1) }, "posts out of order; seed \(seed)")
    #expect(Set(run.ran).count == run.ran.count, "a request ran twice; seed \(seed)")
    let ran = Set(run.ran)
    for (name, result) in run.results {
      switch result {
      case .success(let answer): #expect(answer == name && ran.contains(name), "seed \(seed)")
      case .failure(.timedOut(mayHaveRun: false)), .failure(.disconnected(mayHaveRun: false)),
        .failure(.unreachable), .failure(.overloaded), .failure(.congested):
        #expect(!ran.contains(name), "\(name) ran after \(result); seed \(seed)")
      case .failure(.timedOut), .failure(.disconnected): break
      case .failure(.refused), .failure(.remote), .failure(.cancelled):
        Issue.record("\(name) ended as \(result); seed \(seed)")
      }
    }
    #expect(run.results.values.contains { if case .success = $0 { true } else { false } })
    if number <= 3 { #expect(Self.chaos(seed: seed) == run, "seed \(seed) gave another run") }
  }

  @Test("The same seed gives the same run in another process")
  func reproducibleElsewhere() async throws {
    let result = try await #require(processExitsWith: .success, observing: [\.standardOutputContent]) {
      print("\nhash=\(Self.chaos(seed: 5).hash)")
    }
    let lines = String(decoding: result.standardOutputContent, as: UTF8.self).split(separator: "\n")
    #expect(lines.contains("hash=\(Self.chaos(seed: 5).hash)"))
  }
}
