import Expressions
import Keys
import Planner
import Schema
import Syntax
import Values

/// Functions and operators by name, as `regproc`, `regoper` and their like read and write them.
extension CatalogNames {
  private func own(_ oid: UInt32) -> (TableDescriptor, FunctionDescriptor)? {
    catalog.tables[TableID(oid)].flatMap { object in object.function.map { (object, $0) } }
  }

  /// With the schema where the search path does not lead to it, or the name alone does not say which one it is.
  func functionName(_ oid: UInt32, withArguments: Bool) -> String? {
    if let (object, function) = own(oid) {
      let schema = searchPath.contains(object.schema) ? "" : Deparser.quoted(object.schema) + "."
      return schema + Deparser.quoted(function.name)
        + (withArguments ? Self.shown(function.parameters.map(\.type.kind)) : "")
    }
    guard let function = FunctionCatalog.function(FunctionID(oid)) else { return nil }
    if withArguments { return Deparser.quoted(function.name) + Self.shown(function.argumentTypes) }
    let isOnly = FunctionCatalog.functions(named: function.name).count == 1
    return (isOnly ? "" : "pg_catalog.") + Deparser.quoted(function.name)
  }

  private static func shown(_ types: [TypeKind]) -> String {
    "(\(types.map { TypeCatalog.format(SQLType($0)) }.joined(separator: ",")))"
  }

  /// - Throws: 42883 where there is none, 42725 where there are several.
  func functionID(named name: String) throws(SQLError) -> UInt32 {
    let parts = try QualifiedNameText.parts(of: name, in: facts.database)
    let found = functions(named: parts).map(\.oid)
    guard let only = found.first else {
      throw SQLError(.undefinedFunction, "function \"\(name)\" does not exist")
    }
    guard found.count == 1 else { throw SQLError(.ambiguousFunction, "more than one function named \"\(name)\"") }
    return only
  }

  /// `name(type, type)`.
  private func signature(_ text: String) throws(SQLError) -> (name: String, types: [TypeKind]) {
    let bytes = Array(text.utf8)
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
    var types: [TypeKind] = []
    for (before, behind) in zip(marks, marks.dropFirst()) {
      let part = String(decoding: bytes[before + 1..<behind], as: UTF8.self)
      if !part.isEmpty, part.uppercased() != "NONE" { types.append(try type(named: part).type.kind) }
    }
    return (String(decoding: bytes[..<open], as: UTF8.self), types)
  }

  func operatorName(_ oid: UInt32, withOperands: Bool) -> String? {
    if let object = catalog.tables[TableID(oid)], let own = object.auxiliary {
      return (isInReach(object) ? "" : Deparser.quoted(object.schema) + ".")
        + (withOperands ? naming(own.shownName) : own.name)
    }
    guard let found = FunctionCatalog.operators.first(where: { $0.oid == oid }) else { return nil }
    if withOperands {
      return "\(found.name)(\(found.left.map(TypeCatalog.name) ?? "NONE"),\(TypeCatalog.name(found.right)))"
    }
    return (FunctionCatalog.operators.count { $0.name == found.name } == 1 ? "" : "pg_catalog.") + found.name
  }

  func operatorID(named text: String, hasOperands: Bool) throws(SQLError) -> UInt32 {
    let wanted = hasOperands ? try signature(text) : (name: text, types: [])
    let found = FunctionCatalog.operators.filter {
      $0.name == wanted.name.trimmingPrefix("pg_catalog.")
        && (!hasOperands || [$0.left, $0.right].compactMap(\.self) == wanted.types)
    }
    guard let only = found.first else { throw SQLError(.undefinedFunction, "operator does not exist: \(text)") }
    guard found.count == 1 else { throw SQLError(.ambiguousFunction, "more than one operator named \(text)") }
    return only.oid
  }

  func procedureID(named text: String) throws(SQLError) -> UInt32 {
    let (name, types) = try signature(text)
    let parts = try QualifiedNameText.parts(of: name, in: facts.database)
    guard let found = functions(named: parts).first(where: { $0.types == types }) else {
      throw SQLError(.undefinedFunction, "function \"\(text)\" does not exist")
    }
    return found.oid
  }

  private func functions(named parts: [String]) -> [(oid: UInt32, types: [TypeKind])] {
    let name = parts.last ?? ""
    let builtIn = FunctionCatalog.functions(named: name)
    if parts.count == 1 || parts[0] == "pg_catalog", !builtIn.isEmpty {
      return builtIn.map { ($0.id.rawValue, $0.argumentTypes) }
    }
    for schema in parts.count > 1 ? [parts[parts.count - 2]] : searchPath {
      let found = catalog.tables.objects(.function(named: name)).filter { $0.schema == schema }
      if !found.isEmpty {
        return found.map { ($0.id.rawValue, $0.function?.parameters.map(\.type.kind) ?? []) }
      }
    }
    return []
  }
}
