import Keys
import Schema
import SessionState
import Syntax
import SystemCatalog
import Values

extension SQLSession {
  /// `create_distributed_table` and its kin: an `ALTER TABLE` inside of the calling statement's transaction.
  func distribute(_ arguments: [Datum], in function: FunctionContext, sink: any ResultSink) async throws(SQLError)
    -> Datum
  {
    guard case .oid(let oid)? = arguments.first else { return .null }
    guard let table = catalog.tables[TableID(oid)] else {
      throw SQLError(.undefinedTable, "relation with OID \(oid) does not exist")
    }
    let (name, distribution): (String, DistributionSyntax) =
      switch arguments.count {
      case 1: ("create_reference_table", .reference)
      case 2: ("update_distributed_table_colocation", .colocation(try colocation(with: arguments[1])))
      default: ("create_distributed_table", try self.distribution(arguments))
      }
    let relation = RelationSyntax(schema: table.schema, name: table.name)
    let text = "SELECT \(name)(\(oid))"
    let statement = ParsedScript.Statement(
      syntax: .alterTable(.table, relation, [.distribute(distribution)], ifExists: false), text: text, parameterCount: 0
    )
    let outer = (place, settings.function)
    (place.isLast, settings.function.role) = (false, function.role ?? settings.function.role)
    defer { (place, settings.function) = outer }
    _ = try await start(try await begin(CachedStatement(statement, text: text), parameters: []), sink: sink)
    return .text("")
  }

  /// `citus_add_node`. A node joins by itself, so this only finds one that has.
  func member(at host: Datum, port: Datum) throws(SQLError) -> Datum {
    guard case .text(let host) = host, case .int4(let port) = port else { return .null }
    let name = host.lowercased()
    let loopback = ["localhost", "127.0.0.1", "[::1]"]
    let names = loopback.contains(name) ? loopback : [name, "[\(name)]"]
    let members = dataPlane.catalog.nodes.values.filter { node in
      // A node that listens for clients on all interfaces has its name only in the address for other nodes.
      let addresses = [node.sqlAddress.lowercased(), node.rpcAddress.lowercased()]
      return addresses.contains { $0.hasSuffix(":\(port)") }
        && addresses.contains { address in names.contains { address.hasPrefix("\($0):") } }
    }
    guard let number = members.map(\.id).min() else {
      throw SQLError(
        .objectNotInPrerequisiteState, "\(host):\(port) is not a node of this cluster",
        hint:
          "A node joins by itself: run \"apus start --join\" there, with the address of a member. sys.nodes lists them."
      )
    }
    return .int4(Int32(number.rawValue))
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
    let colocation = arguments[3].isNull ? .standard : try colocation(with: arguments[3])
    if case .table = colocation, !arguments[4].isNull {
      throw SQLError(.invalidParameterValue, "cannot use colocate_with with a table and shard_count at the same time")
    }
    return .hash(column: column, tabletCount: count, colocation)
  }

  private func colocation(with argument: Datum) throws(SQLError) -> ColocationSyntax {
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
