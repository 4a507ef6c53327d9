import Expressions
import Keys
import Operations
import Plan
import Planner
import Schema
import SessionState
import Synchronization
import Values

/// A `QueryTree`, compiled for the node that has its rows. The gateway has one for each statement, and so has each node that it was sent to.
package final class LeaderProgram: LeaderPlan {
  package let tree: QueryTree
  package let relations: [RelationUse]
  package let scans: [Scan]
  private let open: Opener
  private let firstScan: LeaderScan.Compiled?
  /// What expressions read for each row beside the row.
  private let rowParameters: [Int]
  private let constantBytes: Int
  /// A snapshot before this time may lack index entries, or have partitions that the plan leaves out.
  private let readableFrom: HybridTime
  private let knownEncoding = Mutex<EncodedPlan??>(nil)

  /// Values of more bytes may make a cheap expression costly.
  private static let parameterBytesMax = 128 << 10
  /// The time of a search is the size of a row's value times that of the value that it looks for.
  private static let searchBytesMax = 512

  package init(_ tree: QueryTree) throws(SQLError) {
    var compiler = PlanCompiler(folding: nil, isCounted: tree.isCounted)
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
    scans = tree.root.scans.flatMap(\.counted)
    open = try compiler.compile(tree.root)
    (firstScan, rowParameters) = (compiler.scans.first, compiler.rowParameters.filter { $0 < tree.parameterCount })
    relations = compiler.scans.flatMap { [$0.use] + $0.searches.filter { $0.toRow != nil }.map(\.use) }
    let indexTimes = tree.root.scans.flatMap { scan in
      let read = scan.access.searches.map(\.relation.id)
      return scan.access.table.indexes.filter { read.contains($0.relation) }.map(\.readableFrom)
    }
    readableFrom = (indexTimes + relations.compactMap(\.partitionsKnownFrom)).filter { $0 < .max }.max() ?? .zero
  }

  /// For `DataPlane.acceptPlans`.
  package static let decoder: LeaderPlanDecoder = { bytes, catalog in
    (try? QueryTree(decoding: bytes, in: catalog)).flatMap { try? LeaderProgram($0) }
  }

  // MARK: At the leader

  package func run(over tablet: any LeaderRows, _ context: EvaluationContext) throws(SQLError) -> PlanResult {
    guard context.parameters.count == tree.parameterCount else {
      throw SQLError(.internalError, "a plan has other parameters than its execution")
    }
    let run = Run(at: tablet, context)
    run.weigh(bytes: rowParameters.reduce(constantBytes) { $0 + context.parameters[$1].heapSizeEstimate })
    if tree.isCounted { run.counters = ExecutionCounters() }
    let root = try open(run, context, .all)
    var rows: [Row] = []
    do {
      while let more = try root.nextWithoutWaiting() { if rows.isEmpty { rows = more } else { rows += more } }
    } catch {
      // EXPLAIN ANALYZE shows one place for all steps.
      if tree.isCounted { throw error }
      return .stopped(by: error) { [rows] () throws(SQLError) in try root.progress().behind(rows).encoded }
    }
    return .rows(run.counters.map { [[.int8(Int64(rows.count))]] + $0.asRows } ?? rows)
  }

  // MARK: At the gateway

  package var encoded: EncodedPlan? {
    knownEncoding.withLock { known in
      if known == nil { known = .some(encoding()) }
      return known ?? nil
    }
  }

  private func encoding() -> EncodedPlan? {
    let all =
      tree.root.nodes.flatMap(\.expressions) + tree.root.scans.flatMap(\.access.searches).flatMap(\.keys.expressions)
    // A parameter counts as stable, though it needs no session.
    var stable = all.filter { expression in
      expression.replacing { if case .parameter(_, let type) = $0 { .constant(.null, type) } else { nil } }.volatility
        > .immutable
    }
    // The session decides how these write times and names.
    for call in tree.root.nodes.flatMap(\.aggregates) where call.type.kind == .json || call.type.kind == .jsonb {
      stable += call.arguments
    }
    let needsNames = stable.contains { expression in
      expression.contains { node in
        let kind = node.type.kind.element ?? node.type.kind
        return node.type.ownObject != nil || kind.isObjectName || kind == .record
      }
    }
    return needsNames || stable.contains(where: \.storedNeedsCatalog)
      ? nil : EncodedPlan(bytes: tree.encoded(), readsSession: !stable.isEmpty)
  }

  /// Whether the snapshot of a transaction is too old for the plan.
  func isTooNew(for transaction: any Transaction) -> Bool {
    transaction.options.isolation > .readCommitted && transaction.id.start < readableFrom
  }

  /// Whether the gateway may run the tree in the place of this query. A session keeps no snapshot for a query of one read, though
  /// its tree may go through an index.
  func fitsSnapshot(of query: SelectPlan) -> Bool { query.readsInSteps || relations.count <= 1 }

  /// The context of an execution, with the parameters that the plan adds; nil where its values do not suit the plan.
  func context(for given: EvaluationContext) -> EvaluationContext? {
    var bytes = 0
    for value in given.parameters {
      bytes += value.heapSizeEstimate
      if case .numeric = value, !Expression.constant(value, .numeric).isCheap { return nil }
    }
    guard bytes <= Self.parameterBytesMax, given.parameters.count <= tree.parameterCount else { return nil }
    if given.parameters.count == tree.parameterCount, tree.patterns.isEmpty { return given }
    var parameters = given.parameters
    parameters += repeatElement(.null, count: tree.parameterCount - parameters.count)
    for searched in tree.searchValues {
      guard !searched.value.isLarger(than: 100), searched.value.foldsQuickly(given),
        let value = try? searched.value.evaluate(row: [], given), value.heapSizeEstimate <= Self.searchBytesMax
      else { return nil }
      parameters[searched.parameter] = value
    }
    for pattern in tree.patterns {
      guard case .call(let function, let operands, let type) = pattern.condition,
        let value = try? operands[1].evaluate(row: [], given), case .text(let text) = value,
        text.utf8.count <= QueryTree.LikePattern.bytesMax
      else { return nil }
      guard let first = pattern.boundsParameter else { continue }
      guard let bounds = PrefixMatch.bounds(of: .call(function, [operands[0], .constant(value, .text)], type)) else {
        return nil
      }
      (parameters[first], parameters[first + 1]) = (.text(bounds.lower), .text(bounds.upper))
    }
    return given.with(parameters: parameters)
  }

  /// The tablet whose leader gets an execution: that of its first key. Nil where no node is likely to lead all its keys.
  func tablet(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> TabletID? {
    guard tree.choosesTablet else { return tree.tablets.first }
    guard let search = firstScan?.searches[0] else { return nil }
    guard let selection = try? search.keys.selection(in: search.relation, context) else {
      return tree.readsSeveralTablets ? search.relation.allKeys.firstKey.flatMap(catalog.map.tablet) : nil
    }
    guard let part = selection.firstKey.flatMap(catalog.map.part) else { return nil }
    // Hashing is there to spread tablets over the nodes.
    if tree.readsSeveralTablets, search.relation.primaryKey.hashColumnCount == 0 { return part.tablet }
    let isLed = tree.readsSeveralTablets || relations.count == 1 || tree.tablets.contains(part.tablet)
    return isLed && selection.isWithin([part.range]) ? part.tablet : nil
  }
}

/// Stands for the tablet of a query that reads no table.
final class NoRows: LeaderRows {
  func read(_ relation: RelationUse, at key: [UInt8], into row: inout Row) -> Bool { false }

  func scan(
    _ relation: RelationUse, _ ranges: [KeyRange], isBackward: Bool, versionsMax: Int, into row: inout Row,
    _ take: (Row) throws(SQLError) -> Bool
  ) -> ScanEnd { ScanEnd(stop: nil, versionCount: 0) }

  func intersect(_ relation: RelationUse, _ ranges: [KeyRange], stepsMax: Int) -> Intersection? { nil }
}

extension PlanNode {
  fileprivate var expressionsAtNode: [Expression] {
    if case .scan(let scan) = operation { PlanNode(.scan(scan.atNode)).expressions } else { expressions }
  }
}
