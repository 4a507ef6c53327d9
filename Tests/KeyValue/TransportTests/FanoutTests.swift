import Coding
import Keys
import Runtime
import Synchronization
import Testing
import Transport

@Suite("Messages for listeners")
struct FanoutTests {
  private final class Gaps: Sendable {
    let all = Mutex<[MessageGap]>([])

    init(of node: TestNode) {
      node.transport.fanout.onGap(in: Service.echo) { gap in self.all.withLock { $0.append(gap) } }
    }

    func affect(_ topic: UInt8, since: UInt64 = 0) -> Bool {
      all.withLock { $0.contains { $0.affects([topic], since: since) } }
    }
  }

  private let cluster = Cluster(3, clusterVersion: ClusterVersion.Gate.messageGaps.version)

  private func send(_ topic: UInt8) -> [NodeID]? {
    let transport = cluster[1].transport
    return cluster.world.run(on: cluster[1].runtime) {
      await transport.fanout.send(Service.echo, [topic], on: [[topic]], to: [NodeID(2), NodeID(3)]).keys.sorted()
    }
  }

  @Test(
    "A node learns which topics it has missed and until when, also after the sender's end", arguments: [false, true])
  func missed(senderEnds: Bool) {
    let gaps = Gaps(of: cluster[3])
    #expect(send(1) == [NodeID(2), NodeID(3)])
    for node in [1, 2] { cluster.world.network.cutBoth(node, 3) }
    // The first message is lost on its way, and the second finds no connection.
    #expect(send(2) == [NodeID(2)])
    #expect(cluster.wait { !cluster[1].isConnected(to: 3) })
    #expect(send(3) == [NodeID(2)])
    cluster.world.advance(nanoseconds: 5 * second)
    let later = cluster[3].runtime.clock.monotonicNanoseconds()
    if senderEnds { cluster.world.crash(1) }
    cluster.world.network.heal()
    #expect(cluster.wait { gaps.affect(2) && gaps.affect(3) })
    #expect(!gaps.affect(1) && !gaps.affect(3, since: later))
  }

  @Test("A gap with too many topics stands for all")
  func overflow() throws {
    var gap = MessageGap()
    for number in 0..<10_000 { gap.add(Array("\(number)".utf8), at: 7) }
    var writer = ByteWriter()
    writer.write(gap.ages(at: 10))
    var reader = ByteReader(writer.bytes)
    let read = try MessageGap(reader.read(), now: 110)
    #expect(read.topics.count < 10_000 && read.affects([], since: 107) && !read.affects([], since: 108))
  }
}
