import Expressions
import Plan
import Schema
import Syntax
import Values

/// The query of a function that is written in SQL. Its arguments are columns that it can name by their numbers and by their names.
package struct FunctionBody {
  package let query: SelectSyntax

  /// - Throws: 0A000 for anything but one query (`isRoutine`).
  package init(_ function: FunctionDescriptor, calledAt location: Int? = nil) throws(SQLError) {
    let script: ParsedScript
    do throws(SQLError) {
      script = try SQLParser.parse(Self.namingParameters(function.body))
    } catch { throw error.inside(function) }
    guard script.statements.count == 1, case .select(let query) = script.statements[0].syntax, !query.changesData else {
      throw .unsupported(
        "a function that changes data or has several statements, as a part of a query",
        hint: "Call it alone: SELECT \(function.name)(…).", at: location)
    }
    self.query = query
  }

  /// Whether it is more than a query, and has to be carried out statement by statement.
  package static func isRoutine(_ function: FunctionDescriptor) -> Bool {
    guard let statements = try? statements(of: function) else { return false }
    if statements.count == 1, case .select(let query) = statements[0].syntax { return query.changesData }
    return true
  }

  /// Its statements, in which arguments are parameters.
  /// - Throws: 0A000 for what is no query and no change of rows.
  package static func statements(of function: FunctionDescriptor) throws(SQLError) -> [ParsedScript.Statement] {
    let statements = try SQLParser.parse(function.body).statements
    for statement in statements {
      switch statement.syntax {
      case .select, .insert, .update, .delete: break
      default:
        throw .unsupported(
          "a function with statements besides SELECT, INSERT, UPDATE and DELETE",
          hint: "Run the others from the application.")
      }
    }
    return statements
  }

  /// `$1` as `"$1"`: a column of that name.
  private static func namingParameters(_ text: String) -> String {
    let bytes = Array(text.utf8)
    var lexer = Lexer(bytes)
    var result: [UInt8] = []
    var copied = 0
    while let token = lexer.next() {
      guard token.kind == .parameter else { continue }
      result += bytes[copied..<token.start]
      result.append(UInt8(ascii: "\""))
      result += bytes[token.start..<token.end]
      result.append(UInt8(ascii: "\""))
      copied = token.end
    }
    result += bytes[copied...]
    return String(decoding: result, as: UTF8.self)
  }

  /// The arguments as columns: first by their numbers, then by their names.
  package static func scope(of function: FunctionDescriptor) -> Scope {
    let numbered = function.parameters.enumerated().map { ScopeColumn(name: "$\($0 + 1)", type: $1.type) }
    let named = function.parameters.map { ScopeColumn(name: $0.name, type: $0.type, isHidden: $0.name.isEmpty) }
    return Scope(name: function.name, columns: numbered + named)
  }

  /// The one expression that it computes from its arguments alone; nil for any other query.
  package var expression: ExpressionSyntax? {
    guard query.items.count == 1, query.isItemsAlone, query.with == nil, query.values.isEmpty, !query.isDistinct else {
      return nil
    }
    return query.items[0].value
  }
}

extension SQLError {
  /// An error of a function's own text, where no position means anything to the caller.
  package func inside(_ function: FunctionDescriptor) -> SQLError {
    var error = self
    error.position = nil
    error.context = error.context ?? "SQL function \"\(function.name)\""
    return error
  }
}

extension Scopes {
  /// Whether a name is that of a row which the function gets whose body is being bound.
  func isArgument(_ name: String) -> Bool {
    guard let scope = (outer.last ?? list).first, scope.columns.first?.name == "$1" else { return false }
    return scope.columns.contains { $0.name == name && $0.type.hasShape }
  }
}
