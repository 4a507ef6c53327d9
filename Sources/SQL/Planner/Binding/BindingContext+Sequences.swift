import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

extension BindingContext {
  /// A statement computes `currval` and `lastval` before its rows get their defaults, so it would see the value of the one before.
  /// - Throws: 0A000 where an INSERT asks for the current value of a sequence that its defaults advance.
  func requireNoCurrentValue(among slots: ArraySlice<SlotSource>, of source: InsertPlan.Source) throws(SQLError) {
    if slots.isEmpty { return }
    let rows: [[ColumnSource]] =
      switch source {
      case .values(let rows): rows
      case .query(_, let row): [row]
      }
    var advanced: Set<TableID> = []
    for source in rows.joined() { advanced.formUnion(source.sequences) }
    for slot in slots where !advanced.isEmpty {
      switch slot {
      case .lastValue: break
      case .currentValue(let name) where sequence(namedBy: name).map(advanced.contains) ?? false: break
      default: continue
      }
      throw .unsupported(
        "currval or lastval in an INSERT whose defaults advance the sequence",
        hint: "Use RETURNING with the column, or call nextval in the statement.")
    }
  }

  /// Nil where only the execution knows.
  private func sequence(namedBy name: Expression) -> TableID? {
    switch name {
    case .constant(.oid(let oid), _): return TableID(oid)
    case .constant(.text(let text), _): return (try? sequence(named: text))?.id
    case .cast(let operand, _, _): return sequence(namedBy: operand)
    default: return nil
    }
  }

  /// - Parameter name: as functions take it: `s`, `"S"` or `schema.s`.
  /// - Throws: 42P01 where there is nothing of this name, 42809 where it is no sequence.
  package func sequence(named name: String) throws(SQLError) -> TableDescriptor {
    let parts = try QualifiedNameText.parts(of: name)
    let relation = RelationSyntax(schema: parts.count > 1 ? parts[parts.count - 2] : nil, name: parts.last ?? "")
    try requireUsage(ofSchema: relation.schema)
    guard let found = object(relation) else {
      throw SQLError(.undefinedTable, "relation \"\(parts.joined(separator: "."))\" does not exist")
    }
    guard found.sequence != nil else {
      throw SQLError(.wrongObjectType, "\"\(found.name)\" is not a sequence")
    }
    return found
  }
}
