import Plan
import Schema
import SessionState
import Syntax
import Values

/// Lets a query ask which of some rows its role could select, if a table had them. So the stream of changes can test a deleted row.
///
/// In a session with `testsGivenRows`, a table with this alias has the rows of parameter 1, under its own privileges and policies.
/// The parameter is a `jsonb` array of rows, and a row is an array with the text of each visible column.
/// The query uses no cast and no operator of a user, except where a policy names one.
package enum GivenRows {
  package static let alias = "given rows"
  /// A further column, which numbers the rows from 1. No table can have a column of this name.
  package static let number = "ctid"

  fileprivate static func query(for table: TableDescriptor) -> SelectSyntax {
    func call(_ name: String, _ arguments: ExpressionSyntax...) -> ExpressionSyntax {
      .call(FunctionCallSyntax(name: ["pg_catalog", name], arguments: arguments))
    }
    var items: [TargetSyntax] = []
    var visibleCount = 0
    for column in table.columns {
      var text = ExpressionSyntax.constant(.null, at: nil)
      if !column.isHidden {
        let place = ExpressionSyntax.constant(.string("\(visibleCount)"), at: nil)
        let index = ExpressionSyntax.cast(place, TypeNameSyntax(catalogName: "int4"), at: nil)
        text = call("jsonb_array_element_text", .column(["texts"], at: nil), index)
        visibleCount += 1
      }
      let type = JSONRecords.Column(column.name, column.isDropped ? .text : column.type).type
      items.append(TargetSyntax(name: column.name, value: .cast(text, type, at: nil)))
    }
    items.append(TargetSyntax(name: number, value: .column(["number"], at: nil)))
    let rows = call(
      "jsonb_array_elements", .cast(.parameter(1, at: nil), TypeNameSyntax(catalogName: "jsonb"), at: nil))
    return SelectSyntax(
      items: items, from: [.functions([rows], hasOrdinality: true, alias: "given", columnAliases: ["texts", "number"])])
  }
}

extension StatementBinder {
  mutating func bindGivenRows(of relation: RelationSyntax) throws(SQLError) -> (RowSource, Scope) {
    let table: TableDescriptor
    // The subscriber has named the table. Its owner may lack USAGE on the schema.
    var ofSubscriber = context
    ofSubscriber.facts.ownerOfGivenRows = nil
    switch try ofSubscriber.relation(relation) {
    case .table(let object): table = object
    case .query(let object, _) where object.partition != nil: table = object
    case .query, .view: throw SQLError(.wrongObjectType, "\"\(relation.name)\" is not a table")
    }
    guard table.access.owner == context.facts.ownerOfGivenRows else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(table.name)\" has another owner than its session expects")
    }
    var scope = try Scope(table: table, alias: relation.alias, at: nil)
    scope = context.authorized(reading: scope, of: table)
    scope.columns.append(ScopeColumn(name: GivenRows.number, type: .int8, isHidden: false))
    scope.witness = nil
    let rules = try context.rules(of: table, for: .select)
    context.roles.isInRowTest = true
    let around = context
    // The role need not be allowed to name the types of the columns.
    context.beginStored([])
    let rows = try bindSelect(GivenRows.query(for: table))
    context = around
    return (.subquery(try barrier(over: .subquery(rows), rows.columns, by: rules)), scope)
  }
}
