import Binder
import Keys
import Plan
import Schema
import Syntax
import Values

/// Stored SQL as users see it. It has marks such as `"#16384"` for objects, and numbers for labels and object names in strings.
extension CatalogNames {
  /// SQL with names in the place of its marks and numbers. What stands inside of other strings stays as it is.
  package func naming(_ sql: String) -> String {
    let bytes = namingOwnOperators(in: namingOperators(in: Array(sql.utf8)))
    let tokens = Lexer.tokens(of: bytes)
    return bytes.replacingTokens(tokens) { index in
      let text = bytes[tokens[index].start..<tokens[index].end]
      if let name = name(ofMark: text) ?? qualifiedFunction(at: index, tokens, bytes) { return name }
      if let object = object(markedBy: text) { return name(of: object) }
      if let named = OperatorClass.named(in: text), index > 0, tokens[index - 1].kind != .mark(UInt8(ascii: ".")) {
        return qualifier(ofBuiltIn: named.oid) + named.name
      }
      guard text.first == UInt8(ascii: "'"), let type = type(ofCastAt: index + 1, tokens, bytes) else { return nil }
      let format = bindingContext.format
      guard let value = try? TextFormat.parse(SQLText.unquoted(text), as: type, settings: format, now: 0) else {
        return nil
      }
      return SQLText.literal(TextFormat.text(value, as: type, settings: format))
    }
  }

  /// A message with names in the place of its marks.
  package func naming(message: String) -> String {
    // Each use of the pattern compiles it again.
    guard message.utf8.contains(UInt8(ascii: "#")) else { return message }
    return message.replacing(#/(?:'#\d+'::)?"#\d+"/#) { naming(String($0.0)) }
  }

  /// The query of a view, as `pg_get_viewdef` shows it; or the statements of a function in standard SQL.
  func storedSQL(of object: TableDescriptor, isPretty: Bool = false) -> String {
    naming(StoredQuery.shown(object, in: bindingContext, isPretty: isPretty, isVisible: isVisible))
  }

  /// As `pg_get_function_sqlbody`; nil for a function whose body is a string.
  func standardBody(of object: TableDescriptor) -> String? {
    object.function?.dependencies.map { _ in "BEGIN ATOMIC\n\(storedSQL(of: object))\nEND" }
  }

  /// What ends a function's definition.
  func source(of object: TableDescriptor) -> String {
    let kind = object.function?.traits.isProcedure == true ? "procedure" : "function"
    return standardBody(of: object) ?? "AS " + SQLText.dollarQuoted(object.listedSource, tag: kind)
  }

  func object(markedBy text: ArraySlice<UInt8>) -> TableDescriptor? {
    guard text.starts(with: "\"#".utf8) else { return nil }
    return StoredQuery.id(of: RelationSyntax(name: SQLText.unquoted(text))).flatMap { catalog.tables[$0] }
  }

  private func name(of object: TableDescriptor) -> String {
    (isVisible(object) ? "" : SQLText.identifier(object.schema) + ".")
      + SQLText.identifier(object.function?.name ?? object.name)
  }

  /// The type of `::type` at a token, if its values are names.
  private func type(ofCastAt index: Int, _ tokens: [Token], _ bytes: [UInt8]) -> SQLType? {
    guard index + 1 < tokens.count, bytes[tokens[index].start...].starts(with: "::".utf8) else { return nil }
    let text = bytes[tokens[index + 1].start..<tokens[index + 1].end]
    let isArray = bytes[tokens[index + 1].end...].starts(with: "[]".utf8)
    if let object = object(markedBy: text), object.isComposite || object.isTable {
      return SQLType(composite: object.id.rawValue, isArray: isArray)
    }
    let kind =
      object(markedBy: text).flatMap { $0.labels == nil ? $0.domain?.type.kind : $0.ownType }
      ?? (try? TypeCatalog.named(String(decoding: text, as: UTF8.self), modifiers: []))?.kind
    guard let kind, (kind.element ?? kind).isObjectName else { return nil }
    return SQLType(isArray ? kind.array ?? kind : kind)
  }
}
