import CatalogChanges
import Definitions
import Executor
import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import SessionState
import Values

/// The functions that change or check nodes, tablets and the cluster.
struct NodeFunctions {
  private let dataPlane: any DataPlane
  private let loop: any Loop
  private let deadline: Deadline?

  init(of session: isolated SQLSession) {
    dataPlane = session.dataPlane
    loop = session.loop
    deadline = session.statementDeadline()
  }

  private var merges: TabletMerges { TabletMerges(dataPlane: dataPlane, loop: loop, deadline: deadline) }

  /// - Parameter arguments: the node's number, or the tablet's; before it, to join, the address where other nodes reach it.
  func call(_ function: NodeFunction, _ arguments: [Datum], in session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError) -> Datum
  {
    if case .check = function { return try await check(arguments[0], in: session, sink: sink) }
    if case .member = function { return try member(at: arguments[0], port: arguments[1]) }
    // A standby has nodes and tablets of its own.
    if !session.settings.isOnStandby || session.settings.currentCharacteristics.isReadOnly {
      try session.requireWritable("a change of a node")
    }
    switch (function, arguments.last) {
    case (.standby, .bytes(let request)?):
      try session.requireNoBlock("apus_standby")
      guard let standby = session.limits.standby else { throw .unsupported("a standby without a cluster") }
      return .bytes(try await standby.answer(request))
    case (.rotateKeys, _):
      try session.requireNoBlock("apus_rotate_encryption_keys")
      guard let rotate = session.limits.rotateKeys else { throw .unsupported("encryption without a cluster") }
      return .int4(Int32(clamping: try await rotate()))
    case (.splitTablet, .int8(let tablet)?):
      try session.requireNoBlock("apus_split_tablet")
      return try await TabletSplits(dataPlane: dataPlane, loop: loop, deadline: deadline).splitTablet(tablet)
    case (.backup, .bytes(let request)?):
      try session.requireNoBlock("apus_backup")
      return .bytes(try await session.backups().answer(request))
    case (.mergeTablet, .int8(let tablet)?):
      try session.requireNoBlock("apus_merge_tablet")
      return try await merges.mergeTablet(tablet)
    case (.mergeTablets, .oid(let table)?):
      try session.requireNoBlock("apus_merge_tablets")
      return try await merges.mergeTablets(of: TableID(table))
    case (.balance, .bool(let isOn)?):
      try await make(.balance(isOn: isOn))
      return .bool(isOn)
    case (.upgrade, .int4(let version)?):
      try await make(.upgrade(to: UInt32(clamping: version)))
      return .int4(version)
    case (.splitTablet, _), (.balance, _), (.upgrade, _), (.mergeTablet, _), (.mergeTablets, _), (.backup, _),
      (.standby, _):
      return .null
    default: break
    }
    var number: NodeID?
    if case .int4(let value)? = arguments.last {
      guard value > 0 else {
        throw SQLError(.invalidParameterValue, "a node's number is greater than 0, and \(value) is not")
      }
      number = NodeID(UInt32(value))
    }
    if case .join = function {
      guard case .text(let address)? = arguments.first else { return .null }
      return .text(try await join(number, at: address))
    }
    guard let number else { return .null }
    switch function {
    case .join, .splitTablet, .mergeTablet, .mergeTablets, .balance, .upgrade, .check, .backup, .standby,
      .rotateKeys, .member:
      break
    case .drain: try await make(.node(number, isLeaving: true))
    case .recommission: try await make(.node(number, isLeaving: false))
    case .decommission:
      // The others stop talking to it, so it could not answer.
      guard number != ProcessID.node(of: session.facts.processID) else {
        throw SQLError(
          .invalidParameterValue, "this is node \(number.rawValue)", hint: "Connect to a node that stays.")
      }
      if dataPlane.catalog.nodes[number] != nil { try await make(.node(number, isLeaving: true)) }
      try await make(.removeNode(number))
    }
    return .bool(true)
  }

  private func check(_ relation: Datum, in session: isolated SQLSession, sink: any ResultSink) async throws(SQLError)
    -> Datum
  {
    guard case .oid(let id) = relation else { return .null }
    guard let table = dataPlane.catalog.tables[TableID(id)], table.isStored, !table.isIndex else {
      throw SQLError(
        .wrongObjectType, "apus_check takes a committed table or materialized view",
        hint: "The check of a table covers its indexes and partitions.")
    }
    let findings = try await dataPlane.inconsistencies(of: table.id, deadline: deadline)
    let constraints = try await checkConstraints(of: table, in: session, sink: sink)
    for warning in constraints.unverified { try await session.notice(warning, .warning, sink) }
    return .array(ArrayValue((findings + constraints.findings).map { .text($0) }, of: .text))
  }

  /// The caller is a superuser. So the functions of checks run as `CodeRoles` says, and change neither rows nor the session.
  private func checkConstraints(of table: TableDescriptor, in session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError)
    -> ConstraintCheck.Result
  {
    // A transaction that one of the functions began would stay read-only.
    if table.hasRoutineChecks { try session.beginData() }
    let restricted = RestrictedOperation(in: session)
    defer { restricted.end(in: session) }
    var readOnly = session.settings.currentCharacteristics
    readOnly.isReadOnly = true
    session.settings.setCharacteristics(readOnly)
    let function = session.settings.function
    session.settings.function.role = table.access.owner
    defer { session.settings.function = function }
    let author = exchange(&session.routines.author, with: .apus)
    defer { session.routines.author = author }
    var executor = session.executor(parameters: [])
    session.attachValues(to: &executor, sink: sink)
    return try await session.queryLoop.compute { [executor] () throws(SQLError) in
      try await ConstraintCheck.run(on: table, by: executor)
    }
  }

  private func make(_ change: CatalogChange) async throws(SQLError) {
    _ = try await dataPlane.change(change, deadline: deadline)
  }

  /// - Returns: the node's number, the cluster's id, and all members, as the settings of a node have them.
  private func join(_ wanted: NodeID?, at address: String) async throws(SQLError) -> String {
    guard address.utf8.count <= 300, address.contains(":") else {
      throw SQLError(.invalidParameterValue, "\"\(address)\" is not an address; host:port is expected")
    }
    try await make(.joinNode(wanted, rpcAddress: address))
    let (node, members) = try dataPlane.catalog.admission(of: wanted, at: address)
    return "\(node.rawValue) \(await dataPlane.clusterStatus().cluster) \(members)"
  }

  /// `citus_add_node`. A node joins by itself, so this only finds one that has.
  private func member(at host: Datum, port: Datum) throws(SQLError) -> Datum {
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
}
