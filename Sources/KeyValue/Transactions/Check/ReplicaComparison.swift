import Keys
import MVCC
import Operations
import Runtime
import Schema
import Tablet
import Values

/// Whether every replica has the rows of a relation that the leaders have at one time. It goes through the keys in order, and asks
/// each replica for the range of each batch, as a read of the past does.
struct ReplicaComparison {
  private let relation: TableDescriptor
  private let codec: RowCodec
  private let time: HybridTime
  private let router: Router
  private let deadline: Deadline?
  /// The keys before this one are compared.
  private var position: [UInt8]

  private struct Replica: Hashable {
    var tablet: TabletID
    var node: NodeID
  }
  private var differences: [Replica: (count: Int, example: String)] = [:]
  /// Nodes that are not asked again.
  private var silent: Set<NodeID> = []

  private static let timeoutNanoseconds: UInt64 = 10_000_000_000

  init(of relation: TableDescriptor, at time: HybridTime, by router: Router, deadline: Deadline?) {
    (self.relation, self.time, self.router, self.deadline) = (relation, time, router, deadline)
    codec = RowCodec(table: relation)
    position = relation.wholeRange.lower
  }

  var findings: [String] {
    differences.map { replica, difference in
      "the replica of tablet \(replica.tablet.rawValue) on node \(replica.node.rawValue) differs from its leader in "
        + "\(difference.count) of the rows of \"\(relation.name)\". \(difference.example) is one of them."
    }.sorted()
      + silent.sorted().map {
        "node \($0.rawValue) did not answer, so its replicas of \"\(relation.name)\" are not compared"
      }
  }

  /// - Parameter rows: the leaders' next rows, in key order.
  mutating func compare(next rows: [Row]) async throws(SQLError) {
    guard let last = rows.last, let versions = KeyRange(prefix: try relation.documentKey(for: last)) else { return }
    try await compare(rows, upTo: versions.upper)
  }

  /// The leaders have no more rows.
  mutating func compareRest() async throws(SQLError) { try await compare([], upTo: relation.wholeRange.upper) }

  private mutating func compare(_ rows: [Row], upTo end: [UInt8]) async throws(SQLError) {
    let expected = try encoded(rows)
    var giveUp = router.now + Self.timeoutNanoseconds
    // Each round looks the tablet up again: it may be split, merged or moved meanwhile.
    while let (tablet, selection) = firstShare(upTo: end), let range = selection.hull {
      var answers: [NodeID: [Row]] = [:]
      let nodes = tablet.replicas.filter { !$0.isJoining && !silent.contains($0.node) }.map(\.node)
      for node in nodes { answers[node] = try await read(selection, of: tablet.id, at: node) }
      if answers.count < nodes.count, router.now < giveUp {
        await router.loop.sleep(nanoseconds: 20_000_000)
        continue
      }
      silent.formUnion(nodes.filter { answers[$0] == nil })
      for (node, found) in answers where try encoded(found) != expected {
        let share = try keyed(rows).filter { range.contains($0.key) }
        note(share, try keyed(found), in: Replica(tablet: tablet.id, node: node))
      }
      (position, giveUp) = (range.upper, router.now + Self.timeoutNanoseconds)
    }
    position = end
  }

  private func firstShare(upTo end: [UInt8]) -> (tablet: TabletDescriptor, selection: KeySelection)? {
    TabletShares(of: relation, in: router.catalog.current).shares(of: .ranges([KeyRange(lower: position, upper: end)]))
      .first
  }

  private func encoded(_ rows: [Row]) throws(SQLError) -> [[UInt8]] {
    try rows.map { row throws(SQLError) in
      var bytes: [UInt8] = []
      try codec.encode(row, into: &bytes)
      return bytes
    }
  }

  private typealias KeyedRows = [[UInt8]: (row: Row, bytes: [UInt8])]

  private func keyed(_ rows: [Row]) throws(SQLError) -> KeyedRows {
    var keyed = KeyedRows(minimumCapacity: rows.count)
    for (row, bytes) in zip(rows, try encoded(rows)) { keyed[try relation.documentKey(for: row)] = (row, bytes) }
    return keyed
  }

  private mutating func note(_ expected: KeyedRows, _ found: KeyedRows, in replica: Replica) {
    let keys =
      expected.filter { found[$0.key]?.bytes != $0.value.bytes }.map(\.key) + found.keys.filter { expected[$0] == nil }
    guard let first = keys.min(by: KeyRange.isLess), let row = (expected[first] ?? found[first])?.row else { return }
    let example = relation.shownKey(
      relation.keyPositions, relation.keyPositions.map { row[$0] }, in: router.catalog.current)
    differences[replica, default: (0, example)].count += keys.count
  }

  /// - Returns: nil where the replica cannot serve this time yet.
  private func read(_ selection: KeySelection, of tablet: TabletID, at node: NodeID) async throws(SQLError) -> [Row]? {
    var request = ReadRequest(
      tablet: tablet, read: relation.read(Array(relation.columns.indices), of: selection, where: nil), time: time,
      resume: nil,
      maxRows: router.settings.batchRowsMax, maxBytes: router.settings.batchBytesMax)
    var rows: [Row] = []
    repeat {
      if Task.isCancelled { throw SQLError(.queryCanceled, "canceling statement due to user request") }
      if let deadline, deadline.nanoseconds <= router.now {
        throw SQLError(.queryCanceled, "canceling statement due to statement timeout")
      }
      guard router.catalog.current.tables[relation.id]?.version == relation.version else {
        throw Gateway.changed(relation.name)
      }
      switch await router.readPast(request, at: node) {
      case .answer(.done(let batch)):
        rows += batch.rows
        request.resume = batch.resume
      case .answer(.failed(let error)): throw error
      case .answer, .lost: return nil
      }
    } while request.resume != nil
    return rows
  }
}
