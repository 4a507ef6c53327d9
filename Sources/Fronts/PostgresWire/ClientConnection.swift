import Encodings
import Mutants
import NIOCore
import Operations
import Runtime
import Schema
import Security
import Sessions
import Values

/// One client's connection: the shell around `ConnectionMachine`.
///
/// Lives on one loop together with its socket and its session, so that nothing here waits for another thread. Messages are
/// taken from the decoder one after the other; each steps the machine, whose effects are carried out within the socket's
/// event. Where the session has to wait, it resumes the connection. The connection's own task (`run`) logs the client in, waits for a
/// client that does not read, and ends the session.
package actor ClientConnection: LoopActor {
  package nonisolated let unownedExecutor: UnownedSerialExecutor
  package nonisolated let loop: any Loop
  let services: WireServices
  let socket: any ClientSocket
  /// What the client is to hear in answer to its startup packet, where there is no room for it.
  let refusal: SQLError?

  var machine: ConnectionMachine
  /// All bytes pass through it, in `serve` and `flush`.
  var tls: TLSSession?
  /// The client began with TLS, without asking for it first.
  var beganWithTLS = false
  private var hasHeard = false
  var decoder: FrontendDecoder
  var session: (any Session)?
  /// The effects of the latest step, of which those before `nextEffect` are carried out. COPY steps the machine while an
  /// effect of this list is being carried out, and brings a list of its own.
  var effects: [ConnectionMachine.Effect] = []
  var nextEffect = 0
  /// Set from the effect that asks for it until the task takes it.
  var login: StartupRequest?
  /// Set with `session`.
  var requester: Requester?
  /// The request that the session has yet to end.
  var asked: Asked?
  /// Set while the connection's task has nothing to do. The socket's events serve the client then.
  private var idleTask: UnsafeContinuation<Void, Never>?

  enum Asked { case sync, other }

  // Input
  /// The login or a COPY, while it waits for the client's next message.
  private var inputWaiter: UnsafeContinuation<Void, Never>?
  private var isReading = true
  private var busyPoll = BusyPoll()
  private var chargedBytes = 0
  private let inputMemory: MemoryShare

  // Output
  var out = ByteBuffer()
  var rowWriter = DataRowWriter()
  private var isFlushDue = false
  /// Whether the socket has got bytes since it was last found writable.
  private var hasFlushed = false
  private var isFlushScheduled = false
  private var writableWaiter: CheckedContinuation<Void, Never>?
  /// Came by channels while a transaction was open, or the client did not read.
  private var heard: [ChannelMessage] = []
  private var heardBytes = 0
  var isBetweenTransactions = false

  // Life
  var key: CancelKey?
  var isAuthenticated = false
  /// Of the token with which the client has logged in.
  var claims: String?
  /// The socket is closed, or about to be: nothing is read or written any more.
  var isOver = false
  private var ending: SQLError?
  private var isEnding = false
  private var isEndingUrgent = false
  /// Runs while a transaction waits for the client's next message.
  private var idleTimer: (any ScheduledWork)?
  /// As the socket has it.
  var keepalive = Keepalive()
  var counters = WireCounters()

  package init(loop: any Loop, services: WireServices, socket: any ClientSocket, refusal: SQLError? = nil) {
    self.refusal = refusal
    self.loop = loop
    unownedExecutor = loop.asUnownedSerialExecutor()
    self.services = services
    self.socket = socket
    machine = ConnectionMachine(offersTLS: services.gatekeeper != nil && socket.login == nil)
    decoder = FrontendDecoder(settings: services.settings)
    inputMemory = MemoryShare(of: services.memory)
  }

  /// Serves the client until it leaves. Call once.
  package func run() async {
    if let refusal, !Rule.refusesAfterStartup.holds { end(refusal, urgently: true) }
    let timeout = refusal == nil ? services.settings.authenticationNanoseconds : services.settings.refusalNanoseconds
    let deadline = loop.schedule(after: timeout) {
      self.assumeIsolated { $0.authenticationTimedOut() }
    }
    await serveStartup()
    deadline.cancel()
    while mayGoOn() {
      if isFlushDue { flush() }
      guard socket.isWritable else {
        try? await waitUntilWritable()
        continue
      }
      await withUnsafeContinuation { continuation in
        idleTask = continuation
        serveMessages()
        sendAnswers()
      }
    }
    await leave()
  }

  /// Deals with what has arrived, until the session has to wait or the client has to read.
  func serveMessages() {
    while asked == nil {
      if !effects.isEmpty { carryOutEffects() }
      guard !needsTask, let message = takeMessage() else { return }
      if idleTimer != nil { idleTimer.take()?.cancel() }
      switch message {
      case .request(let request) where machine.begins(request): ask(request)
      case .unreadable(.sync, _) where machine.isDiscarding: ask(.sync)
      default: machine.received(message, effects: &effects)
      }
    }
  }

  private var needsTask: Bool { isOver || mustEnd || hasFlushed && !socket.isWritable }

  /// Has the connection's task go on where it has work, unless a request is under way.
  private func wakeTask() {
    if asked == nil, needsTask { idleTask.take()?.resume() }
  }

  /// Ends the connection if the next message takes longer.
  func limitIdleness(_ limit: IdleLimit) {
    idleTimer = loop.schedule(after: limit.nanoseconds) {
      self.assumeIsolated { $0.end(limit.error, urgently: true) }
    }
  }

  private func leave() async {
    idleTimer.take()?.cancel()
    if let key { services.cancelKeys.release(key) }
    let session = session
    self.session = nil
    requester = nil
    await session?.terminate(machine.ending)
    _ = services.chargeInput(-chargedBytes)
    inputMemory.hold(0)
    services.admit { [peer = socket.peer, isAuthenticated, isRefused = refusal != nil] in
      if isRefused { $0.refusedLeft() } else { $0.left(from: peer.host, wasAuthenticated: isAuthenticated) }
    }
    publish()
  }
}

// MARK: - What the socket tells

extension ClientConnection {
  package func received(_ bytes: ByteBuffer) {
    serve(bytes)
    sendAnswers()
  }

  /// The same for a client that has the loop to itself.
  func receivedAlone(_ bytes: ByteBuffer) {
    received(bytes)
    var now = NIODeadline.now()
    let end = now + BusyPoll.turn
    while idleTask != nil, asked == nil, isReading, out.readableBytes == 0,
      let more = busyPoll.next(by: { [socket] in socket.poll(until: now + BusyPoll.timeout, takes: now < end) })
    {
      // The loop looks at its other work, and then finds these bytes without sleeping.
      guard now < end else { return }
      received(more)
      now = .now()
    }
  }

  /// `sendAnswers` has to follow.
  func serve(_ bytes: ByteBuffer) {
    guard !isOver else { return }
    counters.bytesReceived &+= bytes.readableBytes
    guard let data = decrypted(bytes) else { return }
    decoder.append(data)
    let isMuch = decoder.bufferedBytes > services.settings.inputBytesSoftMax
    if isMuch || chargedBytes > 0, !chargeInput() {
      return end(SQLError(.outOfMemory, "too much memory is taken by incomplete messages"), urgently: true)
    }
    if let waiter = inputWaiter.take() { return waiter.resume() }
    if idleTask != nil, asked == nil { return serveMessages() }
    if isMuch { setReading(false) }
  }

  /// Nil where the bytes complete no data, or end the connection.
  private func decrypted(_ bytes: ByteBuffer) -> ByteBuffer? {
    if !exchange(&hasHeard, with: true), let gatekeeper = services.gatekeeper, socket.login == nil,
      TLSSession.begins(bytes)
    {
      (tls, beganWithTLS) = (gatekeeper.accept(.sql), true)
      machine.beganTLS()
    }
    guard let tls else { return bytes }
    do throws(SecurityError) {
      let data = try tls.decrypt(bytes)
      if let output = tls.takeOutput() { socket.send(output) }
      return data.readableBytes > 0 ? data : nil
    } catch {
      services.gatekeeper?.audit.refused(
        "tls", ["address": "\(socket.peer.host)", "port": "sql", "reason": "\(error)"])
      close()
      disconnected()
      return nil
    }
  }

  func sendAnswers() {
    // A task that is awake sends them itself.
    guard idleTask != nil else { return }
    if isFlushDue { flush() }
    if hasFlushed, socket.isWritable { hasFlushed = false }
    guard asked == nil else { return }
    publish()
    if needsTask { wakeTask() } else { setReading(true) }
  }

  package func writabilityChanged() {
    guard socket.isWritable else { return }
    writableWaiter.take()?.resume()
    if !heard.isEmpty { tellHeard() }
  }

  /// A message of a channel that the session listens to.
  func hear(_ message: ChannelMessage) {
    guard !isOver else { return }
    heard.append(message)
    heardBytes += 100 + message.payload.utf8.count
    tellHeard()
    if heardBytes > Self.heardBytesMax {
      end(SQLError(.outOfMemory, "too many notifications wait for the end of a transaction"), urgently: true)
    }
  }

  private static let heardBytesMax = 16 << 20

  /// Tells the client at once, if it is between two transactions.
  private func tellHeard() {
    guard isBetweenTransactions, machine.phase == .ready, socket.isWritable else { return }
    sendHeard()
    flush()
  }

  func sendHeard() {
    if heard.isEmpty { return }
    for message in heard { send(.notification(message)) }
    (heard, heardBytes) = ([], 0)
  }

  /// The socket is closed, by whomever.
  package func disconnected() {
    if !isOver { takeLastCancelRequest() }
    isOver = true
    session?.abandon()
    inputWaiter.take()?.resume()
    writableWaiter.take()?.resume()
    wakeTask()
  }

  /// The server stops: the client hears why as soon as nothing of it runs.
  package func shutDown() {
    end(SQLError(.adminShutdown, "terminating connection due to administrator command"), urgently: false)
  }

  /// The server stops now, whatever runs.
  package func cutOff() {
    session?.abandon()
    // It waits for a client that does not read, which would not read the reason either.
    if writableWaiter != nil {
      socket.abort()
      return disconnected()
    }
    end(SQLError(.adminShutdown, "terminating connection due to administrator command"), urgently: true)
  }

  /// Ends the connection with FATAL when nothing of it is under way, or, urgently, as soon as no statement runs.
  func end(_ error: SQLError, urgently: Bool) {
    if !isEnding { ending = error }
    isEnding = true
    if urgently { isEndingUrgent = true }
    inputWaiter.take()?.resume()
    wakeTask()
  }

  private func authenticationTimedOut() {
    guard !isOver, !isAuthenticated else { return }
    if let refusal { return end(refusal, urgently: true) }
    counters.authenticationTimeouts += 1
    end(SQLError(.queryCanceled, "canceling authentication due to timeout"), urgently: true)
  }

  private func setReading(_ isOn: Bool) {
    if isReading == isOn { return }
    isReading = isOn
    socket.setReading(isOn)
  }
}

// MARK: - Input

extension ClientConnection {
  /// The next message if it is here. One that cannot be followed ends the connection.
  private func takeMessage() -> FrontendMessage? {
    do {
      guard let message = try decoder.next() else { return nil }
      counters.messagesReceived &+= 1
      return message
    } catch {
      violated(error)
      return nil
    }
  }

  /// The next message, or nil when the connection is over.
  func nextMessage() async -> FrontendMessage? {
    while mayGoOn() {
      if let message = takeMessage() { return message }
      await waitForInput()
    }
    return nil
  }

  /// The next message if it is here, for a statement that never ends by itself. So any reason to end the connection ends it now.
  func arrivedMessage() -> FrontendMessage? {
    if isEnding { isEndingUrgent = true }
    guard mayGoOn() else { return nil }
    if let message = takeMessage() { return message }
    publish()
    setReading(true)
    return nil
  }

  /// The next piece that `take` finds before authentication, or nil when the connection is over.
  func next<Piece>(_ take: (inout FrontendDecoder) throws(WireViolation) -> Piece?) async -> Piece? {
    while mayGoOn() {
      do {
        if let piece = try take(&decoder) { return piece }
      } catch {
        violated(error)
        return nil
      }
      await waitForInput()
    }
    return nil
  }

  /// False when the connection is over, and ends it where that was only waiting for the last statement to finish.
  private func mayGoOn() -> Bool {
    if mustEnd, let ending {
      var effects: [ConnectionMachine.Effect] = []
      machine.ended(ending, effects: &effects)
      carryOutSending(effects)
    }
    return !isOver
  }

  private var mustEnd: Bool { isEnding && (isEndingUrgent || machine.isIdle) }

  private func violated(_ violation: WireViolation) {
    counters.protocolViolations += 1
    var effects: [ConnectionMachine.Effect] = []
    machine.violated(violation, effects: &effects)
    carryOutSending(effects)
  }

  /// Everything that arrived is dealt with: what was answered leaves in one piece.
  private func waitForInput() async {
    if isOver { return }
    if isFlushDue { flush() }
    if !socket.isWritable { try? await waitUntilWritable() }
    if isOver || mustEnd { return }
    publish()
    setReading(true)
    await withUnsafeContinuation { inputWaiter = $0 }
  }

  /// Adds what this connection counted to the server's totals, and gives back what it no longer holds.
  private func publish() {
    services.totals.add(counters)
    counters = WireCounters()
    if chargedBytes > 0, decoder.bufferedBytes < chargedBytes { chargeInput() }
  }

  /// - Returns: whether all connections together are within their budget, and the node has the memory.
  @discardableResult
  private func chargeInput() -> Bool {
    let held = decoder.bufferedBytes > services.settings.inputBytesSoftMax ? decoder.bufferedBytes : 0
    defer { chargedBytes = held }
    return services.chargeInput(held - chargedBytes) && inputMemory.holds(held)
  }
}

// MARK: - Output

extension ClientConnection {
  func send(_ message: BackendMessage) {
    // Both sides change their encoding with this message.
    if case .parameterStatus("client_encoding", let name) = message, let encoding = ClientEncoding(named: name) {
      decoder.encoding = encoding
      rowWriter.encoding = encoding
    }
    message.write(into: &out, encoding: rowWriter.encoding)
  }

  func flush() {
    isFlushDue = false
    guard !isOver, out.readableBytes > 0 else { return }
    hasFlushed = true
    counters.flushes += 1
    counters.bytesSent &+= out.readableBytes
    if let tls {
      tls.encrypt(out)
      if let output = tls.takeOutput() { socket.send(output) }
    } else {
      socket.send(out)
    }
    // Mostly the socket took it all and the storage is ours again; if not, this makes a new one.
    if out.storageCapacity > services.settings.flushBytes * 4 { out = ByteBuffer() } else { out.clear() }
  }

  /// Sends what is due when this turn of the loop ends, unless it left before: more messages may be waiting whose
  /// answers can go along, but a statement that waits for something must not hold back the answers before it.
  func flushSoon() {
    isFlushDue = true
    if out.readableBytes >= services.settings.flushBytes { return flush() }
    if isFlushScheduled || decoder.bufferedBytes == 0 { return }
    isFlushScheduled = true
    loop.execute { self.assumeIsolated { $0.scheduledFlush() } }
  }

  private func scheduledFlush() {
    isFlushScheduled = false
    if isFlushDue { flush() }
  }

  /// Sends what there is once it is worth it, and waits while the client does not read.
  package func drain() async throws(SQLError) {
    if isOver { throw Self.clientGone }
    guard out.readableBytes >= services.settings.flushBytes else { return }
    flush()
    if !socket.isWritable { try await waitUntilWritable() }
  }

  func waitUntilWritable() async throws(SQLError) {
    let deadline = loop.schedule(after: services.settings.writeNanoseconds) {
      self.assumeIsolated { $0.clientDoesNotRead() }
    }
    while !isOver, !socket.isWritable {
      await withCheckedContinuation { writableWaiter = $0 }
    }
    deadline.cancel()
    if isOver { throw Self.clientGone }
  }

  private func clientDoesNotRead() {
    guard !isOver, !socket.isWritable else { return }
    counters.slowReaders += 1
    services.logger.info("client does not read its results", metadata: ["client": "\(socket.peer.host)"])
    socket.abort()
    disconnected()
  }

  static let clientGone = SQLError("08006", "connection to client lost")
}
