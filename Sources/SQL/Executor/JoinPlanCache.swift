import Coding
import Expressions
import Plan
import Planner
import Schema
import Synchronization

/// The planned joins of one statement, for its later executions. A plan is used again while the parameters let expect about as
/// many rows of each relation as they did when it was made.
package final class JoinPlanCache: Sendable {
  typealias Planned = (tree: JoinTree, rest: [Expression])

  private struct Entry {
    var catalog: CatalogSnapshot
    var tree: JoinTree
    var conditions: [Expression]
    var read: Set<Int>
    var planned: Planned
  }

  /// The newest first.
  private let entries = Mutex<[Entry]>([])
  private static let entriesMax = 8
  /// Planning more has to be open to cancellation.
  private static let relationsMax = 32
  /// By what factor an estimate may differ from that of the plan.
  private static let tolerance = 3.0

  package init() {}

  /// - Parameter conditions: those of WHERE, with their parameters.
  /// - Returns: the plan with the values of this execution; nil where these have to be known for planning.
  func plan(
    _ tree: JoinTree, _ conditions: [Expression], read: Set<Int>, in catalog: CatalogSnapshot,
    _ context: EvaluationContext
  ) -> Planned? {
    guard (2...Self.relationsMax).contains(tree.leaves.count), tree.leaves.allSatisfy(\.isPlainTable),
      conditions.allSatisfy(\.keepsFormWithValues)
    else {
      return nil
    }
    let estimator = RowEstimator(catalog: catalog, context: context)
    for entry in entries.withLock({ $0 })
    where entry.catalog === catalog && entry.read == read && entry.conditions.areSame(as: conditions)
      && entry.tree.isSame(as: tree)
    {
      let known = Self.folded(entry.planned, context)
      let fits = known.tree.leaves.allSatisfy { leaf in
        (1 / Self.tolerance...Self.tolerance).contains(estimator.rows(of: leaf.query) / leaf.rowCount)
      }
      if fits { return known }
    }
    let planned: Planned = JoinPlanner(catalog: catalog, context).plan(tree, conditions, read: read)
    let entry = Entry(catalog: catalog, tree: tree, conditions: conditions, read: read, planned: planned)
    entries.withLock { $0 = [entry] + $0.filter { $0.catalog === catalog }.prefix(Self.entriesMax - 1) }
    return Self.folded(planned, context)
  }

  private static func folded(_ planned: Planned, _ context: EvaluationContext) -> Planned {
    func folded(_ tree: JoinTree) -> JoinTree {
      switch tree {
      case .leaf(var leaf):
        leaf.query.filter = leaf.query.filter?.foldConstants(context)
        return .leaf(leaf)
      case .join(var join):
        (join.left, join.right) = (folded(join.left), folded(join.right))
        return .join(join)
      }
    }
    return (folded(planned.tree), planned.rest.map { $0.foldConstants(context) })
  }
}

extension Expression {
  /// Whether the values of its parameters leave it the same kind of condition. `$1 IS NULL OR a = $1` may become `a = 5`.
  /// A long list is not worth keeping: it is mostly the result of a subquery.
  fileprivate var keepsFormWithValues: Bool {
    guard readsColumns, !isLarger(than: 200) else { return false }
    return switch self {
    case .call, .inList, .quantified: true
    default: !containsParameter
    }
  }
}

extension [Expression] {
  /// Compares the encodings: `Expression.isSame` takes `1.0` for `1.00`, and `'1 day'` for `'24 hours'`.
  fileprivate func areSame(as others: [Expression]) -> Bool { count == others.count && encoding == others.encoding }

  private var encoding: [UInt8] {
    var writer = ByteWriter()
    for expression in self { writer.write(expression) }
    return writer.bytes
  }
}

extension JoinLeaf {
  fileprivate var isPlainTable: Bool {
    guard case .table(_, let keys) = query.source else { return false }
    return keys.isWhole && lateral.isEmpty && query.locking == nil && query.subqueries.isEmpty
  }
}

extension JoinTree {
  /// For trees of plain tables.
  fileprivate func isSame(as other: JoinTree) -> Bool {
    switch (self, other) {
    case (.leaf(let a), .leaf(let b)):
      a.offset == b.offset && a.query.source.table == b.query.source.table
        && (a.query.filter?.conjuncts ?? []).areSame(as: b.query.filter?.conjuncts ?? [])
    case (.join(let a), .join(let b)):
      a.kind == b.kind && a.conditions.areSame(as: b.conditions) && a.left.isSame(as: b.left)
        && a.right.isSame(as: b.right)
    case (.leaf, .join), (.join, .leaf): false
    }
  }
}
