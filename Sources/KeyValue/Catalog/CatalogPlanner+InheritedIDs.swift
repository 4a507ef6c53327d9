import Coding
import Keys
import Schema
import Values

/// A table that is attached or detached makes way for a successor, which takes its id in the end.
extension CatalogPlanner {
  /// - Parameter ids: for each successor, the id of the dropped object.
  func inherit(_ ids: [TableID: TableID]) throws(SQLError) -> Plan {
    guard ids.allSatisfy({ catalog.tables[$0] != nil && catalog.tables[$1] == nil && $1.rawValue <= counters.table })
    else { throw .staleChange }
    let successors = Set(ids.keys)
    // A table names its partitions in what it keeps for them.
    let tables = Set(successors.compactMap { catalog.tables[$0]?.partition?.table })
    let users = catalog.tables.values.filter {
      successors.contains($0.id) || tables.contains($0.id) || catalog.refers($0, toAnyOf: successors)
        || $0.foreignKeys.contains { !successors.isDisjoint(with: $0.enabledIn.referenced) }
    }
    let renumbering = Renumbering { ids[TableID($0)]?.rawValue ?? $0 }
    var plan = Plan()
    for old in users.sorted(by: { $0.id < $1.id }) {
      guard var object = try? old.renumbered(by: renumbering) else {
        throw SQLError(.internalError, "the definition of \"\(old.name)\" cannot be read")
      }
      object.version += 1
      if object.id != old.id { remove(old, from: &plan) }
      plan.put(object)
    }
    for var tablet in catalog.tablets.values.sorted(by: { $0.id < $1.id }) {
      guard let id = tablet.table.flatMap({ ids[$0] }) else { continue }
      tablet.table = id
      plan.puts.append(.tablet(tablet))
    }
    return plan
  }
}
