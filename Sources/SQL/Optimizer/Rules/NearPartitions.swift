import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// Finds the scans that name values of a global key, or the parents of a regional table's rows. It limits them to the partitions of the
/// gateway's region where the plan `assumesNearRows`. Such a plan serves only the executions for which its `NearPremises` hold.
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
    guard root.contains(where: { if case .scan(let scan) = $0 { scan.table.partitioning != nil } else { false } })
    else { return root }
    var followed = FollowedRegions(planning)
    let limited = self.limited(root, &followed)
    let whole = followed.apply(to: limited)
    return planning.assumesNearRows && whole !== root ? CarriedPartitionKeys(catalog: catalog).apply(to: whole) : root
  }

  private func limited(_ relation: Relation, _ followed: inout FollowedRegions) -> Relation {
    guard case .scan(var scan) = relation.operation else {
      return relation.over(relation.inputs.map { limited($0, &followed) })
    }
    let table = scan.table
    guard table.isRegional || table.indexes.contains(where: \.isGlobal), scan.proposedCount == nil,
      let near = nearPartitions(of: table)
    else { return relation }
    let scope = PartitionScope(numbers: near.compactMap(\.partition?.number).sorted())
    let keys = isUnpruned(scan) ? catalog.globalKeys(of: table) : []
    // A near parent also proves that a row is nowhere.
    let ofParents = lookup(ofParentsOf: scan, in: scope)
    guard let lookup = ofParents ?? keys.lazy.compactMap({ self.lookup(by: $0, for: scan, in: scope) }).first else {
      if let premise = premise(ofValuesIn: scan, scope) { followed.note(scan, in: scope, if: premise) }
      return relation
    }
    planning.add(lookup)
    if ofParents != nil { planning.nearPremises.rely(onAlignmentFrom: table.regionalRule?.alignedFrom) }
    followed.note(scan, in: scope)
    let listed = scope.condition(on: table)
    let added = [Self.equality(for: listed) ?? listed] + (table.isRegional ? [] : equalities(of: near))
    scan.conditions += added.map { [firstID = scan.firstID] in $0.mapColumns { $0 + firstID } }
    return Relation(.scan(scan))
  }

  /// Where a scan of a regional table names values of the rule's column: that they all belong to some partitions.
  private func premise(ofValuesIn scan: Relation.Scan, _ scope: PartitionScope) -> Expression? {
    guard case .column(let position)? = scan.table.regionalRule?.source else { return nil }
    let conditions = scan.conditionsOnTable.filter { condition in
      let isList = if case .inList = condition { true } else { condition.fixedColumn != nil }
      return isList && condition.columnsUsed == [position] && isKnown(condition)
    }
    guard !conditions.isEmpty,
      let pruned = PartitionPruning(of: scan.table, planning)(.conjunction(conditions))?.conjuncts.last,
      case .inList(_, let numbers) = pruned, numbers.allSatisfy({ !$0.readsColumns && $0.isCheap })
    else { return nil }
    let near = scope.numbers.map { Expression.constant(.int2($0), Partitioning.columnType) }
    return .conjunction(numbers.map { .or([.isNull($0), .inList($0, near)]) })
  }

  /// The look-up of the rows that a scan's rows refer to, and lie with.
  private func lookup(ofParentsOf scan: Relation.Scan, in scope: PartitionScope) -> NearLookup? {
    guard scan.table.regionalRule?.alignedFrom != nil, isUnpruned(scan), let key = scan.table.parentKey,
      let parent = catalog.tables[key.referencedTable],
      let global = catalog.globalKeys(of: parent).first(where: { $0.relation.id == key.referencedIndex })
    else { return nil }
    var parents = Relation.Scan(table: parent, facts: TableFacts(parent, in: catalog), alias: nil, firstID: 0)
    if case .all = scan.visibility {} else { parents.visibility = .unknown }
    // A row with a NULL has no parent.
    let conditions = scan.conditionsOnTable.filter { condition in
      condition.columnsUsed.allSatisfy { key.columns.contains($0) && condition.rejectsNulls(of: [$0]) }
    }
    parents.conditions = conditions.map { condition in
      condition.replacing { node in
        guard case .column(let position, let type) = node, let place = key.columns.firstIndex(of: position) else {
          return nil
        }
        let referenced = key.referencedColumns[place]
        let column = Expression.column(referenced, parent.columns[referenced].type)
        return column.type.kind == type.kind ? column : .cast(column, to: type, isExplicit: false)
      }
    }
    return lookup(by: global, for: parents, in: scope)
  }

  /// Whether the values of a condition are there before the statement runs.
  private func isKnown(_ condition: Expression) -> Bool {
    !condition.isVolatile && !condition.hasPlaceholder() && !planning.values.isSetLater(condition)
  }

  /// False where the statement names a partition, or a value of the partition key.
  private func isUnpruned(_ scan: Relation.Scan) -> Bool {
    guard let position = scan.table.partitionPosition else { return false }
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
    let conditions = scan.conditionsOnTable.filter(isKnown)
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
    isKnown(condition) && !condition.mayNeedCatalog && !condition.contains { !$0.readsColumns && !$0.isCheap }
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
  static func equality(for list: Expression) -> Expression? {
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
