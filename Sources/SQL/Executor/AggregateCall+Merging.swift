import Expressions
import Values

extension AggregateCall {
  /// Whether its state is small, and states of parts of the rows merge into just the result of all. Sums of floats do not.
  var mergesExactly: Bool {
    guard !isDistinct, order.isEmpty, !arguments.contains(where: \.isVolatile), filter?.isVolatile != true else {
      return false
    }
    return switch FunctionCatalog.aggregate(function)?.name {
    case "count", "min", "max", "bool_and", "bool_or", "every": true
    case "sum", "avg", "stddev", "stddev_pop", "stddev_samp", "variance", "var_pop", "var_samp":
      type.kind == .int8 || type.kind == .numeric
    default: false
    }
  }
}
