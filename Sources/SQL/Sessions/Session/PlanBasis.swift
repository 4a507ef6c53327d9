import Binder
import Plan
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

/// What a plan was made from, besides its text and the session's settings. The plan outlives each change of the catalog that leaves this alone.
struct PlanBasis: Sendable {
  fileprivate let dependencies: CatalogDependencies
  /// It follows from the role's name and privileges, and from the session's temporary schema.
  fileprivate let searchPath: SearchPath
}

/// A plan as the binder has made it.
struct BoundPlan: Sendable {
  let plan: BoundStatement
  /// Nil where it holds for one version of the catalog.
  var basis: PlanBasis?
}

extension BoundPlan {
  /// - Parameter recorder: nil where the plan needs no basis.
  init(_ statement: ParsedScript.Statement, given: [SQLType], in context: BindingContext, by recorder: BasisRecorder?)
    throws(SQLError)
  {
    guard let recorder else {
      self.init(plan: try CachedStatement.bind(statement, given: given, context: context))
      return
    }
    let bound = try recorder.record(in: context.catalog) { logging throws(SQLError) in
      try CachedStatement.bind(statement, given: given, context: logging(context))
    }
    self.init(plan: bound.value, basis: bound.basis)
  }
}

/// Finds the basis of a session's plan, on any thread.
struct BasisRecorder: Sendable {
  fileprivate let names: CatalogNames
  fileprivate let settings: Settings

  /// Binds with a catalog that logs its look-ups.
  /// - Parameter bind: gets a function that makes a context use this catalog.
  func record<Value>(
    in catalog: CatalogSnapshot, _ bind: ((BindingContext) -> BindingContext) throws(SQLError) -> Value
  )
    throws(SQLError) -> (value: Value, basis: PlanBasis?)
  {
    let (value, dependencies) = try CatalogDependencies.record(in: catalog) { logging throws(SQLError) in
      try bind { given in
        var context = given
        context.catalog = logging
        if given.arguments?.searchPath == nil { context.searchPath = names.searchPath }
        context.shapes = given.shapes.with(logging)
        context.format.names = ObjectNames(SessionNames(names.with(logging), settings: settings))
        return context
      }
    }
    return (value, dependencies.map { PlanBasis(dependencies: $0, searchPath: names.searchPath) })
  }
}

extension SQLSession {
  var basisRecorder: BasisRecorder { BasisRecorder(names: names, settings: settings) }

  /// Carries a statement's plans over to the present catalog, if their basis is unchanged there.
  func carryOver(_ statement: CachedStatement) {
    guard let basis = statement.basis, case let catalog = catalog, statement.catalogVersion != catalog.version,
      transaction?.data?.hasOwnCatalog(by: .changesOrSnapshot) != true, basis.dependencies.hold(in: catalog),
      basis.searchPath == searchPath
    else { return }
    statement.catalogVersion = catalog.version
  }

  /// Whether the session may run a statement's plan now.
  func isCurrent(_ statement: CachedStatement) -> Bool {
    let data = transaction?.data
    let viewOf = data?.hasOwnCatalog(by: .changesOrSnapshot) == true ? data?.id : nil
    if statement.isCurrent(catalog.version, viewOf, planGeneration) { return true }
    carryOver(statement)
    return statement.isCurrent(catalog.version, viewOf, planGeneration)
  }
}
