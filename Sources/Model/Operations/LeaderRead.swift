import Expressions
import Keys
import Schema
import Synchronization
import Values

/// A whole query that the node which leads its tablets runs in one call, at one time.
package struct LeaderRead: Sendable {
  package var plan: any LeaderPlan
  /// Has the parameters.
  package var context: EvaluationContext
  /// Its leader gets the query.
  package var tablet: TabletID
  /// Whether it may also read the other tablets that this node leads.
  package var readsOtherTablets = false
  /// Counts what the read costs. It stays at the gateway.
  package var meter: ReadMeter?

  package init(_ plan: any LeaderPlan, _ context: EvaluationContext, in tablet: TabletID) {
    self.plan = plan
    self.context = context
    self.tablet = tablet
  }
}

/// What one execution of a plan takes to another node.
package struct PlanArguments: Sendable {
  package var parameters: [Datum]
  /// Nil where the plan reads nothing of its session.
  package var session: SessionContext?

  package init(parameters: [Datum], session: SessionContext?) {
    (self.parameters, self.session) = (parameters, session)
  }

  package init(of read: LeaderRead, withSession: Bool) {
    self.init(parameters: read.context.parameters, session: withSession ? read.context.session : nil)
  }

}

extension LeaderRead {
  /// Of another node.
  /// - Parameter clock: microseconds, by which the plan measures its time.
  package init(
    _ plan: any LeaderPlan, with arguments: PlanArguments, in tablet: TabletID, clock: @escaping @Sendable () -> Int64
  ) {
    let session = arguments.session
    let context = EvaluationContext(
      statementTime: session?.statementTime ?? 0, transactionTime: session?.transactionTime ?? 0,
      settings: session?.settings ?? .standard, parameters: arguments.parameters, clock: clock)
    self.init(plan, context, in: tablet)
  }
}

/// How a `LeaderRead` ended. A leader reports no errors of a query: the gateway meets them itself.
package enum LeaderOutcome: Sendable {
  case rows([Row])
  /// The leader is elsewhere, or has to wait. The call takes one round trip, and yields one of the other cases.
  case waits(@Sendable () async throws(SQLError) -> LeaderOutcome)
  /// The run has used its budget, needs rows that another node leads, or has met an error.
  case failed(SQLError)
  /// This attempt was not possible. The next execution may succeed.
  case declined
}

/// Some keys of a table or an index.
package typealias RelationKeys = (table: TableID, selection: KeySelection)

/// A plan that is ready to run over the rows of a node. The module `Executor` implements it.
package protocol LeaderPlan: AnyObject, Sendable {
  /// All relations that it may read.
  var relations: [RelationUse] { get }

  /// Nil where it cannot run on another node.
  var encoded: EncodedPlan? { get }

  func run(over tablet: any LeaderRows, _ context: EvaluationContext) throws(SQLError) -> [Row]
}

/// Makes a plan from `EncodedPlan.bytes`; nil where the catalog has other versions of its relations.
package typealias LeaderPlanDecoder = @Sendable ([UInt8], CatalogSnapshot) -> (any LeaderPlan)?

/// Some columns of one version of a table or an index.
package struct RelationUse: Sendable {
  package var table: TableID
  package var version: UInt32
  /// Positions, ascending.
  package var columns: [Int]
  /// Of a table with partitions, and of its indexes: the table's `readableFrom`.
  package var partitionsKnownFrom: HybridTime?

  package init(_ relation: TableDescriptor, columns: [Int], of table: TableDescriptor) {
    self.table = relation.id
    version = relation.version
    self.columns = columns
    partitionsKnownFrom = table.partitioning == nil ? nil : table.readableFrom
  }
}

/// The rows of a node's tablets as of one time. It is valid during one call of `LeaderPlan.run`, and never waits.
///
/// Both calls set the used columns of `row`, which is as wide as the relation. They throw where a key is out of reach, or
/// where the read would have to wait.
package protocol LeaderRows: AnyObject {
  /// - Returns: whether a row has that key.
  func read(_ relation: RelationUse, at key: [UInt8], into row: inout Row) throws(SQLError) -> Bool

  /// Hands each row to `take`, until that returns false. It may move the values out of the row.
  /// - Parameter ranges: sorted and disjoint.
  /// - Throws: 54000 beyond `versionsMax` stored versions.
  func scan(
    _ relation: RelationUse, _ ranges: [KeyRange], isBackward: Bool, versionsMax: Int, into row: inout Row,
    _ take: (inout Row) throws(SQLError) -> Bool
  ) throws(SQLError) -> ScanEnd

  /// Finds the endings that keys have behind all of some prefixes, and perhaps more.
  /// - Parameter ranges: sorted and disjoint; each has the keys that begin with its lower bound.
  /// - Returns: nil where a transaction's writes lie over the stored keys.
  /// - Throws: 54000 beyond `stepsMax`.
  func intersect(_ relation: RelationUse, _ ranges: [KeyRange], stepsMax: Int) throws(SQLError) -> Intersection?
}

package struct Intersection {
  /// Behind the first prefix, in order. Some may have no row at the read's time.
  package var keys: [[UInt8]]
  package var stepCount: Int

  package init(keys: [[UInt8]], stepCount: Int) {
    self.keys = keys
    self.stepCount = stepCount
  }
}

package struct ScanEnd {
  /// The key of the row at which the scan was stopped; nil where it reached the end.
  package var stop: [UInt8]?
  /// Stored versions that it looked at.
  package var versionCount: Int

  package init(stop: [UInt8]?, versionCount: Int) {
    self.stop = stop
    self.versionCount = versionCount
  }

  /// What the scan has not reached of its ranges.
  package func rest(of ranges: [KeyRange], isBackward: Bool) -> [KeyRange] {
    guard let stop else { return [] }
    return ranges.intersection(
      isBackward
        ? KeyRange(lower: [], upper: stop)
        : KeyRange(lower: KeyRange.successor(ofPrefix: stop) ?? [0xff], upper: KeyRange.everything.upper))
  }
}

/// A plan as it travels. A node gets its bytes once, and after that its id.
package final class EncodedPlan: Sendable {
  package let bytes: [UInt8]
  /// Whether it reads the session's times or settings, which then travel with each execution.
  package let readsSession: Bool
  private let sent = Mutex<(id: RequestID?, nodes: [NodeID])>((nil, []))

  package init(bytes: [UInt8], readsSession: Bool) {
    self.bytes = bytes
    self.readsSession = readsSession
  }

  /// Notes that the plan goes to a node.
  /// - Parameter newID: called for the first node.
  package func send(to node: NodeID, newID: () -> RequestID) -> (id: RequestID, wasSentBefore: Bool) {
    sent.withLock { sent in
      let (id, wasSent) = (sent.id ?? newID(), sent.nodes.contains(node))
      sent.id = id
      if !wasSent { sent.nodes.append(node) }
      return (id, wasSent)
    }
  }
}
