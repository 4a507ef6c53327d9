import Keys
import Plan
import Schema
import SystemCatalog
import Values

/// A table as a consumer sees it at the time of a change.
package final class ChangedTable: Sendable {
  package struct Column: Sendable {
    package let name: String
    /// In the rows of changes.
    package let position: Int
    /// `pg_attribute.attnum`.
    package let number: Int
    /// Below its domain, if it has one.
    package let type: SQLType
    let typeOID: UInt32
    let typeModifier: Int32
    let domain: TableDescriptor?
    let isNotNull: Bool
    package let isInIdentity: Bool
    package let isInPrimaryKey: Bool
  }

  package let id: TableID
  package let schema: String
  package let name: String
  package let columns: [Column]
  /// Also those that a publication leaves out.
  package let allColumns: [Column]
  package let identity: ObjectTraits.ReplicaIdentity
  let hasIdentity: Bool
  /// Those of that time.
  let names: CatalogNames
  package let format: FormatSettings

  /// - Parameter root: the table whose columns the rows have.
  init(_ route: ChangeRoute, rowsOf root: TableDescriptor, names: CatalogNames, format: FormatSettings) {
    let (catalog, target) = (names.catalog, route.target)
    let (shown, identityColumns) = (catalog.presented(target), catalog.identityColumns(of: target))
    let key = shown.immediateKeyPositions ?? []
    (id, schema, name) = (target.id, target.schema, target.name)
    (identity, hasIdentity) = (target.traits.replicaIdentity, identityColumns != nil)
    (self.names, self.format) = (names, format)
    allColumns = shown.columns.enumerated().compactMap { place, column in
      guard !column.isHidden, let position = root.position(ofColumnNamed: column.name) else { return nil }
      return Column(
        name: column.name, position: position, number: place + 1, type: column.type,
        typeOID: column.domain.map { catalog.oid(of: $0.type) } ?? column.type.oid,
        typeModifier: column.domain == nil ? TypeCatalog.typmod(column.type) : -1,
        domain: column.domain.flatMap { catalog.tables[$0.id] }, isNotNull: column.isNotNull,
        isInIdentity: identityColumns?.contains(column.name) ?? false, isInPrimaryKey: key.contains(place))
    }
    columns = allColumns.filter { route.columns?.contains($0.name) ?? true }
  }

  /// Whether an update has to name its row by the old values.
  package func needsOldIdentity(from old: Row, to new: Row) -> Bool {
    identity == .full || columns.contains { $0.isInIdentity && !old[$0.position].isIdentical(to: new[$0.position]) }
  }

  package func text(of column: Column, in row: Row) -> String {
    TextFormat.text(row[column.position], as: column.type, settings: format)
  }

  /// As `format_type`.
  func typeName(_ oid: UInt32, modifier: Int32? = nil) -> String {
    let arguments: Row = [.oid(oid)] + (modifier.map { [.int4($0)] } ?? [])
    return if case .text(let name)? = try? names.value(of: "format_type", arguments) { name } else { "???" }
  }

  /// As `pg_type` has it.
  package func storedName(of type: SQLType) -> TableName {
    let mark = type.kind.element == nil ? "" : "_"
    if let own = type.ownObject.flatMap({ names.catalog.tables[TableID($0)] }) {
      return TableName(schema: own.schema, name: mark + own.name)
    }
    return TableName(
      schema: names.catalog.schema(ofBuiltIn: type.oid) ?? "", name: TypeCatalog.entry(type.kind).internalName)
  }
}
