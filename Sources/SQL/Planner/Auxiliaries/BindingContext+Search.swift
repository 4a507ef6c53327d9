import Expressions
import Keys
import Plan
import Schema
import Values

extension BindingContext {
  /// A user's text search configuration or dictionary.
  package func searchObject(_ kind: Auxiliary.Kind, named names: [String]) -> TableDescriptor? {
    let named = catalog.auxiliaries.filter {
      $0.own.kind == kind && $0.own.name.utf8.elementsEqual((names.last ?? "").utf8)
    }
    let found = searchPath.schemas(for: names).lazy.compactMap { schema in named.first { $0.schema == schema } }.first
    return found.flatMap { catalog.tables[$0.id] }
  }

  /// The further arguments by which a function of text search knows the objects of users (see `SearchConfiguration`).
  /// - Parameter name: its first argument. Unless that is a constant, it may name any of them.
  func searchDefinitions(for function: BuiltinFunction, naming name: Expression) -> [Expression] {
    let kind: Auxiliary.Kind = name.type.kind == .regconfig ? .configuration : .dictionary
    var objects = catalog.auxiliaries.filter { $0.own.kind == kind }
    if case .constant(let value, _) = name {
      objects.removeAll { object in if case .oid(object.id.rawValue) = value { false } else { true } }
    }
    if objects.isEmpty { return [] }
    func dictionary(_ id: TableID) -> SearchDictionary? {
      var dictionary = catalog.searchDictionary(id)
      // Without ids, an index of a restored database still has the expression that queries have.
      if !function.returnsSet { dictionary?.oid = 0 }
      return dictionary
    }
    let definitions = objects.compactMap { object -> (oid: UInt32, SearchConfiguration)? in
      calledFunctions?.note(object.id)
      guard case .configuration(let mappings) = object.own.definition else {
        return dictionary(object.id).map { (object.id.rawValue, SearchConfiguration(of: $0)) }
      }
      return (object.id.rawValue, SearchConfiguration(mappings.mapValues { $0.compactMap(dictionary) }))
    }
    return SearchConfiguration.arguments(for: definitions, as: name.type.kind)
  }
}
