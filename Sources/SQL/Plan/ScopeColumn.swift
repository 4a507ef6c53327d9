import Expressions
import Schema
import SessionState
import Values

/// A column that expressions may name.
package struct ScopeColumn: Sendable {
  package var name: String
  package var type: SQLType
  /// Not part of `*`.
  package var isHidden = false
  /// Whether the role lacks the privilege to read it.
  package var isForbidden = false
  /// Of a view that is written to: whether a subquery computes it. The statement cannot read it.
  package var needsSubquery = false
  /// `pg_attribute`'s key, 0 where it is not a column of a table.
  package var tableOID: UInt32 = 0
  package var attributeNumber: Int16 = 0
  /// Of a column of a subquery: the column of a table or view that it shows unchanged.
  package var shown: (tableOID: UInt32, attributeNumber: Int16)?
  /// What stands for it, where that is not the column at its own place in the input row: a column that `USING` merged.
  package var value: Expression?
  /// What its table or view calls it, whatever the query does; nil for other columns.
  package var catalogName: String?
  /// Of a column of a join without an alias: the entry of FROM by which it can be named.
  package var origin: Origin?
  /// As `ResultColumn.domain`.
  package var domain: DeclaredType?
  /// As `ResultColumn.surrogate`.
  package var surrogate: Surrogate?
  /// Of a column of a function in FROM: the table or composite type whose field it is, and its name there.
  package var field: (rowType: UInt32, name: String)?
  /// Of a column of the table that a statement changes: that change (`TargetReads`).
  package var targetOf: Int?

  package struct Origin: Hashable, Sendable {
    /// Nil where no entry has it.
    package var qualifier: String?
    /// Where the text names the entry, if that is a table or view.
    package var source: Int?

    package init(qualifier: String? = nil, source: Int? = nil) {
      self.qualifier = qualifier
      self.source = source
    }
  }

  package init(
    name: String, type: SQLType, isHidden: Bool = false, tableOID: UInt32 = 0, attributeNumber: Int16 = 0,
    value: Expression? = nil
  ) {
    self.name = name
    // Outside of its own query, what `COLLATE` has said counts no more than a column's collation.
    self.type =
      type.kind.hasExplicitCollation ? SQLType(type.kind.collated(by: type.kind.collation), type.modifier) : type
    self.isHidden = isHidden
    self.tableOID = tableOID
    self.attributeNumber = attributeNumber
    self.value = value
  }
}

extension ScopeColumn {
  package init(_ column: ResultColumn) {
    self.init(name: column.name, type: column.type)
    domain = column.domain
    surrogate = column.surrogate
  }
}
