import NIOCore
import Runtime

/// Counts a client's bytes as the node's memory, until the request or message that they belong to is dealt with.
final class InputMeter: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  struct NoMemory: Error {}

  private let share: MemoryShare
  private var byteCount = 0
  var discardsInput = false

  /// So much is not counted: most clients send little, and all of them share the count.
  private static let freeBytes = 64 << 10

  init(of budget: MemoryBudget) { share = MemoryShare(of: budget) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if discardsInput { return }
    byteCount += unwrapInboundIn(data).readableBytes
    guard byteCount <= Self.freeBytes || share.holds(byteCount) else { return context.fireErrorCaught(NoMemory()) }
    context.fireChannelRead(data)
  }

  func reset() {
    if byteCount > Self.freeBytes { share.hold(0) }
    byteCount = 0
  }
}
