import Values

/// Functions that tell about the session or its node, and whose values the planner knows.
///
/// A plan has their values as constants. A stored expression has a call instead, which the evaluating session answers. The raw value is
/// the id of that call.
package enum SessionValue: UInt32, CaseIterable, Sendable {
  case database = 9460
  case schema = 9461
  case schemas = 9462
  case temporarySchema = 9463
  case processID = 9464
  case version = 9465
  case isInRecovery = 9466
  case cloud = 9467
  case region = 9468
  case zone = 9469
  case isLocalTable = 9470

  /// YugabyteDB's functions also have names that begin with `apus_`.
  package init?(named name: String) {
    guard let value = Self.byName[name.hasPrefix("apus_") ? "yb_" + name.dropFirst(5) : name] else { return nil }
    self = value
  }

  private static let byName = Dictionary(uniqueKeysWithValues: allCases.map { ($0.declaration.name, $0) })

  package var declaration: (name: String, arguments: [TypeKind], result: TypeKind) {
    switch self {
    case .database: ("current_database", [], .name)
    case .schema: ("current_schema", [], .name)
    case .schemas: ("current_schemas", [.boolean], .nameArray)
    case .temporarySchema: ("pg_my_temp_schema", [], .oid)
    case .processID: ("pg_backend_pid", [], .int4)
    case .version: ("version", [], .text)
    case .isInRecovery: ("pg_is_in_recovery", [], .boolean)
    case .cloud: ("yb_server_cloud", [], .text)
    case .region: ("yb_server_region", [], .text)
    case .zone: ("yb_server_zone", [], .text)
    case .isLocalTable: ("yb_is_local_table", [.oid], .boolean)
    }
  }

  var signature: FunctionSignature {
    FunctionSignature(
      id: FunctionID(rawValue), name: declaration.name, kind: .function, argumentTypes: declaration.arguments,
      argumentNames: [], variadicType: nil, returnType: declaration.result, isStrict: true, volatility: .stable)
  }
}
