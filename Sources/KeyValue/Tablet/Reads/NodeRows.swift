import Keys
import MVCC
import Mutants
import Operations
import Runtime
import Schema
import Storage
import Values

/// What a query sees of the tablets that a node leads, without waiting: of those on the calling loop their replicas, and of the
/// others their read offers.
///
/// A tablet has the same rows at all times from its last write to its safe time. The query's time lies in that span for each tablet that it
/// has read, so it need not be known before the last one.
final class NodeRows: LeaderRows {
  /// What has to be served before the query can run.
  struct Wait: Sendable {
    var tablet: TabletID
    var time: HybridTime?
    var selection: KeySelection
    var transaction: TransactionID?
  }

  typealias Outcome = (answer: TabletAnswer<LeaderAnswer>, wait: Wait?)

  private final class Tablet {
    enum Store {
      case replica(TabletReplica)
      indirect case offer(OfferedView, of: TabletHost)
    }

    let store: Store
    let id: TabletID
    let transaction: TransactionReference?
    /// The keys of its latest read.
    var selection = KeySelection.points([])
    var hasTime = false
    /// Whether its time comes from a read lease.
    var isLeased = false

    init(_ id: TabletID, _ store: Store, for transaction: TransactionReference?) {
      self.id = id
      self.store = store
      self.transaction = transaction
    }
  }

  /// What a tablet has of a relation.
  private final class Part {
    let table: TableID
    let tablet: Tablet
    let codec: RowCodec
    /// Without the keys of dropped partitions, where rows may be left.
    let bounds: [KeyRange]
    /// Set once a read by key has shown that no other one can meet an obstacle.
    var points: RowReader?

    init(_ table: TableID, in tablet: Tablet, codec: RowCodec, bounds: [KeyRange]) {
      self.table = table
      self.tablet = tablet
      self.codec = codec
      self.bounds = bounds
    }
  }

  private let request: LeaderRequest
  private let directory: TabletDirectory
  /// Those of the calling loop.
  private let replicas: [TabletID: TabletReplica]
  private let origin: NodeID?
  private let catalog: CatalogSnapshot
  private let faults: any FaultPoints
  private var tablets = ShortList<Tablet>()
  private var parts = ShortList<Part>()
  private var answer: LeaderAnswer
  private var visited = VisitedKeys()
  /// The last write of the tablets that were read, and the tablet with the least safe time.
  private var lastWrite = HybridTime.zero
  private var earliest: TabletID
  /// Why a read was not possible.
  private var refusal: Outcome?

  /// No client sees it: the gateway runs the query then.
  static var stopped: SQLError { SQLError(.programLimitExceeded, "the node cannot run the query") }

  init(
    _ request: LeaderRequest, in directory: TabletDirectory, replicas: [TabletID: TabletReplica], from origin: NodeID?
  ) {
    let environment = directory.hosts[0].environment
    faults = environment.runtime.faults
    catalog = environment.catalog.current
    answer = LeaderAnswer(node: environment.node)
    earliest = request.read.tablet
    self.request = request
    self.directory = directory
    self.replicas = replicas
    self.origin = origin
  }

  func run() -> Outcome {
    do throws(SQLError) {
      _ = try tablet(request.read.tablet)
      answer.rows = try request.read.plan.run(over: self, request.read.context)
      for tablet in tablets { try requireIntact(tablet) }
      if request.listsKeys { answer.keys = visited.selections }
      if tablets.count > 1 { faults.probe("a query reads several tablets of a node") }
      return (.done(answer), nil)
    } catch {
      return refusal ?? (.failed(error), nil)
    }
  }

  /// On all loops.
  var tabletsRead: some Sequence<TabletID> { tablets.lazy.map { $0.id } }

  /// Names each replica that the query has read on the calling loop, with the keys of one read.
  func forEachReplica(_ body: (TabletReplica, KeySelection, TransactionID?) -> Void) {
    for tablet in tablets {
      if case .replica(let replica) = tablet.store { body(replica, tablet.selection, tablet.transaction?.id) }
    }
  }

  /// Asked when the query is over: no compaction may have dropped what it should have met.
  private func requireIntact(_ tablet: Tablet) throws(SQLError) {
    guard tablet.hasTime, let time = answer.time else { return }
    switch tablet.store {
    case .replica(let replica): if replica.store.map({ time < $0.historyCutoff }) ?? true { throw .snapshotTooOld }
    case .offer(var view, let host):
      view.time = time
      guard host.isIntact(view) else { throw wait(for: tablet.selection, in: tablet.id) }
    }
  }

  // MARK: Reads

  func read(_ relation: RelationUse, at key: [UInt8], into row: inout Row) throws(SQLError) -> Bool {
    let reader = try pointReader(for: key, in: relation)
    if request.listsKeys { visited.add(key, of: relation.table) }
    do throws(MVCCError) {
      guard try reader.get(key, at: time, columns: relation.columns, into: &row) else { return false }
    } catch { throw Self.failure(error) }
    answer.rowsRead += 1
    return true
  }

  func scan(
    _ relation: RelationUse, _ ranges: [KeyRange], isBackward: Bool, versionsMax: Int, into row: inout Row,
    _ take: (inout Row) throws(SQLError) -> Bool
  ) throws(SQLError) -> ScanEnd {
    var end = ScanEnd(stop: nil, versionCount: 0)
    let shares = try shares(of: ranges, in: relation)
    for number in shares.indices where end.stop == nil {
      let (tablet, ranges) = shares[isBackward ? shares.count - 1 - number : number]
      let reader = try reader(of: .ranges(ranges), in: try part(of: relation, in: tablet))
      do throws(MVCCError) {
        let own = try reader.scan(
          ranges, isBackward: isBackward, at: time, columns: relation.columns,
          versionsMax: versionsMax - end.versionCount, into: &row
        ) { row throws(SQLError) in
          answer.rowsRead += 1
          return try take(&row)
        }
        end = ScanEnd(stop: own.stop, versionCount: end.versionCount + own.versionCount)
      } catch { throw Self.failure(error) }
    }
    if request.listsKeys { visited.add(ranges, of: relation.table, isBackward: isBackward, through: end) }
    return end
  }

  func intersect(_ relation: RelationUse, _ ranges: [KeyRange], stepsMax: Int) throws(SQLError) -> Intersection? {
    let shares = try shares(of: ranges, in: relation)
    guard shares.count == 1 else { return nil }
    let reader = try reader(of: .ranges(ranges), in: try part(of: relation, in: shares[0].tablet))
    if request.listsKeys {
      visited.add(ranges, of: relation.table, isBackward: false, through: ScanEnd(stop: nil, versionCount: 0))
    }
    do throws(MVCCError) { return try reader.intersect(ranges, at: time, stepsMax: stepsMax) } catch {
      throw Self.failure(error)
    }
  }

  private var time: HybridTime { answer.time ?? .zero }

  private static func failure(_ error: MVCCError) -> SQLError {
    if case .statement(let error) = error { error } else { stopped }
  }

  private func pointReader(for key: [UInt8], in use: RelationUse) throws(SQLError) -> RowReader {
    if let reader = parts.first(where: { $0.table == use.table && $0.bounds.contains(key) })?.points { return reader }
    guard let id = request.reach == nil ? request.read.tablet : catalog.map.tablet(of: key) else { throw Self.stopped }
    let part = try part(of: use, in: id)
    let reader = try reader(of: .points([key]), in: part)
    let isFree =
      switch part.tablet.store {
      case .replica(let replica): replica.ledger.staged.isEmpty && !part.tablet.isLeased
      case .offer(let view, _): view.offer.prepared.isEmpty
      }
    if isFree { part.points = reader }
    return reader
  }

  /// The ranges of each tablet, in key order.
  private func shares(of ranges: [KeyRange], in use: RelationUse) throws(SQLError)
    -> [(tablet: TabletID, ranges: [KeyRange])]
  {
    guard request.reach != nil else { return [(request.read.tablet, ranges)] }
    var shares: [(tablet: TabletID, ranges: [KeyRange])] = []
    for range in ranges {
      let parts = catalog.map.parts(of: range)
      if parts.isEmpty, !range.isEmpty { throw Self.stopped }
      for part in parts {
        if shares.last?.tablet != part.tablet { shares.append((part.tablet, [])) }
        shares[shares.count - 1].ranges.append(part.range)
      }
    }
    return shares
  }

  private func reader(of selection: KeySelection, in part: Part) throws(SQLError) -> RowReader {
    guard selection.isWithin(part.bounds), !faults.perturb("stop a query at its node") else { throw Self.stopped }
    let tablet = part.tablet
    tablet.selection = selection
    switch tablet.store {
    case .replica(let replica):
      try admit(selection, in: replica, of: tablet)
      guard case .success(let reader) = replica.reader(of: selection, by: part.codec, at: time, for: tablet.transaction)
      else { throw refuse(.moved) }
      return reader
    case .offer(let view, _):
      guard view.offer.has(selection),
        let (reader, _) = view.reader(of: part.table, version: part.codec.table.version)
      else { throw wait(for: selection, in: tablet.id) }
      if !tablet.hasTime { try narrow(to: view.offer.appliedTime, view.time, of: tablet) }
      return reader
    }
  }

  // MARK: The time

  /// - Throws: where a read of these keys has to wait.
  private func admit(_ selection: KeySelection, in replica: TabletReplica, of tablet: Tablet) throws(SQLError) {
    let own = tablet.transaction?.id
    guard tablet.hasTime else {
      if own == nil, let leased = replica.leasedTime(request.time, of: selection) {
        tablet.isLeased = true
        return try narrow(to: replica.appliedTime, leased, of: tablet)
      }
      guard let safe = replica.leader?.readTimeAtOnce(request.time, of: selection, for: own) else {
        throw wait(for: selection, in: replica.id)
      }
      // The log may not have the commit time of intents yet.
      return try narrow(to: replica.hasIntents ? safe : replica.appliedTime, safe, of: tablet)
    }
    if tablet.isLeased, replica.leasedTime(request.time, of: selection) == nil { throw refuse(.moved) }
    let later = request.time ?? .max
    if replica.blocker(of: selection, at: time, exceptThrough: time, exceptAfter: later, except: own) != nil {
      throw wait(for: selection, in: replica.id)
    }
  }

  /// Takes in a tablet whose rows are the same at all times of a span.
  private func narrow(to written: HybridTime, _ safe: HybridTime, of tablet: Tablet) throws(SQLError) {
    let (time, lagging) = safe < answer.time ?? .max ? (safe, tablet.id) : (time, earliest)
    let last = request.time == nil ? max(lastWrite, written) : .zero
    // The time stays that of the rows which were read so far.
    if time < last, Rule.queriesAtNodeHaveOneTime.holds {
      refusal = (.notReady, Wait(tablet: lagging, time: last, selection: .points([]), transaction: nil))
      throw Self.stopped
    }
    (tablet.hasTime, answer.time, earliest, lastWrite) = (true, time, lagging, last)
  }

  // MARK: Tablets

  private func part(of use: RelationUse, in id: TabletID) throws(SQLError) -> Part {
    if let part = parts.first(where: { $0.table == use.table && $0.tablet.id == id }) { return part }
    let tablet = try tablet(id)
    guard let relation = catalog.table(use.table, version: use.version) else { throw refuse(.moved) }
    let held: TabletReplica.HeldRelation
    let end: [UInt8]?
    switch tablet.store {
    case .replica(let replica):
      guard let own = replica.held(relation) else { throw refuse(.moved) }
      held = own
      end = replica.cuts.last?.key
    case .offer(let view, _):
      guard let own = view.reader(of: use.table, version: use.version)?.held else {
        throw wait(for: .points([]), in: id)
      }
      held = own
      end = view.offer.end
    }
    var bounds = held.bounds
    if let end { bounds = bounds.map(TabletSpan(lower: [], upper: end).narrowing).filter { !$0.isEmpty } }
    if use.partitionsKnownFrom != nil {
      bounds = bounds.subtracting(catalog.rangesOfDroppedPartitions(in: relation))
    }
    let part = Part(use.table, in: tablet, codec: held.codec, bounds: bounds)
    parts.append(part)
    return part
  }

  private func tablet(_ id: TabletID) throws(SQLError) -> Tablet {
    if let tablet = tablets.first(where: { $0.id == id }) { return tablet }
    if id != request.read.tablet, let reach = request.reach, !reach.transactions.isEmpty,
      reach.catalogVersion != catalog.version
    {
      throw refuse(.moved)
    }
    let (host, transaction) = (directory.host(of: id), transaction(in: id))
    let store: Tablet.Store
    if host.loop.isCurrent {
      guard let replica = replicas[id], replica.leader != nil || replica.holdsReadLease else { throw Self.stopped }
      store = .replica(replica)
    } else if transaction != nil {
      // Only its own loop sees what a transaction has written.
      throw refuse(id == request.read.tablet ? .notReady : .moved)
    } else {
      guard let view = host.view(of: id, at: request.time, from: origin) else {
        // Its leader would need a round across regions for an offer. The gateway has a read lease.
        throw id != request.read.tablet && catalog.isGlobal(id) ? Self.stopped : wait(for: .points([]), in: id)
      }
      store = .offer(view, of: host)
    }
    let tablet = Tablet(id, store, for: transaction)
    tablets.append(tablet)
    return tablet
  }

  private func transaction(in tablet: TabletID) -> TransactionReference? {
    tablet == request.read.tablet ? request.transaction : request.reach?.transactions[tablet]
  }

  private func refuse(_ answer: TabletAnswer<LeaderAnswer>) -> SQLError {
    refusal = (answer, nil)
    return Self.stopped
  }

  private func wait(for selection: KeySelection, in tablet: TabletID) -> SQLError {
    refusal = (
      .notReady,
      Wait(tablet: tablet, time: request.time, selection: selection, transaction: transaction(in: tablet)?.id)
    )
    return Self.stopped
  }
}
