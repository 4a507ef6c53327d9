import Expressions

/// `CREATE DOMAIN`.
package struct CreateDomainSyntax: Sendable {
  package var name: RelationSyntax
  package var type: TypeNameSyntax
  package var collation: [String]?
  package var constraints: [ConstraintSyntax]
}

/// `ALTER DOMAIN`.
package enum DomainChangeSyntax: Sendable {
  /// Nil drops the default.
  case setDefault(ExpressionSyntax?)
  case setNotNull(Bool)
  case addConstraint(ConstraintSyntax)
  case dropConstraint(String, ifExists: Bool)
  case validateConstraint(String)
  case renameConstraint(String, to: String)
}

/// `CREATE FUNCTION`.
package struct CreateFunctionSyntax: Sendable {
  package struct Parameter: Sendable {
    package enum Mode: Sendable { case input, output, both, column, variadic }
    package var name: String
    package var type: TypeNameSyntax
    package var mode: Mode
    package var defaultValue: ExpressionSyntax?
  }
  package var name: RelationSyntax
  package var parameters: [Parameter]
  /// Nil where OUT parameters say it.
  package var result: TypeNameSyntax?
  package var returnsSet: Bool
  package var language = ""
  package var body: String
  /// Whether the body is SQL of the statement itself (`BEGIN ATOMIC`, `RETURN`), and no string.
  package var isStandardBody = false
  package var isStrict = false
  package var volatility = Volatility.volatile
  package var isSecurityDefiner = false
  package var searchPath: [String]?
  package var replaces: Bool
}

/// A function as `DROP` and `COMMENT` name it.
package struct FunctionNameSyntax: Sendable {
  package var name: RelationSyntax
  /// Nil where the name alone says which one.
  package var arguments: [TypeNameSyntax]?

  package init(name: RelationSyntax, arguments: [TypeNameSyntax]? = nil) {
    self.name = name
    self.arguments = arguments
  }
}

/// `ALTER FUNCTION`: nil leaves a property as it is.
package struct FunctionChangeSyntax: Sendable {
  package var name: String?
  package var schema: String?
  package var isStrict: Bool?
  package var volatility: Volatility?
  package var isSecurityDefiner: Bool?
  /// `.some(nil)` gives it its caller's.
  package var searchPath: [String]??
}
