import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

extension BindingContext {
  /// - Parameter name: as functions take it: `s`, `"S"` or `schema.s`.
  /// - Throws: 42P01 where there is nothing of this name, 42809 where it is no sequence.
  package func sequence(named name: String) throws(SQLError) -> TableDescriptor {
    let parts = try QualifiedNameText.parts(of: name, in: facts.database)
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
