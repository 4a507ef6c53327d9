import Expressions
import Keys
import Schema

/// The values of a global key that a scan asks for, in the partitions of the gateway's region. Where each has an entry there, no other
/// partition has a row for that scan.
package struct NearLookup: Sendable {
  /// Which rows of a table the statement may know of. A hidden row has to count as a missing one, or the choice of the plan reveals it.
  package enum Visibility: Sendable {
    case all
    /// Those that meet the condition of a policy or a barrier view, which is over the table's row.
    case rows(Expression)
    /// Only the query itself can tell.
    case unknown

    fileprivate func isSame(as other: Visibility) -> Bool {
      switch (self, other) {
      case (.all, .all), (.unknown, .unknown): true
      case (.rows(let own), .rows(let others)): own.isSame(as: others)
      default: false
      }
    }
  }

  package let key: GlobalKey
  package let table: TableDescriptor
  package let visibility: Visibility
  private let keys: KeyPlan
  private let partitionCount: Int

  /// - Parameter keys: of single entries, each value in so many partitions.
  package init(
    _ key: GlobalKey, of table: TableDescriptor, _ visibility: Visibility, keys: KeyPlan, partitionCount: Int
  ) {
    precondition(keys.isPoints && partitionCount > 0, "a lookup of no single entries")
    self.key = key
    self.table = table
    self.visibility = visibility
    self.keys = keys
    self.partitionCount = partitionCount
  }

  package func isSame(as other: NearLookup) -> Bool {
    key.relation.id == other.key.relation.id && visibility.isSame(as: other.visibility)
      && keys.candidates.elementsEqual(other.keys.candidates) {
        guard case .values(let own) = $0, case .values(let others) = $1 else { return false }
        return own.elementsEqual(others) { $0.isSame(as: $1) }
      }
  }

  /// Whether it may find a row that a policy or a barrier view hides.
  package var mayFindHiddenRows: Bool { if case .unknown = visibility { true } else { false } }

  /// Whether its outcome tells a role only what the role could read from the table itself.
  package func mayBeShown(to rights: Rights) -> Bool {
    guard rights.has(.select, on: table) else { return false }
    return switch visibility {
    case .all: !rights.isLimited(byPoliciesOf: table)
    case .rows: true
    case .unknown: false
    }
  }

  /// The keys of the entries for one execution, and for how many values they stand; nil where the values name none.
  package func entries(_ context: EvaluationContext) -> (keys: [[UInt8]], valueCount: Int)? {
    guard case .points(let points)? = try? keys.selection(in: key.relation, context) else { return nil }
    return (points, points.count / partitionCount)
  }
}
