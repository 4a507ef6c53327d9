import Expressions
import Keys
import Schema

extension SlotSource {
  /// What a stored call (`FunctionID.routine`) asks of the session: a user's function, the rules of a domain, `nextval` of a name, or a fact.
  package init?(storedCallOf id: UInt32, _ arguments: [Expression], in catalog: CatalogSnapshot) {
    if let function = catalog.tables[TableID(id)]?.function {
      self = .routine(RoutineCall(TableID(id), function), arguments)
    } else if catalog.tables[TableID(id)]?.domain != nil, let value = arguments.first {
      self = .domain(TableID(id), value)
    } else if FunctionID(id) == .nextValue, let name = arguments.first {
      self = .nextValue(name)
    } else if let function = FunctionCatalog.function(FunctionID(id)), let fact = SessionFact(rawValue: function.name) {
      self = .fact(fact)
    } else {
      return nil
    }
  }
}
