import NIOCore

/// The end of a client's channel pipeline: hands what NIO says to the connection. All on the channel's event loop, which
/// is the connection's loop, so that every call is direct.
final class ConnectionHandler: ChannelInboundHandler, Sendable {
  typealias InboundIn = ByteBuffer

  private let connection: ClientConnection
  private let batch: ArrivalBatch

  init(_ connection: ClientConnection, in batch: ArrivalBatch) {
    self.connection = connection
    self.batch = batch
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    batch.onOwnLoop(with: (bytes, connection)) { $0.add($1.0, for: $1.1) }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    connection.assumeIsolated { $0.writabilityChanged() }
    context.fireChannelWritabilityChanged()
  }

  func channelInactive(context: ChannelHandlerContext) {
    batch.onOwnLoop(with: connection) { $0.disconnect($1) }
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // A reset or a timeout of the network: `channelInactive` follows.
    context.close(promise: nil)
  }
}
