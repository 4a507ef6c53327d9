import Expressions
import Values

/// A column that expressions may name.
package struct ScopeColumn: Sendable {
  package var name: String
  package var type: SQLType
  /// Not part of `*`.
  package var isHidden = false
  /// `pg_attribute`'s key, 0 where it is not a column of a table.
  package var tableOID: UInt32 = 0
  package var attributeNumber: Int16 = 0
  /// What stands for it, where that is not the column at its own place in the input row: a column that `USING` merged.
  package var value: Expression?

  package init(
    name: String, type: SQLType, isHidden: Bool = false, tableOID: UInt32 = 0, attributeNumber: Int16 = 0,
    value: Expression? = nil
  ) {
    self.name = name
    self.type = type
    self.isHidden = isHidden
    self.tableOID = tableOID
    self.attributeNumber = attributeNumber
    self.value = value
  }
}
