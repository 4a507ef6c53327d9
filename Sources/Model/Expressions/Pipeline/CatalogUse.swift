import Values

// Only a session knows the names of its catalog, its privileges and most of its settings. They do not travel to tablets, so the
// gateway evaluates what needs them.

extension Expression {
  /// Of an expression that is folded for an execution.
  package var needsCatalog: Bool {
    switch self {
    case .constant, .column, .placeholder, .parameter: false
    case .inSession(let session, let node) where !session.isFixed:
      node.asksCatalog(session.settings.names) || node.needsCatalog
    default: hasOperand(where: \.needsCatalog)
    }
  }

  /// The same of an expression that a descriptor keeps.
  package var storedNeedsCatalog: Bool { contains { $0.ownVolatility == .stable && $0.asksCatalog(nil) } }

  /// Of an expression of a plan: whether some execution may find that it `needsCatalog`. What reads no row is a constant by then.
  package var mayNeedCatalog: Bool {
    contains { node in
      guard node.ownVolatility == .stable, !node.operands.isEmpty,
        node.readsColumns || node.volatility == .volatile
      else { return false }
      let folded = node.mapOperands {
        !$0.readsColumns && $0.volatility < .volatile ? .constant(.null, $0.type) : $0
      }
      return folded.asksCatalog(nil) || folded.contains { $0.type.composite != nil }
    }
  }

  /// Of a node that is stable.
  private func asksCatalog(_ names: ObjectNames?) -> Bool {
    if case .call(let id, _, _) = self, let name = FunctionCatalog.function(id)?.name,
      BuiltinFunction.namesOfCatalog.contains(name)
    {
      return true
    }
    // The fields of a row that is read from text have to keep the rules of their domains.
    if names != nil, type.composite != nil, operands.contains(where: { $0.type.composite == nil && $0.type != .record })
    {
      return true
    }
    // A call has the definition of a constant text search object with it.
    return contains {
      $0.type.hasObjectNames(names)
        || ($0.type.kind.element ?? $0.type.kind).isSearchName && !$0.isConstant && !$0.isFailure
    }
  }
}

extension SQLType {
  fileprivate func hasObjectNames(_ names: ObjectNames?) -> Bool {
    if let composite { return names?.fields(of: composite)?.contains { $0.type.hasObjectNames(names) } ?? false }
    let own = kind.element ?? kind
    return own.namesObject && !own.isSearchName
  }
}

extension RowPipeline {
  /// Of a pipeline that is folded for an execution.
  package var needsCatalog: Bool {
    if filter?.needsCatalog == true { return true }
    switch output {
    case .rows(let projection, _), .top(let projection, _, _), .sample(let projection, _):
      return projection.contains(where: \.needsCatalog)
    case .groups(let keys, let aggregates):
      return keys.contains(where: \.needsCatalog) || aggregates.contains(where: \.needsCatalog)
    }
  }
}

extension AggregateCall {
  fileprivate var needsCatalog: Bool {
    arguments.contains(where: \.needsCatalog) || filter?.needsCatalog == true
      || order.contains(where: \.key.needsCatalog)
  }
}
