import Glibc
import NIOCore
import Synchronization

/// Writes straight to a channel's socket, which spares the channel's pipeline. So no handler may change the bytes.
///
/// The channel queues what the socket does not take, and meets its errors. Use it on the channel's event loop only.
package final class SocketWriter: Sendable {
  private let channel: any Channel
  /// The channel's socket, for as long as the channel is active.
  package let descriptor: CInt?
  /// Writes that the channel has not finished. Later bytes have to follow them there.
  private let queuedCount = Atomic(0)

  package init(_ channel: any Channel) {
    self.channel = channel
    descriptor = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) { $0 }
  }

  /// Whether the socket has taken all bytes.
  package var isIdle: Bool { queuedCount.load(ordering: .relaxed) == 0 }

  package func write(_ bytes: ByteBuffer) {
    var sent = 0
    if let descriptor, isIdle, channel.isActive {
      sent = bytes.withUnsafeReadableBytes { send(descriptor, $0.baseAddress, $0.count, CInt(MSG_NOSIGNAL)) }
      if sent == bytes.readableBytes { return }
    }
    var rest = bytes
    rest.moveReaderIndex(forwardBy: max(0, sent))
    queue(rest)
    channel.flush()
  }

  /// Leaves bytes with the channel until its next flush. Unlike `write`, this cannot end the channel within the call.
  func queue(_ bytes: ByteBuffer) {
    queuedCount.add(1, ordering: .relaxed)
    channel.write(bytes).whenComplete { _ in self.queuedCount.subtract(1, ordering: .relaxed) }
  }
}
