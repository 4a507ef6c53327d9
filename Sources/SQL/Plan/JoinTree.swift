import Expressions
import Values

/// How several relations of FROM come together.
///
/// All expressions see one wide row: the columns of the first relation, then those of the second, and so on, in the order
/// in which they were written. Where a relation is joined does not change its columns' places.
package indirect enum JoinTree: Sendable {
  case leaf(JoinLeaf)
  case join(JoinNode)

  package var leaves: [JoinLeaf] {
    var (found, rest): ([JoinLeaf], [JoinTree]) = ([], [self])
    while let tree = rest.popLast() {
      switch tree {
      case .leaf(let leaf): found.append(leaf)
      case .join(let join): rest += [join.right, join.left]
      }
    }
    return found
  }

  /// Whether the relation at this place may be missing in a row, as the optional side of an outer join.
  package func isNullable(_ offset: Int) -> Bool {
    guard case .join(let join) = self else { return false }
    func isIn(_ tree: JoinTree) -> Bool { tree.leaves.contains { $0.offset == offset } }
    if join.kind == .full || (join.kind == .left && isIn(join.right)) { return true }
    return isIn(join.left) ? join.left.isNullable(offset) : join.right.isNullable(offset)
  }

  /// The places of its columns in the wide row.
  package var places: Set<Int> { Set(leaves.flatMap(\.range)) }

  /// The same tree with other conditions between its relations.
  package func mapped(_ map: (Expression) -> Expression) -> JoinTree {
    guard case .join(var join) = self else { return self }
    (join.left, join.right) = (join.left.mapped(map), join.right.mapped(map))
    join.conditions = join.conditions.map(map)
    return .join(join)
  }

  /// Whether relations in it read columns of another tree.
  package func reads(_ other: JoinTree) -> Bool {
    let read = leaves.reduce(into: Set<Int>()) { $0.formUnion($1.columnsRead) }
    return !read.isEmpty && !read.isDisjoint(with: other.places)
  }

  /// Those of all its joins.
  package var conditions: [Expression] {
    guard case .join(let join) = self else { return [] }
    return join.conditions + join.left.conditions + join.right.conditions
  }

  /// The types of the wide row.
  package var types: [SQLType] {
    let leaves = leaves.sorted { $0.offset < $1.offset }
    return leaves.flatMap(\.types)
  }
}

/// One relation of a join.
package struct JoinLeaf: Sendable {
  /// The place of its first column.
  package var offset: Int
  /// Of all its columns.
  package var types: [SQLType]
  /// What it is called in the query.
  package var name: String
  package var source: RowSource
  /// What it reads of relations before it, or of queries around its own (`LATERAL`).
  package var lateral: [OuterValue]

  package init(offset: Int, types: [SQLType], name: String, source: RowSource, lateral: [OuterValue] = []) {
    self.offset = offset
    self.types = types
    self.name = name
    self.source = source
    self.lateral = lateral
  }

  package var range: Range<Int> { offset..<offset + types.count }

  /// The columns before it for whose values it has other rows.
  package var columnsRead: Set<Int> { lateral.reduce(into: []) { $0.formUnion($1.value.columnsUsed) } }
}

package struct JoinNode: Sendable {
  package var kind: JoinKind
  package var left: JoinTree
  package var right: JoinTree
  /// All of them hold for a pair.
  package var conditions: [Expression]

  package init(kind: JoinKind, left: JoinTree, right: JoinTree, conditions: [Expression]) {
    self.kind = kind
    self.left = left
    self.right = right
    self.conditions = conditions
  }
}

/// Which rows of a join come out without a partner.
package enum JoinKind: Hashable, Sendable {
  case inner
  /// Those of the left side too.
  case left
  /// Those of both sides.
  case full
}

extension JoinTree {
  package func mappingLeaves(_ map: (JoinLeaf) -> JoinLeaf) -> JoinTree {
    switch self {
    case .leaf(let leaf): return .leaf(map(leaf))
    case .join(var join):
      join.left = join.left.mappingLeaves(map)
      join.right = join.right.mappingLeaves(map)
      return .join(join)
    }
  }
}
