import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionRegistry
import Synchronization
import Values

/// A `QueryTree`, compiled for the node that has its rows. The gateway has one for each statement, and so has each node that it was sent to.
package final class LeaderProgram: LeaderPlan {
  package let tree: QueryTree
  package let relations: [RelationUse]
  package let scans: [Scan]
  let firstScan: LeaderScan.Compiled?
  /// Whether a run yields what its operators have counted, in place of its rows.
  private let isCounted: Bool
  private let open: Opener
  /// What expressions read for each row beside the row.
  private let rowParameters: [Int]
  private let constantBytes: Int
  /// A snapshot before this time may lack index entries, or have partitions that the plan leaves out.
  private let readableFrom: HybridTime
  private let knownEncoding = Mutex<EncodedPlan??>(nil)

  package init(_ tree: QueryTree, isCounted: Bool) throws(SQLError) {
    var compiler = PlanCompiler(for: tree.root, isAtLeader: true, isCounted: isCounted)
    let all = tree.root.nodes.compactMap(\.scan)
    self.isCounted = isCounted
    var bytes = 0
    for expression in tree.root.nodes.flatMap(\.expressionsAtNode) {
      _ = expression.contains { node in
        if case .parameter(let number, _) = node { compiler.rowParameters.insert(number) }
        if case .constant(let value, _) = node { bytes += value.heapSizeEstimate }
        return false
      }
    }
    constantBytes = bytes
    self.tree = tree
    scans = all.flatMap(\.counted)
    open = try compiler.compile(tree.root)
    firstScan = compiler.scans.first
    rowParameters = compiler.rowParameters.filter { $0 < tree.parameterCount }
    relations = compiler.scans.flatMap { [$0.columns.use] + $0.searches.filter { $0.toRow != nil }.map(\.columns.use) }
    let indexTimes = all.flatMap { scan in
      let read = scan.access.searches.map(\.relation.id)
      return scan.access.table.indexes.filter { read.contains($0.relation) }.map(\.readableFrom)
    }
    readableFrom = (indexTimes + relations.compactMap(\.partitionsKnownFrom)).filter { $0 < .max }.max() ?? .zero
  }

  /// For `ShippedWork.plans`.
  package static let decoder: LeaderPlanDecoder = { bytes, catalog in
    (try? QueryTree.decoding(bytes, in: catalog)).flatMap { try? LeaderProgram($0.tree, isCounted: $0.isCounted) }
  }

  // MARK: At the leader

  package func run(over tablet: any LeaderRows, _ context: EvaluationContext) throws(SQLError) -> [Row] {
    guard context.parameters.count == tree.parameterCount else {
      throw SQLError(.internalError, "a plan has other parameters than its execution")
    }
    let run = Run(at: tablet, context, counters: isCounted ? ExecutionCounters() : nil)
    run.weigh(bytes: rowParameters.reduce(constantBytes) { $0 + context.parameters[$1].heapSizeEstimate })
    let root = try open(run, context, .all)
    var rows: [Row] = []
    while let more = try root.nextWithoutWaiting() { if rows.isEmpty { rows = more } else { rows += more } }
    return run.counters?.rows(for: tree.root) ?? rows
  }

  // MARK: At the gateway

  package var encoded: EncodedPlan? {
    knownEncoding.withLock { known in
      if known == nil { known = .some(encoding()) }
      return known ?? nil
    }
  }

  private func encoding() -> EncodedPlan? {
    let uses = tree.root.nodes.map(\.readsSession)
    return uses.contains(nil)
      ? nil : EncodedPlan(bytes: tree.encoded(isCounted: isCounted), readsSession: uses.contains(true))
  }

  /// Whether the snapshot of a transaction is too old for the plan.
  func isTooNew(for transaction: any Transaction) -> Bool {
    transaction.options.isolation > .readCommitted && transaction.earliestRead < readableFrom
  }
}

/// Stands for the tablet of a query that reads no table.
final class NoRows: LeaderRows {
  func read(_ relation: RelationUse, at key: [UInt8], into row: inout Row) -> Bool { false }

  func scan(
    _ relation: RelationUse, _ ranges: [KeyRange], isBackward: Bool, versionsMax: Int, into row: inout Row,
    _ take: (inout Row) throws(SQLError) -> Bool
  ) -> ScanEnd { ScanEnd(stop: nil, versionCount: 0) }

  func intersect(_ relation: RelationUse, _ ranges: [KeyRange], stepsMax: Int) -> Intersection? { nil }
}

extension PlanNode {
  fileprivate var expressionsAtNode: [Expression] {
    scan?.atNode.rowExpressions ?? expressions
  }
}
