import NIOCore

/// TLS as the first stage of a channel's pipeline.
package final class TLSHandler: ChannelDuplexHandler {
  package typealias InboundIn = ByteBuffer
  package typealias InboundOut = ByteBuffer
  package typealias OutboundIn = ByteBuffer
  package typealias OutboundOut = ByteBuffer

  /// Nil while a server has heard nothing, and for good where its client does not speak TLS.
  package private(set) var session: TLSSession?
  private var accept: (() -> TLSSession)?

  package init(client session: TLSSession) { self.session = session }

  /// A server's stage lets a client without TLS pass: the next stage decides what that client gets.
  package init(server accept: @escaping () -> TLSSession) { self.accept = accept }

  package func channelActive(context: ChannelHandlerContext) {
    sendOutput(context)
    context.fireChannelActive()
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    if let accept = accept.take(), TLSSession.begins(bytes) { session = accept() }
    guard let session else { return context.fireChannelRead(data) }
    do throws(SecurityError) {
      let plain = try session.decrypt(bytes)
      sendOutput(context)
      if plain.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(plain)) }
    } catch {
      sendOutput(context)
      context.fireErrorCaught(error)
      context.close(promise: nil)
    }
  }

  package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard let session else { return context.write(data, promise: promise) }
    session.encrypt(unwrapOutboundIn(data))
    context.write(wrapOutboundOut(session.takeOutput() ?? ByteBuffer()), promise: promise)
  }

  package func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    session?.close()
    sendOutput(context)
    context.close(mode: mode, promise: promise)
  }

  private func sendOutput(_ context: ChannelHandlerContext) {
    if let output = session?.takeOutput() { context.writeAndFlush(wrapOutboundOut(output), promise: nil) }
  }
}
