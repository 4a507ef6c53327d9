import Binder
import Schema
import Syntax
import Values

/// Finds the errors of a body in PL/pgSQL without running it.
struct ProgramCheck {
  private typealias Declaration = (type: SQLType, declared: DeclaredType?)

  private let program: Program
  private let context: BindingContext
  /// By variable; nil where only a run decides the type, as for a `record` or the row of a trigger.
  private var declarations: [Declaration?] = []

  /// - Throws: for a variable of a type that does not exist.
  init(_ program: Program, of function: FunctionDescriptor, in context: BindingContext) throws(SQLError) {
    self.program = program
    self.context = context
    let parameters = function.declaredParameters.map(\.parameter)
    for (number, variable) in program.variables.enumerated() {
      let own: Declaration? =
        switch variable.type {
        case .named(let type): try context.type(of: variable, named: type, in: function)
        case .like(let target) where target.fields.isEmpty: declarations[target.variable]
        case .given where number < parameters.count: (parameters[number].type, parameters[number].declared)
        default: nil
        }
      declarations.append(own.flatMap { $0.type.kind.isPolymorphic || $0.type == .record ? nil : $0 })
    }
  }

  /// Binds each query, write and expression whose variables all have known types.
  func bindStatements() throws(SQLError) {
    let types = declarations.map { $0?.type ?? .text }
    for fragment in program.fragments where fragment.mentioned.allSatisfy({ declarations[$0] != nil }) {
      switch fragment.statement.syntax {
      case .select, .insert, .update, .delete, .merge: break
      default: continue
      }
      var inner = context
      inner.isForDefinition = true
      inner.arguments = RoutineVariables(fragment.names, conflict: program.conflict)
      inner.arguments?.declared = declarations.map { $0?.declared }
      do throws(SQLError) { _ = try StatementBinder.plan(fragment.statement, given: types, context: inner) } catch {
        var placed = error
        placed.position = nil
        placed.context = "SQL statement \"\(fragment.statement.text)\""
        throw placed
      }
    }
  }
}
