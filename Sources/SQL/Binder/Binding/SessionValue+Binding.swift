import Expressions
import Keys
import Operations
import Plan
import Schema
import Values

extension SessionValue {
  /// What the function returns in the context's session.
  package func value(of arguments: [Datum], in context: BindingContext) -> Datum {
    var node: NodeDescriptor? { context.catalog.nodes[ProcessID.node(of: context.facts.processID)] }
    switch self {
    case .database: return .text(context.facts.database)
    case .schema: return context.currentSchema
    case .schemas:
      guard case .bool(let withImplicit)? = arguments.first else { return .null }
      return .array(ArrayValue(context.currentSchemas(withImplicit: withImplicit).map { .text($0) }, of: .name))
    case .temporarySchema:
      return .oid(context.temporarySchema.flatMap { context.catalog.schema(named: $0) }?.id.rawValue ?? 0)
    case .processID:
      context.facts.gatewayNeed?.note()
      return .int4(context.facts.processID)
    case .version: return .text(ServerVersion.text(in: context.dialect))
    case .isInRecovery: return .bool(context.catalog.isStandby)
    case .cloud: return node.map { .text($0.cloud) } ?? .null
    case .region: return node.map { .text($0.region) } ?? .null
    case .zone: return node.map { .text($0.zone) } ?? .null
    case .isLocalTable:
      guard case .oid(let id)? = arguments.first else { return .null }
      return .bool(context.catalog.tables[TableID(id)].map(context.isLocal) ?? false)
    }
  }

  /// A call where a descriptor keeps the expression, or the arguments are not known yet. Else a constant.
  func expression(of arguments: [Expression] = [], in context: BindingContext) throws(SQLError) -> Expression {
    let type = SQLType(declaration.result)
    let known = arguments.compactMap { if case .constant(let datum, _) = $0 { datum } else { nil } }
    if context.calledFunctions == nil, known.count == arguments.count {
      if self == .processID { context.sessionUse.note() }
      return .constant(value(of: known, in: context), type)
    } else if context.calledFunctions == nil, self == .schemas, context.roles.hasOwnPath {
      // The session does not know the path of a function whose body is part of the statement.
      let results = [true, false].map { Expression.constant(value(of: [.bool($0)], in: context), type) }
      let clauses = zip([arguments[0], .not(arguments[0])], results).map { WhenClause(condition: $0, result: $1) }
      return .when(clauses, otherwise: nil, type)
    }
    return .call(FunctionID(rawValue), arguments, type)
  }
}
