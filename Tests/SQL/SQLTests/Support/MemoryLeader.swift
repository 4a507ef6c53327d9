import Executor
import Expressions
import Keys
import Operations
import Schema
import Values

/// The leader of a tablet in memory. A query that waits goes through its binary form, as on its way to another node.
extension MemoryDataPlane {
  func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome {
    state.withLock { $0.readsAtOnce } ? run(read, over: self) : .waits { self.send(read, to: self) }
  }

  func send(_ read: LeaderRead, to view: MemoryDataPlane) -> LeaderOutcome {
    guard state.withLock({ $0.hasLeaders || $0.readsAtOnce }) else { return .declined }
    var sent = read
    if let encoded = read.plan.encoded {
      guard let plan = LeaderProgram.decoder(encoded.bytes, catalog) else {
        return .rows([[.text("undecodable plan")]])
      }
      sent.plan = plan
      if !encoded.readsSession {
        sent.context = EvaluationContext(
          statementTime: 0, transactionTime: 0, parameters: read.context.parameters, clock: { 0 })
      }
    }
    return run(sent, over: view)
  }

  func run(_ read: LeaderRead, over view: MemoryDataPlane) -> LeaderOutcome {
    let tablet = MemoryTablet(view, read.tablet, rowsMax: state.withLock { $0.leaderRowsMax })
    let rows: [Row]
    do throws(SQLError) {
      rows = try read.plan.run(over: tablet, read.context)
    } catch {
      if tablet.rowsRead > 0 { note("stop at the leader") }
      return .failed(error)
    }
    note("run at the leader")
    read.meter?.countRoundTrip()
    RoundTripMeter.current?.countAnswered()
    read.meter?.countAnswer(of: NodeID(1), rowsRead: tablet.rowsRead, rowsReturned: 0)
    return .rows(rows)
  }
}

extension MemoryTransaction {
  func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome {
    guard mayUseLeader else { return .declined }
    if plane.state.withLock({ $0.readsAtOnce }) { return plane.run(read, over: view) }
    return .waits { self.plane.send(read, to: self.view) }
  }

  private var mayUseLeader: Bool { options.readTime == nil && !hasOwnCatalog(by: .changes) }
}

private final class MemoryTablet: LeaderRows {
  private let plane: MemoryDataPlane
  private let id: TabletID
  private let rowsMax: Int
  private(set) var rowsRead = 0

  init(_ plane: MemoryDataPlane, _ id: TabletID, rowsMax: Int) {
    (self.plane, self.id, self.rowsMax) = (plane, id, rowsMax)
  }

  func read(_ relation: RelationUse, at key: [UInt8], into row: inout Row) throws(SQLError) -> Bool {
    let ranges = KeySelection.points([key]).asRanges
    return try scan(relation, ranges, isBackward: false, versionsMax: .max, into: &row) { _ in false }.stop != nil
  }

  func scan(
    _ relation: RelationUse, _ ranges: [KeyRange], isBackward: Bool, versionsMax: Int, into row: inout Row,
    _ take: (inout Row) throws(SQLError) -> Bool
  ) throws(SQLError) -> ScanEnd {
    guard ranges.allSatisfy({ plane.catalog.map.parts(of: $0).allSatisfy { $0.tablet == id } }) else {
      throw SQLError(.internalError, "keys of another tablet")
    }
    let found = plane.rows(of: try plane.table(relation.table), .ranges(ranges))
    for (key, stored) in isBackward ? found.reversed() : found {
      for column in relation.columns { row[column] = stored[column] }
      guard rowsRead < rowsMax else { throw SQLError(.programLimitExceeded, "the leader stops") }
      rowsRead += 1
      if try !take(&row) { return ScanEnd(stop: key, versionCount: 0) }
    }
    return ScanEnd(stop: nil, versionCount: 0)
  }

  func intersect(_ relation: RelationUse, _ ranges: [KeyRange], stepsMax: Int) -> Intersection? { nil }
}
