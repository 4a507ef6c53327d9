import Executor
import Keys
import Logging
import MVCC
import Node
import Operations
import Plan
import Runtime
import Schema
import SessionState
import Sessions
import Transactions
import Values

/// A node's part in logical replication: the functions and commands about slots.
package final class ChangeService: ReplicationPlane {
  private let node: NodeCore
  let slots: SlotStore
  package let upkeep: SlotUpkeep

  var gateway: Gateway { node.gateway }
  var runtime: Runtime { node.runtime }
  var positions: ConsumerPositions { ConsumerPositions(node: node) }

  package init(on node: NodeCore, logger: Logger) {
    (self.node, slots) = (node, SlotStore(node: node))
    upkeep = SlotUpkeep(slots, logger: logger)
  }

  package func end(_ session: SessionStatus) async {
    _ = await gateway.catchUpWithCatalog()
    for slot in slots.all where slot.isTemporary && slot.owner == .init(session) {
      // Otherwise the upkeep drops it.
      _ = try? await slots.replace(slot.name) { $0?.owner == slot.owner ? nil : $0 }
    }
  }

  // MARK: Streams

  func stream(
    of slot: ReplicationSlot, from start: StreamPosition, _ plugin: any OutputPlugin, for caller: ReplicationCaller
  ) -> ChangeStream {
    var order = ChangeStream.Order(database: slot.database, selection: plugin.selection, facts: caller.facts)
    order.wantsMessage = plugin.wantsMessage
    (order.limits, order.searchPath, order.format) = (caller.limits, caller.settings.searchPath, caller.settings.format)
    return ChangeStream(order, from: start, through: gateway, on: node.configuration.node)
  }

  /// Yields the transactions up to a time, or until `emit` wants no more. Where some are gone, the slot is lost.
  func read(
    _ stream: ChangeStream, of slot: ReplicationSlot, through limit: HybridTime,
    emit: (StreamEvent) async throws(SQLError) -> Bool
  ) async throws(SQLError) {
    var wantsMore = true
    do throws(SQLError) {
      while wantsMore, stream.time < limit {
        try await stream.advance(towards: limit) { event throws(SQLError) in
          wantsMore = try await emit(event)
          return wantsMore
        }
      }
    } catch  where error.state == SQLError.snapshotTooOld.state {
      try await upkeep.invalidate(slot, because: "the history of its tables is not kept any more").requireValid()
      throw error
    }
  }

  // MARK: Functions

  package func call(
    _ function: ReplicationFunction, _ arguments: Row, for caller: ReplicationCaller,
    yield: @escaping @Sendable ([Row]) async throws(SQLError) -> Void
  ) async throws(SQLError) {
    var name = ""
    if case .text(let given)? = arguments.first { name = given }
    switch function {
    case .position, .insertPosition, .flushPosition:
      try await yield([[try await positions.now().datum]])
    case .create:
      guard case .text(let plugin) = arguments[1], case .bool(let isTemporary) = arguments[2],
        case .bool(false) = arguments[3]
      else { throw ReplicationCommand.twoPhase }
      let slot = try await slots.create(name, plugin: plugin, isTemporary: isTemporary, for: caller)
      try await yield([[.text(name), slot.confirmed.datum]])
    case .drop:
      try await slots.drop(name, waits: false, for: caller)
      try await yield([[.text("")]])
    case .advance:
      try await yield([[.text(name), try await advance(name, to: StreamPosition(arguments[1]), for: caller).datum]])
    case .get, .peek, .getBinary, .peekBinary:
      guard !arguments[0].isNull else { throw SQLError("22004", "slot name must not be null") }
      let slot = try await slots.change(name) { slot throws(SQLError) in
        try await slots.requireReadable(slot, by: caller)
      }
      let end = try await caller.queryLoop.compute { () throws(SQLError) in
        try await self.changes(
          of: slot, arguments, isBinary: function == .getBinary || function == .peekBinary, for: caller, yield)
      }
      if function == .peek || function == .peekBinary { return }
      try await slots.change(name) { current throws(SQLError) in
        guard current == slot else { throw .slotUsedMeanwhile(name) }
        current.confirmed = max(current.confirmed, end)
      }
    case .publishedTables, .emit: throw SQLError(.internalError, "a function that is not about slots")
    }
  }

  private func advance(_ name: String, to wanted: StreamPosition?, for caller: ReplicationCaller) async throws(SQLError)
    -> StreamPosition
  {
    guard let wanted, wanted.rawValue > 0 else { throw SQLError(.invalidParameterValue, "invalid target WAL LSN") }
    let target = min(wanted, StreamPosition(after: try await gateway.timeForBackup()))
    return try await slots.change(name) { slot throws(SQLError) in
      try await slots.requireReadable(slot, by: caller)
      guard target >= slot.confirmed else {
        throw SQLError(
          .objectNotInPrerequisiteState, "cannot advance replication slot to \(target), minimum is \(slot.confirmed)")
      }
      try await positions.requireOwn(target, for: slot)
      slot.confirmed = target
    }.confirmed
  }

  /// - Parameter arguments: those of `pg_logical_slot_get_changes`.
  /// - Returns: the position behind the rows.
  private func changes(
    of slot: ReplicationSlot, _ arguments: Row, isBinary: Bool, for caller: ReplicationCaller,
    _ yield: ([Row]) async throws(SQLError) -> Void
  ) async throws(SQLError) -> StreamPosition {
    var plugin = try OutputPlugins.make(slot.plugin, try Self.options(in: arguments[3]), settings: caller.settings)
    guard isBinary || !plugin.isBinary else {
      throw SQLError(
        .featureNotSupported,
        "logical decoding output plugin \"\(slot.plugin)\" produces binary output, but this function expects textual data"
      )
    }
    var end = StreamPosition(after: try await gateway.timeForBackup())
    if let last = StreamPosition(arguments[1]), last.rawValue > 0 { end = min(end, last) }
    let limit = HybridTime(rawValue: (end.rawValue - 1) | 0xfff)
    var left = if case .int4(let count) = arguments[2], count > 0 { Int(count) } else { Int.max }
    let stream = stream(of: slot, from: slot.confirmed, plugin, for: caller)
    var isBehindCommit = false
    func send(_ event: StreamEvent) async throws(SQLError) -> Bool {
      guard event.transaction.commit < end else { return false }
      isBehindCommit = false
      let rows = try (event.isHidden ? [] : plugin.messages(of: event)).map { message -> Row in
        [
          event.position.datum, .oid(event.transaction.number),
          isBinary ? .bytes(message) : .text(String(decoding: message.prefix { $0 != 0 }, as: UTF8.self)),
        ]
      }
      left -= rows.count
      try await yield(rows)
      if case .commit = event { isBehindCommit = true }
      return left > 0
    }
    // The caller gets the transactions before one that cannot be sent. Its next call fails.
    do throws(SQLError) {
      try await read(stream, of: slot, through: limit, emit: send)
    } catch  where isBehindCommit && error.state == .featureNotSupported {}
    return min(stream.position, end)
  }

  private static func options(in array: Datum) throws(SQLError) -> [PluginOption] {
    guard case .array(let array) = array else { throw SQLError("22004", "options array must not be null") }
    let words = array.elements.compactMap { if case .text(let word) = $0 { word } else { nil } }
    guard words.count == array.elements.count else {
      throw SQLError(.featureNotSupported, "array must not contain nulls")
    }
    guard words.count.isMultiple(of: 2) else {
      throw SQLError(.featureNotSupported, "array must have even number of elements")
    }
    return stride(from: 0, to: words.count, by: 2).map { PluginOption(name: words[$0], value: words[$0 + 1]) }
  }

  // MARK: Commands

  package func isCommand(_ text: String) -> Bool { ReplicationCommand.begins(text) }

  package func run(command: String, for caller: ReplicationCaller, sink: any ResultSink) async throws(SQLError)
    -> String
  {
    func answer(_ values: KeyValuePairs<String, Datum>) async throws(SQLError) {
      let columns = values.map { ResultColumn(name: $0.key, type: $0.key == "timeline" ? .int4 : .text) }
      sink.columns(columns)
      try await sink.send([values.map(\.value)], columns: columns, settings: .standard)
    }
    switch try ReplicationCommand(command) {
    case .identify:
      let position = try await positions.now()
      try await answer([
        "systemid": .text("\(SystemID(of: node).value)"), "timeline": .int4(1), "xlogpos": .text("\(position)"),
        "dbname": .text(caller.facts.database),
      ])
      return "IDENTIFY_SYSTEM"
    case .create(let name, let plugin, let isTemporary, let snapshot):
      let (slot, exported) = try await create(name, plugin: plugin, isTemporary: isTemporary, snapshot, for: caller)
      try await answer([
        "slot_name": .text(name), "consistent_point": .text("\(slot.confirmed)"), "snapshot_name": exported,
        "output_plugin": .text(plugin),
      ])
      return "CREATE_REPLICATION_SLOT"
    case .drop(let name, let waits):
      try await slots.drop(name, waits: waits, for: caller)
      return "DROP_REPLICATION_SLOT"
    case .start(let name, let position, let options):
      try await start(name, at: position, options, for: caller, sink: sink)
      sink.complete(tag: "COPY 0")
      return "START_REPLICATION"
    }
  }

  /// - Returns: also the name of an exported snapshot.
  private func create(
    _ name: String, plugin: String, isTemporary: Bool, _ snapshot: ReplicationCommand.Snapshot,
    for caller: ReplicationCaller
  ) async throws(SQLError) -> (ReplicationSlot, Datum) {
    guard snapshot == .nothing || caller.isInBlock == (snapshot == .use) else {
      throw SQLError(
        snapshot == .use ? .noActiveTransaction : .activeTransaction,
        "CREATE_REPLICATION_SLOT ... (SNAPSHOT '\(snapshot)') must \(snapshot == .use ? "" : "not ")be called inside a transaction"
      )
    }
    let slot = try await slots.create(name, plugin: plugin, isTemporary: isTemporary, for: caller)
    let time = "\(slot.confirmed.time)"
    guard snapshot == .use else { return (slot, snapshot == .export ? .text(time) : .null) }
    do throws(SQLError) { try await caller.importSnapshot(time) } catch {
      try? await slots.drop(name, waits: false, for: caller)
      throw error
    }
    return (slot, .null)
  }

  private func start(
    _ name: String, at position: StreamPosition, _ options: [PluginOption], for caller: ReplicationCaller,
    sink: any ResultSink
  ) async throws(SQLError) {
    guard let sink = sink as? any DuplexSink, !caller.isInBlock else {
      throw SQLError(.activeTransaction, "START_REPLICATION cannot run inside a transaction block")
    }
    // All changes up to there would be skipped.
    guard position <= StreamPosition(after: try await gateway.timeForBackup()) else {
      throw SQLError(
        .objectNotInPrerequisiteState, "requested starting point \(position) is ahead of this cluster's position")
    }
    let slot = try await slots.change(name) { slot throws(SQLError) in
      try await slots.requireReadable(slot, by: caller)
      try await positions.requireOwn(position, for: slot)
      (slot.owner, slot.progress) = (.init(caller.status), .init())
    }
    try await Sender(of: slot, from: position, options, self, caller, sink).run()
  }
}
