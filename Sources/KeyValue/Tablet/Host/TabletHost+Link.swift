import Coding
import Keys
import Logging
import Raft
import Runtime
import Schema
import Storage

/// Asks a node to make its replica of a new tablet out of its replica of another one.
package struct LinkRequest: Sendable {
  package var tablet: TabletID
  package var source: TabletID
  package var link: Link

  package init(tablet: TabletID, source: TabletID, link: Link) {
    (self.tablet, self.source, self.link) = (tablet, source, link)
  }
}

extension TabletDirectory {
  /// - Returns: whether the replica is made, and durable.
  package func link(_ request: LinkRequest) async -> Bool {
    await host(of: request.tablet).link(request, from: host(of: request.source))
  }

  /// Removes the replicas that were linked and are not wanted any more, also those that were never opened.
  package func discardLinks(where isUnwanted: (TabletID) -> Bool) async {
    for tablet in await hosts[0].linkedTablets where isUnwanted(tablet) { await host(of: tablet).discardLink(tablet) }
  }
}

/// "A link" on the module's page.
extension TabletHost {
  /// Has an empty file for each replica that was linked. The log knows nothing of one that was never opened.
  private var linksDirectory: String { "\(dataDirectory)/links" }

  fileprivate var linkedTablets: [TabletID] {
    let files = environment.runtime.files
    let names = files.exists(linksDirectory) ? try? files.list(linksDirectory) : nil
    return (names ?? []).compactMap { UInt64($0).map(TabletID.init) }.sorted()
  }

  fileprivate func discardLink(_ tablet: TabletID) async {
    await awaitLink(of: tablet)
    await discardFork(tablet)
    let files = environment.runtime.files
    if !files.exists(directory(of: tablet)) { try? files.remove("\(linksDirectory)/\(tablet.rawValue)") }
  }

  func awaitLink(of tablet: TabletID) async {
    while linking.contains(tablet), !isStopped { await loop.sleep(nanoseconds: 10_000_000) }
  }

  fileprivate func link(_ request: LinkRequest, from source: TabletHost) async -> Bool {
    guard let tablet = environment.catalog.current.tablets[request.tablet], tablet.awaitsLink,
      tablet.members.contains(environment.node), !isStopped, linking.insert(tablet.id).inserted
    else { return false }
    defer { linking.remove(tablet.id) }
    let (engine, files, reachedTime) = (environment.engine, environment.runtime.files, environment.reachedTime)
    let (data, parent, links) = (dataDirectory, environment.directory, linksDirectory)
    let directory = directory(of: tablet.id)
    let (path, current) = ("\(directory)/\(Self.firstStoreName)", "\(directory)/\(Self.currentFile)")
    if files.exists(current) { return true }
    // As after a first entry, so that a replica which was not linked has to begin with a checkpoint.
    let meta = TabletMeta(
      position: LogPosition(term: Term(1), index: LogIndex(1)), time: request.link.time,
      configuration: Configuration(voters: tablet.replicas.map { ReplicaID($0.replica) }, learners: []),
      retries: RetryTable(), ledger: TransactionLedger(), cuts: [], historyCutoff: .zero, handedOver: nil)
    if environment.runtime.faults.perturb("fail to link a replica") { return false }
    do {
      guard let store = await source.awaitRows(for: request) else { return false }
      let erased = await source.erasureRecord(forLinkTo: request.source, around: request.link.range.lower)
      if isStopped { return false }
      let opener = openers.take(from: environment.runtime.blocking)
      defer { openers.release() }
      try await work(on: opener) {
        try files.createDirectory(links)
        try files.syncDirectory(data)
        try files.replace("\(links)/\(tablet.id.rawValue)", with: [])
        try files.createDirectory(directory)
        try files.syncDirectory(parent)
        try engine.makeStore(at: path, linkedTo: store, by: request.link)
      }
      // The source may have collected history or given the keys away before its files were linked.
      guard await source.store(for: request) === store, !isStopped else { return false }
      try await work(on: opener) {
        let new = try engine.openStore(at: path, options: StoreOptions())
        defer { new.close() }
        var batch = erased
        batch.put(.regular, key: TabletMeta.key, value: meta.encoded())
        try new.write(batch, frontier: Frontier(index: 1, term: 1, hybridTime: meta.time))
        try new.flush()
        try reachedTime.save(meta.time)
        try files.replace(current, with: Array(Self.firstStoreName.utf8))
      }
      return true
    } catch {
      environment.logger.warning(
        "a replica of a branch was not linked", metadata: ["tablet": "\(tablet.id)", "error": "\(error)"])
      return false
    }
  }

  // MARK: At the source

  /// The source's store, once it has every version up to the link's time. Nil where it will not have them soon.
  private func awaitRows(for request: LinkRequest) async -> (any Store)? {
    let end = environment.runtime.clock.monotonicNanoseconds() + Self.linkTimeout
    let time = request.link.sourceTime
    while let replica = replicas[request.source], replica.now < end, !isStopped {
      if replica.closedTimes.closed(at: time, applied: replica.raft.appliedIndex) != nil {
        // Transactions that were prepared by then have to be resolved, too.
        if replica.committedIntents(in: .ranges([request.link.range]), at: time, except: nil)?.isEmpty == true {
          return store(for: request)
        }
      } else if replica.leads {
        if case .done(let closed) = await closedTime(of: replica.id) {
          replica.closedTimes.heard(closed, applied: replica.raft.appliedIndex)
        }
      } else if !replica.closedTimes.isAsking {
        askClosedTime(for: replica)
      }
      guard await loop.sleep(nanoseconds: 5_000_000) else { break }
    }
    return nil
  }

  private static var linkTimeout: UInt64 { 3_000_000_000 }

  /// Nil where the source has not got the keys, or their history.
  private func store(for request: LinkRequest) -> (any Store)? {
    guard let replica = replicas[request.source], let store = replica.store, !replica.isInstalling,
      max(replica.historyCutoff, store.historyCutoff) <= request.link.sourceTime, hasKeys(for: request, in: replica)
    else { return nil }
    return store
  }

  private func hasKeys(for request: LinkRequest, in replica: TabletReplica) -> Bool {
    let catalog = environment.catalog.current
    let range = request.link.range
    guard let group = GroupID(startOf: range.lower) else {
      return !replica.hasGivenAway(.ranges([range]))
        && catalog.map.parts(of: range) == [TabletMap.Part(range: range, tablet: replica.id)]
    }
    guard let new = catalog.tablets[request.tablet], new.group != nil else { return false }
    let wanted = new.bounds.moved(to: group)
    return catalog.tablets[replica.id]?.bounds == wanted
      && !KeyRange.isLess(replica.cuts.last?.key ?? wanted.upper, wanted.upper)
  }
}

extension LinkRequest: Record {
  package static var blank: Self { Self(tablet: TabletID(0), source: TabletID(0), link: .blank) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var stored = link.encoded()
    try coder.field(&tablet)
    try coder.field(&source)
    try coder.field(&stored)
    if coder.isReading { link = try Link(decodingStartOf: stored) }
  }
}
