import CatalogChanges
import Keys
import Logging
import MVCC
import Runtime
import Schema
import Storage
import Values

/// Small neighbours become one tablet ("A merge" on the module's page).
extension TabletHost {
  /// Goes on with a merge that concerns a tablet which is led here, if there is one.
  func tendMerge(of replica: TabletReplica, _ tablet: TabletDescriptor, _ catalog: CatalogSnapshot) {
    if let successor = replica.successor, !tablet.isMerged, catalog.tablets[successor] == nil,
      // Otherwise this node's catalog is behind, and has not heard of it.
      successor.rawValue <= catalog.drawn.tablet
    {
      replica.leader?.resume(after: successor)
    }
    guard tablet.bounds.isEmpty, !tablet.isMerged, takingOver.insert(replica.id).inserted else { return }
    let id = replica.id
    loop.spawn { await self.takeOver(by: id) }
  }

  // MARK: What is small and quiet

  /// Has the catalog plan the merge of a tablet that is led here and the next one, if both have become small and quiet. A split
  /// that a user has asked for stays.
  func seekMerge() {
    guard environment.settings.mergeBytes > 0, !isSeekingMerge, !isDiskFull else { return }
    let catalog = environment.catalog.current
    let quiet = replicas.values.filter { $0.origins.quietLooks >= environment.settings.mergeQuietLooks }
    let automatic = Set(catalog.tablets.values.filter(\.hasAutomaticStart).map(\.table))
    let pairs = quiet.map(\.id).sorted().compactMap { id -> (TabletID, TabletID)? in
      guard let tablet = catalog.tablets[id], automatic.contains(tablet.table), tablet.split == nil,
        let next = catalog.neighbour(after: tablet), next.hasAutomaticStart, next.split == nil
      else { return nil }
      return (id, next.id)
    }
    if pairs.isEmpty { return }
    isSeekingMerge = true
    loop.spawn { await self.planMerge(ofOneOf: pairs) }
  }

  private func planMerge(ofOneOf pairs: [(TabletID, TabletID)]) async {
    defer { isSeekingMerge = false }
    let settings = environment.settings
    let policy = MergePolicy(
      bytesMax: UInt64(settings.mergeBytes), splitBytes: UInt64(settings.splitBytes),
      quietLooksMin: settings.mergeQuietLooks)
    for (left, right) in pairs {
      // The other one is asked only if this one would be merged with an empty one.
      guard let use = replicas[left]?.use, policy.merges(use, TabletUse(bytes: 0, quietLooks: .max)),
        let services = environment.peers.services, case .use(let other)? = await services.ask(right, .use),
        policy.merges(use, other)
      else { continue }
      // A merge that is given up has held up requests: the next attempt waits for another quiet time.
      replicas[left]?.origins = RequestOrigins()
      // One at a time.
      if await services.change(.mergeTablets(.plan(left, right))) { return }
    }
  }

  // MARK: The tablet that takes over

  private func takeOver(by id: TabletID) async {
    defer { takingOver.remove(id) }
    guard let replica = replicas[id], replica.refusal(Void.self) == nil, let services = environment.peers.services,
      let hasAll = try? replica.hasTakenOverAll()
    else { return }
    let parts = environment.catalog.current.predecessors(of: id).map(\.id)
    if parts.isEmpty { return }
    if !hasAll, await !take(parts, into: id, services) {
      // They cannot be had now. They serve no statement meanwhile, so there is no second attempt.
      replica.probe("a merge is given up by the new tablet")
      _ = await services.change(.mergeTablets(.giveUp(id)))
      return
    }
    if await services.change(.mergeTablets(.finish(id))) {
      environment.logger.notice(
        "tablets are merged",
        metadata: ["tablets": "\(parts.map(\.description).joined(separator: ", "))", "new": "\(id)"])
    }
  }

  /// Whether it has all that the others have, in its log.
  private func take(_ parts: [TabletID], into id: TabletID, _ services: TransactionPeers.Services) async -> Bool {
    // Where one of them cannot be had, the other one is not copied for nothing. Both are asked at the same time: a transaction that
    // has begun in one may need the other to come to its end.
    let areReady = await withTaskGroup(of: Bool.self) { group in
      for part in parts { group.addTask { await services.rows(of: part, for: id, after: []) != nil } }
      return await group.reduce(true) { $0 && $1 }
    }
    guard areReady else { return false }
    for part in parts {
      var key: [UInt8]? = []
      while let last = key {
        guard let rows = await services.rows(of: part, for: id, after: last), let replica = replicas[id] else {
          return false
        }
        // What is written here is later than all that was read there.
        environment.clock.raise(to: rows.time)
        let taken = TakenRows(
          versions: rows.versions, isLast: rows.isLast && part == parts.last, historyCutoff: rows.historyCutoff)
        guard let leader = replica.leader else { return false }
        let answer = await stepAnswer { leader.takeOver(taken, token: $0) }
        guard case .done = answer else { return false }
        key = rows.isLast ? nil : rows.versions.last?.key
      }
    }
    return true
  }

  // MARK: Those that are taken over

  /// What a tablet has, from the moment on in which no transaction has anything there any more.
  func surrender(
    _ replica: TabletReplica, to successor: TabletID, after key: [UInt8]
  ) async -> TabletAnswer<TransactionAnswer> {
    if let refusal = replica.refusal(TransactionAnswer.self) { return refusal }
    guard let tablet = environment.catalog.current.tablets[replica.id], tablet.successor == successor,
      let store = replica.store
    else { return .notReady }
    guard replica.successor == successor else {
      // All of it would have to go through a log while statements wait.
      guard let ranges = try? store.ranges(within: tablet.bounds) else { return .notReady }
      let size = ranges.reduce(store.memtableBytes) { $0 + store.approximateSize(lower: $1.lower, upper: $1.upper) }
      guard size <= environment.settings.mergedBytesMax else {
        return .failed(SQLError(.objectNotInPrerequisiteState, "\(replica.id) is too large to be merged"))
      }
      if replica.successor == nil { begin(TabletCut(key: [], child: successor), of: replica) }
      return .notReady
    }
    let bytesMax = environment.settings.takenBytesMax
    let time = replica.appliedTime
    do {
      let (versions, isLast) = try await workOnReader {
        try store.versions(in: tablet.bounds, after: key, bytesMax: bytesMax)
      }
      return .done(
        .surrendered(
          SurrenderedRows(versions: versions, isLast: isLast, time: time, historyCutoff: replica.historyCutoff)))
    } catch let error as StorageError {
      return replica.answer(for: .storage(error))
    } catch {
      return .notReady
    }
  }
}

extension TransactionPeers.Services {
  fileprivate func rows(of tablet: TabletID, for successor: TabletID, after key: [UInt8]) async -> SurrenderedRows? {
    guard case .surrendered(let rows)? = await ask(tablet, .surrender(to: successor, after: key)) else { return nil }
    return rows
  }
}

extension Store {
  /// All versions of a tablet's documents, behind a version's key, up to so many bytes and one more.
  fileprivate func versions(
    in bounds: TabletSpan, after key: [UInt8], bytesMax: Int
  ) throws(StorageError) -> (versions: [StoredVersion], isLast: Bool) {
    // What a tablet keeps for itself lies before all rows.
    let rest = KeyRange(lower: key.isEmpty ? KeyRange.firstRow : key + [0], upper: KeyRange.everything.upper)
    var versions: [StoredVersion] = []
    var bytes = 0
    for range in try ranges(within: bounds).intersection(rest) {
      var cursor = try self.cursor(.regular, lower: range.lower, upper: range.upper, pointPrefix: nil)
      while cursor.isValid {
        if bytes >= bytesMax { return (versions, false) }
        let version = StoredVersion(key: cursor.key, value: cursor.value)
        bytes += version.byteCount
        versions.append(version)
        try cursor.next()
      }
    }
    return (versions, true)
  }
}
