import NIOCore
import NIOWebSocket
import Runtime

/// What a WebSocket tells the protocol above it, on the socket's loop.
protocol WebSocketReceiver: AnyObject, Sendable {
  func received(_ message: ByteBuffer, isText: Bool)
  func writabilityChanged()
  func closed()
}

/// The server's end of a WebSocket (RFC 6455). It answers pings and the closing handshake, and passes whole messages on.
final class WebSocket: ChannelInboundHandler, @unchecked Sendable {
  // `@unchecked`: only the channel's loop uses it.
  typealias InboundIn = WebSocketFrame

  let channel: any Channel
  private let meter: InputMeter
  private var receiver: (any WebSocketReceiver)?
  private var isClosing = false

  var memory: ConnectionMemory { meter.memory }

  static func serve(_ channel: any Channel, _ upgrade: Response.Upgrade, meter: InputMeter) {
    let socket = WebSocket(channel, meter)
    let bytesMax = upgrade.messageBytesMax
    do {
      try channel.pipeline.syncOperations.addHandlers([
        WebSocketFrameEncoder(), ByteToMessageHandler(FrameDecoder(bytesMax: bytesMax)),
        NIOWebSocketFrameAggregator(
          minNonFinalFragmentSize: 0, maxAccumulatedFrameCount: 4_096, maxAccumulatedFrameSize: bytesMax),
        socket,
      ])
    } catch {
      return channel.close(promise: nil)
    }
    socket.receiver = upgrade.makeReceiver(socket)
  }

  private init(_ channel: any Channel, _ meter: InputMeter) {
    self.channel = channel
    self.meter = meter
  }

  /// Queues a message. `flush` sends it.
  func write(_ message: ByteBuffer, isText: Bool, then done: EventLoopPromise<Void>? = nil) {
    guard !isClosing else { return done?.succeed() ?? () }
    write(WebSocketFrame(fin: true, opcode: isText ? .text : .binary, data: message), done)
  }

  func flush() { channel.flush() }

  private func write(_ frame: WebSocketFrame, _ done: EventLoopPromise<Void>?) {
    channel.pipeline.syncOperations.write(NIOAny(frame), promise: done)
  }

  /// Closes when what was written has left, or after five seconds.
  func close(_ code: WebSocketErrorCode, _ reason: String = "") {
    guard !exchange(&isClosing, with: true) else { return }
    meter.discardsInput = true
    var data = ByteBuffer()
    data.write(webSocketErrorCode: code)
    // A control frame has room for 123 bytes of text.
    data.writeBytes(reason.utf8.filter { $0 < 0x80 }.prefix(123))
    let done = channel.eventLoop.makePromise(of: Void.self)
    let deadline = channel.eventLoop.scheduleTask(in: .seconds(5)) { [channel] in channel.close(promise: nil) }
    done.futureResult.whenComplete { [channel] _ in
      deadline.cancel()
      // The client may still be sending. To close at once would reset the connection before it has read the reason.
      channel.eventLoop.scheduleTask(in: .milliseconds(code == .normalClosure ? 0 : 200)) {
        channel.close(promise: nil)
      }
    }
    write(WebSocketFrame(fin: true, opcode: .connectionClose, data: data), done)
    flush()
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard !isClosing else { return }
    let frame = unwrapInboundIn(data)
    switch frame.opcode {
    case .text, .binary:
      meter.reset()
      receiver?.received(frame.unmaskedData, isText: frame.opcode == .text)
    case .ping:
      // A client that pings and does not read must not fill the node's memory.
      guard channel.isWritable else { return }
      write(WebSocketFrame(fin: true, opcode: .pong, data: frame.unmaskedData), nil)
      flush()
    case .pong: break
    case .connectionClose: close(.normalClosure)
    default: close(.protocolError)
    }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) { receiver?.writabilityChanged() }

  func channelInactive(context: ChannelHandlerContext) {
    isClosing = true
    receiver.take()?.closed()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    switch error {
    case NIOWebSocketError.invalidFrameLength, NIOWebSocketFrameAggregator.Error.accumulatedFrameSizeIsTooLarge:
      close(.messageTooLarge, "the message is too large")
    case is InputMeter.NoMemory: close(.tryAgainLater, ConnectionMemory.shortage.message)
    default: close(.protocolError)
    }
  }
}

extension WebSocketErrorCode {
  static let tryAgainLater = WebSocketErrorCode.unknown(1013)
}

/// NIO's decoder keeps the buffer of a large frame for as long as a part of the next one is in it. This one copies that part.
private struct FrameDecoder: ByteToMessageDecoder {
  typealias InboundOut = WebSocketFrame

  private let frames: WebSocketFrameDecoder

  init(bytesMax: Int) { frames = WebSocketFrameDecoder(maxFrameSize: bytesMax) }

  func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
    let state = try frames.decode(context: context, buffer: &buffer)
    if state == .needMoreData, buffer.capacity > (64 << 10) + 4 * buffer.readableBytes {
      buffer = ByteBuffer(bytes: buffer.readableBytesView)
    }
    return state
  }
}
