import Expressions
import Plan
import Schema
import Syntax
import Values

/// The SQL that the catalog keeps beside a bound default, check, generated column or index key.
///
/// Users read it, and it is bound again when a column gets another type. So it has to mean what
/// the expression does.
package enum StoredExpression {
  /// The same SQL after a column has got another name.
  package static func renaming(_ name: String, to new: String, in sql: String) -> String {
    let prefix = "SELECT "
    guard let syntax = (try? StoredQuery.parse(prefix + sql))?.items.first?.value else { return sql }
    var (left, places): ([ExpressionSyntax], Set<Int>) = ([syntax], [])
    while let part = left.popLast() {
      if case .column(let names, let at?) = part, names == [name] { places.insert(at - prefix.utf8.count) }
      left += part.parts
    }
    let bytes = Array(sql.utf8)
    let tokens = Lexer.tokens(of: bytes)
    return bytes.replacingTokens(tokens) { places.contains(tokens[$0].start) ? SQLText.identifier(new) : nil }
  }
}

extension ExpressionBinder {
  /// SQL for an expression that this binder has bound. It has PostgreSQL's form where the binder can read that back. Else it is
  /// what the user wrote, with its names resolved.
  package func storedText(of syntax: ExpressionSyntax, boundAs bound: Expression, by deparser: Deparser) -> String {
    guard let text = try? ExpressionWriter(binder: self, deparser: deparser).text(of: syntax, as: bound),
      let again = try? rebound(context.syntax(of: text), noting: nil, isStored: true),
      again.type == bound.type
    else { return resolvedText(of: syntax) }
    return text
  }

  /// What the user wrote, with its names resolved.
  package func resolvedText(of syntax: ExpressionSyntax) -> String {
    let names = NameLog()
    _ = try? rebound(syntax, noting: names)
    return writer(names).text(syntax)
  }

  func writer(_ names: NameLog) -> QueryWriter {
    QueryWriter(spelling: Spelling(storingExpression: names.findings, namesRows: scopes.list.count > 1))
  }

  func rebound(_ syntax: ExpressionSyntax, noting names: NameLog?, isStored: Bool = false) throws(SQLError)
    -> Expression
  {
    var context = context
    context.names = names
    if isStored { context.isStored = true }
    var binder = ExpressionBinder(context: context, scopes: scopes, parameters: ParameterTypes(count: 0, given: []))
    binder.storesRoutines = storesRoutines
    return try binder.bindUnsettled(syntax)
  }
}
