import NIOCore
import Runtime
import Security

/// A client's connection: commands in, replies out, and the bounds on both.
final class RedisSocket: ChannelInboundHandler, WaitingClient, @unchecked Sendable {
  // `@unchecked`: confined to its loop.
  typealias InboundIn = ByteBuffer

  let loop: any Loop
  let address: Address
  let ownAddress: Address
  var decoder = RequestDecoder()
  var isRESP3 = false
  var inputEnded: (@Sendable () -> Void)?
  /// What the session holds for the client.
  var keptBytes = 0
  private(set) var isInputOver = false
  private(set) var isOpen = true
  /// Whether commands that have arrived are dropped.
  private(set) var isAborted = false

  private let channel: any Channel
  private let counters: RedisCounters
  private let tls: TLSHandler?
  private let memory: MemoryShare
  private var context: ChannelHandlerContext?
  private var output = ByteBuffer()
  private var waiting: (for: Wait, UnsafeContinuation<Void, Never>)?
  /// Of large replies that the channel has.
  private var unsentBytes = 0
  private var hasNewInput = false
  private var isReading = true
  private var isFlushDue = false

  private enum Wait { case input, room }

  /// Beyond it, the socket stops reading while the session has work.
  private static var inputBytesSoftMax: Int { 1 << 20 }
  private static var flushBytes: Int { 64 << 10 }
  /// A buffer of up to this size is used again.
  private static var keptOutputBytesMax: Int { 4 << 10 }

  init(
    _ channel: any Channel, tls: TLSHandler?, on loop: any Loop, memory budget: MemoryBudget, _ counters: RedisCounters
  ) {
    self.counters = counters
    ownAddress = Address(host: channel.localAddress?.ipAddress ?? "", port: channel.localAddress?.port ?? 0)
    (self.channel, self.tls, self.loop, memory) = (channel, tls, loop, MemoryShare(of: budget))
    address = Address(host: channel.remoteAddress?.ipAddress ?? "", port: channel.remoteAddress?.port ?? 0)
  }

  var tlsFacts: TLSFacts? { tls?.session.flatMap { $0.isEstablished ? $0.facts : nil } }

  // MARK: Events

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    counters.add(.inputBytes, unwrapInboundIn(data).readableBytes)
    decoder.append(unwrapInboundIn(data))
    hasNewInput = true
    if waiting?.for == .input { return resume() }
    guard decoder.byteCount > Self.inputBytesSoftMax else { return }
    // A client may send its whole pipeline before it reads a reply. Not reading from it then would stall both sides for ever.
    guard waiting?.for == .room else { return setReading(false) }
    if decoder.byteCount > RedisLimits.pipelineBytesMax || !hasMemory { abort() }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case ChannelEvent.inputClosed = event { endInput() }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    guard channel.isWritable else { return }
    flushSoon()
    if waiting?.for == .room { resume() }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { channel.close(promise: nil) }

  func channelInactive(context: ChannelHandlerContext) {
    (isOpen, output) = (false, ByteBuffer())
    endInput()
    resume()
  }

  private func endInput() {
    isInputOver = true
    inputEnded?()
    if waiting?.for == .input { resume() }
  }

  private func resume() { waiting.take()?.1.resume() }

  private func setReading(_ reads: Bool) {
    guard exchange(&isReading, with: reads) != reads else { return }
    // Fails only on a closed channel.
    try? channel.syncOptions?.setOption(.autoRead, value: reads)
  }

  // MARK: Input

  /// Whether the node's memory has room for what the connection holds.
  var hasMemory: Bool {
    let bytes = decoder.byteCount + keptBytes + output.readableBytes + unsentBytes
    return memory.holds(bytes > Self.flushBytes ? bytes : 0)
  }

  func nextCommand() throws(RequestDecoder.Failure) -> [Bytes]? {
    hasNewInput = false
    return try decoder.next()
  }

  /// - Returns: false where no more will come.
  nonisolated(nonsending) func awaitInput() async -> Bool {
    if hasNewInput { return true }
    if isInputOver { return false }
    setReading(true)
    await withUnsafeContinuation { waiting = (.input, $0) }
    return true
  }

  // MARK: Output

  func write(_ reply: Reply) {
    if reply.isError { counters.add(.errors) }
    if isOpen { output.write(reply, isRESP3: isRESP3) }
  }

  func write(raw bytes: Bytes) { if isOpen { output.writeBytes(bytes) } }

  var outputBytes: Int { output.readableBytes + unsentBytes }

  var hasRoomForBacklog: Bool { output.readableBytes <= RedisLimits.backlogBytesMax && hasMemory }
  var isOutputLarge: Bool { output.readableBytes >= Self.flushBytes }

  /// What a client is not ready for stays here, where it can be counted.
  func flush() {
    guard output.readableBytes > 0, channel.isWritable else { return }
    let count = output.readableBytes
    counters.add(.outputBytes, count)
    guard count >= Self.flushBytes else {
      context?.writeAndFlush(NIOAny(output), promise: nil)
      if output.capacity > Self.keptOutputBytesMax { output = ByteBuffer() } else { output.clear() }
      return
    }
    let bytes = exchange(&output, with: ByteBuffer())
    unsentBytes += count
    channel.writeAndFlush(bytes).whenComplete { _ in
      self.unsentBytes -= count
      _ = self.hasMemory
    }
  }

  /// Behind the other work of this turn of the loop.
  func flushSoon() {
    guard !exchange(&isFlushDue, with: true) else { return }
    loop.execute { [self] in
      isFlushDue = false
      flush()
    }
  }

  /// Returns when the client has read enough for more replies.
  func awaitRoom() async {
    flush()
    while isOpen, !isAborted, !channel.isWritable {
      guard hasMemory else { return abort() }
      setReading(true)
      await withUnsafeContinuation { waiting = (.room, $0) }
      flush()
    }
  }

  /// Runs work once the system has taken all replies so far, unless the client has left by then.
  func whenSent(_ work: @escaping @Sendable () -> Void) async {
    await awaitRoom()
    channel.writeAndFlush(ByteBuffer()).whenSuccess { [self] in if !isInputOver, !isAborted { work() } }
  }

  /// Sends what is left, for ten seconds at most.
  func close() {
    let timer = loop.schedule(after: 10_000_000_000) { self.abort() }
    channel.writeAndFlush(exchange(&output, with: ByteBuffer())).whenComplete { [channel] _ in
      timer.cancel()
      channel.close(promise: nil)
    }
  }

  func abort() {
    isAborted = true
    channel.close(promise: nil)
  }

  /// The session ends after its running command.
  func stop() {
    isAborted = true
    endInput()
    resume()
  }
}
