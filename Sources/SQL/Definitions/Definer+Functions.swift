import Expressions
import Keys
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

/// `CREATE`, `ALTER` and `DROP` of functions and procedures.
extension Definer {
  package func createFunction(_ given: CreateFunctionSyntax) async throws(SQLError) {
    var syntax = given
    try await session.placeTemporary(&syntax.name)
    var changes = try schemaChanges("CREATE FUNCTION")
    let context = bindingContext()
    do throws(SQLError) {
      guard ["sql", "plpgsql"].contains(syntax.language) else {
        if syntax.language.isEmpty { throw SQLError("42P13", "no language specified") }
        throw .unsupported("the language \(syntax.language)", hint: "Functions can be written in SQL and in PL/pgSQL.")
      }
      if !settings.hasStandardStrings, !syntax.isStandardBody, SQLParser.withStandardStrings(syntax.body) != syntax.body
      {
        throw .unsupported(
          "a backslash in a plain string of a function's body under standard_conforming_strings = off",
          hint: "Write the string as E'…'.")
      }
      let schema = try schema(ofNew: syntax.name).value
      let function = try FunctionBuilder(
        context: context, skipsBody: try settings.value("check_function_bodies") == "off",
        bindsPrograms: try settings.value("apus.check_plpgsql") == "on"
      ).build(syntax, in: schema) { [properties = syntax.properties] function throws(SQLError) in
        try apply(properties, to: &function)
      }
      guard let known = context.catalog.relation(schema: schema, name: function.objectName) else {
        try await changes.change(
          .createObject(TableDescriptor(.function(function), schema: schema, name: function.objectName)))
        return
      }
      guard syntax.replaces else { throw Self.existing(function) }
      _ = try authorize(changing: known)
      try known.function?.requireReplaceable(by: function, named: known.name)
      guard let old = known.function, old.shownResult == function.shownResult,
        old.columns.map(\.typeName) == function.columns.map(\.typeName) || old.result.kind != .record
      else {
        throw SQLError(
          "42P13", "cannot change return type of existing function", hint: "Use DROP FUNCTION \(known.name) first.")
      }
      let copies = try FunctionCopies(of: known, becoming: function, in: catalog)
      if !copies.holders.isEmpty { changes = try schemaChanges("CREATE FUNCTION", isOneStep: false) }
      try await changes.redefine(known.id) { $0.kind = .function(function) }
      try await renew(copies, changes)
    } catch { throw error.located(in: sourceText) }
  }

  package func alterFunction(_ name: FunctionNameSyntax, _ change: FunctionChangeSyntax)
    async throws(SQLError)
  {
    var changes = try schemaChanges("ALTER FUNCTION")
    if (try? function(name)) == nil, let member = try ExtensionMember(name, bindingContext()) {
      return try await member.alter(change, by: rights, changes)
    }
    guard let found = try target(name)?.value, var function = found.function else { return }
    function.name = change.name ?? function.name
    try apply(change, to: &function)
    let copies = try FunctionCopies(of: found, becoming: function, in: catalog)
    if !copies.holders.isEmpty { changes = try schemaChanges("ALTER FUNCTION", isOneStep: false) }
    let schema = try TableBuilder.targetSchema(
      RelationSyntax(schema: change.schema ?? found.schema, name: function.name), bindingContext())
    if change.name != nil || change.schema != nil { _ = try authorize(creatingIn: schema) }
    if let other = catalog.relation(schema: schema, name: function.objectName), other.id != found.id {
      throw Self.existing(function)
    }
    try await changes.redefine(found.id) { [function] in
      ($0.schema, $0.name, $0.kind) = (schema, function.objectName, .function(function))
    }
    try await renew(copies, changes)
  }

  private func apply(_ change: FunctionChangeSyntax, to function: inout FunctionDescriptor) throws(SQLError) {
    if function.traits.isProcedure, change.isStrict != nil || change.volatility != nil || !change.hints.isEmpty {
      throw SQLError("42P13", "invalid attribute in procedure definition")
    }
    if change.hints.contains(where: { $0.name == "leakproof" && $0.value == "true" }), !rights.isSuperuser {
      throw .denied("only superuser can define a leakproof function")
    }
    function.isStrict = change.isStrict ?? function.isStrict
    function.volatility = change.volatility ?? function.volatility
    function.isSecurityDefiner = change.isSecurityDefiner ?? function.isSecurityDefiner
    for hint in change.hints { function.traits.hints = function.traits.hints.filter { $0.name != hint.name } + [hint] }
    for (written, set) in change.settings {
      let name = written.lowercased()
      let value: String?
      switch set?.change {
      case nil: value = try settings.value(name)
      case .value(let values): value = try set?.text(of: values)
      case .toDefault: value = nil
      case .resetAll:
        (function.searchPath, function.traits.settings) = (nil, [])
        continue
      case .transaction: throw .unsupported("SET TRANSACTION for a function")
      }
      if name == "search_path" {
        function.searchPath = value.map { (SQLText.names(in: $0, separator: ",") ?? []).filter { !$0.isEmpty } }
        continue
      }
      guard name != "role", name != "session_authorization", TransactionCharacteristics.Name(rawValue: name) == nil
      else {
        throw .unsupported(
          "SET \(name) for a function", hint: "SECURITY DEFINER gives a function its owner's privileges.")
      }
      function.traits.settings.removeAll { $0.name == name }
      guard let value else { continue }
      try facts.requireMaySet(name, settings, catalog)
      var probe = settings
      try probe.beginCall(with: [.init(name: name, value: value)])
      function.traits.settings.append(.init(name: name, value: value))
    }
  }

  private static func existing(_ function: FunctionDescriptor) -> SQLError {
    SQLError("42723", "function \"\(function.name)\" already exists with same argument types")
  }

  /// The function that a statement names.
  /// - Throws: 42883 where there is none, 42725 where the name alone does not say which.
  package func function(_ syntax: FunctionNameSyntax) throws(SQLError) -> TableDescriptor? {
    let found = try routine(syntax)
    guard let function = found.function, syntax.kind == (function.traits.isProcedure ? .function : .procedure) else {
      return found
    }
    throw SQLError(.wrongObjectType, "\(found.name) is not a \(syntax.kind.rawValue)")
  }

  private func routine(_ syntax: FunctionNameSyntax) throws(SQLError) -> TableDescriptor {
    let kind = syntax.kind == .procedure ? "procedure" : "function"
    let context = bindingContext()
    let names = (syntax.name.schema.map { [$0] } ?? []) + [syntax.name.name]
    var found = context.ownFunctions(named: names)
    guard let arguments = syntax.arguments else {
      found.removeAll { syntax.kind == ($0.function?.traits.isProcedure == true ? .function : .procedure) }
      guard found.count <= 1 else {
        throw SQLError(
          .ambiguousFunction, "function name \"\(syntax.name.name)\" is not unique",
          hint: "Specify the argument list to select the function unambiguously.")
      }
      guard let only = found.first else {
        throw SQLError(.undefinedFunction, "could not find a \(kind) named \"\(syntax.name.name)\"")
      }
      return only
    }
    var types: [String] = []
    for argument in arguments { types.append(try context.parameter("", argument).typeName) }
    found = found.filter { object in
      // The outputs of a procedure may be left out.
      object.function?.parameters.map(\.typeName) == types
        || object.function?.declaredParameters.filter(\.mode.isInput).map(\.parameter.typeName) == types
    }
    guard let match = found.first else {
      let shown = types.joined(separator: ", ")
      throw SQLError(.undefinedFunction, "\(kind) \(names.joined(separator: "."))(\(shown)) does not exist")
    }
    return match
  }

  package func dropFunctions(
    _ names: [FunctionNameSyntax], ifExists: Bool, cascade: Bool
  ) async throws(SQLError) {
    try session.requireWritable("DROP FUNCTION")
    var dropped: [Authorized<TableID>] = []
    for name in names {
      do throws(SQLError) {
        if let found = try function(name) { dropped.append(try authorize(dropping: found)) }
      } catch {
        guard ifExists, error.state == .undefinedFunction || error.state == .undefinedObject else { throw error }
        if error.state == .undefinedObject {
          try await skip(error.message)
          continue
        }
        var types: [String] = []
        for argument in name.arguments ?? [] {
          types.append(try bindingContext().parameter("", argument).typeName)
        }
        try await skip("\(name.kind.rawValue) \(name.name.name)(\(types.joined(separator: ", "))) does not exist")
      }
    }
    try await drop(dropped, cascade: cascade, by: "DROP FUNCTION")
  }
}

extension FunctionDescriptor {
  /// - Throws: where calls that work with this function would not work with the other one.
  fileprivate func requireReplaceable(by other: FunctionDescriptor, named shown: String) throws(SQLError) {
    guard traits.isProcedure == other.traits.isProcedure else {
      throw SQLError(
        .wrongObjectType, "cannot change routine kind",
        detail: "\"\(name)\" is a \(traits.isProcedure ? "procedure" : "function").")
    }
    let hint = "Use DROP \(traits.isProcedure ? "PROCEDURE" : "FUNCTION") \(shown) first."
    for (old, new) in zip(parameters, other.parameters) {
      if !old.name.isEmpty, old.name != new.name {
        throw SQLError("42P13", "cannot change name of input parameter \"\(old.name)\"", hint: hint)
      }
      if old.defaultValue != nil, new.defaultValue == nil {
        throw SQLError("42P13", "cannot remove parameter defaults from existing function", hint: hint)
      }
    }
  }
}
