import Keys
import MVCC
import Schema
import Values

/// A whole query, for its tablet's leader.
package struct LeaderRequest: Sendable {
  package var read: LeaderRead
  /// Nil where the leader chooses it.
  package var time: HybridTime?
  /// The reading transaction, if it has written here.
  package var transaction: TransactionReference?
  /// Whether the answer lists the keys that were read, as a serializable transaction needs.
  package var listsKeys = false

  package init(_ read: LeaderRead) { self.read = read }
}

package struct LeaderAnswer: Sendable {
  package var rows: [Row] = []
  /// Nil where the query has read nothing.
  package var time: HybridTime?
  package var rowsRead = 0
  package var node: NodeID
  package var keys: [(table: TableID, selection: KeySelection)] = []

  package init(node: NodeID) { self.node = node }
}

extension TabletHost {
  /// Runs a query now.
  /// - Returns: `notReady` where it would have to wait; `failed` for any error of the query.
  package func runAtOnce(_ request: LeaderRequest, from origin: NodeID? = nil) -> TabletAnswer<LeaderAnswer> {
    attempt(request, from: origin).answer
  }

  /// Runs a query. Where one of its reads has to wait, the whole query runs again afterwards.
  /// - Returns: `moved` where that happens too often. The gateway then reads at a snapshot, which new writes cannot hold up.
  package func run(_ request: LeaderRequest, from origin: NodeID? = nil) async -> TabletAnswer<LeaderAnswer> {
    for _ in 0..<3 {
      let (answer, awaited) = attempt(request, from: origin)
      guard let awaited, let replica = replicas[request.read.tablet] else { return answer }
      _ = await readTime { replica.beginRead(at: request.time, of: awaited, for: request.transaction?.id, token: $0) }
    }
    return .moved
  }

  private func attempt(
    _ request: LeaderRequest, from origin: NodeID?
  ) -> (answer: TabletAnswer<LeaderAnswer>, awaited: KeySelection?) {
    guard let replica = replicas[request.read.tablet] else { return (absent(request.read.tablet), nil) }
    if let refusal = replica.refusal(LeaderAnswer.self) { return (refusal, nil) }
    let rows = ReplicaRows(request, of: replica)
    do throws(SQLError) {
      rows.answer.rows = try request.read.plan.rows(over: rows, request.read.context)
      if let time = rows.answer.time, replica.store.map({ time < $0.historyCutoff }) ?? true { throw .snapshotTooOld }
    } catch {
      return (rows.refusal ?? .failed(error), rows.awaited)
    }
    replica.origins.count(origin ?? environment.node)
    sample(rows.part)
    return (.done(rows.answer), nil)
  }
}

/// What a query sees of a replica, within one turn of its loop. The first read chooses the time of all.
private final class ReplicaRows: LeaderRows {
  private final class Relation {
    let id: TableID
    let known: RetiredRelation
    let held: TabletReplica.HeldRelation
    /// Rows that belong to no partition may be left there.
    var dropped: [KeyRange] = []
    /// Set once a read by key has shown that no other one can meet an obstacle.
    var points: PointReader?

    init(_ id: TableID, _ known: RetiredRelation, _ held: TabletReplica.HeldRelation) {
      self.id = id
      self.known = known
      self.held = held
    }
  }

  private final class PointReader {
    let reader: RowReader
    let time: HybridTime
    let bounds: [KeyRange]

    init(_ reader: RowReader, at time: HybridTime, within bounds: [KeyRange]) {
      (self.reader, self.time, self.bounds) = (reader, time, bounds)
    }
  }

  private let replica: TabletReplica
  private let wanted: HybridTime?
  private let listsKeys: Bool
  /// One of its reads.
  private(set) var part: ReadRequest
  private var relations: [Relation] = []
  var answer: LeaderAnswer
  /// Why a read was not possible, and the keys that it would have to wait for.
  private(set) var refusal: TabletAnswer<LeaderAnswer>?
  private(set) var awaited: KeySelection?

  init(_ request: LeaderRequest, of replica: TabletReplica) {
    self.replica = replica
    wanted = request.time
    listsKeys = request.listsKeys
    answer = LeaderAnswer(node: replica.environment.node)
    let read = TableRead(counting: .points([]), of: TableID(0), version: 0)
    part = ReadRequest(
      tablet: replica.id, read: read, time: nil, resume: nil, maxRows: 0, maxBytes: 0, transaction: request.transaction)
  }

  func read(_ relation: RelationUse, at key: [UInt8], into row: inout Row) throws(SQLError) -> Bool {
    let points = try pointReader(for: key, in: relation)
    do throws(MVCCError) {
      guard try points.reader.get(key, at: points.time, columns: relation.columns, into: &row) else { return false }
    } catch { throw failure(error) }
    answer.rowsRead += 1
    return true
  }

  func scan(
    _ relation: RelationUse, _ ranges: [KeyRange], isBackward: Bool, versionsMax: Int, into row: inout Row,
    _ take: (Row) throws(SQLError) -> Bool
  ) throws(SQLError) -> ScanEnd {
    let (reader, time) = try reader(of: .ranges(ranges), in: relation)
    do throws(MVCCError) {
      return try reader.scan(
        ranges, isBackward: isBackward, at: time, columns: relation.columns, versionsMax: versionsMax, into: &row
      ) { row throws(SQLError) in
        answer.rowsRead += 1
        return try take(row)
      }
    } catch { throw failure(error) }
  }

  func intersect(_ relation: RelationUse, _ ranges: [KeyRange], stepsMax: Int) throws(SQLError) -> Intersection? {
    let (reader, time) = try reader(of: .ranges(ranges), in: relation)
    do throws(MVCCError) { return try reader.intersect(ranges, at: time, stepsMax: stepsMax) } catch {
      throw failure(error)
    }
  }

  private func pointReader(for key: [UInt8], in use: RelationUse) throws(SQLError) -> PointReader {
    let relation = try relation(use)
    if let points = relation.points, points.bounds.contains(key) { return points }
    let (reader, time) = try reader(of: .points([key]), in: use)
    var bounds = relation.held.bounds
    if let cut = replica.cuts.last { bounds = bounds.intersection(KeyRange(lower: [], upper: cut.key)) }
    let points = PointReader(reader, at: time, within: bounds)
    if !listsKeys, relation.dropped.isEmpty, replica.ledger.staged.isEmpty { relation.points = points }
    return points
  }

  private func failure(_ error: MVCCError) -> SQLError {
    if case .statement(let error) = error { error } else { Self.stopped }
  }

  private static var stopped: SQLError { SQLError(.programLimitExceeded, "the leader cannot run the query") }

  private func refuse(_ answer: TabletAnswer<LeaderAnswer>) -> SQLError {
    refusal = answer
    return Self.stopped
  }

  private func reader(of selection: KeySelection, in use: RelationUse) throws(SQLError) -> (RowReader, HybridTime) {
    let relation = try relation(use)
    guard selection.isWithin(relation.held.bounds),
      relation.dropped.allSatisfy({ selection.asRanges.intersection($0).isEmpty })
    else { throw Self.stopped }
    guard let time = time(for: selection) else {
      awaited = selection
      throw refuse(.notReady)
    }
    answer.time = time
    if listsKeys { answer.keys.append((use.table, selection)) }
    (part.read.table, part.read.selection) = (use.table, selection)
    guard
      case .success(let reader) = TabletHost.reader(for: part, of: relation.known, relation.held, at: time, by: replica)
    else { throw refuse(.moved) }
    return (reader, time)
  }

  /// Nil where a read of these keys has to wait.
  private func time(for selection: KeySelection) -> HybridTime? {
    let own = part.transaction?.id
    guard let time = answer.time else { return replica.leader?.readTimeAtOnce(wanted, of: selection, for: own) }
    let blocker = replica.blocker(
      of: selection, at: time, exceptThrough: time, exceptAfter: wanted == nil ? .max : time, except: own)
    return blocker == nil ? time : nil
  }

  private func relation(_ use: RelationUse) throws(SQLError) -> Relation {
    for index in relations.indices where relations[index].id == use.table { return relations[index] }
    let catalog = replica.environment.catalog.current
    guard let known = catalog.readableRelation(use.table, version: use.version), known.until == .max,
      let held = replica.held(known.relation)
    else { throw refuse(.moved) }
    let relation = Relation(use.table, known, held)
    if use.partitionsKnownFrom != nil { relation.dropped = catalog.rangesOfDroppedPartitions(in: known.relation) }
    relations.append(relation)
    return relation
  }
}
