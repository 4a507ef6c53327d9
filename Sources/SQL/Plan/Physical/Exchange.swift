import Expressions
import Keys
import Schema

/// Runs its input once for each range of hashes of a colocation group, at the nodes that lead these ranges, and yields all their rows.
///
/// The scans below it that are `isDivided` read only the hashes of their run. The others read all their rows in each run.
package struct Exchange: Sendable {
  /// Whether the input is sorted, and a sort above needs only the first rows of each run.
  package var keepsFirstRows: Bool

  package init(keepsFirstRows: Bool) { self.keepsFirstRows = keepsFirstRows }
}

extension PlanNode {
  /// Whether another node can run this operator, given its inputs.
  package var canTravel: Bool {
    switch operation {
    case .scan(let scan): !scan.isProposed
    case .group(let grouping): grouping.sets == nil
    case .values, .project, .hashJoin, .nestedLoop, .initPlan, .sort, .unique, .limit, .append, .window, .setOperation,
      .functions, .expand:
      true
    case .routine, .systemView, .common, .hashed, .adaptive, .call, .lock, .nearest, .readAhead, .present, .exchange,
      .recursion:
      false
    }
  }

  /// Whether it computes something of the session's times or settings.
  /// - Returns: nil where it needs the names of the session's catalog, which only the gateway has.
  package var readsSession: Bool? {
    // A parameter counts as stable, though it needs no session.
    var stable = expressions.filter { expression in
      expression.replacing { if case .parameter(_, let type) = $0 { .constant(.null, type) } else { nil } }.volatility
        > .immutable
    }
    // The session decides how these write times and names.
    for call in aggregates where call.type.kind == .json || call.type.kind == .jsonb { stable += call.arguments }
    let needsNames = stable.contains { expression in
      expression.contains { node in
        let kind = node.type.kind.element ?? node.type.kind
        return node.type.ownObject != nil || kind.isObjectName || kind == .record
      }
    }
    return needsNames || stable.contains(where: \.storedNeedsCatalog) ? nil : !stable.isEmpty
  }
}

extension KeySelection {
  /// Its keys within a range of hashes.
  /// - Parameter relation: has these keys. It is hashed, and has no partitions.
  package func restricted(to hashes: Range<Int>, of relation: TableDescriptor) -> KeySelection {
    let range = KeyRange(
      lower: HashBound.key(hashes.lowerBound, in: relation.storage),
      upper: hashes.upperBound < HashBound.count
        ? HashBound.key(hashes.upperBound, in: relation.storage) : relation.wholeRange.upper)
    return switch self {
    case .points(let keys): .points(keys.filter { range.contains($0) })
    case .ranges(let ranges): .ranges(ranges.intersection(range))
    }
  }
}
