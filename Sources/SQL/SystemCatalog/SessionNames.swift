import SessionState
import Values

/// The names of the catalog, and the session's settings: a column's default is stored bound, and may call `current_setting`.
package final class SessionNames: ObjectNames.Source {
  private let names: CatalogNames
  private let currentSettings: @Sendable () -> Settings
  private var settings: Settings { currentSettings() }

  /// For a statement that may change settings while it runs.
  package init(_ names: CatalogNames, following settings: @escaping @Sendable () -> Settings) {
    self.names = names
    currentSettings = settings
  }

  package convenience init(_ names: CatalogNames, settings: Settings) { self.init(names, following: { settings }) }

  package func name(of oid: UInt32, as type: TypeKind) -> String? { names.name(of: oid, as: type) }
  package func labels(of type: TypeKind) -> [EnumerationLabel] { names.labels(of: type) }
  package func fields(of composite: UInt32) -> [RecordValue.Field]? { names.fields(of: composite) }

  package func requireRules(of composite: UInt32, in values: [Datum]) throws(SQLError) {
    try names.requireRules(of: composite, in: values)
  }

  package func objectID(of name: String, as type: TypeKind) throws(SQLError) -> UInt32 {
    try names.objectID(of: name, as: type)
  }

  package func value(of function: String, _ arguments: [Datum]) throws(SQLError) -> Datum? {
    guard function == "current_setting", case .text(let name)? = arguments.first else {
      return try names.value(of: function, arguments)
    }
    if case .bool(true)? = arguments.last { return (try? settings.value(name)).map { .text($0) } ?? .null }
    return .text(try settings.value(name))
  }
}
