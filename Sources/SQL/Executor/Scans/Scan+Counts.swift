import Plan
import Schema
import SessionRegistry
import SessionState

extension Scan {
  /// - Parameter isOrdered: whether the statement wants the rows in the order of their keys.
  init(_ relation: TableDescriptor, _ keys: KeyPlan, isOrdered: Bool) {
    // The first column of a partitioned table's key only chooses partitions.
    let isBounded = !keys.lower.isEmpty || !keys.upper.isEmpty
    let isWhole =
      relation.partitioning == nil
      ? keys.isWhole : keys.alternatives.isEmpty && keys.candidates.count <= (isBounded ? 0 : 1)
    let usesKey = !isWhole || isOrdered && relation.hasUserKey
    self.init(relation.id, isSequential: !relation.isIndex && !usesKey)
  }
}

extension TableScan {
  /// More than one for an OR.
  var counted: [Scan] { access.searches.map { Scan($0.relation, $0.keys, isOrdered: direction != nil) } }
}

extension Executor {
  func count(_ scan: Scan) { registry.scans.count(scan, by: facts.processID, in: catalog) }
}
