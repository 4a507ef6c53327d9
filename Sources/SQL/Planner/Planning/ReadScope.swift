import Expressions
import Keys
import Plan
import Schema
import Values

/// The keys that one execution of a statement can read: its tables and their indexes, without the partitions that its
/// conditions exclude. A `READ COMMITTED` snapshot has to be right for these keys only.
package struct ReadScope {
  private let catalog: CatalogSnapshot
  private let context: EvaluationContext
  /// Later parameters get their values while the statement runs.
  private let knownParameterCount: Int
  /// Whether its tables are read as the binder has chosen. `TreePlanner` chooses anew.
  private var keepsWays = true
  private var ranges: [KeyRange] = []
  /// The tables that it reads, also those of which its conditions exclude every partition.
  package private(set) var tables: [TableDescriptor] = []
  private var commonTables: Set<ObjectIdentifier> = []

  /// Sorted and disjoint.
  package var keys: [KeyRange] { ranges.merged }

  package init(of given: StatementPlan, in catalog: CatalogSnapshot, _ context: EvaluationContext) {
    let statement = if case .explain(let plan) = given.body { plan.statement } else { given }
    (self.catalog, self.context, knownParameterCount) = (catalog, context, statement.userParameterCount)
    if case .select(let query) = statement.body { keepsWays = query.inner.isEmpty }
    for change in statement.changes { add(change) }
    add(statement.body)
  }

  private mutating func add(_ body: StatementPlan.Body) {
    if let source = body.source { add(source) }
    add(body.subqueries)
    if case .insert(let plan) = body, !plan.arbiter.indexes.isEmpty { add(plan.table, .keys(.whole), filter: nil) }
  }

  private mutating func add(_ subqueries: [SubqueryPlan]) {
    for subquery in subqueries { add(subquery.query) }
  }

  private mutating func add(_ table: CommonTable) {
    guard commonTables.insert(ObjectIdentifier(table)).inserted else { return }
    for query in table.queries { add(query) }
    if case .change(let body) = table.rows { add(body) }
  }

  private mutating func add(_ query: SelectPlan) {
    add(query.subqueries)
    switch query.source {
    case .table(let table, let keys): add(table, .keys(keys), filter: query.filter)
    case .index(let path), .indexOnly(let path, _): add(path.table, .index(path), filter: nil)
    case .common(let table): add(table)
    case .joined(var tree):
      if tree.leaves.contains(where: { $0.query.source.table.flatMap { catalog.tables[$0]?.partitioning } != nil }) {
        tree = JoinPlanner(catalog: catalog, context).push(query.filter?.conjuncts ?? [], into: tree).0
      }
      for leaf in tree.leaves { add(leaf.query) }
    case .nothing, .view, .functions, .values, .subquery, .setOperation:
      for inner in query.source.queries { add(inner) }
    }
  }

  private mutating func add(_ table: TableDescriptor, _ rows: RowChoice, filter: Expression?) {
    let keys: KeyPlan
    var indexes = table.indexes.filter(\.state.isReadable).compactMap { catalog.tables[$0.relation] }
    switch rows {
    // An index may be chosen when the statement runs.
    case .keys(let own): keys = own
    case .index(let path):
      keys = path.keys
      if path.others.isEmpty, keepsWays {
        indexes = [path.relation] + indexes.filter { table.index(relation: $0.id)?.nearest != nil }
      }
      // They may be about other partitions.
      if table.partitioning != nil { for other in path.others { add(table, other, filter: nil) } }
    }
    tables.append(table)
    let numbers = partitions(of: table, keys, filter: filter)
    for relation in [table] + indexes {
      guard let numbers else {
        ranges += relation.allKeys.asRanges
        continue
      }
      ranges += numbers.map { (try? relation.keyRange(prefix: [$0], lower: nil, upper: nil)) ?? relation.wholeRange }
    }
  }

  /// The numbers of the partitions that are read; nil where there are no partitions, or the numbers are not known yet.
  private func partitions(of table: TableDescriptor, _ keys: KeyPlan, filter: Expression?) -> [Datum]? {
    guard table.partitioning != nil else { return nil }
    var keys = keys
    if keys.isWhole {
      let known = Expression.conjunction(filter?.conjuncts.filter(isKnown) ?? [])
      keys = KeyPlanner(table: table).plan(PartitionPruning(table: table, catalog: catalog)(known)).keys
    }
    guard case .values(let numbers)? = keys.candidates.first, numbers.allSatisfy(isKnown) else { return nil }
    let values = try? numbers.map { try $0.evaluate(row: [], context) }
    return values?.compactMap { $0.isNull ? nil : $0.exactly(as: Partitioning.columnType) }
  }

  private func isKnown(_ expression: Expression) -> Bool {
    !expression.contains { if case .parameter(let index, _) = $0 { index >= knownParameterCount } else { false } }
  }
}
