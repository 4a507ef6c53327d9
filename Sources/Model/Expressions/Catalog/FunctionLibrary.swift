import Values

/// Returns the library of the module `Functions`. The linker joins the two, so every program has its functions from the start, and no
/// module waits for them to compile. A program that lacks `Functions` does not link.
@_silgen_name("apus_linked_functions")
func linkedFunctions() -> FunctionLibrary

/// What computes the built-in functions, and the signatures of those that PostgreSQL's catalogs do not list.
package struct FunctionLibrary {
  package var signatures: [FunctionSignature] = []
  package var operators: [BuiltinOperator] = []
  private(set) var routines: [Routine: BuiltinFunction.Implementation] = [:]

  package init() {}

  package mutating func define(_ routine: Routine, _ implementation: BuiltinFunction.Implementation) {
    precondition(routines[routine] == nil, "the routine \(routine) is defined twice")
    routines[routine] = implementation
  }

  package mutating func define(_ function: FunctionID, _ implementation: BuiltinFunction.Implementation) {
    define(.id(function.rawValue), implementation)
  }

  package mutating func unary(_ routines: Routine..., body: @escaping @Sendable (Datum) throws(SQLError) -> Datum) {
    for routine in routines { define(routine, .unary(body)) }
  }

  package mutating func binary(
    _ routines: Routine..., body: @escaping @Sendable (Datum, Datum) throws(SQLError) -> Datum
  ) {
    for routine in routines { define(routine, .binary(body)) }
  }

  /// Of any number of arguments, or one that needs the context.
  package mutating func general(
    _ routines: Routine..., body: @escaping @Sendable ([Datum], EvaluationContext) throws(SQLError) -> Datum
  ) {
    for routine in routines { define(routine, .general(body)) }
  }

  /// One that sees its arguments' types.
  package mutating func typed(
    _ routines: Routine...,
    body: @escaping @Sendable ([Datum], [SQLType], EvaluationContext) throws(SQLError) -> Datum
  ) {
    for routine in routines { define(routine, .typed(body)) }
  }
}

/// Names what computes functions: `pg_proc.prosrc`, which several functions may share, or the function's own id for those
/// that PostgreSQL has written in SQL.
package enum Routine: Hashable, ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, CustomStringConvertible {
  case source(String)
  case id(UInt32)

  package init(stringLiteral name: String) { self = .source(name) }
  package init(integerLiteral id: UInt32) { self = .id(id) }
  package init(name: String) { self = .source(name) }

  package var description: String {
    switch self {
    case .source(let name): name
    case .id(let id): String(id)
    }
  }
}
