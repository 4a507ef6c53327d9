import Schema
import Values

/// A column of a result (message RowDescription).
package struct ResultColumn: Sendable {
  package var name: String
  package var type: SQLType
  /// 0 where the column is not simply a column of a table.
  package var tableOID: UInt32
  package var attributeNumber: Int16
  package var format: DataFormat
  /// Set where its values have a domain, or are arrays of one. `type` is the type below that.
  package var domain: DeclaredType?
  /// Set where its values are those of `ctid` or `xmin`, or follow from them.
  package var surrogate: Surrogate?
  package init(
    name: String, type: SQLType, tableOID: UInt32 = 0, attributeNumber: Int16 = 0, format: DataFormat = .text
  ) {
    self.name = name
    self.type = type
    self.tableOID = tableOID
    self.attributeNumber = attributeNumber
    self.format = format
  }
}

/// A value that takes the place of one of PostgreSQL's storage, and has only some of its properties.
package enum Surrogate: Sendable {
  /// `ctid` names a row, but no page.
  case address
  /// A `ctid` that the statement has cast.
  case addressText
  /// `xmin` tells versions of a row apart, but names no transaction.
  case version
  /// A number that is computed from `xmin`.
  case computedVersion
  /// The `xmin` of a system catalog. Database IDEs sort by it and ask for its maximum, which loses no rows.
  case catalogVersion
  case computedCatalogVersion
  /// `txid_current()` is the `xmin` of no row.
  case transactionID
}

extension Surrogate {
  package var isOfTable: Bool { self == .version || self == .computedVersion }
  package var isOfCatalog: Bool { self == .catalogVersion || self == .computedCatalogVersion }
  package var isComputed: Bool { self == .computedVersion || self == .computedCatalogVersion }

  /// What arithmetic makes of it.
  package var computed: Surrogate { isOfTable ? .computedVersion : isOfCatalog ? .computedCatalogVersion : self }

  /// What counts for a value that comes from several: the first one, where any other goes before one of a catalog.
  package static func common(_ sources: [Surrogate]) -> Surrogate? {
    let first = sources.first { !$0.isOfCatalog } ?? sources.first
    return sources.contains(where: \.isComputed) ? first?.computed : first
  }
}

package enum DataFormat: Int16, Sendable {
  case text = 0
  case binary = 1

  /// In other modules, `==` takes several times as long.
  package var isText: Bool { self == .text }
}
