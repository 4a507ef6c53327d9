import Executor
import Node
import Operations
import RedisServer
import Runtime
import Sessions

/// Connects the Redis front to a node, and opens its port if the node has one. With both fronts there, the node takes shipped work.
struct KeyValueService: Sendable {
  let front: RedisFront
  private let server: RedisServer?

  init(on node: NodeCore, sessions: SQLSessionFactory, settings: RedisServer.Settings) async throws {
    front = RedisFront(on: node) { try await sessions.runAsSuperuser($0, on: node.runtime.loops[0]) }
    node.gateway.accept(
      ShippedWork(
        plans: front.planDecoder(besides: LeaderProgram.decoder), programs: front.programDecoder,
        parts: QueryParts.runner(on: node.gateway, runtime: node.runtime, scheduler: node.scheduler),
        statements: RemoteSessions.runner(on: node.runtime, by: sessions)))
    server = settings.address.port == 0 ? nil : try await RedisServer.start(front, settings: settings)
    front.startSweeping()
  }

  func openSentinelPort(at address: Address, advertised: Address) async throws {
    try await server?.openSentinelPort(of: front, at: address, advertised: advertised)
  }

  func stop() async {
    await server?.stop()
    front.stop()
  }

  static func metric(for counter: RedisCounters.Name) -> (name: String, help: String) {
    switch counter {
    case .connections: ("apus_kv_connections", "Redis connections open.")
    case .acceptedConnections: ("apus_kv_connections_accepted_total", "Redis connections accepted.")
    case .refusedConnections: ("apus_kv_connections_refused_total", "Redis connections refused.")
    case .protocolViolations: ("apus_kv_protocol_violations_total", "Redis connections that broke the protocol.")
    case .blockedClients: ("apus_kv_blocked_clients", "Redis clients that wait for a key.")
    case .droppedSubscribers:
      (
        "apus_kv_subscribers_dropped_total",
        "Subscribers that read too slowly or missed a message, and were disconnected."
      )
    case .commands: ("apus_kv_commands_total", "Commands from Redis clients.")
    case .batches: ("apus_kv_batches_total", "Batches of such commands that went to a tablet's leader.")
    case .transactions: ("apus_kv_transactions_total", "Transactions for commands that no batch could run.")
    case .unknownOutcomes:
      ("apus_kv_unknown_outcomes_total", "Batches and transactions whose outcome is unknown.")
    case .reruns:
      ("apus_kv_reruns_total", "Requests that ran again, for a lock or for something else that they lacked.")
    case .unorderedMessages:
      ("apus_kv_unordered_publications_total", "Commits whose messages left while a node was silent or late.")
    case .hits: ("apus_kv_hits_total", "Keys that reading commands have found.")
    case .misses: ("apus_kv_misses_total", "Keys that reading commands have not found.")
    case .expiredKeys: ("apus_kv_expired_keys_total", "Expired keys that were removed or replaced.")
    case .errors: ("apus_kv_errors_total", "Error replies to Redis clients.")
    case .inputBytes: ("apus_kv_received_bytes_total", "Bytes from Redis clients.")
    case .outputBytes: ("apus_kv_sent_bytes_total", "Bytes to Redis clients.")
    case .reads: ("apus_kv_reads_total", "Batches, pages and lookups in which commands have read rows on this node.")
    case .readRows: ("apus_kv_read_rows_total", "Rows that commands have read on this node.")
    case .readBytes: ("apus_kv_read_bytes_total", "An estimate of the bytes that commands have read on this node.")
    case .sweptRows: ("apus_kv_swept_rows_total", "Expired keys and members of deleted collections that were removed.")
    }
  }
}
