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

  package var rowCount: Double {
    switch self {
    case .leaf(let leaf): leaf.rowCount
    case .join(let join): join.rowCount
    }
  }

  /// The places of its columns in the wide row.
  package var places: Set<Int> { Set(leaves.flatMap(\.range)) }

  /// Of the columns that its relations yield, in the order in which they are joined.
  package var yieldedPlaces: [Int] { leaves.flatMap { leaf in leaf.yielded.map { $0 + leaf.offset } } }

  /// Its first relation, and the joins that bring the others to it.
  package var steps: (first: JoinLeaf, joins: [JoinNode]) {
    var (tree, joins): (JoinTree, [JoinNode]) = (self, [])
    while true {
      switch tree {
      case .leaf(let leaf): return (leaf, joins.reversed())
      case .join(let join):
        joins.append(join)
        tree = join.left
      }
    }
  }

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

  /// The same tree for one row of another one that it reads.
  package func reading(_ row: Row, of places: Set<Int>) -> JoinTree {
    switch self {
    case .leaf(var leaf):
      for index in leaf.lateral.indices {
        leaf.lateral[index].value = leaf.lateral[index].value.replacing { node in
          guard case .column(let place, let type) = node, places.contains(place) else { return nil }
          return .constant(row[place], type)
        }
      }
      return .leaf(leaf)
    case .join(var join):
      (join.left, join.right) = (join.left.reading(row, of: places), join.right.reading(row, of: places))
      return .join(join)
    }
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

/// One relation, with what can be done to it alone.
package struct JoinLeaf: Sendable {
  /// The place of its first column.
  package var offset: Int
  /// Of all its columns.
  package var types: [SQLType]
  /// What it and its columns are called in the query.
  package var name: String
  package var columnNames: [String]
  /// Its rows: a source and a filter, whose expressions count from the relation's own first column. Which columns it
  /// yields is decided when the whole query is known.
  package var query: SelectPlan
  /// The columns that it yields, by their positions in the relation.
  package var yielded: [Int] = []
  /// What it reads of relations before it, or of queries around its own (`LATERAL`).
  package var lateral: [OuterValue] = []
  /// Estimated, once the order of the joins is chosen.
  package var rowCount = 0.0

  package init(
    offset: Int, types: [SQLType], name: String, columnNames: [String], query: SelectPlan, yielded: [Int] = [],
    lateral: [OuterValue] = [], rowCount: Double = 0.0
  ) {
    self.offset = offset
    self.types = types
    self.name = name
    self.columnNames = columnNames
    self.query = query
    self.yielded = yielded
    self.lateral = lateral
    self.rowCount = rowCount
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
  /// Estimated, once the order of the joins is chosen.
  package var rowCount = 0.0

  package init(kind: JoinKind, left: JoinTree, right: JoinTree, conditions: [Expression], rowCount: Double = 0.0) {
    self.kind = kind
    self.left = left
    self.right = right
    self.conditions = conditions
    self.rowCount = rowCount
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

/// What two sides of a join have to agree in: an expression over the left side's columns and one over the right's, of one
/// type whose equality it is.
package struct JoinKey: Sendable {
  package var left: Expression
  package var right: Expression
  package init(left: Expression, right: Expression) {
    self.left = left
    self.right = right
  }
}
