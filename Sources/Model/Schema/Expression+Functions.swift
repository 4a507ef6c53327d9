import Expressions
import Keys
import Values

/// The binder puts the body of a user's function in the place of its call. A stored expression records these functions around
/// its root, so that none of them is dropped or replaced unnoticed. It records the domains that it casts to among them.
extension Expression {
  package func recording(_ functions: [TableID]) -> Expression {
    functions.isEmpty
      ? self : .call(.withFunctions, [self] + functions.map { .constant(.oid($0.rawValue), .oid) }, type)
  }

  package var recordedFunctions: [TableID] {
    guard case .call(.withFunctions, let operands, _) = self else { return [] }
    return operands.dropFirst().compactMap { if case .constant(.oid(let id), _) = $0 { TableID(id) } else { nil } }
  }

  /// As the binder makes it of the same text in a query.
  package var withoutRecord: Expression {
    if case .call(.withFunctions, let operands, _) = self { operands[0] } else { self }
  }
}

extension IndexDescriptor {
  package var recordedFunctions: [TableID] {
    keys.flatMap(\.expression.recordedFunctions) + (predicate?.expression.recordedFunctions ?? [])
  }
}
