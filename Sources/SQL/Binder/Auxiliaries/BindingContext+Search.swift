import Expressions
import Keys
import Plan
import Schema
import SessionState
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

  /// The objects of users that the search path has before built-in ones of the same name, by that name.
  /// - Parameter type: `regconfig` or `regdictionary`.
  package func searchNamesakes(_ type: TypeKind) -> [String: TableID] {
    let kind: Auxiliary.Kind = type == .regconfig ? .configuration : .dictionary
    var found: [String: TableID] = [:]
    for schema in searchPath.schemas.prefix(while: { $0 != "pg_catalog" }).reversed() {
      for object in catalog.auxiliaries where object.schema == schema && object.own.kind == kind {
        let builtIn = try? SearchLanguage.named(SQLText.identifier(object.own.name), as: type)
        if let builtIn, builtIn != .unaccent { found[object.own.name] = object.id }
      }
    }
    return found
  }

  /// The one of these that a literal names. Stored SQL names them by their ids.
  /// - Throws: 0A000 for a name that is known only later, when the built-in object would win.
  @inline(never)
  func searchNamesake(for name: Expression, as type: SQLType, at location: Int?) throws(SQLError) -> Expression? {
    guard !isStored, [.unknown, .text, .varchar, .name].contains(name.type.kind.element ?? name.type.kind) else {
      return nil
    }
    if case .constant(.null, _) = name { return nil }
    let namesakes = searchNamesakes(type.kind.element ?? type.kind)
    guard let hidden = namesakes.keys.min() else { return nil }
    guard case .constant(let value, let given) = name, given.kind == .unknown else {
      throw .unsupported(
        "a computed name of a text search object, while the search path hides the built-in \"\(hidden)\",",
        hint: "Write the name as a literal, or put pg_catalog first.", at: location)
    }
    guard type.kind.element == nil, case .text(let text) = value,
      let parts = SQLText.names(in: text, separator: "."), parts.count == 1,
      let id = namesakes[parts[0]]
    else { return nil }
    let own = Expression.constant(.oid(id.rawValue), type)
    names?.note(literal: name, as: own, at: location)
    names?.note(operand: own, at: location)
    return own
  }

  /// The settings that convert a value to a type. In stored SQL, the name of a built-in text search object means that one under any
  /// search path.
  func settings(converting value: Expression, to type: SQLType) -> FormatSettings {
    guard isStored, (type.kind.element ?? type.kind).isSearchName, case .constant(.text(let text), _) = value,
      (try? TextFormat.parse(text, as: type, now: 0)) != nil
    else { return format }
    var builtIn = format
    builtIn.names = nil
    return builtIn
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
