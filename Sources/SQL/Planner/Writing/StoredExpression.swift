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
  /// SQL for an expression that this binder has bound. It has PostgreSQL's form, which follows from the bound expression,
  /// where that is read back as the same. Else it is what the user wrote, with its names resolved: a bound expression has
  /// lost the calls of users' functions and the casts to domains, and some of its functions have no name in SQL.
  package func storedText(of syntax: ExpressionSyntax, boundAs bound: Expression, by deparser: Deparser) -> String {
    let names = NameLog()
    _ = rebound(syntax, noting: names)
    let findings = names.findings
    var deparser = deparser
    deparser.marksOperators = true
    let text = deparser.text(bound)
    if !syntax.choosesCollation, findings.collations.isEmpty, !bound.functions.contains(.withElements),
      findings.needed.allSatisfy({ context.catalog.tables[$0]?.auxiliary == nil }),
      findings.objects.values.allSatisfy({ context.catalog.tables[$0].map { $0.hasOwnType } ?? true }),
      let again = (try? context.syntax(of: text)).flatMap({ rebound($0, noting: nil) }),
      deparser.text(again) == text, again.functions == bound.functions
    {
      return text
    }
    return resolvedText(of: syntax, findings)
  }

  /// What the user wrote, with its names resolved.
  package func resolvedText(of syntax: ExpressionSyntax) -> String {
    let names = NameLog()
    _ = rebound(syntax, noting: names)
    return resolvedText(of: syntax, names.findings)
  }

  private func resolvedText(of syntax: ExpressionSyntax, _ findings: NameLog.Findings) -> String {
    QueryWriter(spelling: Spelling(storingExpression: findings, namesRows: scopes.list.count > 1)).text(syntax)
  }

  private func rebound(_ syntax: ExpressionSyntax, noting names: NameLog?) -> Expression? {
    var context = context
    context.names = names
    var binder = ExpressionBinder(context: context, scopes: scopes, parameters: ParameterTypes(count: 0, given: []))
    binder.storesRoutines = storesRoutines
    return try? binder.bindUnsettled(syntax)
  }
}

extension ExpressionSyntax {
  /// Whether it has `COLLATE` or an operator of `BytewiseOrder`. Stored SQL keeps these also where they change nothing here, since
  /// a dump may go to a server with another default collation.
  fileprivate var choosesCollation: Bool {
    var left = [self]
    while let part = left.popLast() {
      if case .collate = part { return true }
      if case .operation(let name, _, _) = part, BytewiseOrder.comparison(for: name, over: []) != nil { return true }
      left += part.parts
    }
    return false
  }
}

extension Expression {
  /// Those that it calls, in order. A list of IN is read back as an array.
  fileprivate var functions: [FunctionID] {
    let inner = operands.flatMap(\.functions)
    guard case .call(let id, _, _) = self, id != .array else { return inner }
    return [id] + inner
  }
}
