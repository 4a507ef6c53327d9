import Coding
import Keys
import Logging
import Operations
import PlacementRules
import Runtime
import Schema
import Synchronization
import Transport

/// The tablet hosts of a node, one for each loop, and how requests from other nodes reach them.
package struct TabletDirectory: Sendable {
  package let hosts: [TabletHost]
  package var evaluator: any Evaluator { hosts[0].environment.evaluator }
  private let programs = Programs()

  private final class Programs: Sendable {
    /// A closure that is a mutex's whole value gets two more thunks around it at each `withLock`. One in a struct does not.
    struct State { var decoder: WriteProgramDecoder? }
    let state = Mutex(State())
  }

  package func acceptPrograms(decodedBy decoder: @escaping WriteProgramDecoder) {
    programs.state.withLock { $0.decoder = decoder }
  }

  package init(hosts: [TabletHost]) {
    precondition(!hosts.isEmpty, "a node needs a tablet host")
    self.hosts = hosts
  }

  /// Where a tablet lives on this node: always the same loop.
  package func host(of tablet: TabletID) -> TabletHost { hosts[Int(tablet.rawValue % UInt64(hosts.count))] }

  /// Answers other nodes' requests for tablets.
  package func serve(on transport: Transport, logger: Logger) {
    let loop = hosts[0].loop
    serveReadLeases(on: transport)
    transport.onPeerChange { node, change in
      for host in hosts {
        host.loop.execute {
          host.assumeIsolated { host in
            switch change {
            case .connected: host.connected(to: node)
            case .disconnected: host.disconnected(from: node)
            }
          }
        }
      }
    }
    transport.onPost(channel: NodeChannel.raft.rawValue, on: loop) { _, frame in
      do {
        let envelopes = try RaftFrame.decode(frame)
        if let host = hosts.first, hosts.count == 1 {
          host.onOwnLoop(with: envelopes) { $0.receive($1) }
        } else {
          for host in hosts {
            let share = envelopes.filter { self.host(of: $0.tablet) === host }
            if !share.isEmpty { host.loop.execute { host.assumeIsolated { $0.receive(share) } } }
          }
        }
      } catch {
        logger.warning("a frame of Raft messages cannot be read", metadata: ["error": "\(error)"])
      }
    }
    transport.handle(NodeService.mutate.rawValue, on: loop) { origin, bytes, context in
      let programs = context.isFromSameBuild ? self.programs.state.withLock { $0.decoder } : nil
      let request = try MutateRequest(decoding: bytes, programs: programs)
      let answer = await self.host(of: request.tablet).mutate(request, from: origin)
      return answer.encoded { $0.write($1) }
    }
    transport.handle(NodeService.transaction.rawValue, on: loop) { _, bytes, _ in
      let request = try TransactionRequest(decoding: bytes)
      return await self.host(of: request.tablet).step(request).encoded { $0.write($1) }
    }
    transport.handle(NodeService.transactionSteps.rawValue, on: loop) { _, bytes, _ in
      let requests = try MessageBatch.parts(of: bytes).map { try TransactionRequest(decoding: $0) }
      return MessageBatch.joined(
        await requests.mapConcurrently {
          await self.host(of: $0.tablet).step($0).encoded { $0.write($1) }
        })
    }
    let readAtOnce: RequestHandlerAtOnce = { origin, bytes in
      guard let request = try? ReadRequest(decoding: bytes),
        let answer = self.host(of: request.tablet).readOnCallingThread(request, from: origin)
      else { return nil }
      return TabletAnswer.done(answer).encoded { $1.write(to: &$0) }
    }
    transport.handle(NodeService.read.rawValue, on: loop, atOnce: readAtOnce) { origin, bytes, _ in
      let request = try ReadRequest(decoding: bytes)
      let answer = await self.host(of: request.tablet).read(request, from: origin)
      return answer.encoded { $1.write(to: &$0) }
    }
    let snapshotTimeAtOnce: RequestHandlerAtOnce = { origin, bytes in
      guard let requests = try? SnapshotTimeRequest.all(decoding: bytes),
        let time = self.snapshotTimeOnCallingThread(requests, from: origin)
      else { return nil }
      return SnapshotTimeRequest.encoded(.done(time))
    }
    transport.handle(NodeService.snapshotTime.rawValue, on: loop, atOnce: snapshotTimeAtOnce) { _, bytes, _ in
      SnapshotTimeRequest.encoded(await self.snapshotTime(try SnapshotTimeRequest.all(decoding: bytes)))
    }
    transport.handle(NodeService.readPast.rawValue, on: loop) { _, bytes, _ in
      let request = try ReadRequest(decoding: bytes)
      let answer = await self.host(of: request.tablet).readPast(request)
      return answer.encoded { $1.write(to: &$0) }
    }
    transport.handle(NodeService.export.rawValue, on: loop) { _, bytes, _ in
      let request = try ExportRequest(decodingStartOf: bytes)
      return await self.host(of: request.tablet).export(request).encoded()
    }
    transport.handle(NodeService.writeWatch.rawValue, on: loop) { _, bytes, _ in
      await self.wait(for: try WriteWatch(decodingStartOf: bytes))
      return []
    }
    transport.handle(NodeService.link.rawValue, on: loop) { _, bytes, _ in
      [await self.link(try LinkRequest(decodingStartOf: bytes)) ? 1 : 0]
    }
    transport.handle(NodeService.closedTime.rawValue, on: loop) { _, bytes, _ in
      let tablet = try TabletID(decodingStartOf: bytes)
      return await self.host(of: tablet).closedTime(of: tablet).encoded { $1.write(to: &$0) }
    }
    transport.handle(NodeService.leaderActivity.rawValue, on: loop) { _, bytes, _ in
      let tablet = try TabletID(decodingStartOf: bytes)
      return await self.host(of: tablet).activity(of: tablet).encoded()
    }
    transport.handle(NodeService.hasForked.rawValue, on: loop) { _, bytes, _ in
      let tablets = try CodedPair<TabletID, TabletID>(decodingStartOf: bytes)
      return [await self.host(of: tablets.first).fork(of: tablets.second, from: tablets.first).rawValue]
    }
    transport.handle(NodeService.membership.rawValue, on: loop) { _, bytes, _ in
      let request = try MembershipRequest(decodingStartOf: bytes)
      return await self.host(of: request.tablet).membership(request).encoded()
    }
    transport.handle(NodeService.installCheckpoint.rawValue, on: loop) { _, bytes, _ in
      let offer = try CheckpointOffer(decodingStartOf: bytes)
      return [try await self.host(of: offer.tablet).answer(offer).rawValue]
    }
    transport.handle(NodeService.rebuildReplica.rawValue, on: loop) { _, bytes, _ in
      let request = try RebuildRequest(decodingStartOf: bytes)
      try await self.host(of: request.tablet).rebuild(request)
      return []
    }
    transport.handle(NodeService.readCheckpoint.rawValue, on: loop) { _, bytes, _ in
      let request = try CheckpointChunkRequest(decodingStartOf: bytes)
      return try await self.host(of: request.tablet).readCheckpoint(request)
    }
  }

  /// Whether the log or a store has no room for what it must write (see `TabletHost+FullDisk`).
  package var isDiskFull: Bool {
    get async {
      for host in hosts where await host.isDiskFull { return true }
      return false
    }
  }

  /// Whether the disk does not answer (see `TabletReplica.leaveIfUnfit`).
  package var isDiskStalled: Bool { hosts[0].isDiskStalled }

  /// How many replicas of this node wait to be rebuilt.
  package var rebuildCount: Int {
    get async {
      var count = 0
      for host in hosts { count += await host.rebuildCount }
      return count
    }
  }

  /// Bytes of entries that the replicas keep in files for members that are behind.
  package var backlogBytes: Int {
    get async {
      var count = 0
      for host in hosts { count += await host.backlogBytes }
      return count
    }
  }

  package var memory: TabletMemory {
    get async {
      var memory = TabletMemory()
      for host in hosts {
        let own = await host.memory
        memory.logs += own.logs
        memory.memtables += own.memtables
        memory.transactions += own.transactions
      }
      return memory
    }
  }

  /// That of the busiest event loop.
  package var load: NodeLoad {
    get async {
      var loads: [NodeLoad] = []
      for host in hosts { loads.append(await host.loopLoad) }
      return loads.max { $0.busyPercent < $1.busyPercent } ?? NodeLoad()
    }
  }

  /// All replicas of this node, by tablet.
  package func status() async -> [ReplicaStatus] {
    var all: [ReplicaStatus] = []
    for host in hosts { all.append(contentsOf: await host.status()) }
    for host in hosts {
      let users = await host.lastUsers
      for position in all.indices {
        guard let sample = users[all[position].tablet] else { continue }
        all[position].load.users = UserSample(hashes: all[position].load.users.hashes + sample.hashes)
      }
    }
    return all.sorted { $0.tablet < $1.tablet }
  }
}
