import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// The `COLLATE` of a key that changes no order here, such as `"C"` on plain text. The key's SQL keeps it, since a dump may go to a
/// PostgreSQL with another default collation.
struct IdleCollation {
  let operand: ExpressionSyntax
  /// Whether the operand has another collation, and the cluster can keep this one.
  let isShown: Bool
  private let name: String

  /// Nil for a key without `COLLATE`, and for one whose order the collation changes.
  init?(_ key: ExpressionSyntax, over table: TableDescriptor, clause: String, _ context: BindingContext)
    throws(SQLError)
  {
    guard case .collate(var operand, let names, let location) = key else { return nil }
    while case .collate(let inner, _, _) = operand { operand = inner }
    var binder = try ExpressionBinder(over: table, clause: clause, context)
    try SystemColumns.requireNone(in: key, over: table)
    let (plain, collated) = (try binder.bind(operand), try binder.bind(key))
    guard plain.type.kind.hasSameOrder(as: collated.type.kind) else { return nil }
    let oid = try context.collation(named: names, at: location).oid
    let isOwn = context.catalog.tables[TableID(oid)] != nil
    var had = plain.type.kind.collation?.oid
    if case .column(let position, _) = plain {
      had = had ?? context.catalog.collation(of: table.columns[position].domain)
    } else if isOwn || collated.type.kind.order != nil {
      return nil
    }
    self.operand = operand
    name = Deparser.quoted(names.last ?? "")
    isShown = oid != had ?? PredefinedCollation.defaultOID && !isOwn
  }

  /// - Parameter key: that of the operand.
  func shown(in key: IndexKey) -> IndexKey {
    var key = key
    if isShown { key.sql = key.column == nil ? "(\(key.sql) COLLATE \(name))" : "\(key.sql) COLLATE \(name)" }
    return key
  }
}
