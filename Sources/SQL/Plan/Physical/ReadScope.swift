import Expressions
import Keys
import Schema
import Values

/// The keys that one execution of a planned statement can read: the relations of its scans, without the partitions that its
/// values exclude. A `READ COMMITTED` snapshot has to be right for these keys only.
package struct ReadScope {
  private let catalog: CatalogSnapshot
  private let context: EvaluationContext
  /// Later parameters get their values while the statement runs.
  private let knownParameterCount: Int
  private var ranges: [KeyRange] = []
  /// The tables that it reads, also those of which its conditions exclude every partition.
  package private(set) var tables: [TableDescriptor] = []
  private var commonTables: Set<ObjectIdentifier> = []

  /// Sorted and disjoint.
  package var keys: [KeyRange] { ranges.merged }

  package init(of given: StatementPlan, in catalog: CatalogSnapshot, _ context: EvaluationContext) {
    let statement = if case .explain(let plan) = given.body { plan.statement } else { given }
    self.catalog = catalog
    self.context = context
    knownParameterCount = statement.userParameterCount
    for change in statement.changes { add(change) }
    add(statement.body)
  }

  private mutating func add(_ body: StatementPlan.Body) {
    for query in body.queries { add(query) }
    if case .change(let plan) = body, let direct = plan.direct { add(TableScan.Access(direct.rows, of: plan.table)) }
    if case .insert(let plan) = body, !plan.arbiter.indexes.isEmpty {
      tables.append(plan.table)
      add([plan.table] + plan.table.indexes.compactMap { catalog.tables[$0.relation] }, in: nil)
    }
  }

  private mutating func add(_ table: CommonTable) {
    guard commonTables.insert(ObjectIdentifier(table)).inserted else { return }
    for query in table.queries { add(query) }
    if case .change(let body) = table.rows { add(body) }
  }

  private mutating func add(_ query: SelectPlan) {
    for node in query.tree?.root.nodes ?? [] {
      switch node.operation {
      // The `nearest` operator has the partitions of a proposed scan.
      case .scan(let scan) where !scan.isProposed: add(scan.access)
      case .common(let table): add(table)
      case .nearest(let search):
        add([search.table, catalog.tables[search.index.relation]].compactMap { $0 }, in: search.keys)
      default: break
      }
    }
  }

  private mutating func add(_ access: TableScan.Access) {
    let table = access.table
    tables.append(table)
    for (relation, keys) in access.searches { add([table, relation], in: keys) }
  }

  /// - Parameter relations: a table, and some of its indexes.
  private mutating func add(_ relations: [TableDescriptor], in keys: KeyPlan?) {
    let numbers = relations[0].partitioning == nil ? nil : keys.flatMap(partitions)
    for relation in relations {
      guard let numbers else {
        ranges += relation.allKeys.asRanges
        continue
      }
      ranges += numbers.map { (try? relation.keyRange(prefix: [$0], lower: nil, upper: nil)) ?? relation.wholeRange }
    }
  }

  /// The numbers of the partitions that are read; nil where they are not known yet.
  private func partitions(of keys: KeyPlan) -> [Datum]? {
    if !keys.alternatives.isEmpty {
      let all = keys.alternatives.compactMap(partitions)
      return all.count == keys.alternatives.count ? Array(all.joined()) : nil
    }
    guard case .values(let numbers)? = keys.candidates.first, numbers.allSatisfy(isKnown) else { return nil }
    let values = try? numbers.map { try $0.evaluate(row: [], context) }
    return values?.compactMap { $0.isNull ? nil : $0.exactly(as: Partitioning.columnType) }
  }

  private func isKnown(_ expression: Expression) -> Bool {
    !expression.contains { if case .parameter(let index, _) = $0 { index >= knownParameterCount } else { false } }
  }
}
