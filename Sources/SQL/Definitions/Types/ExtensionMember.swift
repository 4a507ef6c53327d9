import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// A function of an installed extension, which `ALTER FUNCTION` names. Its code is part of the program, so little of it can change.
struct ExtensionMember {
  private let owner: TableDescriptor
  private let function: BuiltinFunction

  /// Nil where the name stands for no such function.
  init?(_ syntax: FunctionNameSyntax, _ context: BindingContext) throws(SQLError) {
    guard syntax.kind != .procedure, let known = Extension.providing(function: syntax.name.name),
      let object = context.catalog.installed(extension: known.name),
      context.schemas(of: syntax.name).contains(object.schema)
    else { return nil }
    let kinds = try syntax.arguments?.map { type throws(SQLError) in try context.parameter("", type).type.kind }
    let found = known.functions.filter { $0.name == syntax.name.name && $0.argumentTypes == kinds ?? $0.argumentTypes }
    guard let first = found.first else { return nil }
    guard found.count == 1 else {
      throw SQLError(
        .ambiguousFunction, "function name \"\(first.name)\" is not unique",
        hint: "Specify the argument list to select the function unambiguously.")
    }
    owner = object
    function = first
  }

  /// Hints for the planner have no effect, as for a user's function.
  func alter(_ change: FunctionChangeSyntax, by rights: Rights, _ changes: SchemaChanges) async throws(SQLError) {
    guard rights.isSuperuser else { throw .denied("must be owner of function \(function.name)") }
    let wanted = change.volatility ?? owner.volatility(of: function)
    guard change.name == nil, change.schema == nil, change.settings.isEmpty, change.isSecurityDefiner != true,
      change.isStrict ?? function.isStrict == function.isStrict,
      wanted == function.volatility || wanted == .immutable && function.volatility == .stable
    else {
      throw .unsupported(
        "this change of a function of an extension",
        hint: "A STABLE one can become IMMUTABLE. For other changes, call it from a function of your own.")
    }
    if wanted == owner.volatility(of: function) { return }
    let id = function.id.rawValue
    try await changes.redefine(owner.id) { object in
      let others = object.immutableMembers.filter { $0 != id }
      object.kind = .installedExtension(
        object.extensionName ?? "", immutable: others + (wanted == .immutable ? [id] : []))
    }
  }
}
