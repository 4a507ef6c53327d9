import Expressions
import Keys
import Schema

/// The values of a global key that a scan asks for, in the partitions of the gateway's region. Where each has an entry there, no other
/// partition has a row for that scan.
package struct NearLookup: Sendable {
  package let key: GlobalKey
  private let keys: KeyPlan
  private let partitionCount: Int

  /// - Parameter keys: of single entries, each value in so many partitions.
  package init(_ key: GlobalKey, keys: KeyPlan, partitionCount: Int) {
    precondition(keys.isPoints && partitionCount > 0, "a lookup of no single entries")
    self.key = key
    self.keys = keys
    self.partitionCount = partitionCount
  }

  package func isSame(as other: NearLookup) -> Bool {
    key.relation.id == other.key.relation.id
      && keys.candidates.elementsEqual(other.keys.candidates) {
        guard case .values(let own) = $0, case .values(let others) = $1 else { return false }
        return own.elementsEqual(others) { $0.isSame(as: $1) }
      }
  }

  /// The keys of the entries for one execution, and for how many values they stand; nil where the values name none.
  package func entries(_ context: EvaluationContext) -> (keys: [[UInt8]], valueCount: Int)? {
    guard case .points(let points)? = try? keys.selection(in: key.relation, context) else { return nil }
    return (points, points.count / partitionCount)
  }
}
