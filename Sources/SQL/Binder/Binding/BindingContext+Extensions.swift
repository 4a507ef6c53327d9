import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The types and functions of an extension are known where the database has created it, under its schema.
extension BindingContext {
  /// Whether a name leads to the schema of an extension. Stored SQL has found it before, wherever it is now.
  private func reaches(_ owner: Extension, by names: [String]) -> Bool {
    guard let object = catalog.installed(extension: owner.name) else { return false }
    return isStored || searchPath.schemas(for: names).contains(object.schema)
  }

  func extensionType(named names: [String]) -> TypeKind? {
    guard let kind = Extension.type(named: names.last ?? ""), let owner = Extension.owning(kind.oid) else { return nil }
    return reaches(owner, by: names) ? kind : nil
  }

  /// Whether a call means a function of an extension, or a cast to one of its types.
  package func isOfExtension(_ call: FunctionCallSyntax) -> Bool {
    let name = call.name.last ?? ""
    let isShared = !FunctionCatalog.functions(named: name).isEmpty
    if isShared, call.name.count == 1 { return false }
    guard
      let owner = Extension.providing(function: name)
        ?? Extension.type(named: name).flatMap({ Extension.owning($0.oid) })
    else { return false }
    let isAlwaysThere =
      call.name.dropLast().last ?? "pg_catalog" == "pg_catalog"
      && FunctionCatalog.extensionFunctions(named: name).contains(where: \.needsNoExtension)
    guard isAlwaysThere || reaches(owner, by: call.name) else { return false }
    if let object = names == nil ? nil : catalog.installed(extension: owner.name) { names?.note(needed: object.id) }
    return true
  }

  /// - Throws: 0A000 for a function that an extension has in PostgreSQL, and not here.
  func requireNoRefusedFunction(_ call: FunctionCallSyntax) throws(SQLError) {
    let name = call.name.last ?? ""
    for owner in Extension.all where owner.refused.contains(where: name.hasPrefix) && reaches(owner, by: call.name) {
      let hint =
        owner.isOfPages ? "Apus has no pages. See sys.tablets and apus check." : "pg_proc lists those that Apus has."
      throw .unsupported("the function \(name)", hint: hint, at: call.location)
    }
  }

  /// - Throws: 0A000 for a type that PostGIS has, and Apus has not.
  func requireNoRefusedType(_ syntax: TypeNameSyntax) throws(SQLError) {
    guard let name = syntax.names.last, ["geometry_dump", "valid_detail", "box2df", "gidx"].contains(name),
      extensionType(named: syntax.names.dropLast() + ["geometry"]) != nil
    else { return }
    throw .unsupported("the type \(name)", at: syntax.location)
  }

  /// PostGIS's operators for three and four dimensions, and for trajectories.
  private static let refusedShapeOperators: Set = ["&/&", "<<->>", "<<@", "@>>", "@@", "|=|", "~==", "~~", "~~="]

  /// Whether a call means a function of an extension that yields rows.
  package func yieldsRowsOfExtension(_ call: FunctionCallSyntax) -> Bool {
    FunctionCatalog.extensionFunctions(named: call.name.last ?? "").contains(where: \.returnsSet) && isOfExtension(call)
  }

  /// Finds an operator. Its name has a schema before it where the text says `OPERATOR(public.=)`.
  func resolveOperator(_ name: String, left: SQLType?, right: SQLType, at location: Int?) throws(SQLError)
    -> ResolvedCall
  {
    let plain = name.withoutSchema
    let call: ResolvedCall
    do {
      call = try FunctionCatalog.resolveOperator(plain, left: left, right: right, casts: implicitCasts) { function in
        Extension.owning(function.rawValue).map { catalog.installed(extension: $0.name) != nil } ?? true
      }
    } catch {
      if Self.refusedShapeOperators.contains(plain), left?.kind == .geometry || right.kind == .geometry {
        throw .unsupported("the operator \(plain) of geometries", at: location)
      }
      throw error.at(location)
    }
    let owner = call.function.flatMap { Extension.owning($0.rawValue) }
    if plain != name.withoutCatalog {
      guard let owner, reaches(owner, by: [String(name.dropLast(plain.count + 1)), plain]) else {
        throw SQLError(.undefinedFunction, "operator does not exist: \(name)", at: location)
      }
    }
    if let owner {
      guard let object = catalog.installed(extension: owner.name) else {
        throw SQLError(.undefinedFunction, "operator does not exist: \(name)", at: location)
      }
      names?.note(needed: object.id)
      names?.note(operator: call.function, at: location)
    }
    return call
  }
}

extension String {
  /// An operator's name without `pg_catalog`. Any other schema stays.
  var withoutCatalog: String { utf8.starts(with: "pg_catalog.".utf8) ? withoutSchema : self }

  /// Of an operator's name.
  var withoutSchema: String {
    utf8.lastIndex(of: UInt8(ascii: ".")).map { String(self[utf8.index(after: $0)...]) } ?? self
  }
}

extension ExpressionBinder {
  /// Whether a call of an extension's function means its aggregate. A function of the same name takes an array, or more arguments.
  func meansAggregateOfExtension(_ call: FunctionCallSyntax) -> Bool {
    let named = FunctionCatalog.extensionFunctions(named: call.name.last ?? "").filter {
      $0.argumentTypes.count == call.arguments.count
    }
    guard named.contains(where: { $0.kind == .aggregate }) else { return false }
    if !call.isPlain || named.allSatisfy({ $0.kind == .aggregate }) { return true }
    var probe = self
    probe.isInsideAggregate = true
    return (try? probe.unsettled(call.arguments))?.allSatisfy { $0.type.kind.element == nil } ?? false
  }

  /// The key of `h['key']`.
  mutating func storeKey(_ subscripts: [SubscriptSyntax], at location: Int?) throws(SQLError) -> Expression {
    guard subscripts.count == 1, !subscripts[0].isSlice, let key = subscripts[0].upper else {
      throw SQLError(.featureNotSupported, "hstore allows only one subscript", at: location)
    }
    return try coerce(try bindUnsettled(key), to: .text, .assignment, at: key.location)
  }

  /// An `hstore` after `h['key'] = value`.
  mutating func store(_ old: Expression, with value: Expression, at target: TargetSyntax) throws(SQLError) -> Expression
  {
    let pair = try FunctionCatalog.bindFunction(
      "hstore",
      [
        .call(.array, [try storeKey(target.subscripts, at: target.location)], .textArray),
        .call(.array, [value], .textArray),
      ])
    let empty = Expression.constant(.bytes(KeyValueStore([]).held), old.type)
    return try FunctionCatalog.bindOperator("||", left: .coalesce([old, empty], old.type), right: pair)
  }
}
