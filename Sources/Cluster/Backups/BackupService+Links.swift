import Coding
import Keys
import MVCC
import Schema
import Storage
import Tablet
import Transactions
import Transport
import Values

/// Too few replicas of a branch's tablet could share the files of its origin.
struct LinkFailure: Error {}

/// A branch links its large relations and partitions ("A link" on the page of `Tablet`). It copies the small ones, so that
/// these go on sharing a tablet.
extension BackupService {
  /// The old keys of those that are to be linked, and their size in files.
  func rangesToLink(of selection: Selection, in job: Job) async throws -> (ranges: [KeyRange], byteCount: Int) {
    let (old, live) = (selection.image.catalog, gateway.catalog)
    let ranges: [KeyRange] = try await job.perform {
      let placed = selection.adoption.objects.compactMap { old.tables[$0.id] }.flatMap(old.placedRanges)
      return placed.filter { old.tables[$0.relation].map { Rekeyer.keepsRows(of: $0, in: old) } == true }.map(\.range)
    }
    var parts: [TabletID: [(place: Int, range: KeyRange)]] = [:]
    for (place, range) in ranges.enumerated() {
      for part in live.map.parts(of: range) { parts[part.tablet, default: []].append((place, part.range)) }
    }
    await awaitResolutions(in: parts.sorted { $0.key < $1.key }.map { $0.value.map(\.range) }, at: selection.image.time)
    var sizes = [Int](repeating: 0, count: ranges.count)
    for (tablet, parts) in parts.sorted(by: { $0.key < $1.key }) {
      let measured = await fileBytes(of: parts.map(\.range), in: live.tablets[tablet])
      for (part, size) in zip(parts, measured) { sizes[part.place] += size }
    }
    var rest = sizes.reduce(0, +)
    let copiedMax = max(settings.copiedBytes, rest / 100)
    var linked: [KeyRange] = []
    for place in sizes.indices.sorted(by: { (sizes[$1], $0) < (sizes[$0], $1) }).prefix(Self.linksMax)
    where rest > copiedMax && sizes[place] > settings.copiedBytes / 4 {
      linked.append(ranges[place])
      rest -= sizes[place]
    }
    // The members of a colocation group lie in the same files.
    let groups = Set(linked.compactMap { GroupID(startOf: $0.lower) })
    linked += ranges.filter { GroupID(startOf: $0.lower).map(groups.contains) == true && !linked.contains($0) }
    return (linked, zip(ranges, sizes).reduce(0) { $0 + (linked.contains($1.0) ? $1.1 : 0) })
  }

  /// Returns when the transactions that have committed by a time are resolved. Until then their rows count for no size and cannot
  /// be linked, so the branch would copy them. An error is left to the later steps, which repeat or report it.
  /// - Parameter shares: the ranges of each tablet.
  private func awaitResolutions(in shares: [[KeyRange]], at time: HybridTime) async {
    for share in shares {
      var ranges = share.sorted { KeyRange.isLess($0.lower, $1.lower) }
      // An empty span of time has no rows.
      if (try? await gateway.export(firstOf: &ranges, since: time, at: time)) == nil { return }
    }
  }

  /// Each link costs a tablet.
  private static var linksMax: Int { 256 }

  /// Empty where no replica answers.
  private func fileBytes(of ranges: [KeyRange], in tablet: TabletDescriptor?) async -> [Int] {
    guard let tablet else { return [] }
    if let own = await node.tablets.host(of: tablet.id).fileBytes(of: ranges, in: tablet.id) { return own }
    for other in tablet.members where other != node.configuration.node {
      guard let answer = try? await send(.measure(tablet.id, ranges), to: other, timeoutSeconds: 2) else { continue }
      if let sizes = try? [Int](decodingStartOf: answer), !sizes.isEmpty { return sizes }
    }
    return []
  }

  /// Has the nodes link the tablets that an adoption has made, and returns when these serve.
  /// - Parameter ids: the new id of each old one.
  func link(_ selection: Selection, ids: [TableID: TableID]) async throws {
    let time = max(try await gateway.timeForBackup(), selection.image.time.adding(microseconds: 1))
    // The commit has to come later.
    node.clock.raise(to: time)
    let catalog = gateway.catalog
    var (requests, tablets): ([NodeID: [LinkRequest]], [TabletDescriptor]) = ([:], [])
    var firstKeys: [TabletID: [UInt8]] = [:]
    for range in selection.adoption.linked {
      guard let old = selection.image.catalog.relation(of: range.lower), let new = ids[old.id].flatMap(catalog.anyTable)
      else { throw SQLError.transactionLost }
      let storage = new.storage(like: range.lower, of: old)
      for (tablet, source, keys, prefix) in try Self.links(of: storage, to: range, in: catalog)
      where firstKeys[tablet.id] == nil {
        let own = tablet.bounds.narrowing(storage.wholeRange)
        firstKeys[tablet.id] = own.isEmpty ? storage.keyPrefix : own.lower
        let link = Link(range: keys, prefix: prefix, sourceTime: selection.image.time, time: time)
        let request = LinkRequest(tablet: tablet.id, source: source, link: link)
        for member in tablet.members { requests[member, default: []].append(request) }
        tablets.append(tablet)
      }
    }
    var counts: [TabletID: Int] = [:]
    await withTaskGroup(of: [TabletID].self) { group in
      for (member, requests) in requests.sorted(by: { $0.key < $1.key }) {
        group.addTask { await self.link(requests, at: member) }
      }
      for await made in group { for id in made { counts[id, default: 0] += 1 } }
    }
    guard tablets.allSatisfy({ counts[$0.id, default: 0] > $0.members.count / 2 }) else { throw LinkFailure() }
    _ = try await gateway.change(.openLinked(tablets.map(\.id)), deadline: nil)
    for key in tablets.compactMap({ firstKeys[$0.id] }) {
      var first = [KeyRange(lower: key, upper: key + [0])]
      _ = try await gateway.export(firstOf: &first, since: nil, at: time)
    }
    runtime.faults.probe("a branch links files")
  }

  /// The tablets of a new storage, each with its source, the keys that it shows of that, and their new beginning.
  private static func links(of storage: StorageID, to range: KeyRange, in catalog: CatalogSnapshot) throws
    -> [(tablet: TabletDescriptor, source: TabletID, keys: KeyRange, prefix: [UInt8])]
  {
    let old = StorageID(startOf: range.lower)
    guard let origin = old.group else {
      return try catalog.tablets(in: range.moved(to: storage)).map { tablet in
        let keys = tablet.bounds.hull.moved(to: old)
        guard tablet.awaitsLink, let source = catalog.map.tablet(of: keys.lower) else { throw LinkFailure() }
        return (tablet, source, keys, storage.keyPrefix)
      }
    }
    guard let group = storage.group, storage.index == old.index else { throw LinkFailure() }
    let ids = catalog.map.tablets(of: group)
    let sources = catalog.map.tablets(of: origin)
    guard ids.count == sources.count else { throw LinkFailure() }
    return try zip(ids, sources).map { id, source in
      guard let tablet = catalog.tablets[id], tablet.awaitsLink else { throw LinkFailure() }
      return (tablet, source, origin.keys, group.keys.lower)
    }
  }

  /// - Returns: the tablets of which the node has made its replica.
  private func link(_ requests: [LinkRequest], at member: NodeID) async -> [TabletID] {
    var made: [TabletID] = []
    var rest = requests[...]
    while !rest.isEmpty {
      let begun = Array(rest.prefix(Self.linksAtOnce))
      rest.removeFirst(begun.count)
      let answers = await begun.mapConcurrently { await self.link($0, at: member) }
      for (request, isMade) in zip(begun, answers) {
        switch isMade {
        case true?: made.append(request.tablet)
        case false?: rest.removeAll { $0.source == request.source }
        case nil: rest.removeAll()
        }
      }
    }
    return made
  }

  /// A link mostly waits for syncs, so several overlap well.
  private static var linksAtOnce: Int { 4 }

  /// - Returns: whether the node has made its replica; nil where it does not answer.
  private func link(_ request: LinkRequest, at member: NodeID) async -> Bool? {
    if member == node.configuration.node { return await node.tablets.link(request) }
    let answer = try? await node.transport.call(
      NodeService.link.rawValue, request.encoded(), to: member, timeoutNanoseconds: 10_000_000_000)
    return answer.map { $0 == [1] }
  }
}
