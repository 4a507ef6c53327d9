import Catalog
import Coding
import Keys
import Migrations
import Mutants
import Operations
import PlacementRules
import Runtime
import Schema
import Tablet
import Transactions
import Transport
import Values

/// The requests between nodes that are about the cluster as a whole: catalog changes, sequences, registration, status.
final class ClusterServices: Sendable {
  let node: NodeID
  let router: Router
  let service: CatalogService
  let mover: ReplicaMover
  let replica: CatalogReplica
  let catalog: CatalogBox
  let tablets: TabletDirectory
  let transport: Transport
  let live: LiveNodes
  let members: ClusterMembers
  let replicationFactor: Int
  private let blocking: any BlockingWorkers

  init(
    node: NodeID, router: Router, service: CatalogService, mover: ReplicaMover, replica: CatalogReplica,
    catalog: CatalogBox, tablets: TabletDirectory, transport: Transport, live: LiveNodes, members: ClusterMembers,
    replicationFactor: Int, blocking: any BlockingWorkers
  ) {
    self.blocking = blocking
    self.mover = mover
    self.replicationFactor = replicationFactor
    self.node = node
    self.router = router
    self.service = service
    self.replica = replica
    self.catalog = catalog
    self.tablets = tablets
    self.transport = transport
    self.live = live
    self.members = members
  }

  // MARK: Answering

  func serve(on transport: Transport, catalogWait: CatalogWait) {
    let loop = service.loop
    transport.handle(NodeService.changeCatalog.rawValue, on: loop) { _, bytes, _ in
      let request = try await self.compute(isLong: bytes.count > 64 << 10) { try CatalogChangeRequest(decoding: bytes) }
      return await self.change(request).encoded()
    }
    transport.handle(NodeService.takeSequence.rawValue, on: loop) { _, bytes, _ in
      await self.service.takeSequence(try SequenceRequest(decodingStartOf: bytes)).encoded()
    }
    transport.handle(NodeService.registerNode.rawValue, on: loop) { _, bytes, _ in
      await self.service.register(try NodeDescriptor(decodingStartOf: bytes)).encoded()
    }
    transport.handle(NodeService.renewCatalogLease.rawValue, on: loop) { node, bytes, _ in
      let unfinished = try [FullWidth<UInt32>](decodingStartOf: bytes, minimumSize: 4).map { TableID($0.value) }
      return await self.service.renewLease(of: node, workingOn: unfinished).encoded()
    }
    transport.handle(NodeService.awaitCatalog.rawValue, on: loop) { _, bytes, _ in
      // Any byte says that the version will not come.
      await catalogWait.answer(try AwaitCatalogRequest(decodingStartOf: bytes)) == .reached ? [] : [1]
    }
    transport.onPost(channel: NodeChannel.catalogSpread.rawValue, on: loop) { _, bytes in
      if let request = try? AwaitCatalogRequest(decodingStartOf: bytes) {
        self.replica.displaced.noteSpread(of: request.version)
      }
    }
    transport.handle(NodeService.status.rawValue, on: loop) { _, _, _ in
      await self.ownStatus().encoded()
    }
  }

  /// The catalog's leader decides a change. Which versions the members know, it has from its handshakes with them.
  private func change(_ request: CatalogChangeRequest) async -> TabletAnswer<CatalogChangeOutcome> {
    if case .change(.upgrade(let version), _) = request.action {
      guard await tablets.host(of: .catalog).isServing(.catalog) else { return .notLeader(hint: nil) }
      let status = UpgradeStatus(of: catalog.current, members: members.nodes, transport: transport)
      let needsAllMembers = !Migration.isStep(to: version, from: catalog.current, on: transport)
      if needsAllMembers, let obstacle = status.obstacle(to: version) { return .failed(obstacle) }
    }
    let before = catalog.current
    let answer = await service.change(request)
    let isSettled =
      switch request.action {
      case .change(let change, let owner): owner == nil && change.isSettledBeforeAnswer
      case .settle: true
      case .commit, .rollBack, .abort: false
      }
    if isSettled, case .done(let outcome) = answer {
      // All nodes hear that the wait for this version is over, so that their next writers need not ask.
      replica.displaced.noteSpread(of: outcome.version)
      let notice = AwaitCatalogRequest(version: outcome.version, awaitsWriters: false).encoded()
      for other in members.nodes where other != node {
        transport.post(notice, channel: NodeChannel.catalogSpread.rawValue, to: other)
      }
    }
    // The first tablet of a cluster, or another rule: from here on the catalog has to survive what that does.
    let after = catalog.current
    if before.tablets.isEmpty != after.tablets.isEmpty || before.tablespaces != after.tablespaces {
      await mover.awaitCatalogVoters()
    }
    return answer
  }

  /// Long work gets a thread of its own: the loop has to send heartbeats meanwhile.
  private func compute<T: Sendable>(isLong: Bool, _ work: @escaping @Sendable () throws -> T) async throws -> T {
    guard isLong else { return try work() }
    let worker = blocking.makeWorker(named: "coding")
    defer { worker.shutdown() }
    return try await withCheckedThrowingContinuation { continuation in
      worker.submit(on: service.loop, work) { continuation.resume(with: $0) }
    }
  }

  private func ownStatus() async -> OwnStatus {
    OwnStatus(
      catalogVersion: catalog.current.version, replicas: await tablets.status(),
      damagedCount: await tablets.rebuildCount, load: await tablets.load)
  }

  // MARK: Asking

  func gatewayServices() -> GatewayServices {
    GatewayServices(
      members: { self.members.nodes },
      changeCatalog: { node, request, timeout in
        if node == self.node { return .answer(await self.change(request)) }
        let isLong = if case .change(.adopt, _) = request.action { true } else { false }
        guard let bytes = try? await self.compute(isLong: isLong, { request.encoded() }) else {
          return .answer(.notReady)
        }
        return await self.router.remote(node, leading: .catalog, .changeCatalog, bytes, timeout: timeout) {
          try TabletAnswer(decoding: $0)
        }
      },
      takeSequence: { node, request, timeout in
        if node == self.node { return .answer(await self.service.takeSequence(request)) }
        return await self.router.remote(node, leading: .catalog, .takeSequence, request.encoded(), timeout: timeout) {
          try TabletAnswer(decoding: $0)
        }
      },
      registerNode: { node, descriptor, timeout in
        if node == self.node { return .answer(await self.service.register(descriptor)) }
        return await self.router.remote(node, .registerNode, descriptor.encoded(), timeout: timeout) {
          try TabletAnswer(decoding: $0)
        }
      },
      renewCatalogLease: { node, unfinished, timeout in
        if node == self.node { return .answer(await self.service.renewLease(of: node, workingOn: unfinished)) }
        let request = unfinished.map { FullWidth($0.rawValue) }.encoded()
        return await self.router.remote(node, leading: .catalog, .renewCatalogLease, request, timeout: timeout) {
          try TabletAnswer(decoding: $0)
        }
      },
      settleCatalog: { await self.service.settle($0) }, catalogReached: { await self.replica.reached($0) },
      displaced: replica.displaced, clusterStatus: { await self.clusterStatus() }, liveNodes: { self.live.nodes },
      wasRemoved: { tablet in
        // Ids count up: one that this catalog could know and does not is gone for ever. Others may know already one that is
        // being cut out of another.
        let catalog = self.catalog.current
        return tablet.rawValue <= catalog.drawn.tablet && catalog.tablets[tablet] == nil && tablet != .catalog
          && !catalog.tablets.values.contains { $0.split?.child == tablet }
      }, slots: { Array(self.replica.slots.values) }, sequencePosition: { self.replica.position(of: $0) })
  }

  /// Asks every live node for its replicas, at the same time, and puts the answers together.
  func clusterStatus() async -> ClusterStatus {
    let snapshot = catalog.current
    let peers = transport.peerStatus()
    let liveNodes = live.nodes
    let answers = await withTaskGroup(of: (NodeID, OwnStatus?).self) { group in
      for id in liveNodes.sorted() {
        group.addTask {
          if id == self.node { return (id, await self.ownStatus()) }
          let bytes = try? await self.transport.call(
            NodeService.status.rawValue, [], to: id, timeoutNanoseconds: 1_000_000_000)
          return (id, bytes.flatMap { try? OwnStatus(decodingStartOf: $0) })
        }
      }
      var all: [NodeID: OwnStatus] = [:]
      for await (id, status) in group { all[id] = status }
      return all
    }
    var copies: [TabletID: [NodeID: CopyProgress]] = [:]
    var leaders: [TabletID: (node: NodeID, status: ReplicaStatus)] = [:]
    for (id, answer) in answers.sorted(by: { $0.key < $1.key }) {
      for replica in answer.replicas { copies[replica.tablet, default: [:]][id] = replica.copy }
      for replica in answer.replicas where replica.isLeader {
        // Two may believe that they lead: the one of the later term is right.
        if leaders[replica.tablet].map({ $0.status.term < replica.term }) ?? true {
          leaders[replica.tablet] = (id, replica)
        }
      }
    }
    let now = router.now
    // Of a node that does not answer, the catalog says what it should have; its copy of the catalog included.
    var assigned: [NodeID: Int] = [:]
    for replica in snapshot.tablets.values.flatMap(\.replicas) { assigned[replica.node, default: 1] += 1 }
    let catalogVoters = await self.tablets.host(of: .catalog).voters(of: .catalog)
    let nodes = snapshot.nodes.values.sorted { $0.id < $1.id }.map { descriptor in
      let answer = answers[descriptor.id]
      // A connection that stands says nothing of when its node was heard last.
      let silent =
        peers[descriptor.id].map { $0.isConnected && Rule.timesSilence.holds ? 0 : now &- $0.sinceNanoseconds } ?? 0
      var status = NodeStatus(
        node: descriptor, isLive: answer != nil, silentMicroseconds: answer == nil ? silent / 1000 : 0,
        leaderCount: leaders.values.count { $0.node == descriptor.id },
        replicaCount: answer?.replicas.count ?? assigned[descriptor.id] ?? 1,
        catalogVersion: answer?.catalogVersion ?? 0, damagedCount: answer?.damagedCount ?? 0,
        load: answer?.load ?? NodeLoad())
      status.votesOnCatalog = catalogVoters.contains(descriptor.id)
      if descriptor.isLeaving {
        let drain = NodeDrain(
          of: descriptor.id, in: snapshot, liveNodes: liveNodes, replicationFactor: replicationFactor)
        status.drainWaitsFor = drain.reasons(hasVote: status.votesOnCatalog)
      }
      return status
    }
    let current = snapshot.tablets.values.filter { snapshot.isCurrent($0) }
    let tablets = current.sorted { $0.id < $1.id }.map { descriptor in
      let leader = leaders[descriptor.id]
      var status = TabletStatus(
        tablet: descriptor, leader: leader?.node, term: leader?.status.term ?? 0,
        commitIndex: leader?.status.commitIndex ?? 0, matchIndexes: leader?.status.matchIndexes ?? [:],
        sizeBytes: leader?.status.sizeBytes ?? 0)
      status.copies = copies[descriptor.id] ?? [:]
      status.load = leader?.status.load ?? TabletLoad()
      return status
    }
    return ClusterStatus(nodes: nodes, tablets: tablets, cluster: "\(transport.identity.cluster)")
  }
}

/// What a node answers to the status request.
struct OwnStatus: Sendable {
  var catalogVersion: UInt64
  var replicas: [ReplicaStatus]
  /// Replicas that wait to be rebuilt.
  var damagedCount: Int
  var load: NodeLoad
}

extension OwnStatus: Record {
  static var blank: Self { Self(catalogVersion: 0, replicas: [], damagedCount: 0, load: NodeLoad()) }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&catalogVersion)
    try coder.field(&replicas, minimumSize: 8)
    try coder.clamped(&damagedCount)
    try coder.field(&load)
    for place in replicas.indices {
      var hashes = replicas[place].load.users.hashes
      try coder.fixed(&hashes)
      replicas[place].load.users = UserSample(hashes: hashes)
      try coder.optional(&replicas[place].load.regionalOrigin, blank: NodeID(0)) { coder, node throws(CodingError) in
        try coder.fixed(&node)
      }
    }
  }
}
