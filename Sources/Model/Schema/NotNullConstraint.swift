import Keys
import Values

/// A column's `NOT NULL`, which dialect 18 shows as a constraint with a name and an id.
///
/// Columns that were made in dialect 15 have neither. So the id follows from the table's id and the column's position, and a name is
/// stored only where it differs from the derived one.
package struct NotNullConstraint: Sendable {
  package var position: Int
  package var name: String

  /// Ids have both upper bits set, then the low bits of the table's id, then the position.
  private static let mark: UInt32 = 3 << 30
  private static let positionBits: UInt32 = 11
  private static let tableIDsMax: UInt32 = 1 << 19

  /// - Parameter owner: a table, a partition or a domain.
  package static func oid(at position: Int, of owner: TableID) -> UInt32 {
    mark | (owner.rawValue % tableIDsMax) << positionBits | UInt32(position) % (1 << positionBits)
  }

  /// The objects that may have a constraint with this id.
  package static func owners(of oid: UInt32, in catalog: CatalogSnapshot) -> [TableDescriptor] {
    guard oid & mark == mark else { return [] }
    let low = (oid & ~mark) >> positionBits
    return stride(from: low, to: 1 << 27, by: Int(tableIDsMax)).compactMap { catalog.tables[TableID($0)] }
  }
}

extension TableDescriptor {
  /// In the order of the columns, without those that a check stands for.
  package var notNullConstraints: [NotNullConstraint] {
    let positions = columns.indices.filter {
      columns[$0].isNotNull && !columns[$0].isHidden && notNullCheck(at: $0) == nil
    }
    var taken = Set(positions.compactMap { columns[$0].notNullName })
    taken.formUnion(checks.map(\.name) + foreignKeys.map(\.name) + indexes.map(\.name) + [primaryKey.constraintName])
    return positions.map { position in
      let column = columns[position]
      let own = column.notNullName ?? DerivedName.of(name, [column.name], "not_null") { taken.contains($0) }
      taken.insert(own)
      return NotNullConstraint(position: position, name: own)
    }
  }

  /// The check that stands for the `NOT NULL` of a column.
  package func notNullCheck(at position: Int) -> CheckConstraint? {
    checks.first { $0.isNotNull && scope(of: $0) == nil && $0.expression.columnsUsed.contains(position) }
  }

  package func passesOnNotNull(of column: String) -> Bool {
    guard let position = position(ofColumnNamed: column) else { return false }
    return notNullCheck(at: position)?.isInheritable ?? columns[position].isNotNull
  }

  package func notNullConstraint(named name: String) -> NotNullConstraint? {
    notNullConstraints.first { $0.name == name }
  }

  /// Stores the derived names, so that they outlive a new name of the table or of a column.
  package mutating func keepNotNullNames() {
    for constraint in notNullConstraints { columns[constraint.position].notNullName = constraint.name }
  }
}
