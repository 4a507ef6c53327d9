import Operations
import Runtime
import Schema
import SessionRegistry
import Synchronization

/// The clients of one node: their admission, and what `CLIENT LIST` shows.
final class ClientList: Sendable {
  struct Card: Sendable {
    /// Nil before a login.
    var user: String?
    var role = RoleID.everyone
    var name = ""
    var library = (name: "", version: "")
    var database = 0
    /// How many channels, patterns and shard channels.
    var subscriptions = [0, 0, 0]
    var tracking: TrackingOptions?
    var activity: SessionActivity?
    var running: RunningStatement?

    var isSubscribed: Bool { subscriptions != [0, 0, 0] }

    /// As Redis has them.
    var flags: String {
      let all = (isSubscribed ? "P" : "") + (tracking.map { $0.isBroadcast ? "tB" : "t" } ?? "")
      return all.isEmpty ? "N" : all
    }
  }

  struct Client {
    let id: Int
    let socket: RedisSocket
    /// In microseconds since the Unix epoch.
    let began: UInt64
    var card = Card()

    /// From any thread. A request that has not begun to commit is rolled back.
    func end() {
      socket.loop.execute {
        socket.abort()
        card.running?.cancel(.termination)
      }
    }

    func line(at time: UInt64) -> String {
      let status = card.activity?.status
      let seconds = [began, status?.stateChange ?? began].map { (time - min(time, $0)) / 1_000_000 }
      let command = status?.query.dropFirst(CommandMeter.prefix.count).lowercased() ?? ""
      return """
        id=\(id) addr=\(socket.address) laddr=\(socket.ownAddress) name=\(card.name) age=\(seconds[0]) idle=\(seconds[1]) \
        flags=\(card.flags) db=\(card.database) sub=\(card.subscriptions[0]) psub=\(card.subscriptions[1]) \
        ssub=\(card.subscriptions[2]) cmd=\(command.isEmpty ? "NULL" : command) user=\(card.user ?? "") \
        lib-name=\(card.library.name) lib-ver=\(card.library.version)
        """
    }
  }

  private struct State {
    var clients: [Int: Client] = [:]
    /// Clients that have not logged in, by their host.
    var strangers: [String: Int] = [:]
    var strangerCount = 0

    mutating func count(_ socket: RedisSocket, _ card: Card, by change: Int) {
      guard card.user == nil else { return }
      let count = strangers[socket.address.host, default: 0] + change
      strangers[socket.address.host] = count == 0 ? nil : count
      strangerCount += change
    }
  }

  private let state = Mutex(State())

  private static let (strangersMax, strangersOfHostMax) = (1_000, 200)

  /// - Returns: false where there are too many.
  func admit(_ client: Client, countMax: Int) -> Bool {
    let socket = client.socket
    return state.withLock { state in
      guard state.clients.count < countMax, state.strangerCount < Self.strangersMax,
        state.strangers[socket.address.host, default: 0] < Self.strangersOfHostMax
      else { return false }
      state.clients[client.id] = client
      state.count(socket, Card(), by: 1)
      return true
    }
  }

  /// - Parameter card: nil where the client has left.
  func update(_ id: Int, to card: Card?) {
    state.withLock { state in
      guard var client = state.clients.removeValue(forKey: id) else { return }
      state.count(client.socket, client.card, by: -1)
      guard let card else { return }
      client.card = card
      state.clients[id] = client
      state.count(client.socket, card, by: 1)
    }
  }

  func isStranger(_ id: Int) -> Bool { state.withLock { $0.clients[id].map { $0.card.user == nil } ?? false } }

  var sockets: [RedisSocket] { state.withLock { $0.clients.values.map(\.socket) } }

  var all: [Client] { state.withLock { Array($0.clients.values) }.sorted { $0.id < $1.id } }

  subscript(id: Int) -> Client? { state.withLock { $0.clients[id] } }
}
