import Schema
import Values

/// A row that a lock request has found.
package struct LockedRow: Sendable {
  package let row: Row
  package let version: RowVersion

  /// - Parameter answer: of a read of all columns with `RowLocking.tellsVersionsSince`.
  package init(_ answer: consuming Row, of relation: TableDescriptor) {
    var (row, version) = (answer, RowVersion.seen)
    if row.count > relation.columns.count, case .int2(let number) = row.removeLast() {
      version = RowVersion(rawValue: number) ?? .newer
    }
    (self.row, self.version) = (row, version)
  }

  /// Whether it is the version that the command has read before. Below cluster version 12 only the values tell.
  package func isStill(_ read: some Sequence<Datum>) -> Bool {
    version == .seen && row.elementsEqual(read) { $0.isIdentical(to: $1) }
  }
}
