import CatalogChanges
import Coding
import Keys
import MVCC
import Mutants
import Operations
import Raft
import Runtime
import Schema
import Traces
import Transport

/// The messages of read leases, and the reads that they allow.
extension TabletHost {
  private static var callNanoseconds: UInt64 { 2_000_000_000 }

  // MARK: Reads

  /// Serves one batch of a read under this node's read lease; nil where the leader has to.
  package func readLeased(_ request: ReadRequest) async -> TabletAnswer<ReadAnswer>? {
    guard request.transaction == nil, let replica = replicas[request.tablet],
      let time = replica.leasedTime(request.time, of: request.read.selection),
      let known = environment.catalog.current.readableRelation(request.read.table, version: request.read.schemaVersion),
      let held = replica.held(known.relation)
    else { return nil }
    let span = beginSpan("read", in: request.tablet, table: request.read.table)
    defer { span?.end() }
    let answer = await serve(request, of: known, held, at: time, by: replica)
    return if case .done = answer { answer } else { nil }
  }

  /// A time at or after every acknowledged commit of these keys; nil where only the leader knows one.
  package func leasedTime(of ranges: [KeyRange], in tablet: TabletID) -> HybridTime? {
    replicas[tablet]?.leasedTime(nil, of: .ranges(ranges))
  }

  /// Whether this node's read lease shows that no transaction writes these keys between two times.
  package func isUnchanged(_ selections: [KeySelection], in tablet: TabletID, after: HybridTime, through: HybridTime)
    -> Bool
  {
    guard let replica = replicas[tablet], let store = replica.store, after >= replica.historyCutoff else {
      return false
    }
    let catalog = environment.catalog.current
    return selections.allSatisfy { selection in
      if let key = selection.firstKey, catalog.isLeft(key) || catalog.hasLostPartition(around: key, since: after) {
        return false
      }
      return replica.leasedTime(through, of: selection) != nil
        && (try? ChangeSearch(store: store).hasChange(in: selection, after: after, through: through)) == false
    }
  }

  // MARK: At a holder

  /// Asks for the leases that the replicas of global tables lack.
  func acquireReadLeases(among tablets: [TabletID]) {
    let catalog = environment.catalog.current
    guard catalog.globalTablespace != nil, !isLeaving else { return }
    for id in tablets where catalog.isGlobal(id) {
      guard let replica = replicas[id], !replica.readLease.isAsking, !replica.holdsReadLease else { continue }
      loop.spawn { await self.acquireReadLease(of: id) }
    }
  }

  private func acquireReadLease(of id: TabletID) async {
    guard let replica = replicas[id], !replica.readLease.isAsking, let epoch = replica.readLeaseEpoch,
      let leader = replica.leaderNode
    else { return }
    replica.readLease.isAsking = true
    defer { replica.readLease.isAsking = false }
    let answer: TabletAnswer<WriteNotice>?
    if leader == environment.node {
      answer = await grantReadLease(of: id, to: leader, epoch: epoch)
    } else {
      let bytes = try? await environment.call(leader, .readLease, CodedPair(id, epoch).encoded(), Self.callNanoseconds)
      answer = bytes.flatMap { try? TabletAnswer(decoding: $0) }
    }
    // A replica that has taken this one's place meanwhile has missed notices, and asks for itself.
    guard case .done(let notice)? = answer else { return }
    replica.readLease.granted(with: notice, epoch: epoch, applied: replica.raft.appliedIndex)
  }

  /// Has the leaders end this node's leases, so that no write waits for it once it has stopped.
  func returnReadLeases() async {
    let catalog = environment.catalog.current
    let leaders = replicas.keys.filter(catalog.isGlobal).sorted().compactMap { id in
      replicas[id]?.leaderNode.map { (tablet: id, node: $0) }
    }
    _ = await leaders.mapConcurrently { [environment] tablet, node in
      if node == environment.node { return await self.endReadLease(of: tablet, at: node) }
      _ = try? await environment.call(node, .returnReadLease, tablet.encoded(), Self.callNanoseconds)
    }
  }

  /// - Returns: whether the node confirms the notice. Its clock is then past all reads that it has served without it.
  fileprivate func hear(_ notice: WriteNotice) async -> Bool {
    if let replica = replicas[notice.tablet] { replica.readLease.heard(notice, applied: replica.raft.appliedIndex) }
    // Before a restart it may have read at times from a clock that is ahead.
    let end = startTime + environment.clock.maxSkewMicroseconds * 1_000
    let now = environment.runtime.clock.monotonicNanoseconds()
    return end <= now ? true : await loop.sleep(nanoseconds: end - now)
  }

  // MARK: At the leader

  fileprivate func grantReadLease(of id: TabletID, to node: NodeID, epoch: UInt64) async -> TabletAnswer<WriteNotice> {
    guard let replica = replicas[id], let leader = replica.servingLeader, leader.mayLease(to: node),
      leader.mayChangeRoll
    else { return .notReady }
    let holders = leader.leaseHolders ?? LeaseHolders(LeaseRoll(epochs: [:]), of: leader)
    leader.leaseHolders = holders
    // The entry also proves that no later leader has written before the request.
    guard case .done = await stepAnswer({ holders.enroll(node, epoch: epoch, token: $0) }), replica.leader === leader,
      let notice = holders.grant(to: node, epoch: epoch)
    else { return .notReady }
    return .done(notice)
  }

  /// Returns when the log says that the node is no holder, or after some time.
  fileprivate func endReadLease(of id: TabletID, at node: NodeID) async {
    replicas[id]?.leader?.leaseHolders?.dismiss(node)
    let end = environment.runtime.clock.monotonicNanoseconds() + Self.callNanoseconds
    while replicas[id]?.leader?.leaseHolders?.mayAwait(node) == true,
      environment.runtime.clock.monotonicNanoseconds() < end
    {
      guard await loop.sleep(nanoseconds: 2_000_000) else { return }
    }
  }

  func notify(_ node: NodeID, of notice: WriteNotice) async {
    if node == environment.node {
      guard await hear(notice) else { return }
    } else {
      // The answer's frame carries the holder's clock.
      guard (try? await environment.call(node, .writeNotice, notice.encoded(), Self.callNanoseconds)) == [1] else {
        return
      }
    }
    replicas[notice.tablet]?.leader?.leaseHolders?.confirmed(notice.stamp, by: node)
  }

  /// Ends all read leases of a silent node through the catalog.
  func revokeReadLeases(of node: NodeID, epoch: UInt64, for tablet: TabletID) async {
    environment.runtime.faults.probe("a leader revokes the read lease of a silent node")
    var isDone = true
    if Rule.revocationsAskTheCatalog.holds {
      isDone = await environment.peers.services?.change(.endReadLeases(of: node, epoch: epoch)) ?? false
    }
    // No answer has brought its clock.
    let latest = environment.clock.latest().adding(microseconds: environment.clock.maxSkewMicroseconds)
    while isDone, environment.clock.latest() < latest {
      isDone = await loop.sleep(nanoseconds: 20_000_000) && !isStopped
    }
    replicas[tablet]?.leader?.leaseHolders?.revoked(node, epoch: epoch, isDone: isDone)
  }
}

extension TabletDirectory {
  func serveReadLeases(on transport: Transport) {
    transport.handle(NodeService.readLease.rawValue, on: hosts[0].loop) { origin, bytes, _ in
      let request = try CodedPair<TabletID, UInt64>(decodingStartOf: bytes)
      let tablet = request.first
      return await self.host(of: tablet).grantReadLease(of: tablet, to: origin, epoch: request.second).encoded()
    }
    transport.handle(NodeService.returnReadLease.rawValue, on: hosts[0].loop) { origin, bytes, _ in
      let tablet = try TabletID(decodingStartOf: bytes)
      await self.host(of: tablet).endReadLease(of: tablet, at: origin)
      return []
    }
    transport.handle(NodeService.writeNotice.rawValue, on: hosts[0].loop) { _, bytes, _ in
      let notice = try WriteNotice(decodingStartOf: bytes)
      return [await self.host(of: notice.tablet).hear(notice) ? 1 : 0]
    }
  }
}
