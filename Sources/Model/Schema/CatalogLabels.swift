import Keys
import Values

extension CatalogSnapshot {
  /// The settings for values that a message quotes outside of a session. Without them, an enumeration's value shows its number.
  package func labeling(_ settings: FormatSettings = .standard) -> FormatSettings {
    var labeled = settings
    labeled.names = ObjectNames(CatalogLabels(self))
    return labeled
  }
}

/// Knows the labels of a catalog's enumerations, and no other names.
private final class CatalogLabels: ObjectNames.Source {
  private let catalog: CatalogSnapshot

  init(_ catalog: CatalogSnapshot) { self.catalog = catalog }

  /// A transaction may use a label that it has not committed yet.
  func labels(of type: TypeKind) -> [EnumerationLabel] {
    guard let enumeration = type.enumeration else { return [] }
    let id = TableID(enumeration)
    let committed = catalog.tables[id]?.labels ?? []
    let pending = catalog.pending[id]?.newest?.labels ?? []
    return committed + pending.filter { label in !committed.contains { $0.number == label.number } }
  }

  func name(of oid: UInt32, as type: TypeKind) -> String? { labels(of: type).first { $0.number == oid }?.name }

  func objectID(of name: String, as type: TypeKind) throws(SQLError) -> UInt32 {
    throw SQLError(.featureNotSupported, "names of type \(TypeCatalog.format(SQLType(type))) are not known here")
  }

  func value(of function: String, _ arguments: [Datum]) throws(SQLError) -> Datum? { nil }
}
