import Glibc
import NIOCore
import Runtime
import Security
import Sessions

/// A NIO channel as a connection sees it.
final class ChannelSocket: ClientSocket, @unchecked Sendable {
  // `@unchecked`: only the channel's loop uses it.

  private let channel: any Channel
  private let writer: SocketWriter
  let peer: ClientAddress
  private var polled = ByteBuffer()
  private static let polledBytes = 1_024

  init(_ channel: any Channel) {
    self.channel = channel
    writer = SocketWriter(channel)
    peer = ClientAddress(channel.remoteAddress)
  }

  var isWritable: Bool { writer.isIdle || channel.isWritable || !channel.isActive }

  func send(_ bytes: ByteBuffer) { writer.write(bytes) }

  func poll(until deadline: NIODeadline, takes: Bool) -> ByteBuffer? {
    guard let descriptor = writer.descriptor, channel.isActive else { return nil }
    polled.clear()
    repeat {
      let count = polled.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.polledBytes) {
        // The channel meets the end of the stream by itself.
        max(0, recv(descriptor, $0.baseAddress, $0.count, CInt(takes ? MSG_DONTWAIT : MSG_DONTWAIT | MSG_PEEK)))
      }
      if count > 0 { return polled }
      // The client may be waiting for this core.
      sched_yield()
    } while NIODeadline.now() < deadline
    return nil
  }

  func setReading(_ isOn: Bool) {
    // Fails only on a closed channel, which does not read either.
    try? channel.syncOptions?.setOption(.autoRead, value: isOn)
  }

  func set(_ keepalive: Keepalive) {
    guard let descriptor = writer.descriptor, channel.isActive else { return }
    // Each with the most that Linux takes.
    let options = [
      (TCP_KEEPIDLE, min(keepalive.idleSeconds, 32_767)), (TCP_KEEPINTVL, min(keepalive.intervalSeconds, 32_767)),
      (TCP_KEEPCNT, min(keepalive.count, 127)), (TCP_USER_TIMEOUT, keepalive.userTimeoutMilliseconds),
    ]
    for (option, wanted) in options {
      var value = wanted > 0 ? CInt(wanted) : Self.systemDefaults[option] ?? 0
      setsockopt(descriptor, CInt(IPPROTO_TCP), option, &value, socklen_t(MemoryLayout<CInt>.size))
    }
  }

  /// What a new socket has.
  private static let systemDefaults: [CInt: CInt] = {
    let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    defer { Glibc.close(descriptor) }
    return [TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT].reduce(into: [:]) { defaults, option in
      var (value, size): (CInt, socklen_t) = (0, socklen_t(MemoryLayout<CInt>.size))
      if getsockopt(descriptor, CInt(IPPROTO_TCP), option, &value, &size) == 0 { defaults[option] = value }
    }
  }()

  func close() {
    // A client that does not read must not keep the channel for ever: what has not left by then is lost.
    let deadline = channel.eventLoop.scheduleTask(in: .seconds(5)) { [channel] in channel.close(promise: nil) }
    channel.writeAndFlush(ByteBuffer()).whenComplete { [channel] _ in
      deadline.cancel()
      channel.close(promise: nil)
    }
  }

  var peerPort: UInt16? { channel.remoteAddress?.port.flatMap { UInt16(exactly: $0) } }

  func abort() { channel.close(promise: nil) }
}

extension ClientAddress {
  package init(_ address: SocketAddress?) {
    switch address {
    case .v4(let address):
      let first = UInt8(truncatingIfNeeded: UInt32(bigEndian: address.address.sin_addr.s_addr) >> 24)
      self.init(host: address.host, isLoopback: first == 127)
    case .v6:
      let host = address?.ipAddress ?? ""
      self.init(host: host, isLoopback: IPAddress(host)?.isLoopback == true)
    case .unixDomainSocket: self.init(host: "", isLoopback: true)
    case nil: self.init(host: "", isLoopback: false)
    }
  }
}
