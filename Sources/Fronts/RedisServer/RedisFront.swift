import Coding
import Keys
import Node
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Transactions

/// A node's part in serving keys and values. Every node has one, also without a port: its tablets may lead for clients of other nodes.
package final class RedisFront: Sendable {
  let node: NodeCore
  let services: RedisServices
  /// One for each loop of the node.
  let dispatchers: [Dispatcher]
  private let sweeping = Mutex<Task<Void, Never>?>(nil)

  /// - Parameter define: runs SQL as the superuser.
  package init(on node: NodeCore, define: @escaping @Sendable (String) async throws -> Void) {
    let services = RedisServices(on: node, define: define)
    (self.node, self.services) = (node, services)
    dispatchers = node.runtime.loops.map { Dispatcher(services, on: $0) }
    services.peers.serve { [weak services] in await services?.answer($0) ?? [] }
    services.peers.onGap { [weak services] in services?.channels.miss($0) }
  }

  package var counters: RedisCounters { services.counters }

  /// Decodes the batches of reads that other nodes send.
  /// - Parameter plans: decodes those of other modules.
  package func planDecoder(besides plans: @escaping LeaderPlanDecoder) -> LeaderPlanDecoder {
    { [weak services, tables = services.databases.known] bytes, catalog in
      guard BatchTarget.begins(bytes) else { return plans(bytes, catalog) }
      return (try? BatchTarget(decodingStartOf: bytes))?.resolved(in: catalog, by: tables).map {
        ReadBatchPlan($0, services)
      }
    }
  }

  /// Decodes the batches with writes that other nodes send.
  package var programDecoder: WriteProgramDecoder {
    { [weak services] bytes in
      BatchTarget.begins(bytes) ? try? WriteBatchProgram(decoding: bytes, services) : nil
    }
  }

  private var sweeper: Sweeper { Sweeper(services: services, dispatcher: dispatchers[0], tablets: node.tablets) }

  package func startSweeping() {
    let task = dispatchers[0].loop.spawn { [sweeper] in await sweeper.run() }
    sweeping.withLock { $0 = task }
  }

  package func stop() {
    sweeping.withLock { $0.take() }?.cancel()
    services.scriptThreads.stop()
  }

  /// The numbered databases whose schemas are as their first use has created them: these objects, and a read that yields any key.
  package static func databases(in catalog: CatalogSnapshot) -> [(objects: [TableID], anyKey: TableRead)] {
    (0...RedisLimits.functionDatabase).compactMap { database in
      let name = KeyTable.schema(of: database)
      guard let schema = catalog.schema(named: name), let relation = catalog.table(schema: name, name: KeyTable.name),
        let table = try? KeyTable(relation, database: database, in: catalog)
      else { return nil }
      let objects = catalog.objects(in: name)
      let global = database == RedisLimits.functionDatabase ? catalog.globalTablespace : nil
      guard DatabaseDefinition(of: database).isUntouched(schema, with: objects, orIn: global) else { return nil }
      return ([schema.id] + objects.map(\.id), table.anyKey)
    }
  }

  /// The tables of the numbered databases from before cluster version 14. One that a user has distributed stays as it is.
  @Sendable package static func untaggedTables(in catalog: CatalogSnapshot) -> [TableDescriptor] {
    (0..<RedisLimits.databaseCount).compactMap { database in
      guard let relation = catalog.table(schema: KeyTable.schema(of: database), name: KeyTable.name),
        !relation.primaryKey.hashesTags, relation.keyLayout.distributionColumn == nil
      else { return nil }
      return (try? KeyTable(relation, database: database, in: catalog))?.relation
    }
  }

  // MARK: Without a socket

  /// The SQL that creates database 0 with the keys of cluster version 13.
  package static var untaggedDefinition: String { DatabaseDefinition(of: 0).text(hashingTags: false) }

  /// Runs commands on keys as a pipeline of the superuser, or as one `MULTI`. The caller runs on the node's first loop.
  package func execute(
    _ commands: [[String]], in database: Int = 0, atomically: Bool = false, watched: [(key: String, version: Int)] = []
  ) async throws
    -> [RedisReply]
  {
    let guards = watched.map {
      Call(internal: InternalCommands.unchanged, [Bytes(text: $0), Bytes(decimal: $1)], in: database)
    }
    let calls = try guards + commands.map { try Call($0, in: database) }
    if !atomically, calls.count == 1, calls[0].mayBlock {
      let client = LocalClient(on: dispatchers[0].loop)
      var reply =
        await services.blocked.run(calls[0], as: .superuser, for: client, dispatchers[0], services) ?? .nullArray
      Receipt(from: &reply, to: calls[0])?.confirm(by: dispatchers[0])
      return [reply]
    }
    var pipeline = Pipeline()
    for request in atomically ? [Request(calls, mode: .atomic, guardCount: guards.count)] : calls.map({ Request([$0]) })
    { pipeline.add(request) }
    var all: [Reply] = []
    while !pipeline.isEmpty { all += await pipeline.next(by: dispatchers[0], as: .superuser, services) }
    if atomically, case .aggregate(.array, let replies) = all[0] { return replies }
    return all
  }

  /// Runs a command in database 0 for a new client with `CLIENT TRACKING`, which stays for as long as the node runs.
  /// - Parameter invalidate: gets nil for all keys. It is called behind `cache`.
  package func track(
    _ command: [String], cache: (RedisReply) -> Void, invalidate: @escaping @Sendable ([String]?) -> Void
  ) async throws {
    var caller = Caller.superuser
    caller.cache = ClientCache(TrackingOptions(), on: dispatchers[0].loop, services) { _ in
      true
    } invalidate: {
      invalidate($0?.map(\.text))
    }
    let outcome = await dispatchers[0].run([Request([try Call(command, in: 0)], scope: .all)], as: caller)
    cache(outcome.replies[0])
    caller.cache?.settle()
    await services.announce(outcome)
  }

  /// `WATCH` in database 0.
  /// - Returns: the key's version; nil after an error.
  package func watch(_ key: String) async -> Int? {
    let request = Request([Call(internal: InternalCommands.watch, [Bytes(text: key)], in: 0)])
    guard case .aggregate(_, let items) = await dispatchers[0].run([request], as: .superuser).replies[0],
      case .integer(let version) = items[0]
    else { return nil }
    return version
  }

  /// For as long as the node runs.
  package func subscribe(to channel: String, _ hear: @escaping @Sendable (String) -> Void) {
    let client = LocalClient(on: dispatchers[0].loop, hear: hear)
    services.channels.set(client, on: .channel(Bytes(text: channel)), isSubscribed: true)
  }

  /// Returns when the nodes that publish know of this node's subscriptions.
  package func confirmSubscriptions() async { await services.channels.ownInterests.announce([]) }

  /// One pass of the sweeper, on the node's first loop.
  /// - Returns: how many rows it has deleted.
  package func sweep(database: Int = 0) async throws -> Int { try await sweeper.sweep(database) }
}
