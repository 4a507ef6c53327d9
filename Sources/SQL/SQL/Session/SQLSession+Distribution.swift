import Keys
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

extension SQLSession {
  /// `create_distributed_table` and `create_reference_table`: an `ALTER TABLE` inside of the calling statement's transaction.
  func distribute(_ arguments: [Datum], in function: FunctionContext, sink: any ResultSink) async throws(SQLError)
    -> Datum
  {
    guard case .oid(let oid)? = arguments.first else { return .null }
    guard let table = catalog.tables[TableID(oid)] else {
      throw SQLError(.undefinedTable, "relation with OID \(oid) does not exist")
    }
    let alteration = AlterationSyntax.distribute(arguments.count == 1 ? .reference : try distribution(arguments))
    let relation = RelationSyntax(schema: table.schema, name: table.name)
    let text = "SELECT \(arguments.count == 1 ? "create_reference_table" : "create_distributed_table")(\(oid))"
    let statement = ParsedScript.Statement(
      syntax: .alterTable(.table, relation, [alteration], ifExists: false), text: text, parameterCount: 0)
    let outer = (place, settings.function)
    (place.isLast, settings.function.role) = (false, function.role ?? settings.function.role)
    defer { (place, settings.function) = outer }
    _ = try await start(try begin(CachedStatement(statement, text: text), parameters: []), sink: sink)
    return .text("")
  }

  private func distribution(_ arguments: [Datum]) throws(SQLError) -> DistributionSyntax {
    guard case .text(let column) = arguments[1] else {
      throw .unsupported("a distributed table without a distribution column", hint: "Name a column.")
    }
    guard case .text("hash") = arguments[2] else {
      throw .unsupported("a distribution other than by hash", hint: "Use SPLIT AT VALUES for ranges of the key.")
    }
    var count = (try? settings.value("citus.shard_count")).flatMap { Int($0) }
    if case .int4(let given) = arguments[4] { count = Int(given) }
    if case .text(let name) = arguments[3], !["default", "none"].contains(name.lowercased()) {
      guard arguments[4].isNull else {
        throw SQLError(.invalidParameterValue, "cannot use colocate_with with a table and shard_count at the same time")
      }
      guard let other = try names.object(named: name), other.keyLayout.distributionColumn != nil || other.isDivided
      else {
        throw SQLError(.invalidParameterValue, "relation \(name) is not distributed")
      }
      if !other.isDivided { count = catalog.parts(of: other).count }
    }
    return .hash(column: column, tabletCount: count)
  }
}
