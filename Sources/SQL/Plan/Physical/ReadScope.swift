import Expressions
import Keys
import Schema
import Values

/// The keys that one execution of a planned statement can read: the relations of its scans, without the partitions and the tenants
/// that its values exclude. A `READ COMMITTED` snapshot has to be right for these keys only.
package struct ReadScope {
  private let catalog: CatalogSnapshot
  private let context: EvaluationContext
  /// For each parameter. The others get their values while the statement runs.
  private let isKnown: [Bool]
  private var ranges: [KeyRange] = []
  /// The tables that it reads, also those of which its conditions exclude every partition.
  package private(set) var tables: [TableDescriptor] = []
  private var commonTables: Set<ObjectIdentifier> = []

  /// Whether all executions have the same keys.
  package var isFixed: Bool { tables.allSatisfy { $0.partitioning == nil && $0.primaryKey.hashColumnCount == 0 } }

  /// Sorted and disjoint.
  package var keys: [KeyRange] { ranges.merged }

  package init(of given: PhysicalStatement, in catalog: CatalogSnapshot, _ context: EvaluationContext) {
    let statement = if case .explain(let plan) = given.body { plan.statement } else { given }
    self.catalog = catalog
    self.context = context
    isKnown = statement.parametersKnownAtStart
    for change in statement.changes { add(change) }
    add(statement.body)
  }

  private mutating func add(_ body: PhysicalStatement.Body) {
    for query in body.queries { add(query) }
    if case .change(let plan) = body, let direct = plan.direct { add(TableScan.Access(direct.rows, of: plan.table)) }
    if case .insert(let plan) = body, !plan.arbiter.indexes.isEmpty {
      tables.append(plan.table)
      add([plan.table] + plan.table.indexes.compactMap { catalog.tables[$0.relation] }, in: nil)
    }
  }

  private mutating func add(_ table: KeptTable) {
    guard commonTables.insert(ObjectIdentifier(table)).inserted else { return }
    if let query = table.query { add(query) }
    if case .change(let body) = table.rows { add(body) }
  }

  private mutating func add(_ query: PhysicalQuery) {
    for node in query.tree.root.nodes {
      switch node.operation {
      // The `nearest` operator has the partitions of a proposed scan.
      case .scan(let scan) where !scan.isProposed:
        add(scan.access)
        if let keys = scan.fallback?.keys { add(TableScan.Access.table(scan.access.table, keys)) }
      case .common(let table, _): add(table)
      case .nearest(let search):
        add([search.table, catalog.tables[search.index.relation]].compactMap { $0 }, in: search.keys)
      default: break
      }
    }
  }

  private mutating func add(_ access: TableScan.Access) {
    let table = access.table
    tables.append(table)
    if let own = rangesOfTenant(in: access) { return ranges += own }
    for (relation, keys) in access.searches { add([table, relation], in: keys) }
  }

  /// Where a scan gives each hashed column of its table one value: the tablets' ranges that have these rows and their entries.
  private func rangesOfTenant(in access: TableScan.Access) -> [KeyRange]? {
    let table = access.table
    let hashed = Array(table.keyPositions.prefix(table.primaryKey.hashColumnCount))
    let (relation, keys) = access.searches[0]
    // A scan with too many candidates reads all keys.
    guard !hashed.isEmpty, table.partitioning == nil, relation.primaryKey.hashColumnCount == hashed.count,
      relation.primaryKey.hashesTags == table.primaryKey.hashesTags,
      keys.candidates.count >= hashed.count, !keys.candidates.contains(where: \.isOpen)
    else { return nil }
    if case .index(let path) = access.rows {
      guard path.isOneRead, zip(path.index.keys, hashed).allSatisfy({ $0.column == $1 }) else { return nil }
    }
    var prefix: [Datum] = []
    for (candidate, position) in zip(keys.candidates, hashed) {
      guard case .values(let values) = candidate, values.count == 1, knows(values[0]),
        let value = values[0].quickValue(context)?.exactly(as: table.columns[position].type), !value.isNull
      else { return nil }
      prefix.append(value)
    }
    var found: [KeyRange] = []
    for own in [table, relation] {
      guard let range = try? own.keyRange(prefix: prefix, lower: nil, upper: nil) else { return nil }
      found += [range] + catalog.map.parts(of: range).flatMap { catalog.ranges(of: own, in: $0.tablet) }
    }
    return found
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
    guard case .values(let numbers)? = keys.candidates.first, numbers.allSatisfy(knows) else { return nil }
    let values = try? numbers.map { try $0.evaluate(row: [], context) }
    return values?.compactMap { $0.isNull ? nil : $0.exactly(as: Partitioning.columnType) }
  }

  private func knows(_ expression: Expression) -> Bool {
    !expression.contains {
      if case .parameter(let index, _) = $0 { index >= isKnown.count || !isKnown[index] } else { false }
    }
  }
}
