import DequeModule
import NIOCore
import NIOHTTP1
import NIOWebSocket
import PostgresWire
import RestQueries
import Runtime
import Security
import Values

/// Gathers the requests of one connection. Its task answers them in order.
final class HTTPConnection: ChannelInboundHandler, RemovableChannelHandler, @unchecked Sendable {
  // `@unchecked`: only the channel's loop uses it.
  typealias InboundIn = HTTPServerRequestPart

  private let channel: any Channel
  private let router: APIRouter
  private let tls: TLSHandler?
  private let meter: InputMeter
  private let decoder = ByteToMessageHandler(HTTPRequestDecoder(leftOverBytesStrategy: .forwardBytes))
  private let writer: SocketWriter
  private let cancellation = Cancellation()
  private lazy var peer = Peer(
    address: ClientAddress(channel.remoteAddress), port: channel.remoteAddress?.port.flatMap { UInt16(exactly: $0) },
    tls: tls?.session?.facts)

  private var head: HTTPRequestHead?
  private var fields = HeaderFields([:])
  private var body: [UInt8] = []
  /// A refusal is the last one.
  private var queue: Deque<Result<APIRequest, RestError>> = []
  private var idleTask: UnsafeContinuation<Void, Never>?
  private var takesInput = true
  private var isReading = true
  /// When the connection has waited too long for the client or for a statement, in monotonic nanoseconds.
  private var deadline: UInt64 = 0

  static func serve(_ channel: any Channel, by router: APIRouter) throws {
    let connection = HTTPConnection(channel, router)
    let stages: [(any ChannelHandler)?] = [
      connection.tls, connection.meter, connection.decoder, connection,
    ]
    try channel.pipeline.syncOperations.addHandlers(stages.compactMap { $0 })
    router.loop.spawn { await connection.run() }
  }

  private init(_ channel: any Channel, _ router: APIRouter) {
    self.channel = channel
    self.router = router
    let gatekeeper = router.services.logins.gatekeeper
    tls = gatekeeper.files == nil ? nil : TLSHandler(server: { gatekeeper.accept(.http) })
    meter = InputMeter(
      of: ConnectionMemory(of: router.services.memory) { [weak channel] in channel?.close(promise: nil) })
    writer = SocketWriter(channel)
  }

  // MARK: Input

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard takesInput else { return }
    switch unwrapInboundIn(data) {
    case .head(let head):
      guard head.headers.count <= Limits.headers else { return refuse(Self.longHead) }
      self.head = head
      if !fields.areThose(of: head.headers) { fields = HeaderFields(head.headers) }
      if idleTask != nil { allow(seconds: Limits.requestSeconds) }
      guard fields.contentLength ?? 0 <= Limits.bodyBytes else { return refuse(Self.tooLarge) }
      if fields.expectsContinue, idleTask != nil { write(Response(status: 100).encoded()) }
    case .body(let part):
      guard body.count + part.readableBytes <= Limits.bodyBytes else { return refuse(Self.tooLarge) }
      body += part.readableBytesView
    case .end:
      guard let head = head.take() else { return }
      enqueue(
        .success(APIRequest(head, fields, body: exchange(&body, with: []), from: peer, cancellation, meter.memory)))
    }
  }

  private static let longHead = RestError(431, "54000", "the address and the headers are too long")
  private static let tooLarge = RestError(413, "54000", "the body has more than \(Limits.bodyBytes >> 20) MiB")

  private func refuse(_ error: RestError) {
    takesInput = false
    body = []
    head = nil
    enqueue(.failure(error))
  }

  private func enqueue(_ request: Result<APIRequest, RestError>) {
    queue.append(request)
    if queue.count > 1 { setReading(false) }
    idleTask.take()?.resume()
  }

  private func setReading(_ isOn: Bool) {
    guard exchange(&isReading, with: isOn) != isOn else { return }
    // Fails only on a closed channel, which does not read either.
    try? channel.syncOptions?.setOption(.autoRead, value: isOn)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    switch error {
    case _ where !takesInput: break
    case HTTPParserError.headerOverflow: refuse(Self.longHead)
    case is HTTPParserError: refuse(RestError(400, "PGRST100", "the request is not HTTP/1.1: \(error)"))
    case is InputMeter.NoMemory: refuse(RestError(ConnectionMemory.shortage))
    case is SecurityError:
      let fields = ["address": "\(channel.remoteAddress?.ipAddress ?? "")", "port": "api", "reason": "\(error)"]
      router.services.logins.gatekeeper.audit.refused("tls", fields.mapValues { "\($0)" })
      channel.close(promise: nil)
    default: channel.close(promise: nil)
    }
  }

  func channelInactive(context: ChannelHandlerContext) {
    takesInput = false
    queue = []
    cancellation.cancel()
    idleTask.take()?.resume()
  }

  // MARK: Answers

  private func allow(seconds: UInt64) { deadline = router.services.now + seconds * 1_000_000_000 }

  private func run() async {
    let charge = meter.memory.heap?.payer.chargeTask()
    defer { charge?.keep() }
    let watch = channel.eventLoop.scheduleRepeatedTask(initialDelay: .seconds(5), delay: .seconds(5)) { [self] _ in
      guard router.services.now > deadline else { return }
      // A cancelled statement still has an answer.
      if !cancellation.isWatching || cancellation.isCancelled { channel.close(promise: nil) }
      cancellation.cancel()
    }
    defer { watch.cancel() }
    while let next = await nextRequest() {
      allow(seconds: Limits.requestSeconds)
      guard case .success(let request) = next else {
        if case .failure(let error) = next { await sendLast(Response(error), to: nil) }
        return
      }
      var response = await router.respond(to: request)
      meter.memory.release(.parsed)
      if let upgrade = response.upgrade {
        if await becomeWebSocket(for: request.head, upgrade) { return }
        response = Response(RestError(400, "PGRST100", "this address takes only the handshake of a WebSocket"))
      }
      // The decoder reads nothing behind a request for an upgrade.
      guard request.head.isKeepAlive, !request.fields.wantsUpgrade, !cancellation.isCancelled else {
        return await sendLast(response, to: request.head)
      }
      await send(response, to: request.head)
      meter.forget(request.body.count + request.head.uri.utf8.count + request.fields.byteCount)
    }
  }

  private func nextRequest() async -> Result<APIRequest, RestError>? {
    meter.memory.release(.output)
    if queue.isEmpty, head == nil {
      meter.reset()
      if !fields.areSmall { fields = HeaderFields([:]) }
    }
    if queue.isEmpty, takesInput {
      setReading(true)
      allow(seconds: head == nil ? Limits.idleSeconds : Limits.requestSeconds)
      await withUnsafeContinuation { idleTask = $0 }
    }
    return queue.popFirst()
  }

  private func write(_ bytes: ByteBuffer) {
    if tls == nil { writer.write(bytes) } else { channel.writeAndFlush(bytes, promise: nil) }
  }

  /// Returns when the client has room for another answer.
  private func send(_ response: Response, to request: HTTPRequestHead?, isLast: Bool = false) async {
    var response = response
    if isLast || request?.version == .http1_0 { response.add("Connection", isLast ? "close" : "keep-alive") }
    write(response.encoded(withBody: request?.method != .HEAD))
    guard isLast || !channel.isWritable else { return }
    guard meter.memory.holds(Limits.outputCopies * response.body.count, for: .output) else {
      return channel.close(promise: nil)
    }
    allow(seconds: Limits.requestSeconds)
    // A client that has gone is noticed by `channelInactive`.
    try? await channel.writeAndFlush(ByteBuffer()).get()
  }

  private func sendLast(_ response: Response, to request: HTTPRequestHead?) async {
    takesInput = false
    await send(response, to: request, isLast: true)
    guard request == nil else { return channel.close(promise: nil) }
    // The client may still be sending. To close now would reset the connection before it has read the refusal.
    meter.discardsInput = true
    meter.reset()
    setReading(true)
    channel.eventLoop.scheduleTask(in: .seconds(5)) { [channel] in channel.close(promise: nil) }
  }

  /// - Returns: false where the request is no handshake.
  private func becomeWebSocket(for request: HTTPRequestHead, _ upgrade: Response.Upgrade) async -> Bool {
    let handshake = NIOWebSocketServerUpgrader(
      shouldUpgrade: { channel, _ in channel.eventLoop.makeSucceededFuture([:]) },
      upgradePipelineHandler: { channel, _ in channel.eventLoop.makeSucceededVoidFuture() })
    guard request.method == .GET, fields["upgrade"]?.lowercased() == "websocket", queue.isEmpty,
      let headers = try? await handshake.buildUpgradeResponse(
        channel: channel, upgradeRequest: request, initialResponseHeaders: [:]
      ).get()
    else { return false }
    guard channel.isActive else { return true }
    var response = Response(status: 101)
    for (name, value) in headers { response.add(name, value) }
    write(response.encoded())
    let pipeline = channel.pipeline.syncOperations
    pipeline.removeHandler(self, promise: nil)
    WebSocket.serve(channel, upgrade, meter: meter)
    pipeline.removeHandler(decoder, promise: nil)
    return true
  }
}
