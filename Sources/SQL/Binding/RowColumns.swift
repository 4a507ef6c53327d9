import Expressions
import Values

/// Rows as values, as far as a subquery in FROM may have them: `SELECT f(x) AS keys` of a function that yields rows, and
/// `(keys).n` in the query around it. Such a column is one for each of the row's, which only that notation finds.
enum RowColumn {
  private static let separator = "\u{1}"

  static func name(_ row: String, _ field: String) -> String { row + separator + field }
  static func isPart(_ name: String) -> Bool { name.contains(separator) }
}

extension SelectSyntax {
  /// With the columns of rows in the place of these.
  var spreadingRows: SelectSyntax {
    var select = self
    select.items = items.flatMap { item -> [TargetSyntax] in
      guard case .call(let call) = item.value, call.window == nil, let function = call.name.last,
        call.outputNames.count > 1
      else { return [item] }
      return call.outputNames.map { output in
        TargetSyntax(
          name: RowColumn.name(item.name ?? function, output),
          value: .field(item.value, output, at: item.location), location: item.location)
      }
    }
    return select
  }
}

extension FunctionCallSyntax {
  /// The columns of a built-in function that returns a set of rows; none for any other.
  var outputNames: [String] {
    FunctionCatalog.functions(named: name.last ?? "").first(where: \.returnsSet)?.outputs.map(\.name) ?? []
  }
}

extension TargetSyntax {
  /// `(f(x)).*` as one item for each column.
  var spreadingStar: [TargetSyntax] {
    guard case .field(.call(let call), "*", let at) = value, !call.outputNames.isEmpty else { return [self] }
    return call.outputNames.map { TargetSyntax(name: $0, value: .field(.call(call), $0, at: at), location: location) }
  }
}
