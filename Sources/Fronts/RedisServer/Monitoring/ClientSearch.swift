import Operations
import Runtime
import Schema

/// `CLIENT LIST` and `CLIENT KILL`, over all nodes. A role sees and ends the clients whose sessions it could see and end in SQL.
struct ClientSearch {
  private let command: [Bytes]
  private let rights: Rights
  private let id: Int
  private let services: RedisServices
  private let kills: Bool
  private var conditions: [(ClientList.Client) -> Bool] = []

  /// `CLIENT KILL address`.
  private var isShortForm: Bool { kills && command.count == 3 }

  /// - Parameter id: of the client that asks.
  init(_ command: [Bytes], by role: RoleID, id: Int, _ services: RedisServices) throws {
    self.command = command
    self.id = id
    self.services = services
    rights = Databases.rights(of: role, in: services.plane.catalog)
    var args = Arguments(command)
    kills = try args.either("kill", or: "list")
    var skipsOwn = kills && !isShortForm
    while !args.isAtEnd {
      switch (isShortForm ? "addr" : try args.next().keyword, kills) {
      case ("id", _):
        var ids: Set<Int> = []
        repeat {
          ids.insert(
            try args.integer(from: 1, else: kills ? "client-id should be greater than 0" : "Invalid client ID"))
        } while !kills && !args.isAtEnd
        conditions.append { ids.contains($0.id) }
      case ("type", _):
        let type = try args.next()
        guard ["normal", "pubsub", "master", "replica", "slave"].contains(type.keyword) else {
          throw CommandError("Unknown client type '\(type.quoted)'")
        }
        conditions.append { type.keyword == ($0.card.isSubscribed ? "pubsub" : "normal") }
      case (let option, true) where option == "addr" || option == "laddr":
        let address = try args.next().text
        conditions.append { "\(option == "addr" ? $0.socket.address : $0.socket.ownAddress)" == address }
      case ("user", true):
        let name = try args.next()
        guard
          let role = services.plane.catalog.roleObject(named: name.text)?.id
            ?? (name.text == "default" ? .superuser : nil)
        else { throw CommandError("No such user '\(name.quoted)'") }
        conditions.append { $0.card.role == role }
      case ("skipme", true): skipsOwn = try args.either("yes", or: "no")
      default: throw CommandError.syntax
      }
    }
    if skipsOwn { conditions.append { $0.id != id } }
  }

  nonisolated(nonsending) func reply() async throws -> Reply {
    let others = try? await services.peers.ask(.clients(command: command, role: rights.role, id: id))
    let lines = ownLines() + (others ?? []).joined()
    guard kills else { return .bulk(lines) }
    guard isShortForm else { return .integer(lines.count { $0 == "\n" }) }
    if lines.isEmpty { throw CommandError("No such client") }
    return .ok
  }

  /// A line for each client of this node that is listed or ended.
  func ownLines() -> Bytes {
    let found = services.clients.all.filter { client in
      isAllowed(client.card.role) && conditions.allSatisfy { $0(client) }
    }
    for client in found where kills { if client.id == id { client.socket.stop() } else { client.end() } }
    return found.flatMap { (kills ? "\n" : $0.line(at: services.runtime.clock.wallMicroseconds()) + "\n").utf8 }
  }

  private func isAllowed(_ other: RoleID) -> Bool {
    guard kills, !rights.isSuperuser else { return rights.seesActivity(of: other) }
    return other != .everyone && !rights.of(other).isSuperuser
      && (rights.hasPrivileges(of: other) || rights.hasPrivileges(of: .signalBackend))
  }
}
