import Keys
import Node
import Operations
import Runtime
import Scheduling
import Schema
import Synchronization
import Transactions
import Values

/// What all Redis clients of a node share.
final class RedisServices: Sendable {
  let plane: any DataPlane
  let likelyLeader: @Sendable (TabletDescriptor) -> NodeID?
  let runtime: Runtime
  let scheduler: Scheduler
  let circumstances: Circumstances
  let counters = RedisCounters()
  let databases: Databases
  let censuses: Censuses
  let peers: Peers
  let channels: Channels
  let order: MessageOrder
  let clients = ClientList()
  /// Runs SQL as the superuser.
  let define: @Sendable (String) async throws -> Void
  let isSimulated: Bool
  let blocked: BlockedClients
  /// By database.
  let followers: [KeyFollower]
  /// Numbers the caches of clients.
  let cacheCount = Atomic(0)
  let scripts: ScriptCache
  let scriptThreads: ScriptThreads
  /// As this node has last read them.
  let libraries = Mutex(FunctionStore.Contents())
  let functionPlacement = FunctionPlacement()
  /// Where clients reach the ports that this node has.
  let advertised = Mutex<[PortMode: Address]>([:])

  init(on node: NodeCore, define: @escaping @Sendable (String) async throws -> Void) {
    (plane, runtime) = (node.gateway, node.runtime)
    likelyLeader = node.gateway.likelyLeader
    scheduler = node.scheduler
    circumstances = Circumstances(clock: node.clock)
    databases = Databases(plane, runtime: runtime, define: define)
    censuses = Censuses(node.gateway)
    peers = Peers(node.transport, plane: plane, loop: runtime.loops[0])
    channels = Channels(peers, OwnInterests(peers, plane, node.clock), PeerInterests(peers, plane, runtime))
    scripts = ScriptCache(peers, runtime)
    order = MessageOrder(channels, peers, plane, node.clock, counters)
    self.define = define
    isSimulated = !(runtime.loops[0] is NIOLoop)
    blocked = BlockedClients(peers, counters)
    scriptThreads = ScriptThreads(runtime)
    followers = (0..<RedisLimits.databaseCount).map { [databases, circumstances] database in
      KeyFollower(of: database, node.gateway, databases.known, circumstances, on: node.runtime.loops[0])
    }
  }

  /// Tells blocked clients what committed requests have done. It returns when this node's blocked clients have had their turn.
  func announce(_ outcome: Outcome) async {
    if !outcome.readyKeys.isEmpty { await blocked.announce(outcome.readyKeys) }
  }

  /// Only `UNKNOWN` leaves open whether the request has taken effect. An outage is `LOADING`, since clients take that for a lost
  /// connection, which their programs outlast. They take `TRYAGAIN` for a mistake in the command.
  func reply(for error: any Error) -> Reply {
    if let error = error as? CommandError { return error.reply }
    guard let error = error as? SQLError else { return .error("LOADING the node is stopping; nothing was changed") }
    switch error.state {
    case .statementCompletionUnknown:
      counters.add(.unknownOutcomes)
      return .error("\(Reply.unknownOutcome): \(error.message)")
    case .cannotConnectNow, .adminShutdown: return .error("LOADING \(error.message); nothing was changed")
    case SQLError.writeOnStandby.state: return CommandError.readOnly.reply
    case .outOfMemory, .diskFull: return .error("OOM \(error.message); nothing was changed")
    default:
      let passing: [SQLState] = [.insufficientResources, .lockNotAvailable, .queryCanceled]
      let mayPass = error.isTransient || passing.contains(error.state)
      return .error("\(mayPass ? "TRYAGAIN" : "ERR") \(error.message); nothing was changed")
    }
  }
}

extension Reply {
  fileprivate static let unknownOutcome = "UNKNOWN the command may or may not have taken effect"

  /// The protocol has no such reply, so a client's connection is closed in its place.
  var isUnknownOutcome: Bool { if case .error(let text) = self { text.hasPrefix(Self.unknownOutcome) } else { false } }
}
