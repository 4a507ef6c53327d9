import Console
import Foundation
import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
import Runtime
import Security
import Synchronization

/// A request as the status pages see it.
package struct HTTPRequest: Sendable {
  /// Without the query.
  package var path: String
  /// As in `?verbose&level=tablet`; a key without a value has "".
  package var query: [String: String]

  /// The headers of these names.
  var host: String?
  var authorization: String?
  /// The client's IP address.
  var address = ""
  var tls: TLSFacts?

  init(uri: String) {
    let parts = uri.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
    path = String(parts[0])
    query = [:]
    guard parts.count == 2 else { return }
    for item in parts[1].split(separator: "&") {
      let pair = item.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let value = pair.count == 2 ? pair[1].replacing("+", with: " ") : ""
      query[String(pair[0])] = value.removingPercentEncoding ?? String(value)
    }
  }
}

package struct HTTPResponse: Sendable {
  package var status: Int
  package var contentType: String
  package var body: String
  package init(status: Int, contentType: String = "text/plain; charset=utf-8", body: String) {
    self.status = status
    self.contentType = contentType
    self.body = body
  }
}

/// Serves GET requests for operators: small pages, one request at a time on a connection.
package final class HTTPServer: Sendable {
  private let listener: any Channel

  private init(listener: any Channel) { self.listener = listener }

  /// How long a connection may stay without a whole request.
  private static let idleSeconds: Int64 = 30
  /// So many are served however few file descriptors are left: a supervisor ends a node that does not answer.
  private static let connectionsMin = 8

  package static func start(
    host: String, port: Int, loop: any Loop, gatekeeper: Gatekeeper?,
    respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
  ) async throws -> HTTPServer {
    guard let real = loop as? NIOLoop else { throw NotARealLoop() }
    let open = OpenConnections()
    let listener = try await ServerBootstrap(group: real.eventLoop)
      .serverChannelOption(.backlog, value: 64)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          // An error closes the connection.
          let others = open.count.add(1, ordering: .relaxed).oldValue
          channel.closeFuture.whenComplete { _ in open.count.subtract(1, ordering: .relaxed) }
          guard others < connectionsMin || FileDescriptors.supply(at: channel) != .reserved else {
            throw NoDescriptors()
          }
          let tls = gatekeeper.map { gatekeeper in TLSHandler(server: { gatekeeper.accept(.http) }) }
          if let tls { try channel.pipeline.syncOperations.addHandler(tls) }
          try channel.pipeline.syncOperations.configureHTTPServerPipeline(withErrorHandling: true)
          try channel.pipeline.syncOperations.addHandlers([
            IdleStateHandler(readTimeout: .seconds(idleSeconds)),
            HTTPHandler(loop: real, tls: tls, audit: gatekeeper?.audit, respond: respond),
          ])
        }
      }
      .bind(host: host, port: port).get()
    return HTTPServer(listener: listener)
  }

  package struct NotARealLoop: Error {}
  private struct NoDescriptors: Error {}
  private final class OpenConnections: Sendable { let count = Atomic(0) }

  package func stop() async {
    // Fails only where it is closed already.
    try? await listener.close().get()
  }
}

/// Answers one connection's requests, in order.
private final class HTTPHandler: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundOut = HTTPServerResponsePart

  private let loop: NIOLoop
  private let respond: @Sendable (HTTPRequest) async -> HTTPResponse
  private var head: HTTPRequestHead?

  private let tls: TLSHandler?
  private let audit: AuditLog?

  init(
    loop: NIOLoop, tls: TLSHandler?, audit: AuditLog?, respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
  ) {
    self.loop = loop
    self.tls = tls
    self.audit = audit
    self.respond = respond
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head): self.head = head
    case .body: break
    case .end:
      guard let head else { return }
      self.head = nil
      guard head.method == .GET || head.method == .HEAD else {
        let response = HTTPResponse(status: 405, body: "only GET is served here\n")
        return HTTPHandler.write(response, to: context.channel, isHead: false, keepAlive: false)
      }
      let channel = context.channel
      let isHead = head.method == .HEAD
      let keepAlive = head.isKeepAlive
      var request = HTTPRequest(uri: head.uri)
      (request.host, request.authorization) = (
        head.headers.first(name: "Host"), head.headers.first(name: "Authorization")
      )
      (request.address, request.tls) = (channel.remoteAddress?.ipAddress ?? "", tls?.session?.facts)
      let respond = respond
      loop.spawn { [request] in
        let response = await respond(request)
        HTTPHandler.write(response, to: channel, isHead: isHead, keepAlive: keepAlive)
      }
    }
  }

  private static func write(_ response: HTTPResponse, to channel: any Channel, isHead: Bool, keepAlive: Bool) {
    var headers = HTTPHeaders()
    headers.add(name: "Content-Type", value: response.contentType)
    headers.add(name: "Content-Length", value: "\(response.body.utf8.count)")
    headers.add(name: "Cache-Control", value: "no-store")
    headers.add(name: "X-Content-Type-Options", value: "nosniff")
    headers.add(name: "Content-Security-Policy", value: Console.securityPolicy)
    headers.add(name: "Referrer-Policy", value: "no-referrer")
    if response.status == 401 {
      headers.add(name: "WWW-Authenticate", value: "Basic realm=\"Apus\", charset=\"UTF-8\"")
    }
    if response.status == 426 { headers.add(name: "Upgrade", value: "TLS/1.2, HTTP/1.1") }
    if !keepAlive { headers.add(name: "Connection", value: "close") }
    let status = HTTPResponseStatus(statusCode: response.status)
    channel.write(
      HTTPServerResponsePart.head(HTTPResponseHead(version: .http1_1, status: status, headers: headers)), promise: nil)
    if !isHead {
      channel.write(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(string: response.body))), promise: nil)
    }
    let done = channel.writeAndFlush(HTTPServerResponsePart.end(nil))
    if !keepAlive { done.whenComplete { _ in channel.close(promise: nil) } }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if error is SecurityError {
      audit?.refused(
        "tls", ["address": "\(context.remoteAddress?.ipAddress ?? "")", "port": "http", "reason": "\(error)"])
    }
    context.close(promise: nil)
  }
}
