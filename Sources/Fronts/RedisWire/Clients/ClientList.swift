import Runtime
import Schema
import Synchronization

/// The clients of one port: their admission, and what `CLIENT LIST` shows.
final class ClientList: Sendable {
  struct Card: Sendable {
    /// Nil before a login.
    var user: String?
    var role = RoleID.everyone
    var name = ""
    var database = 0
  }

  private struct State {
    var clients: [Int: (socket: ClientSocket, card: Card)] = [:]
    /// Clients that have not logged in, by their host.
    var strangers: [String: Int] = [:]
    var strangerCount = 0
    var lastID = 0

    mutating func count(_ socket: ClientSocket, _ card: Card, by change: Int) {
      guard card.user == nil else { return }
      let count = strangers[socket.address.host, default: 0] + change
      strangers[socket.address.host] = count == 0 ? nil : count
      strangerCount += change
    }
  }

  private let state = Mutex(State())

  private static let (strangersMax, strangersOfHostMax) = (1_000, 200)

  /// - Returns: the client's id; nil where there are too many.
  func admit(_ socket: ClientSocket, countMax: Int) -> Int? {
    state.withLock { state in
      guard state.clients.count < countMax, state.strangerCount < Self.strangersMax,
        state.strangers[socket.address.host, default: 0] < Self.strangersOfHostMax
      else { return nil }
      state.lastID += 1
      state.clients[state.lastID] = (socket, Card())
      state.count(socket, Card(), by: 1)
      return state.lastID
    }
  }

  /// - Parameter card: nil where the client has left.
  func update(_ id: Int, to card: Card?) {
    state.withLock { state in
      guard let (socket, old) = state.clients[id] else { return }
      state.count(socket, old, by: -1)
      state.clients[id] = card.map { (socket, $0) }
      if let card { state.count(socket, card, by: 1) }
    }
  }

  func isStranger(_ id: Int) -> Bool { state.withLock { $0.clients[id].map { $0.card.user == nil } ?? false } }

  var sockets: [ClientSocket] { state.withLock { $0.clients.values.map(\.socket) } }

  func lines(where isShown: (Int, Card) -> Bool) -> String {
    state.withLock { $0.clients }.sorted { $0.key < $1.key }.filter { isShown($0.key, $0.value.card) }.map {
      id, client in
      let card = client.card
      return "id=\(id) addr=\(client.socket.address) name=\(card.name) db=\(card.database) user=\(card.user ?? "")\n"
    }.joined()
  }
}
