import Binder
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

/// What another dialect means to the objects of a database.
struct DialectChange {
  /// A message lists no more objects.
  private static let listedMax = 20
  /// In dialect 18 a call of one of these names is syntax.
  private static let keywords: Set = [
    "json", "json_array", "json_arrayagg", "json_exists", "json_objectagg", "json_query", "json_scalar",
    "json_serialize", "json_table", "json_value", "merge_action", "system_user",
  ]

  private let database: String
  private let definer: Definer

  init(of database: String, by definer: Definer) {
    self.database = database
    self.definer = definer
  }

  /// - Throws: 22023 for a value of the setting that names no dialect.
  static func requireKnown(_ name: String) throws(SQLError) {
    guard Dialect(named: name) != nil else {
      throw SQLError(
        .invalidParameterValue, "invalid value for parameter \"\(Dialect.setting)\": \"\(name)\"",
        hint: "Available values: \(Dialect.allCases.map(\.name).joined(separator: ", ")).")
    }
  }

  /// - Parameter record: of the database, as a statement would leave it.
  /// - Throws: 55000 where it goes back to dialect 15, and an object needs 18.
  func check(_ record: TableDescriptor) async throws(SQLError) {
    let before = definer.facts.databaseObject(database, in: definer.catalog).database?.dialect
    guard let dialect = record.database?.dialect, dialect != before else { return }
    let catalog = catalog
    let objects = catalog.sortedObjects
    if dialect == .postgres18 {
      let hidden = objects.filter(Self.isHidden).map(\.shownKind)
      if hidden.isEmpty { return }
      let notice = SQLError(
        "00000", "built-in functions of PostgreSQL 18 will hide functions of database \"\(database)\"",
        detail: Self.list(hidden), hint: "Call them with their schemas, or drop them.")
      return try await definer.notice(notice, .notice)
    }
    let needs = DialectNeeds(in18: context(in: catalog, .postgres18), in15: context(in: catalog, .postgres15))
    let needing = objects.filter(needs.needs18).map(\.shownKind)
    guard needing.isEmpty else {
      throw SQLError(
        .objectNotInPrerequisiteState, "objects of database \"\(database)\" need PostgreSQL 18",
        detail: Self.list(needing), hint: "Change or drop them first.")
    }
  }

  /// As the sessions of the database see it.
  private var catalog: CatalogSnapshot {
    if definer.facts.record(ofDatabase: database) == definer.facts.record(ofDatabase: definer.facts.database) {
      return definer.catalog
    }
    let cluster = definer.dataPlane.cluster
    return definer.facts.clusterDatabases.contains(database)
      ? cluster.catalog : DatabasePlanes().plane(of: DatabaseName(name: database), cluster).catalog
  }

  private func context(in catalog: CatalogSnapshot, _ dialect: Dialect) -> BindingContext {
    var facts = definer.facts
    facts.database = database
    facts.locale = facts.databaseObject(in: catalog).database?.locale ?? DatabaseLocale()
    facts.dialect = dialect
    return CatalogNames(catalog: catalog, searchPath: [], facts: facts).bindingContext
  }

  private static func isHidden(_ object: TableDescriptor) -> Bool {
    guard let function = object.function else { return false }
    let types = function.parameters.map(\.type.kind)
    func hides(_ builtIn: BuiltinFunction) -> Bool {
      builtIn.argumentTypes.starts(with: types) && builtIn.argumentTypes.count - builtIn.defaults.count <= types.count
    }
    return keywords.contains(function.name)
      || FunctionCatalog.functions(named: function.name, in: .postgres18).contains(where: hides)
        && !FunctionCatalog.functions(named: function.name).contains(where: hides)
  }

  private static func list(_ names: [String]) -> String {
    let rest = names.count > listedMax ? ["and \(names.count - listedMax) more"] : []
    return (names.prefix(listedMax) + rest).joined(separator: "\n")
  }
}
