import NIOCore
import Runtime

/// Counts a client's bytes as the node's memory, until the request or message that they belong to is dealt with.
final class InputMeter: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  struct NoMemory: Error {}

  let memory: ConnectionMemory
  private var byteCount = 0
  var discardsInput = false

  init(of memory: ConnectionMemory) { self.memory = memory }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if discardsInput { return }
    byteCount += unwrapInboundIn(data).readableBytes
    guard memory.holds(Limits.inputCopies * byteCount, for: .input) else { return context.fireErrorCaught(NoMemory()) }
    memory.heap.charging { context.fireChannelRead(data) }
  }

  /// For a request that is answered while later ones are arriving.
  func forget(_ count: Int) {
    byteCount = max(0, byteCount - count)
    _ = memory.holds(Limits.inputCopies * byteCount, for: .input)
  }

  func reset() {
    memory.release(.input)
    byteCount = 0
  }
}
