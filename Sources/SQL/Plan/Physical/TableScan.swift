import Expressions
import Schema
import Values

/// In key order, or against it.
package enum ScanDirection: Sendable { case forward, backward }

/// A read of one table, by its primary key or by an index. Its expressions name the columns of the table by their positions.
package struct TableScan: Sendable {
  package indirect enum Access: Sendable {
    case table(TableDescriptor, KeyPlan)
    case index(IndexPath)
    /// The expressions of the scan are over the index's entries.
    case indexOnly(IndexPath)
  }

  package enum Output: Sendable {
    case rows([Expression])
    /// The same. Where the sort above needs its first rows only, each tablet sends no others. The keys name places of the output.
    case top([Expression], [SortKey])
    /// Each tablet groups its own rows, and the scan merges these groups.
    case groups(by: [Expression], [AggregateCall])
  }

  package var access: Access
  package var filter: Expression?
  package var output: Output
  /// Nil where the order of the rows does not matter.
  package var direction: ScanDirection?
  /// What a query of several relations calls the table.
  package var alias: String?
  /// Whether it reads only the rows that the `nearest` operator above it proposes.
  package var isProposed = false
  /// Whether it reads only the hashes of one run of the `Exchange` above it.
  package var isDivided = false
  /// Set for a scan by an index whose share of the rows is a guess. With more entries than these, the gateway reads the table by these keys.
  package var fallback: (entriesMax: Int, keys: KeyPlan)?
  /// Estimates for one run: the rows and entries that it looks at, and the rows that pass its filter.
  package var rowsLookedAt = 0.0
  package var rowsPassing = 0.0

  package init(_ access: Access, filter: Expression?, output: Output, direction: ScanDirection?) {
    self.access = access
    self.filter = filter
    self.output = output
    self.direction = direction
  }

  /// All that it computes, also to find its keys.
  package var expressions: [Expression] { rowExpressions + access.searches.flatMap(\.keys.expressions) }

  /// What it computes for each row or entry.
  package var rowExpressions: [Expression] {
    var filters = [filter]
    if case .index(let path) = access { filters += path.ways.map(\.entryFilter) }
    return output.expressions + filters.compactMap { $0 }
  }
}

extension TableScan.Access {
  package init(_ rows: RowChoice, of table: TableDescriptor) {
    switch rows {
    case .keys(let keys): self = .table(table, keys)
    case .index(let path): self = .index(path)
    }
  }

  package var table: TableDescriptor {
    switch self {
    case .table(let table, _): table
    case .index(let path), .indexOnly(let path): path.table
    }
  }

  /// The relation whose rows the expressions of the scan read.
  package var relation: TableDescriptor { if case .indexOnly(let path) = self { path.relation } else { table } }

  package var rows: RowChoice {
    switch self {
    case .table(_, let keys): .keys(keys)
    case .index(let path), .indexOnly(let path): .index(path)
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

extension IndexPath {
  /// Itself, and the ways by an index to the other branches of its OR.
  package var ways: [IndexPath] { [self] + others.compactMap { if case .index(let other) = $0 { other } else { nil } } }
}

extension TableScan.Output {
  package var expressions: [Expression] {
    switch self {
    case .rows(let projection), .top(let projection, _): projection
    case .groups(let keys, let aggregates): keys + aggregates.flatMap(\.parts)
    }
  }

  package func mapped(_ map: (Expression) -> Expression) -> TableScan.Output {
    switch self {
    case .rows(let projection): .rows(projection.map(map))
    case .top(let projection, let keys): .top(projection.map(map), keys)
    case .groups(let keys, let calls): .groups(by: keys.map(map), calls.map { $0.mapped(map) })
    }
  }
}
