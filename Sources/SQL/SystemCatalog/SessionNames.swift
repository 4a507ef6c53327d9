import Operations
import Schema
import SessionState
import Synchronization
import Values

/// The names of the catalog, and the session's settings: a column's default is stored bound, and may call `current_setting`.
package final class SessionNames: ObjectNames.Source {
  private let names: CatalogNames
  private let snapshot: SessionSnapshot?
  private let currentSettings: @Sendable () -> Settings
  private var settings: Settings { currentSettings() }

  /// For a statement that may change settings while it runs.
  package init(
    _ names: CatalogNames, following settings: @escaping @Sendable () -> Settings, at snapshot: SessionSnapshot? = nil
  ) {
    self.names = names
    self.snapshot = snapshot
    currentSettings = settings
  }

  /// - Parameter snapshot: nil for a plan, which outlives the transaction.
  package convenience init(_ names: CatalogNames, settings: Settings, at snapshot: SessionSnapshot? = nil) {
    self.init(names, following: { settings }, at: snapshot)
  }

  /// Nil where the system catalogs show the newest definitions.
  private var namesOfSnapshot: CatalogNames? { snapshot?.catalog.map(names.with) }

  package func name(of oid: UInt32, as type: TypeKind) -> String? {
    names.name(of: oid, as: type) ?? namesOfSnapshot?.name(of: oid, as: type)
  }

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
      if let earlier = definition(by: function, arguments) { return earlier }
      return try names.value(of: function, arguments)
    }
    if case .bool(true)? = arguments.last { return (try? settings.value(name)).map { .text($0) } ?? .null }
    return .text(try settings.value(name))
  }

  /// A dump takes the ids of objects from the system catalogs, and their definitions from functions. So both have to be of one time.
  /// - Returns: nil for another function, and for an object that is newer than the snapshot.
  private func definition(by function: String, _ arguments: [Datum]) -> Datum? {
    let isComment = function.hasSuffix("_description")
    guard isComment || function == "format_type" || function.hasPrefix("pg_get_") && function != "pg_get_userbyid",
      let value = try? namesOfSnapshot?.value(of: function, arguments)
    else { return nil }
    // An enumeration, a range or an extension's type that a catalog lacks keeps its mark, `"#16384"`.
    if function == "format_type", case .text(let name) = value, name == "???" || name.contains("#") { return nil }
    return value.isNull && !isComment ? nil : value
  }
}

/// Leads to the definitions at the snapshot of a session's present transaction, from any thread.
package final class SessionSnapshot: Sendable {
  private struct Link {
    weak var transaction: (any Transaction)?
  }

  private let link = Mutex(Link())

  package init() {}

  package func follow(_ transaction: any Transaction) { link.withLock { $0.transaction = transaction } }

  fileprivate var catalog: CatalogSnapshot? { link.withLock { $0.transaction }?.knownSnapshotCatalog }
}
