import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// Finds the scans that name values of a global key, and limits them to the partitions of the gateway's region where the plan
/// `assumesNearRows`. Such a plan serves only the executions in which each `NearLookup` finds its entries.
///
/// ```
/// email = $1     ─▶  email = $1 AND apus_partition = 1 AND region = 'eu'
/// ```
struct NearPartitions: RewriteRule {
  static let name = PlanSettings.Rule.nearPartitions
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  private var catalog: CatalogSnapshot { planning.catalog }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    let limited = self.limited(root)
    return limited.map { CarriedPartitionKeys(catalog: catalog).apply(to: $0) } ?? root
  }

  /// Nil where it stays as it is.
  private func limited(_ relation: Relation) -> Relation? {
    guard case .scan(var scan) = relation.operation else {
      let inputs = relation.inputs.map(limited)
      return inputs.allSatisfy { $0 == nil } ? nil : relation.over(zip(inputs, relation.inputs).map { $0 ?? $1 })
    }
    let table = scan.table
    guard table.indexes.contains(where: \.isGlobal), isUnpruned(scan), let near = nearPartitions(of: table) else {
      return nil
    }
    let scope = PartitionScope(numbers: near.compactMap(\.partition?.number).sorted())
    let lookups = catalog.globalKeys(of: table).compactMap { lookup(by: $0, for: scan, in: scope) }
    guard let lookup = lookups.first else { return nil }
    planning.add(lookup)
    guard planning.assumesNearRows else { return nil }
    let listed = scope.condition(on: table)
    let added = [Self.equality(for: listed) ?? listed] + equalities(of: near)
    scan.conditions += added.map { [firstID = scan.firstID] in $0.mapColumns { $0 + firstID } }
    return Relation(.scan(scan))
  }

  /// False where the statement names a partition, or a value of the partition key.
  private func isUnpruned(_ scan: Relation.Scan) -> Bool {
    guard let position = scan.table.partitionPosition, scan.proposedCount == nil else { return false }
    return scan.conditionsOnTable.allSatisfy { condition in
      !condition.columnsUsed.contains(position)
        && condition.fixedColumn.map(scan.table.partitionKeyPositions.contains) != true
    }
  }

  /// Those whose leaders are expected in the gateway's region; nil where that are all or none.
  private func nearPartitions(of table: TableDescriptor) -> [TableDescriptor]? {
    guard let region = planning.context.node.flatMap({ catalog.nodes[$0]?.regionName }) else { return nil }
    let all = catalog.partitions(of: table).filter { !$0.isDivided }
    let near = all.filter { partition in
      catalog.tablets(of: partition).allSatisfy { $0.members.first.flatMap { catalog.nodes[$0]?.regionName } == region }
    }
    return near.isEmpty || near.count == all.count ? nil : near
  }

  private func lookup(by key: GlobalKey, for scan: Relation.Scan, in scope: PartitionScope) -> NearLookup? {
    let table = scan.table
    let conditions = scan.conditionsOnTable.filter {
      !$0.isVolatile && !$0.hasPlaceholder() && !planning.values.isSetLater($0)
    }
    guard catalog.canRead(key.index), table.scope(of: key.index) == nil, table.index(key.index, hasRowsOf: conditions)
    else { return nil }
    let translation = IndexTranslation(key.index, of: table)
    let onEntry = ([scope.condition(on: table)] + conditions).compactMap { translation($0) }
    var keys = KeyPlanner(table: key.relation).plan(conjuncts: onEntry).keys
    // The session's loop computes the values.
    guard keys.candidates.count == key.index.keys.count, !keys.hasNull, keys.expressions.allSatisfy(\.isCheap) else {
      return nil
    }
    keys.addEmptyTie()
    var visibility = scan.visibility
    if case .rows(let condition) = visibility, !isTestable(condition) { visibility = .unknown }
    return NearLookup(key, of: table, visibility, keys: keys, partitionCount: scope.numbers.count)
  }

  /// Whether a tablet can test a condition before the statement runs. The session's loop computes the parts that read no row.
  private func isTestable(_ condition: Expression) -> Bool {
    !condition.isVolatile && !condition.hasPlaceholder() && !condition.mayNeedCatalog
      && !planning.values.isSetLater(condition) && !condition.contains { !$0.readsColumns && !$0.isCheap }
  }

  /// The value of the partition key, where these partitions have just one. Joins on that key then stay in the region, too.
  private func equalities(of near: [TableDescriptor]) -> [Expression] {
    let tops = near.map { leaf in
      sequence(first: leaf) { $0.partition?.parent.flatMap { catalog.tables[$0] } }.reduce(leaf) { $1 }
    }
    guard tops.allSatisfy({ $0.id == tops[0].id }) else { return [] }
    return tops[0].partition?.condition.flatMap(Self.equality).map { [$0] } ?? []
  }

  /// `a = 1` for `a IN (1)`.
  private static func equality(for list: Expression) -> Expression? {
    guard case .inList(let key, let values) = list, case .column = key, values.count == 1 else { return nil }
    return try? FunctionCatalog.bindOperator("=", left: key, right: values[0])
  }
}

extension NearLookup.Visibility {
  /// The visibility inside of a query that is a barrier.
  func limited(by barrier: SelectPlan) -> Self {
    guard case .all = self, barrier.source.isTable, barrier.subqueries.isEmpty,
      case .plain = barrier.shape
    else { return .unknown }
    return barrier.filter.map { .rows($0) } ?? .all
  }
}
