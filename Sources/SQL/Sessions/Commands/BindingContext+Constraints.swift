import Binder
import Operations
import Schema
import Syntax
import Values

extension BindingContext {
  /// The constraints that `SET CONSTRAINTS` names.
  func deferrableConstraints(_ names: [RelationSyntax], isDeferred: Bool) throws(SQLError) -> [DeferrableConstraint] {
    var all: [DeferrableConstraint] = []
    for name in names {
      let schemas = self.schemas(of: name)
      let tables = catalog.sortedTables.filter { table in
        schemas.contains(table.schema)
          && (table.constraintNames.contains(name.name) || table.trigger(named: name.name)?.deferral != nil)
      }
      guard !tables.isEmpty else {
        throw SQLError(.undefinedObject, "constraint \"\(name.name)\" does not exist")
      }
      for table in tables {
        guard
          table.foreignKeys.contains(where: { $0.name == name.name && $0.deferral.isDeferrable })
            || table.index(named: name.name)?.deferral.isDeferrable ?? false
            || table.trigger(named: name.name)?.deferral?.isDeferrable ?? false
        else {
          guard isDeferred else { continue }
          throw SQLError(.wrongObjectType, "constraint \"\(name.name)\" is not deferrable")
        }
        all.append(DeferrableConstraint(table: table.id, name: name.name))
      }
    }
    return all
  }
}
