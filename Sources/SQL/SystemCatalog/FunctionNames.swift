import Binder
import Expressions
import Keys
import Schema
import SessionState
import Syntax
import Values

/// Functions and operators by name, as `regproc`, `regoper` and their like read and write them.
extension CatalogNames {
  /// A function or an operator: built in, of an extension, or a user's.
  private struct Overload {
    var oid: UInt32
    var schema: String
    /// Of the arguments. A prefix operator has 0 for its left one.
    var types: [UInt32]
  }

  private func functions(named name: String) -> [Overload] {
    let known =
      FunctionCatalog.functions(named: name, in: facts.dialect) + FunctionCatalog.extensionFunctions(named: name)
    let builtIn = known.compactMap { function in
      let schema = name.hasPrefix("_pg_") ? "information_schema" : catalog.schema(ofBuiltIn: function.id.rawValue)
      return schema.map { Overload(oid: function.id.rawValue, schema: $0, types: function.argumentTypes.map(\.oid)) }
    }
    return builtIn
      + catalog.tables.objects(.function(named: name)).filter { !$0.isOfOtherDatabase }.map { object in
        let types = (object.function?.parameters ?? []).map { $0.declared.map(catalog.oid) ?? $0.type.oid }
        return Overload(oid: object.id.rawValue, schema: object.schema, types: types)
      }
  }

  private func operators(named name: String) -> [Overload] {
    let builtIn = FunctionCatalog.operators.filter { $0.name == name && $0.right != .any }.compactMap { known in
      catalog.schema(ofBuiltIn: known.oid).map {
        Overload(oid: known.oid, schema: $0, types: [known.left?.oid ?? 0, known.right.oid])
      }
    }
    return builtIn
      + catalog.auxiliaries.compactMap { id, schema, auxiliary in
        guard auxiliary.name == name, let own = auxiliary.operatorDefinition else { return nil }
        return Overload(oid: id.rawValue, schema: schema, types: [own.left?.oid ?? 0, own.right.oid])
      }
  }

  /// Those of a schema, or else those of the search path that no earlier one with the same types hides.
  private func reached(_ all: [Overload], in schema: String?) -> [Overload] {
    let path = searchPath.routineSchemas(for: [])
    var seen: Set<[UInt32]> = []
    return (schema.map { [$0] } ?? path).flatMap { place in all.filter { $0.schema == place } }
      .filter { seen.insert($0.types).inserted }
  }

  func isVisible(function oid: UInt32, named name: String) -> Bool {
    reached(functions(named: name), in: nil).contains { $0.oid == oid }
  }

  func isVisible(operator oid: UInt32, named name: String) -> Bool {
    reached(operators(named: name), in: nil).contains { $0.oid == oid }
  }

  /// Whether the search path has a user's function before one of `pg_catalog` with the same parameters.
  func hidesBuiltInFunction(named name: String) -> Bool {
    guard searchPath.listed.dropFirst().contains("pg_catalog") else { return false }
    let all = functions(named: name)
    return reached(all, in: nil).count { $0.schema == "pg_catalog" } < reached(all, in: "pg_catalog").count
  }

  // MARK: - From ids to names

  /// With the schema where the search path does not lead to it, or the name alone does not say which one it is.
  private func shown(_ oid: UInt32, named name: String, among all: [Overload], withTypes: Bool) -> String? {
    guard let own = all.first(where: { $0.oid == oid }) else { return nil }
    let visible = reached(all, in: nil).map(\.oid)
    let schema = (withTypes ? visible.contains(oid) : visible == [oid]) ? "" : Deparser.quoted(own.schema) + "."
    guard withTypes else { return schema + name }
    let types = own.types.map { $0 == 0 ? "NONE" : self.name(of: $0, as: .regtype) ?? "???" }
    return "\(schema)\(name)(\(types.joined(separator: ",")))"
  }

  func functionName(_ oid: UInt32, withArguments: Bool) -> String? {
    guard let name = catalog.tables[TableID(oid)]?.function?.name ?? FunctionCatalog.function(FunctionID(oid))?.name
    else { return nil }
    // The catalog lists neither the functions of later releases nor those that stand for syntax.
    return shown(oid, named: Deparser.quoted(name), among: functions(named: name), withTypes: withArguments)
      ?? Deparser.quoted(name)
  }

  func operatorName(_ oid: UInt32, withOperands: Bool) -> String? {
    let name = catalog.tables[TableID(oid)]?.auxiliary?.name ?? FunctionCatalog.operators.first { $0.oid == oid }?.name
    return name.flatMap { shown(oid, named: $0, among: operators(named: $0), withTypes: withOperands) }
  }

  // MARK: - From names to ids

  /// - Throws: 42883 where there is none, 42725 where there are several.
  func functionID(named text: String, hasArguments: Bool) throws(SQLError) -> UInt32 {
    let wanted = hasArguments ? try signature(text) : (name: text, types: [])
    if wanted.types.contains(0) { throw SQLError(.syntaxError, "invalid type name \"none\"") }
    let parts = try QualifiedNameText.parts(of: wanted.name, in: facts.database)
    let found = reached(functions(named: parts.last ?? ""), in: try reachableSchema(of: parts)).filter {
      !hasArguments || $0.types == wanted.types
    }
    guard let only = found.first else { throw SQLError(.undefinedFunction, "function \"\(text)\" does not exist") }
    guard found.count == 1 else { throw SQLError(.ambiguousFunction, "more than one function named \"\(text)\"") }
    return only.oid
  }

  /// - Throws: as `functionID`.
  func operatorID(named text: String, hasOperands: Bool) throws(SQLError) -> UInt32 {
    let wanted = hasOperands ? try signature(text) : (name: text, types: [])
    if hasOperands, wanted.types.count != 2 {
      throw wanted.types.count < 2 ? SQLError("42P02", "missing argument") : SQLError("54023", "too many arguments")
    }
    let parts = try QualifiedNameText.parts(of: wanted.name, in: facts.database)
    let schema: String?
    do throws(SQLError) { schema = try reachableSchema(of: parts) } catch {
      guard hasOperands, error.state.code == "3F000" else { throw error }
      throw SQLError(.undefinedFunction, "operator does not exist: \(text)")
    }
    let found = reached(operators(named: parts.last ?? ""), in: schema).filter {
      !hasOperands || $0.types == wanted.types
    }
    guard let only = found.first else { throw SQLError(.undefinedFunction, "operator does not exist: \(text)") }
    guard found.count == 1 else { throw SQLError(.ambiguousFunction, "more than one operator named \(text)") }
    return only.oid
  }

  /// `name(type, type)`.
  private func signature(_ text: String) throws(SQLError) -> (name: String, types: [UInt32]) {
    let bytes = Array(text.utf8.trimmingSpaces())
    // The marks outside of quotes, and of the brackets of a type's modifiers.
    var (depth, marks): (Int, [Int]) = (0, [])
    for token in Lexer.tokens(of: bytes) {
      guard case .mark(let mark) = token.kind else { continue }
      if mark == UInt8(ascii: ")") { depth -= 1 }
      if depth == 0 ? "()".utf8.contains(mark) : depth == 1 && mark == UInt8(ascii: ",") { marks.append(token.start) }
      if mark == UInt8(ascii: "(") { depth += 1 }
    }
    guard let open = marks.first, marks.count > 1, marks.last == bytes.count - 1 else {
      throw SQLError(.invalidTextRepresentation, "expected a left parenthesis")
    }
    var types: [UInt32] = []
    for (before, behind) in zip(marks, marks.dropFirst()) {
      let part = String(decoding: bytes[before + 1..<behind].trimmingSpaces(), as: UTF8.self)
      if part.isEmpty, behind == marks.last {
        guard before == open else { throw SQLError(.invalidTextRepresentation, "expected a type name") }
      } else {
        types.append(part.uppercased() == "NONE" ? 0 : try objectID(of: part, as: .regtype))
      }
    }
    return (String(decoding: bytes[..<open], as: UTF8.self), types)
  }
}
