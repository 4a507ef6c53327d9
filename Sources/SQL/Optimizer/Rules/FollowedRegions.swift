import Expressions
import Keys
import Plan
import Schema
import Values

/// Limits the scans of regional tables whose rows are joined to rows of known partitions, by a key that places them. A parent and
/// all rows that follow it lie in one region, so each of them tells where the others are.
///
/// ```
/// accounts a JOIN orders o ON o.account_id = a.id WHERE a.apus_partition = 1     ─▶  … AND o.apus_partition = 1
/// ```
struct FollowedRegions {
  /// The columns in which a scan has the values of a unique key: of its own table, or of its parents.
  private struct Link {
    let index: TableID
    /// In the order of the index's keys.
    let ids: [Int]
    let alignedFrom: HybridTime?
  }

  /// A scan whose rows lie in some partitions, if a condition holds.
  private struct Known {
    let firstID: Int
    let links: [Link]
    let scope: PartitionScope
    let premise: Expression?
  }

  /// A row matters only where its column `target` equals the column `source` of another row.
  private typealias Equality = (source: Int, target: Int)

  private let planning: Planning
  private var known: [Known] = []

  init(_ planning: Planning) { self.planning = planning }

  mutating func note(_ scan: Relation.Scan, in scope: PartitionScope, if premise: Expression? = nil) {
    guard scan.table.isRegional else { return }
    known.append(Known(firstID: scan.firstID, links: links(of: scan), scope: scope, premise: premise))
  }

  mutating func apply(to root: Relation) -> Relation {
    var relation = root
    var count = 0
    while count < known.count {
      count = known.count
      relation = limited(relation, by: [], outer: [:])
    }
    return relation
  }

  /// - Parameter outer: by parameter, the column from which it has its value.
  private mutating func limited(_ relation: Relation, by given: [Equality], outer: [Int: Int]) -> Relation {
    let equalities = relation.isVolatile ? [] : given
    switch relation.operation {
    case .scan(let scan):
      return limited(scan, by: equalities + Self.equalities(among: scan.conditions, outer)) ?? relation
    case .filter, .compute, .barrier, .sort: return relation.over(limited(relation.input, by: equalities, outer: outer))
    case .group(let group) where group.sets == nil:
      let below = equalities.compactMap { source, target -> Equality? in
        group.keys.first { $0.column.id == target }.flatMap { Self.column($0.value, [:]) }.map { (source, $0) }
      }
      return relation.over(limited(relation.input, by: below, outer: outer))
    case .join(let join):
      if case .full = join.type { break }
      let own = Self.equalities(among: join.conditions, outer)
      let left = relation.inputs[0]
      let right = relation.inputs[1]
      var inner = outer
      for value in join.parameters { inner[value.parameter] = Self.column(value.value, outer) }
      let fromRight = join.dropsRowsWithoutPartner && join.parameters.isEmpty ? own : []
      return relation.over([
        limited(left, by: (equalities + fromRight).filter { left.ids.contains($0.target) }, outer: outer),
        limited(
          right, by: ((join.type.isInner ? equalities : []) + own).filter { right.ids.contains($0.target) },
          outer: inner),
      ])
    default: break
    }
    return relation.over(relation.inputs.map { limited($0, by: [], outer: outer) })
  }

  /// Nil where it stays as it is.
  private mutating func limited(_ given: Relation.Scan, by equalities: [Equality]) -> Relation? {
    guard given.table.isRegional, !equalities.isEmpty, given.proposedCount == nil,
      !known.contains(where: { $0.firstID == given.firstID }),
      !given.conditions.contains(where: { $0.columnsUsed.contains(given.firstID + given.table.keyPositions[0]) })
    else { return nil }
    for link in links(of: given) {
      for source in known {
        let partner = source.links.first { other in
          other.index == link.index
            && zip(other.ids, link.ids).allSatisfy { pair in equalities.contains { $0 == pair } }
        }
        guard let partner else { continue }
        planning.nearPremises.rely(onAlignmentFrom: [partner.alignedFrom, link.alignedFrom].compactMap(\.self).max())
        planning.nearPremises.joinedKeys.insert(link.index)
        if let premise = source.premise { planning.nearPremises.conditions.append(premise) }
        note(given, in: source.scope)
        var scan = given
        let listed = source.scope.condition(on: scan.table)
        scan.conditions.append((NearPartitions.equality(for: listed) ?? listed).mapColumns { $0 + given.firstID })
        return Relation(.scan(scan))
      }
    }
    return nil
  }

  private func links(of scan: Relation.Scan) -> [Link] {
    let table = scan.table
    var links = table.indexes.filter { !table.referableColumns(of: $0).isEmpty }.map { index in
      let ids = index.userKeys(of: table).compactMap(\.column).map { $0 + scan.firstID }
      return Link(index: index.relation, ids: ids, alignedFrom: nil)
    }
    if let alignedFrom = table.regionalRule?.alignedFrom, let key = table.parentKey,
      let parent = planning.catalog.tables[key.referencedTable], let index = key.referencedIndex.flatMap(parent.index)
    {
      let places = index.userKeys(of: parent).compactMap { $0.column.flatMap(key.referencedColumns.firstIndex) }
      links.append(
        Link(index: index.relation, ids: places.map { key.columns[$0] + scan.firstID }, alignedFrom: alignedFrom))
    }
    return links
  }

  /// Each in both directions.
  private static func equalities(among conditions: [Expression], _ outer: [Int: Int]) -> [Equality] {
    conditions.flatMap { condition -> [Equality] in
      guard case .call(let function, let operands, _) = condition, operands.count == 2, Comparison(function) == .equal,
        let first = column(operands[0], outer), let second = column(operands[1], outer)
      else { return [] }
      let columns = condition.replacing { if case .parameter(_, let type) = $0 { .column(-1, type) } else { nil } }
      let areTexts = operands.allSatisfy { $0.type.kind == .text }
      guard columns.equalColumns != nil || areTexts || operands.allSatisfy(\.isIntegerColumn) else { return [] }
      return [(first, second), (second, first)]
    }
  }

  /// The column that an expression stands for, perhaps as a wider integer.
  private static func column(_ value: Expression, _ outer: [Int: Int]) -> Int? {
    switch value.withoutRelabelling {
    case .column(let id, _): id
    case .parameter(let number, _): outer[number]
    case .cast(let operand, _, _) where value.isIntegerColumn: column(operand, outer)
    default: nil
    }
  }
}

extension Expression {
  /// Whether it is a column or a parameter of an integer type, or such a one as another integer.
  fileprivate var isIntegerColumn: Bool {
    guard [.int2, .int4, .int8].contains(type.kind) else { return false }
    return switch self {
    case .column, .parameter: true
    case .cast(let operand, _, _): operand.isIntegerColumn
    default: false
    }
  }
}
