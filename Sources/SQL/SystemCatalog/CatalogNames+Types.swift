import Binder
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Composite types, collations, and the parts of extensions.
extension CatalogNames {
  package func fields(of composite: UInt32) -> [RecordValue.Field]? {
    catalog.tables[TableID(composite)]?.fields ?? views.rowType(of: composite)?.fields
  }

  package func requireRules(of composite: UInt32, in values: [Datum]) throws(SQLError) {
    for (column, value) in zip(catalog.tables[TableID(composite)]?.visibleColumns ?? [], values) {
      guard let domain = column.domain else { continue }
      if domain.needsSession, !value.isNull {
        throw .unsupported(
          "reading a row with a field whose domain calls a function with statements", hint: "Use ROW(…).")
      }
      do throws(SQLError) {
        try domain.check(value, EvaluationContext(statementTime: 0, transactionTime: 0))
      } catch var error {
        // The session reads a parameter before its statement runs, so the statement cannot put the name in place of the mark.
        let name = catalog.tables[domain.id]?.name ?? ""
        error.message = error.message.replacing("\"#\(domain.id.rawValue)\"", with: SQLText.identifier(name))
        throw error
      }
    }
  }

  /// Why a text is no value of a type; nil if it is one.
  /// - Parameter arguments: the text, the name of the type, and the session's `DateStyle`.
  func inputError(_ arguments: [Datum], for function: String) throws(SQLError) -> SQLError? {
    guard arguments.count == 3, case .text(let text) = arguments[0], case .text(let name) = arguments[1],
      case .text(let style) = arguments[2]
    else { throw Datum.mismatch("text") }
    let (type, declared) = try self.type(named: name)
    let domain = declared.flatMap(catalog.columnDomain)
    guard domain?.needsSession != true, type.representation != .none else {
      throw .unsupported("\(function) for the type \(name)")
    }
    var format = bindingContext.format
    _ = format.setDateStyle(style)
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, settings: format)
    do throws(SQLError) {
      let value = try TextFormat.parse(text, as: type.forInput, settings: format, now: 0)
        .applyingModifier(of: type, explicitCast: false)
      try domain?.check(value, context)
      return nil
    } catch {
      // A lack of memory or a cancel says nothing about the text.
      if [.featureNotSupported, .outOfMemory, .queryCanceled].contains(error.state) { throw error }
      return error
    }
  }

  /// Of a composite type's fields: a domain has its own.
  func fieldTypes(of composite: UInt32) -> Datum {
    let oids = (catalog.tables[TableID(composite)]?.visibleColumns ?? []).map { column in
      Datum.oid(column.domain.map { catalog.oid(of: $0.type) } ?? column.type.oid)
    }
    return .array(ArrayValue(oids, of: .oid))
  }

  func isOnPath(_ schema: String) -> Bool { searchPath.schemas.contains(schema) }

  /// The schema and a dot, where the search path does not lead to a part of an extension.
  func qualifier(ofBuiltIn oid: UInt32) -> String {
    guard let schema = catalog.schema(ofBuiltIn: oid), !isOnPath(schema) else { return "" }
    return SQLText.identifier(schema) + "."
  }

  /// Whether the search path has a user's type of the same name before a type of `pg_catalog`.
  func isHidden(_ kind: TypeKind) -> Bool {
    guard searchPath.schemas.first != "pg_catalog", kind.ownObject == nil, !kind.isOfExtension else { return false }
    return bindingContext.ownType(named: [TypeCatalog.entry(kind.element ?? kind).internalName]) != nil
  }

  /// What the name of a type needs before it. One that is a keyword of SQL always means the built-in type.
  func qualifier(ofType kind: TypeKind) -> String {
    guard isHidden(kind) else { return "" }
    let element = kind.element ?? kind
    return TypeCatalog.format(SQLType(element)) == SQLText.identifier(TypeCatalog.entry(element).internalName)
      ? "pg_catalog." : ""
  }

  /// With its schema, unless the search path leads to it.
  func collationName(_ oid: UInt32) -> String? {
    catalog.collationName(oid).map { schema, name in
      (isVisible(collation: oid) ? "" : SQLText.identifier(schema) + ".") + SQLText.identifier(name)
    }
  }

  func isVisible(collation oid: UInt32) -> Bool {
    guard let (schema, name) = catalog.collationName(oid) else { return true }
    if schema == "pg_catalog" { return !bindingContext.hidesPredefinedCollation(named: [name]) }
    return (try? bindingContext.collation(named: [name], at: nil))?.oid == oid
  }

  /// `pg_collation_actual_version`.
  func actualVersion(ofCollation oid: UInt32) throws(SQLError) -> Datum {
    guard
      let definition = PredefinedCollation.with(oid: ListedCollation.storedOID(of: oid))?.definition
        ?? catalog.tables[TableID(oid)]?.collation?.definition
    else { throw SQLError(.undefinedObject, "collation with OID \(oid) does not exist") }
    guard let locale = definition.locale else { return .null }
    return .text(try Collation.version(ofLocale: locale))
  }

  /// The name for the mark of a collation, of an extension's type, or of a system relation's row type.
  func name(ofMark text: ArraySlice<UInt8>) -> String? {
    guard text.starts(with: "\"#".utf8), let oid = UInt32(SQLText.unquoted(text).dropFirst()) else { return nil }
    guard let entry = TypeCatalog.entry(oid: oid), entry.kind.isOfExtension else {
      return collationName(oid) ?? name(ofSystemRows: SQLType(composite: oid))
    }
    return qualifier(ofBuiltIn: oid) + entry.internalName
  }

  func name(ofSystemRows type: SQLType) -> String? {
    guard let rows = type.composite.flatMap(views.rowType) else { return nil }
    return (isOnPath(rows.schema) ? "" : rows.schema + ".") + rows.name + (type.kind == .record ? "" : "[]")
  }

  /// A built-in function with its schema, where a call names it without and the search path does not lead to it.
  func qualifiedFunction(at index: Int, _ tokens: [Token], _ bytes: [UInt8]) -> String? {
    let token = tokens[index]
    guard token.kind == .word, token.end < bytes.count, bytes[token.end] == UInt8(ascii: "("),
      index == 0 || tokens[index - 1].kind != .mark(UInt8(ascii: "."))
    else { return nil }
    let name = String(decoding: bytes[token.start..<token.end], as: UTF8.self)
    if hidesBuiltInFunction(named: name) { return "pg_catalog." + name }
    return FunctionCatalog.extensionFunctions(named: name).first.map { qualifier(ofBuiltIn: $0.id.rawValue) + name }
  }

  /// SQL without the comments that mark the operators and functions of extensions. One that the search path does not lead to gets its schema.
  func namingOperators(in bytes: [UInt8]) -> [UInt8] {
    guard bytes.firstRange(of: "/*#".utf8) != nil else { return bytes }
    var (result, copied): ([UInt8], Int) = ([], 0)
    for token in Lexer.tokens(of: bytes) {
      let gap = bytes[copied..<token.start]
      let text = bytes[token.start..<token.end]
      copied = token.end
      guard token.kind == .operation || token.kind == .word, let mark = gap.firstRange(of: "/*#".utf8),
        let oid = UInt32(String(decoding: gap[mark.upperBound...].dropLast(2), as: UTF8.self))
      else {
        result += gap + text
        continue
      }
      let qualifier = qualifier(ofBuiltIn: oid)
      result += gap[..<mark.lowerBound]
      let name = qualifier + String(decoding: text, as: UTF8.self)
      result += (qualifier.isEmpty || token.kind == .word ? name : "OPERATOR(\(name))").utf8
    }
    return result + bytes[copied...]
  }
}
