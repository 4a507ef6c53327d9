import NIOCore
import NIOHTTP1
import NIOPosix
import Passwords
import Runtime
import Security

/// Gets a page of a node, for the commands of `apus`.
package enum HTTPClient {
  /// How to talk to a secure node. The password leaves only after the node's certificate has been verified.
  package struct Login: Sendable {
    package var trust: Trust
    package var checksName = true
    package var identity: TLSIdentity?
    package var user: String
    package var password: String?

    package init(trust: Trust, user: String) {
      self.trust = trust
      self.user = user
    }

    /// The client's side of TLS.
    package func session(for service: TLSContext.Service, with host: String) throws(SecurityError) -> TLSSession {
      TLSSession(try TLSContext(service, isServer: false, identity: identity), serverName: host) {
        chain throws(SecurityError) in
        try trust.verify(chain, for: .server)
        guard !checksName || chain[0].names(host) else {
          throw SecurityError("the node's certificate is not for \(host)")
        }
      }
    }
  }

  private static let bodyBytesMax = 1 << 30

  /// - Throws: `SecurityError` where TLS fails; anything else where no node answers.
  package static func get(_ path: String, from address: Address, as login: Login?) async throws
    -> (status: Int, body: [UInt8])
  {
    var headers = HTTPHeaders([("Host", "\(address)"), ("Connection", "close")])
    if let login, let password = login.password {
      headers.add(name: "Authorization", value: "Basic " + Base64.encode(Array("\(login.user):\(password)".utf8)))
    }
    let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path, headers: headers)
    let answer = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.seconds(10))
      .connect(host: address.host, port: address.port) { channel in
        channel.eventLoop.makeCompletedFuture {
          let pipeline = channel.pipeline.syncOperations
          if let login {
            try pipeline.addHandler(TLSHandler(client: try login.session(for: .http, with: address.host)))
          }
          try pipeline.addHTTPClientHandlers()
          let exchange = Exchange(head, answer: channel.eventLoop.makePromise())
          try pipeline.addHandlers([
            IdleStateHandler(readTimeout: .seconds(60)),
            NIOHTTPClientResponseAggregator(maxContentLength: bodyBytesMax),
            exchange,
          ])
          return exchange.answer.futureResult
        }
      }
    let response = try await answer.get()
    return (Int(response.head.status.code), response.body.map { Array(buffer: $0) } ?? [])
  }
}

/// One request and its response.
private final class Exchange: ChannelInboundHandler {
  typealias InboundIn = NIOHTTPClientResponseFull
  typealias OutboundOut = HTTPClientRequestPart

  private let head: HTTPRequestHead
  let answer: EventLoopPromise<NIOHTTPClientResponseFull>

  init(_ head: HTTPRequestHead, answer: EventLoopPromise<NIOHTTPClientResponseFull>) {
    self.head = head
    self.answer = answer
  }

  func channelActive(context: ChannelHandlerContext) {
    context.write(wrapOutboundOut(.head(head)), promise: nil)
    context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    answer.succeed(unwrapInboundIn(data))
    context.close(promise: nil)
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    answer.fail(error)
    context.close(promise: nil)
  }

  func handlerRemoved(context: ChannelHandlerContext) { answer.fail(ChannelError.eof) }
}
