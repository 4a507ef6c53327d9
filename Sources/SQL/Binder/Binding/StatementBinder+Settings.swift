import Plan
import Schema
import Syntax
import Values

extension StatementBinder {
  /// The query that PostgreSQL's rule makes of `UPDATE pg_settings`: it calls `set_config` for each row that keeps its name.
  /// - Returns: nil for an update of any other relation.
  func query(changingSettings update: UpdateSyntax) throws(SQLError) -> SelectSyntax? {
    guard update.relation.name == "pg_settings", case .view(let view) = try context.relation(update.relation) else {
      return nil
    }
    guard update.returning.isEmpty else {
      throw SQLError(.featureNotSupported, "cannot perform UPDATE RETURNING on relation \"\(view.name)\"")
    }
    for target in update.assignments where !view.columns.contains(where: { $0.name == target.name }) {
      throw SQLError(
        .undefinedColumn, "column \"\(target.name ?? "")\" of relation \"\(view.name)\" does not exist",
        at: target.location)
    }
    func old(_ column: String) -> ExpressionSyntax { .column([update.relation.alias ?? view.name, column], at: nil) }
    func new(_ column: String) -> ExpressionSyntax {
      guard let value = update.assignments.first(where: { $0.name == column })?.value else { return old(column) }
      if case .defaultValue = value { return .constant(.null, at: nil) }
      return .cast(value, TypeNameSyntax(catalogName: "text"), at: nil)
    }
    let call = FunctionCallSyntax(
      name: ["pg_catalog", "set_config"], arguments: [old("name"), new("setting"), .constant(.boolean(false), at: nil)])
    let keepsName = ExpressionSyntax.operation("pg_catalog.=", [new("name"), old("name")], at: nil)
    return SelectSyntax(
      items: [TargetSyntax(value: .call(call))], from: [.relation(update.relation)] + update.from,
      filter: update.filter.map { .and([$0, keepsName], at: nil) } ?? keepsName, with: update.with)
  }
}
