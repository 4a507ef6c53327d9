import Expressions
import Keys
import Values

/// A function or a procedure that a user wrote.
package struct FunctionDescriptor: Sendable {
  package struct Parameter: Sendable {
    /// Empty for one that the body calls by its number alone.
    package var name: String
    package var type: SQLType
    /// In SQL; calls may leave it out then.
    package var defaultValue: String?
    package var declared: DeclaredType?
    package init(name: String, type: SQLType, defaultValue: String? = nil, declared: DeclaredType? = nil) {
      self.name = name
      self.type = type
      self.defaultValue = defaultValue
      self.declared = declared
    }

    /// As stored SQL names its type.
    package var typeName: String { declared?.mark ?? TypeCatalog.format(SQLType(type.kind)) }
  }

  /// As it is called; the name of the catalog's object has the types of the parameters behind it, since functions share names.
  package var name: String
  package var parameters: [Parameter]
  /// Whether the last parameter takes all further arguments, as an array.
  package var isVariadic = false
  package var result: SQLType
  package var declaredResult: DeclaredType?
  package var returnsSet: Bool
  /// What `RETURNS TABLE` or OUT parameters name.
  package var columns: [Parameter]
  /// As the user wrote it; with `dependencies`, stored like the query of a view.
  package var body: String
  /// What a body of standard SQL (`BEGIN ATOMIC`, `RETURN`) names. Nil for a string, whose names each call looks up.
  package var dependencies: [ViewDefinition.Dependency]?
  package var isStrict: Bool
  package var volatility: Volatility
  /// Whether its body runs with the privileges of its owner.
  package var isSecurityDefiner = false
  /// `SET search_path`: where its body looks names up.
  package var searchPath: [String]?

  package var traits = RoutineTraits()

  package var hasOwnContext: Bool { isSecurityDefiner || searchPath != nil }

  package init(
    name: String, parameters: [Parameter], result: SQLType, returnsSet: Bool, columns: [Parameter], body: String,
    isStrict: Bool, volatility: Volatility
  ) {
    self.name = name
    self.parameters = parameters
    self.result = result
    self.returnsSet = returnsSet
    self.columns = columns
    self.body = body
    self.isStrict = isStrict
    self.volatility = volatility
  }

  /// The catalog's objects that its signature names.
  package var typesOfUsers: Set<TableID> {
    let all = parameters + columns + [Parameter(name: "", type: result, declared: declaredResult)]
    let named = all.compactMap { $0.declared?.id ?? $0.type.kind.ownObject.map { TableID($0) } }
    return Set(named.filter { !SQLType(composite: $0.rawValue).isOfSystemRows })
  }

  /// The name of the catalog's object.
  package var objectName: String {
    "\(name)(\(parameters.map(\.typeName).joined(separator: ", ")))"
  }
}

extension TableDescriptor {
  package var function: FunctionDescriptor? { if case .function(let function) = kind { function } else { nil } }
}
