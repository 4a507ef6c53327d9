import Expressions
import Keys
import Schema
import Synchronization

/// The physical plan of one query. The node that leads its tablets runs it, or else the gateway.
package final class QueryTree: Sendable {
  package let root: PlanNode
  /// Those of the statement, and behind them those that its plans set.
  package let parameterCount: Int
  /// Whether its rows come of several reads, which have to be of one snapshot.
  package var readsInSteps: Bool { readCount > 1 }
  /// Whether it needs that snapshot before its first read. A leader may find and lock the rows of a `lockedScan` in one request.
  package let beginsWithSnapshot: Bool
  /// As for its root.
  package let onlyReads: Bool
  private let readCount: Int
  private let compiled = Mutex<(any Sendable)?>(nil)

  package init(_ root: PlanNode, parameterCount: Int) {
    self.root = root
    self.parameterCount = parameterCount
    onlyReads = root.onlyReads
    readCount = Self.readCount(of: root)
    beginsWithSnapshot = readCount > 1 && Self.lockedScan(of: root) == nil
  }

  /// Keeps what the executor has made of the tree, for all its executions.
  package func program<Program: Sendable, Failure>(_ make: () throws(Failure) -> Program) throws(Failure) -> Program {
    if let known = compiled.withLock({ $0 }) as? Program { return known }
    let made = try make()
    compiled.withLock { $0 = made }
    return made
  }

  /// 0, 1, or 2 for several.
  private static func readCount(of node: PlanNode) -> Int {
    switch node.operation {
    case .scan(let scan): return if case .index = scan.access { 2 } else { 1 }
    case .common(let table, _):
      return table.query?.tree.readCount ?? 0 > 0 ? 2 : 0
    case .exchange: return 2
    case .lock where LockedScan(node) != nil: return readCount(of: node.inputs[0])
    default:
      // An operator with several inputs may reach its only table long after its first row.
      let counts = node.inputs.map(readCount)
      return counts.count == 1 ? counts[0] : counts.contains { $0 > 0 } ? 2 : 0
    }
  }

  /// The scan and the limit of a query that only locks rows of one table; nil for any other.
  package var lockedScan: (scan: LockedScan, limit: RowLimit?)? { Self.lockedScan(of: root) }

  private static func lockedScan(of root: PlanNode) -> (scan: LockedScan, limit: RowLimit?)? {
    var node = root
    if case .project(nil, let output) = node.operation {
      guard zip(output, node.inputs[0].columns).allSatisfy({ $0.isSame(as: $1.value) }),
        output.count <= node.inputs[0].columns.count
      else { return nil }
      node = node.inputs[0]
    }
    guard case .limit(let limit) = node.operation else { return LockedScan(node).map { ($0, nil) } }
    return LockedScan(node.inputs[0]).map { ($0, limit) }
  }
}

/// Whether an event loop may run a tree, and which leader.
package struct TreePlace: Sendable {
  /// A value of an execution on which the work for each row depends.
  package struct BoundedValue: Sendable {
    package var value: Expression
    package var bytesMax: Int

    package init(_ value: Expression, bytesMax: Int) {
      self.value = value
      self.bytesMax = bytesMax
    }

    package func holds(_ context: EvaluationContext) -> Bool {
      guard let found = value.quickValue(context) else { return false }
      return if case .text(let text) = found { text.utf8.count <= bytesMax } else { found.heapSizeEstimate <= bytesMax }
    }
  }

  /// An event loop runs only executions in which these are small.
  package var boundedValues: [BoundedValue] = []
  /// Whether it looks at few rows, and none of its operators has to wait. Otherwise it only begins on the session's loop.
  package var suitsLeader = false
  /// The tablets that have a part of each of its relations; none where it reads no table.
  package var tablets: [TabletID] = []
  /// Whether the keys of an execution decide on the tablet, as some relation has several.
  package var choosesTablet = false
  /// Whether it may run at a node that leads several of its tablets. `tablets` is empty then.
  package var readsSeveralTablets = false

  package init() {}
}
