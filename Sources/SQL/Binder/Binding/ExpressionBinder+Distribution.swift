import Expressions
import Plan
import Syntax
import Values

extension ExpressionBinder {
  /// The functions by which Citus schemas spread their tables; nil for any other name.
  mutating func distributionFunction(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    var parameters: [(name: String, type: SQLType, value: Datum?)] = [("table_name", SQLType(.regclass), nil)]
    switch name {
    case "create_reference_table": break
    case "create_distributed_table":
      parameters.append(("distribution_column", .text, nil))
      parameters.append(("distribution_type", .text, .text("hash")))
      parameters.append(("colocate_with", .text, .text("default")))
      parameters.append(("shard_count", .int4, .null))
    case "update_distributed_table_colocation": parameters.append(("colocate_with", .text, nil))
    case "alter_distributed_table":
      parameters.append(("distribution_column", .text, .null))
      parameters.append(("shard_count", .int4, .null))
      parameters.append(("colocate_with", .text, .null))
      parameters.append(("cascade_to_colocated", .boolean, .null))
    case "citus_add_node":
      parameters = [("nodename", .text, nil), ("nodeport", .int4, nil), ("groupid", .int4, .null)]
      parameters += [("noderole", .text, .null), ("nodecluster", .text, .null)]
    default: return nil
    }
    // Schemas that also run without Citus bring functions of these names.
    guard context.ownFunctions(named: call.name).isEmpty else { return nil }
    var given: [Int: Expression] = [:]
    for index in call.arguments.indices {
      let label = call.argumentNames.isEmpty ? "" : call.argumentNames[index]
      guard let place = label.isEmpty ? index : parameters.firstIndex(where: { $0.name == label }),
        place < parameters.count, given[place] == nil
      else { throw try undefinedFunction(call) }
      given[place] = try argument(call, index, parameters[place].type)
    }
    var arguments: [Expression] = []
    for (place, parameter) in parameters.enumerated() {
      guard let value = given[place] ?? parameter.value.map({ Expression.constant($0, parameter.type) }) else {
        throw try undefinedFunction(call)
      }
      arguments.append(value)
    }
    if name == "citus_add_node" {
      if let place = [2, 3, 4].first(where: { given[$0] != nil }) {
        throw .unsupported("citus_add_node with \(parameters[place].name)", hint: "All nodes have the same role.")
      }
      return try slot(.node(.member, Array(arguments.prefix(2))), .int4, call)
    }
    if name == "alter_distributed_table" {
      if let place = [1, 2, 4].first(where: { given[$0] != nil }) {
        throw .unsupported(
          "alter_distributed_table with \(parameters[place].name)",
          hint: "It takes colocate_with. ALTER TABLE … SPLIT INTO gives a colocation group more tablets.")
      }
      arguments = [arguments[0], arguments[3]]
    }
    return try slot(.distribute(arguments), SQLType(.void), call)
  }
}
