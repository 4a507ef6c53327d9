import Catalog
import CatalogChanges
import Keys
import Node
import Runtime
import Schema
import Storage
import Synchronization
import Tablet

/// Looks at all replicas again and again while a cluster runs, and at the end, and says when something is not as it must
/// be. Looking is an event of its own on each node's loop; simulated time stands still while all nodes are looked at.
package final class ClusterWatch {
  /// What one look at one node gave.
  private struct Look: Sendable {
    var node: Int
    var time: UInt64
    var views: [TabletHost.ReplicaView]
  }

  private let cluster: SimulatedCluster
  private let looks = LookBox()
  /// By node: the last entry of each log that was compared.
  private var seen: [Int: [TabletID: UInt64]] = [:]
  /// Who serves each tablet, as of one instant.
  private var serving: (time: UInt64, nodes: [TabletID: Int]) = (0, [:])
  package private(set) var logs = CommittedLogs()
  /// The process that `seen` is about, by node.
  private var processes: [Int: ObjectIdentifier] = [:]

  private final class LookBox: Sendable {
    let looks = Mutex<[Look]>([])
  }

  package init(_ cluster: SimulatedCluster) { self.cluster = cluster }

  /// Asks for a look at every node that runs; what they saw is taken in at the next call.
  package func look() throws {
    try takeIn()
    for node in cluster.registry.running {
      guard let core = cluster.registry.core(of: node) else { continue }
      if processes[node] != ObjectIdentifier(core) {
        // A new process has its log from the disk: everything that it still has is compared again.
        processes[node] = ObjectIdentifier(core)
        seen[node] = nil
      }
      let known = seen[node] ?? [:]
      let (looks, world) = (looks, cluster.world)
      for host in core.tablets.hosts {
        host.loop.execute {
          let views = host.assumeIsolated { host in host.views { known[$0] ?? 0 } }
          looks.looks.withLock { $0.append(Look(node: node, time: world.nowNanoseconds, views: views)) }
        }
      }
    }
  }

  private func takeIn() throws {
    let taken = looks.looks.withLock { looks in
      defer { looks = [] }
      return looks
    }
    for look in taken {
      if look.time != serving.time { serving = (look.time, [:]) }
      for view in look.views {
        if let last = view.entries.last?.index.raw, last > seen[look.node]?[view.tablet] ?? 0 {
          seen[look.node, default: [:]][view.tablet] = last
        }
        if let problem = logs.add(view.entries, of: view.tablet, from: look.node) { throw cluster.failed(problem) }
        if let problem = logs.served(view.servedLast, of: view.tablet) { throw cluster.failed(problem) }
        guard cluster.placement.hasAdmitted(view.replica, of: view.tablet) else {
          throw cluster.failed("node \(look.node) has a replica of \(view.tablet) that no catalog has named (I-PLACE)")
        }
        guard view.isServing, view.hasLease else { continue }
        if let other = serving.nodes[view.tablet], other != look.node {
          throw cluster.failed(
            "nodes \(other) and \(look.node) serve \(view.tablet) at the same time, \(look.time / 1_000_000) ms (I-LEASE)"
          )
        }
        serving.nodes[view.tablet] = look.node
      }
    }
    try checkHorizons(taken)
  }

  /// The time of a read is known to a majority of its tablet's voters, or a new leader could write below it (I-SAFE).
  private func checkHorizons(_ taken: [Look]) throws {
    // A node that was set back to an older copy of its folder has forgotten, but no other node takes its vote.
    let counted = taken.filter { !cluster.registry.isSetBack($0.node) }
    for time in Set(counted.map(\.time)).sorted() {
      try checkHorizons(atOneInstant: counted.filter { $0.time == time })
    }
  }

  private func checkHorizons(atOneInstant looks: [Look]) throws {
    typealias Horizon = (node: Int, replica: UInt64, known: HybridTime, served: HybridTime, voters: [[UInt64]])
    var horizons: [TabletID: [Horizon]] = [:]
    // A node that was paused answers several calls for a look at one instant. Its last answer counts.
    for look in looks.reversed() {
      for view in look.views where horizons[view.tablet]?.contains(where: { $0.node == look.node }) != true {
        horizons[view.tablet, default: []].append(
          (look.node, view.replica, view.horizon, view.servedLast.time, view.voters))
      }
    }
    for (tablet, replicas) in horizons.sorted(by: { $0.key < $1.key }) {
      // The replica that has served the read knows the voters.
      guard let server = replicas.max(by: { $0.served < $1.served }), !server.voters.isEmpty else { continue }
      let served = server.served
      let ignorant = replicas.filter { $0.known < served }.map(\.replica)
      if server.voters.allSatisfy({ voters in voters.count(where: ignorant.contains) > (voters.count - 1) / 2 }) {
        throw cluster.failed(
          "a read of \(tablet) was served at \(served), which \(ignorant.sorted()) of \(server.voters) know nothing of (I-SAFE)"
        )
      }
    }
  }

  // MARK: At quiescence

  /// Waits until all replicas of every tablet have applied the same, and one of each serves.
  package func settle(limitNanoseconds: UInt64 = 120_000_000_000) throws {
    let end = cluster.world.nowNanoseconds + limitNanoseconds
    var reason = "nothing was seen"
    while cluster.world.nowNanoseconds < end {
      if let failure = cluster.registry.firstFailure { throw cluster.failed(failure) }
      let views = try viewsOfAll()
      if let what = unsettled(views) { reason = what } else { return }
      cluster.world.advance(nanoseconds: 50_000_000)
    }
    throw cluster.failed("the cluster does not settle: \(reason) (L-CONVERGE)")
  }

  /// Waits until the catalog has no problem at all: the tablets of dropped tables are gone, too.
  func awaitRemovalOfUnusedTablets() throws {
    let end = cluster.world.nowNanoseconds + 120_000_000_000
    while let catalog = cluster.registry.core(of: cluster.members[0])?.catalog.current,
      let problem = catalog.problems(in: .whole(catalog)).first
    {
      guard cluster.world.nowNanoseconds < end else { throw cluster.failed("the catalog keeps \(problem) (I-WHOLE)") }
      cluster.world.advance(nanoseconds: 500_000_000)
      try settle()
    }
  }

  private typealias Views = [Int: [TabletID: TabletHost.ReplicaView]]

  private func viewsOfAll() throws -> Views {
    try look()
    cluster.world.advance(nanoseconds: 1_000_000)
    var all: Views = [:]
    for look in looks.looks.withLock({ $0 }) {
      for view in look.views { all[look.node, default: [:]][view.tablet] = view }
    }
    try takeIn()
    return all
  }

  private func unsettled(_ views: Views) -> String? {
    var version: UInt64?
    for node in cluster.members {
      guard let core = cluster.registry.core(of: node) else { return "node \(node) does not run" }
      guard core.readiness.isReady else { return "node \(node) is not ready: \(core.readiness.reason)" }
      let catalog = core.catalog.current
      if let version, version != catalog.version {
        return "node \(node) has catalog version \(catalog.version), another one \(version)"
      }
      // The rest follows from the catalog, which is the same on all nodes.
      guard version == nil else { continue }
      version = catalog.version
      if let table = catalog.strayTables.first, !catalog.isStandby {
        return "\(table.name) has yet to move into the tablets of its group"
      }
      if let table = catalog.tables.values.filter({ !catalog.sharedTablets(toBeLeftBy: $0).isEmpty }).map(\.name).min()
      {
        return "\(table) has yet to leave a shared tablet"
      }
      for tablet in catalog.tablets.values.sorted(by: { $0.id < $1.id }) {
        if let split = tablet.split { return "\(tablet.id) is to be cut, and to leave rows to \(split.child)" }
        if let new = tablet.replicas.first(where: \.isJoining) {
          let summaries = views.values.compactMap { $0[tablet.id] }.map { "\n  \($0.replica): \($0.summary)" }.sorted()
          return "replica \(new.replica) of \(tablet.id) is on its way to \(new.node):\(summaries.joined())\n "
        }
        if catalog.isCurrent(tablet),
          let stray = tablet.replicas.first(where: { replica in
            catalog.nodes[replica.node].map { !catalog.admits($0.place, for: tablet, asReader: replica.isReader) }
              ?? true
          })
        {
          return "\(tablet.id) is still on \(stray.node), against its rule"
        }
        let replicas = tablet.replicas.map { (Int($0.node.rawValue), views[Int($0.node.rawValue)]?[tablet.id]) }
        if let absent = replicas.first(where: { $0.1 == nil }) { return "\(tablet.id) is not open on node \(absent.0)" }
        if let what = Self.unsettled(replicas.compactMap(\.1)) { return what }
      }
      let catalogTablet = cluster.members.compactMap { views[$0]?[.catalog] }
      guard catalogTablet.count == cluster.size else { return "the catalog is not open everywhere" }
      if let what = Self.unsettled(catalogTablet) { return what }
    }
    return nil
  }

  private static func unsettled(_ replicas: [TabletHost.ReplicaView]) -> String? {
    guard let first = replicas.first else { return "a tablet has no replicas" }
    let serving = replicas.count { $0.isServing }
    if serving != 1 {
      let summaries = replicas.map { "\n  \($0.summary)" }.joined()
      return "\(first.tablet) is served by \(serving) replicas:\(summaries)\n "
    }
    for view in replicas {
      if view.appliedIndex != first.appliedIndex || view.commitIndex != view.appliedIndex {
        let summaries = replicas.map { "\n  \($0.summary)" }.joined()
        return "replicas of \(first.tablet) have not applied the same:\(summaries)\n "
      }
      if view.unresolvedCount + view.openCount + view.lockedCount > 0 {
        return "\(view.tablet) has \(view.unresolvedCount) transactions staged or decided, \(view.openCount) open, and "
          + "\(view.lockedCount) rows locked"
      }
    }
    return nil
  }

  /// Holds every store against the committed log, and the replicas' catalogs against each other. Call after `settle`.
  package func checkStores() throws {
    try awaitRemovalOfFormerReplicas()
    try awaitRemovalOfForeignIntents()
    try takeIn()
    var unseen: [TabletID: StoreCopy] = [:]
    let copiesByNode = try cluster.members.map { node in
      try cluster.run(on: node) { core in
        var copies: [StoreCopy] = []
        for host in core.tablets.hosts {
          copies.append(contentsOf: try await StoreCopy.all(of: host, core.catalog.current))
        }
        return copies
      }
    }
    let lacking = Set(
      copiesByNode.joined().filter { logs.lacksEntries(of: $0.tablet, upTo: $0.appliedIndex) }.map(\.tablet))
    for (node, copies) in zip(cluster.members, copiesByNode) {
      for copy in copies {
        if logs.lacksEntries(of: copy.tablet, upTo: copy.appliedIndex) {
          // Applied, flushed and cut between two looks, and then the node went down: nobody can show them any more. What
          // is left to ask is that all replicas are the same (I-DIGEST).
          if let first = unseen[copy.tablet], !first.isEqual(to: copy) {
            throw cluster.failed("\(copy.tablet) on node \(node) is not what it is elsewhere (I-DIGEST)")
          }
          unseen[copy.tablet] = copy
          continue
        }
        guard copy.intentCount == 0 else {
          throw cluster.failed("\(copy.tablet) on node \(node) has kept \(copy.intentCount) intents (I-TXN)")
        }
        guard logs.remembers(copy.requests, of: copy.tablet) else {
          throw cluster.failed(
            "\(copy.tablet) on node \(node) remembers other requests at \(copy.appliedIndex) than the log has (I-ONCE)")
        }
        let tablets = cluster.registry.core(of: node)?.catalog.current.tablets ?? [:]
        func mayLackEnd(_ tablet: TabletID) -> Bool {
          lacking.contains(tablet) || tablet != .catalog && tablets[tablet] == nil
        }
        if let problem = logs.unfinished(in: copy.tablet, mayLackEnd: mayLackEnd) {
          throw cluster.failed("\(problem) (I-TXN)")
        }
        guard
          let problem = logs.difference(
            of: copy.versions, from: copy.tablet, appliedIndex: copy.appliedIndex, cutoff: copy.cutoff,
            belongs: { copy.tablet == .catalog || copy.kept.contains($0) })
        else { continue }
        throw cluster.failed("\(copy.tablet) on node \(node): \(problem) (I-REPLAY)")
      }
    }
    try checkCatalogs()
  }

  /// A node that has just come back closes its replaced replicas one by one. `checkCatalogs` fails for one that stays.
  private func awaitRemovalOfFormerReplicas() throws {
    let end = cluster.world.nowNanoseconds + 10_000_000_000
    func hasSome(_ node: Int) throws -> Bool {
      try cluster.run(on: node) { core in
        await core.tablets.status().contains { status in
          let replicas = core.catalog.current.tablets[status.tablet]?.replicas ?? []
          return status.tablet != .catalog && !replicas.contains { Int($0.node.rawValue) == node }
        }
      }
    }
    while cluster.world.nowNanoseconds < end, try cluster.members.contains(where: hasSome) {
      cluster.world.advance(nanoseconds: 50_000_000)
      try settle()
    }
  }

  /// After a split each store has the other tablet's intents, too, until it is trimmed.
  private func awaitRemovalOfForeignIntents() throws {
    let end = cluster.world.nowNanoseconds + 120_000_000_000
    func hasSome(_ node: Int) throws -> Bool {
      try cluster.run(on: node) { core in
        for host in core.tablets.hosts {
          for tablet in await host.tabletsWithForeignRows.sorted() where try await host.intentCount(of: tablet) > 0 {
            return true
          }
        }
        return false
      }
    }
    while cluster.world.nowNanoseconds < end, try cluster.members.contains(where: hasSome) {
      cluster.world.advance(nanoseconds: 500_000_000)
      try settle()
    }
  }

  private func checkCatalogs() throws {
    var first: (node: Int, bytes: [UInt8])?
    for node in cluster.members {
      guard let core = cluster.registry.core(of: node) else { continue }
      let catalog = core.catalog.current
      let bytes = CatalogDigest.bytes(of: catalog)
      if let first, first.bytes != bytes {
        throw cluster.failed("nodes \(first.node) and \(node) have different catalogs of version \(catalog.version)")
      }
      first = first ?? (node, bytes)
      let open = Set(
        try cluster.run(on: node) { core in await core.tablets.status() }.map(\.tablet))
      let wanted = Set(
        catalog.tablets.values.filter { $0.replicas.contains { Int($0.node.rawValue) == node } }.map(\.id) + [.catalog])
      guard open == wanted else {
        throw cluster.failed(
          "node \(node) has open \(open.subtracting(wanted).sorted()) that it should not have, and lacks "
            + "\(wanted.subtracting(open).sorted())")
      }
    }
  }
}

/// Where the rows of relations lie that anybody can ask a tablet for.
private struct KeptStorages: Sendable {
  private let prefixes: Set<[UInt8]>
  /// What a tablet had before it was cut in two may still be there.
  private let bounds: TabletSpan
  private let erasable: [KeyRange]

  init(of tablet: TabletID, _ catalog: CatalogSnapshot) {
    bounds = catalog.tablets[tablet]?.bounds ?? .everything
    erasable = catalog.erasableRanges
    prefixes = Set(catalog.keptStorages.map(\.keyPrefix))
  }

  func contains(_ key: [UInt8]) -> Bool {
    guard let document = VersionedKey.split(key)?.document else { return true }
    return prefixes.contains(Array(key.prefix(PrimaryKey.storageIDSize))) && bounds.contains(document)
      && !erasable.contains(document)
  }
}

/// What one replica's store holds.
private struct StoreCopy: Sendable {
  var tablet: TabletID
  var appliedIndex: UInt64
  var versions: [(key: [UInt8], value: [UInt8])]
  var intentCount: Int
  var requests: [UInt8]
  /// Nobody reads below it.
  var cutoff: HybridTime
  var kept: KeptStorages

  func isEqual(to other: StoreCopy) -> Bool {
    let cutoff = max(cutoff, other.cutoff)
    return requests == other.requests
      && readable(since: cutoff).elementsEqual(other.readable(since: cutoff)) {
        $0.key == $1.key && $0.value == $1.value
      }
  }

  private func readable(since cutoff: HybridTime) -> [(key: [UInt8], value: [UInt8])] {
    let history = CollectableHistory(of: versions, cutoff: cutoff)
    let readable = versions.filter { !history.contains($0.key) && (tablet == .catalog || kept.contains($0.key)) }
    // A tombstone that covers nothing says nothing. Linked stores differ in these.
    return readable.indices.filter { place in
      guard readable[place].value == [VersionTag.tombstone] else { return true }
      let document = readable[place].key.dropLast(VersionedKey.suffixByteCount)
      return place + 1 < readable.count && readable[place + 1].key.starts(with: document)
    }.map { readable[$0] }
  }

  static func all(of host: TabletHost, _ catalog: CatalogSnapshot) async throws -> [StoreCopy] {
    var copies: [StoreCopy] = []
    for status in await host.status() {
      let versions = try await host.versions(of: status.tablet)
      // A tablet that was merged right after a split goes before it has removed the other half's intents.
      let isMerged = catalog.tablets[status.tablet]?.isMerged == true
      let intentCount = isMerged ? 0 : try await host.intentCount(of: status.tablet)
      let requests = await host.rememberedRequests(of: status.tablet)
      copies.append(
        StoreCopy(
          tablet: status.tablet, appliedIndex: status.appliedIndex, versions: versions, intentCount: intentCount,
          requests: requests,
          cutoff: await host.historyCutoff(of: status.tablet), kept: KeptStorages(of: status.tablet, catalog)))
    }
    return copies
  }
}
