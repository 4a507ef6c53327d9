import RestQueries
import Runtime

/// What the subscribers of one node share.
final class Realtime: Sendable {
  let services: APIServices
  let broadcasts: Broadcasts
  let visibility: Visibility
  let changes: ChangeFeed

  init(_ services: APIServices) {
    self.services = services
    broadcasts = Broadcasts(services)
    visibility = Visibility(services)
    changes = ChangeFeed(services, visibility)
  }

  /// - Parameter request: with a good token.
  func accept(_ request: APIRequest, on loop: NIOLoop) throws(RestError) -> Response {
    guard let version = PhoenixMessage.Version(rawValue: try request.parameter("vsn") ?? "1.0.0") else {
      throw RestError(400, "PGRST100", "vsn must be 1.0.0 or 2.0.0")
    }
    let token = try request.token ?? ""
    let upgrade = Response.Upgrade(messageBytesMax: Limits.messageBytes) { [peer = request.peer] socket in
      RealtimeClient(Outbox(socket, version, self.services), token: token, from: peer, on: loop, self)
    }
    return Response(upgrade)
  }

}
