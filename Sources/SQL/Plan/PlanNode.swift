import Expressions
import Keys
import Schema
import Values

/// One operator of a physical plan, with the operators below it. The executor runs this tree, and EXPLAIN prints it.
package struct PlanNode: Sendable {
  package indirect enum Operation: Sendable {
    case scan(TableScan)
    /// One row without columns.
    case result
    /// Rows that are no table's. A system view may leave out rows that fail the filter.
    case source(RowSource, filter: Expression?)
    /// The first relation of some joins, in batches of columns. Its way to the rows is chosen when it is opened.
    case relation(JoinLeaf, isAlone: Bool)
    /// The output of a query that the gateway computes in stages over its joins: windows, calls, many rows and their like.
    case block(SelectPlan)
    case project(PlanNode, filter: Expression?, [Expression])
    /// Yields the keys of each group, and then its aggregates.
    case group(PlanNode, by: [Expression], [AggregateCall])
    case sort(PlanNode, [SortKey])
    /// The first of consecutive rows that are equal in these columns.
    case unique(PlanNode, [Int])
    case limit(PlanNode, RowLimit)
    case append([PlanNode])
    /// Yields the columns of its input, and then those of the right side.
    case join(PlanNode, JoinStep)
    /// Yields the columns of its input, and then the subquery's value.
    case subplan(PlanNode, Subplan)
    case initPlan(InitPlan, body: PlanNode)
  }

  package var operation: Operation
  /// Estimated, for one run; nil where the planner made no estimate.
  package var rowCount: Double?
  /// What EXPLAIN ANALYZE counts it as; nil where it is not counted.
  package var step: String?

  package init(_ operation: Operation, rowCount: Double? = nil, step: String? = nil) {
    self.operation = operation
    self.rowCount = rowCount
    self.step = step
  }
}

/// A read of one table, by its primary key or by an index.
package struct TableScan: Sendable {
  package indirect enum Access: Sendable {
    case table(TableDescriptor, KeyPlan)
    case index(IndexPath)
    /// The expressions of the scan are over the index's entries.
    case indexOnly(IndexPath)
  }

  package enum Output: Sendable {
    case rows([Expression])
    /// The same. Where the sort above needs its first rows only, each tablet sends no others.
    case top([Expression], [SortKey])
    /// Each tablet groups its own rows.
    case groups(by: [Expression], [AggregateCall])
  }

  package var access: Access
  package var filter: Expression?
  package var output: Output
  /// Nil where the order of the rows does not matter.
  package var direction: ScanDirection?
  package var locking: RowLocking?
  /// What a query of several relations calls the table.
  package var alias: String?
  /// Rows and entries that one run is estimated to look at.
  package var rowsLookedAt = 0.0

  package init(_ access: Access, filter: Expression?, output: Output, direction: ScanDirection?) {
    self.access = access
    self.filter = filter
    self.output = output
    self.direction = direction
  }
}

/// LIMIT and OFFSET, and the cut of columns that were there to sort by.
package struct RowLimit: Sendable {
  package var limit: Expression?
  package var offset: Expression?
  /// The order in which rows beside the last one come, too; nil without `WITH TIES`.
  package var ties: [SortKey]?
  /// Whether the rows that OFFSET skips come, too.
  package var keepsSkippedRows: Bool
  package var visibleCount: Int

  package init(of plan: SelectPlan) {
    (limit, offset, ties) = (plan.limit, plan.offset, plan.hasTies ? plan.sort : nil)
    (keepsSkippedRows, visibleCount) = (plan.keepsSkippedRows, plan.visibleCount)
  }

  init(limit: Expression?, offset: Expression?, ties: [SortKey]?, keepsSkippedRows: Bool, visibleCount: Int) {
    (self.limit, self.offset, self.ties) = (limit, offset, ties)
    (self.keepsSkippedRows, self.visibleCount) = (keepsSkippedRows, visibleCount)
  }
}

extension TableScan.Access {
  /// Nil for a source that is no table.
  package init?(_ source: RowSource) {
    switch source {
    case .table(let table, let keys): self = .table(table, keys)
    case .index(let path): self = .index(path)
    case .indexOnly(let path, _): self = .indexOnly(path)
    case .nothing, .view, .functions, .values, .subquery, .joined, .setOperation, .common: return nil
    }
  }

  package var table: TableDescriptor {
    switch self {
    case .table(let table, _): table
    case .index(let path), .indexOnly(let path): path.table
    }
  }

  /// Whether it reads an inverted index.
  package var searchesTerms: Bool {
    guard case .index(let path) = self else { return false }
    return ([.index(path)] + path.others).contains {
      if case .index(let way) = $0 { way.termCondition != nil } else { false }
    }
  }

  /// The relations that are read by keys which the plan names: more than one for an OR.
  package var searches: [(relation: TableDescriptor, keys: KeyPlan)] {
    switch self {
    case .table(let table, let keys): [(table, keys)]
    case .index(let path), .indexOnly(let path):
      [(path.relation, path.keys)]
        + path.others.map { way in
          switch way {
          case .keys(let keys): (path.table, keys)
          case .index(let other): (other.relation, other.keys)
          }
        }
    }
  }
}

extension TableScan.Output {
  package var expressions: [Expression] {
    switch self {
    case .rows(let projection), .top(let projection, _): projection
    case .groups(let keys, let aggregates):
      SelectPlan.Shape.grouped(by: keys, aggregates: aggregates, having: nil, projection: []).inputExpressions
    }
  }

  package var types: [SQLType] {
    if case .groups(let keys, let aggregates) = self { return keys.map(\.type) + aggregates.map(\.type) }
    return expressions.map(\.type)
  }
}

extension PlanNode {
  /// In the order in which they begin to run.
  package var children: [PlanNode] {
    switch operation {
    case .scan, .result, .source, .relation, .block: []
    case .project(let input, _, _), .group(let input, _, _), .sort(let input, _), .unique(let input, _),
      .limit(let input, _):
      [input]
    case .append(let branches): branches
    case .join(let left, let join): [left] + (join.eachRow.map { [$0.plan] } ?? [])
    case .subplan(let input, let subplan): [input, subplan.eachRow.plan]
    case .initPlan(let first, let body): [first.query, body]
    }
  }

  /// Itself and all below it.
  package var nodes: [PlanNode] { [self] + children.flatMap(\.nodes) }

  package var scans: [TableScan] { nodes.compactMap { if case .scan(let scan) = $0.operation { scan } else { nil } } }

  /// Of its columns.
  package var types: [SQLType] {
    switch operation {
    case .scan(let scan): scan.output.types
    case .result: []
    case .source(let source, _): source.types
    case .relation(let leaf, _): leaf.yielded.map { leaf.types[$0] }
    case .block(let plan): plan.shape.projection.map(\.type)
    case .project(_, _, let projection): projection.map(\.type)
    case .group(_, let keys, let aggregates): TableScan.Output.groups(by: keys, aggregates).types
    case .sort(let input, _), .unique(let input, _), .initPlan(_, let input): input.types
    case .limit(let input, let limit): Array(input.types.prefix(limit.visibleCount))
    case .append(let branches): branches.first?.types ?? []
    case .join(let left, let join):
      join.inBatches.map { all in all.places.map { all.types[$0] } } ?? left.types + (join.eachRow?.plan.types ?? [])
    case .subplan(let input, let subplan): input.types + [subplan.value.type]
    }
  }

  package var aggregates: [AggregateCall] {
    if case .group(_, _, let calls) = operation { return calls }
    if case .scan(let scan) = operation, case .groups(_, let calls) = scan.output { return calls }
    return []
  }

  /// What it computes itself, beside keys.
  package var expressions: [Expression] {
    switch operation {
    case .scan(let scan):
      var filters = [scan.filter]
      if case .index(let path) = scan.access { filters.append(path.entryFilter) }
      return scan.output.expressions + filters.compactMap { $0 }
    case .project(_, let filter, let projection): return projection + [filter].compactMap { $0 }
    case .group(_, let keys, let aggregates): return TableScan.Output.groups(by: keys, aggregates).expressions
    case .limit(_, let limit): return [limit.limit, limit.offset].compactMap { $0 }
    case .join(_, let join): return join.eachRow?.parameters.map(\.value) ?? []
    case .subplan(_, let subplan):
      var all = subplan.eachRow.parameters.map(\.value) + (subplan.condition.map { [$0] } ?? [])
      if case .quantified(let comparison, _) = subplan.value { all.append(comparison) }
      return all
    case .result, .source, .relation, .block, .sort, .unique, .append, .initPlan: return []
    }
  }
}
