import Keys
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

/// `create_distributed_table` and its kin: an `ALTER TABLE` inside of the calling statement's transaction.
enum DistributionCall {
  static func run(
    _ arguments: [Datum], as function: FunctionContext, in session: isolated SQLSession, sink: any ResultSink
  ) async throws(SQLError)
    -> Datum
  {
    guard case .oid(let oid)? = arguments.first else { return .null }
    guard let table = session.catalog.tables[TableID(oid)] else {
      throw SQLError(.undefinedTable, "relation with OID \(oid) does not exist")
    }
    let (name, distribution): (String, DistributionSyntax) =
      switch arguments.count {
      case 1: ("create_reference_table", .reference)
      case 2:
        ("update_distributed_table_colocation", .colocation(try colocation(with: arguments[1], among: session.names)))
      default: ("create_distributed_table", try Self.distribution(arguments, session))
      }
    let relation = RelationSyntax(schema: table.schema, name: table.name)
    let text = "SELECT \(name)(\(oid))"
    let statement = ParsedScript.Statement(
      syntax: .alterTable(.table, relation, [.distribute(distribution)], ifExists: false), text: text, parameterCount: 0
    )
    let outer = (session.place, session.settings.function)
    session.place.isLast = false
    session.settings.function.role = function.role ?? session.settings.function.role
    defer { (session.place, session.settings.function) = outer }
    _ = try await session.start(CachedStatement(statement, text: text), sink: sink)
    return .text("")
  }

  private static func distribution(_ arguments: [Datum], _ session: isolated SQLSession) throws(SQLError)
    -> DistributionSyntax
  {
    guard case .text(let column) = arguments[1] else {
      throw .unsupported("a distributed table without a distribution column", hint: "Name a column.")
    }
    guard case .text("hash") = arguments[2] else {
      throw .unsupported("a distribution other than by hash", hint: "Use SPLIT AT VALUES for ranges of the key.")
    }
    var count = (try? session.settings.value("citus.shard_count")).flatMap { Int($0) }
    if case .int4(let given) = arguments[4] { count = Int(given) }
    let colocation = arguments[3].isNull ? .standard : try Self.colocation(with: arguments[3], among: session.names)
    if case .table = colocation, !arguments[4].isNull {
      throw SQLError(.invalidParameterValue, "cannot use colocate_with with a table and shard_count at the same time")
    }
    return .hash(column: column, tabletCount: count, colocation)
  }

  private static func colocation(with argument: Datum, among names: CatalogNames) throws(SQLError) -> ColocationSyntax {
    guard case .text(let name) = argument else {
      throw SQLError(.invalidParameterValue, "colocate_with has to name a table, 'default' or 'none'")
    }
    if name.lowercased() == "default" { return .standard }
    if name.lowercased() == "none" { return .alone }
    guard let other = try names.object(named: name), other.keyLayout.distributionColumn != nil || other.isDivided else {
      throw SQLError(.invalidParameterValue, "relation \(name) is not distributed")
    }
    // A partitioned table is in no group.
    return other.isDivided ? .standard : .table(other.id.rawValue)
  }
}
