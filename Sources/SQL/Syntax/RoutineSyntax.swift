import Expressions
import Schema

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
    package var name: String
    package var type: TypeNameSyntax
    package var mode: RoutineTraits.Mode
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
  package var isProcedure = false
  package var properties = FunctionChangeSyntax()
  package var replaces: Bool
}

/// A function as `DROP` and `COMMENT` name it.
package struct FunctionNameSyntax: Sendable {
  /// The word that the statement uses: a routine is any of the others.
  package enum Kind: String, Sendable {
    case function, procedure, aggregate, routine
  }

  package var kind = Kind.routine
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
  /// `SET` and `RESET`, in their order. One without a change is `SET … FROM CURRENT`.
  package var settings: [(name: String, change: SetSyntax?)] = []
  package var hints: [RoutineTraits.Setting] = []
}

extension TypeNameSyntax {
  /// Stands behind the names of a column whose type is meant: `t.c%TYPE`.
  package static let ofColumn = "%type"
}

/// What a statement does to a trigger.
package enum TriggerChangeSyntax: Sendable {
  case create(CreateTriggerSyntax)
  case drop(ifExists: Bool)
  case rename(to: String)
  case comment(String?)

  package var command: String {
    switch self {
    case .create: "CREATE TRIGGER"
    case .drop: "DROP TRIGGER"
    case .rename: "ALTER TRIGGER"
    case .comment: "COMMENT"
    }
  }
}

package struct CreateTriggerSyntax: Sendable {
  /// All of it that needs no catalog.
  package var trigger: TriggerDescriptor
  package var function: [String]
  package var columns: [String]
  /// `WHEN`.
  package var condition: ExpressionSyntax?
  package var replaces: Bool
}
