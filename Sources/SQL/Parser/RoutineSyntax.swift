import Expressions

/// `CREATE DOMAIN`.
struct CreateDomainSyntax: Sendable {
  var name: RelationSyntax
  var type: TypeNameSyntax
  var constraints: [ConstraintSyntax]
}

/// `ALTER DOMAIN`.
enum DomainChangeSyntax: Sendable {
  /// Nil drops the default.
  case setDefault(ExpressionSyntax?)
  case setNotNull(Bool)
  case addConstraint(ConstraintSyntax)
  case dropConstraint(String, ifExists: Bool)
  case validateConstraint(String)
  case renameConstraint(String, to: String)
}

/// `CREATE FUNCTION`.
struct CreateFunctionSyntax: Sendable {
  struct Parameter: Sendable {
    enum Mode: Sendable { case input, output, both, column, variadic }
    var name: String
    var type: TypeNameSyntax
    var mode: Mode
    var defaultValue: ExpressionSyntax?
  }
  var name: RelationSyntax
  var parameters: [Parameter]
  /// Nil where OUT parameters say it.
  var result: TypeNameSyntax?
  var returnsSet: Bool
  var language = ""
  var body: String
  var isStrict = false
  var volatility = Volatility.volatile
  var replaces: Bool
}

/// A function as `DROP` and `COMMENT` name it.
struct FunctionNameSyntax: Sendable {
  var name: RelationSyntax
  /// Nil where the name alone says which one.
  var arguments: [TypeNameSyntax]?
}

/// `ALTER FUNCTION`: nil leaves a property as it is.
struct FunctionChangeSyntax: Sendable {
  var name: String?
  var schema: String?
  var isStrict: Bool?
  var volatility: Volatility?
}
