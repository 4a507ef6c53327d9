import Expressions
import Plan

extension JoinTree {
  /// Puts the call in the place of the column of `FROM docs, to_tsquery('a') q`, so that `words @@ q` can choose an index.
  func inliningScalars(in condition: Expression) -> Expression {
    switch self {
    case .join(let join):
      return join.kind == .inner ? join.right.inliningScalars(in: join.left.inliningScalars(in: condition)) : condition
    case .leaf(let leaf):
      guard case .functions(let sources, hasOrdinality: false) = leaf.query.source, sources.count == 1,
        leaf.lateral.isEmpty,
        case let call = sources[0].call, call.type.kind == .tsquery, !call.isVolatile, !call.readsColumns
      else { return condition }
      if case .call(let id, _, _) = call, FunctionCatalog.function(id)?.returnsSet != false { return condition }
      return condition.replacing { node in if case .column(leaf.offset, _) = node { call } else { nil } }
    }
  }
}
