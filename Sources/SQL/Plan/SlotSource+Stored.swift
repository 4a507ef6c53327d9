import Expressions
import Keys
import Schema
import Values

extension SlotSource {
  /// What a stored call (`FunctionID.routine`) asks of the session: a user's function, the rules of a domain, `nextval` of a name, or a fact.
  package init?(storedCallOf id: UInt32, _ arguments: [Expression], in catalog: CatalogSnapshot) {
    if var function = catalog.tables[TableID(id)]?.function {
      if let collation = arguments.dropFirst(function.parameters.count).first?.namedCollation {
        function.take(collation)
      }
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

extension Expression {
  /// What follows the arguments of a stored call that has another collation than the default one. The function itself ignores it.
  /// Its text is the collation's id, since a stored type keeps no collation that orders by bytes.
  package init(naming collation: Collation) {
    self = .constant(.text(String(collation.oid)), SQLType.text.taking(collation))
  }

  fileprivate var namedCollation: Collation? {
    guard case .constant(.text(let text), let type) = self, let oid = UInt32(text) else { return nil }
    return type.kind.ownCollation ?? (try? Collation.of(Collation.Definition(oid: oid)))
  }
}
