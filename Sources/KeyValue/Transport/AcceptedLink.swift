import DequeModule
import Keys
import Runtime
import Scheduling
import Traces

/// A connection that a peer dialed: its posts and requests come in, our answers go out.
final class AcceptedLink: @unchecked Sendable {
  // `@unchecked`: confined to the transport's loop.

  private enum Phase {
    /// The other side has not said who it is.
    case stranger(timeout: (any ScheduledWork)?)
    /// It has asked to join, and waits for the answer.
    case joining
    case ready(NodeIdentity, PeerMeter?)
    case over
  }

  /// Counts accepted connections; orders them.
  let number: UInt64
  private let core: TransportCore
  private let stream: FrameStream
  private var phase = Phase.stranger(timeout: nil)
  private var isOfSameBuild = false
  private var running: [UInt64: RequestContext] = [:]
  /// Requests that wait for admission, oldest first. Some have stopped waiting.
  private var queued = Deque<(since: UInt64, waiter: AdmissionQueue.Waiter)>()

  init(_ connection: any Connection, number: UInt64, core: TransportCore) {
    self.number = number
    self.core = core
    stream = FrameStream(connection, loop: core.loop, clock: core.runtime.clock)
    stream.onSend = core.countFrame
  }

  var identity: NodeIdentity? { if case .ready(let identity, _) = phase { identity } else { nil } }

  func start(onEnd: @escaping () -> Void) {
    phase = .stranger(
      timeout: core.loop.schedule(after: core.settings.connectTimeoutNanoseconds) { [self] in
        if case .stranger = phase { stream.close(because: "no handshake in time") }
      })
    stream.start(
      onFrame: { [self] in received($0) },
      onEnd: { [self] reason in
        ended(reason)
        onEnd()
      })
  }

  func close(because reason: String) { stream.close(because: reason) }

  /// Ends the connection of a node that may not talk to this one any more.
  func verifyAgain() {
    guard let identity, case .refuse(let reason) = core.verifyPeer(identity) else { return }
    stream.close(because: reason)
  }

  private func ended(_ reason: String) {
    if case .stranger(let timeout) = phase { timeout?.cancel() }
    core.logger.debug("accepted connection ended", metadata: ["from": "\(stream.remote)", "reason": "\(reason)"])
    phase = .over
    // Nobody is left to take the answers. Sorted, since a dictionary's order differs from run to run.
    let cancelled = running.sorted { $0.key < $1.key }
    running = [:]
    for (_, context) in cancelled { context.cancel() }
  }

  private func received(_ frame: Frame) {
    switch phase {
    case .stranger(let timeout):
      timeout?.cancel()
      if frame.kind == .join { answerJoin(frame) } else { greeted(frame) }
    case .ready(let identity, let meter):
      if frame.kind == .ping { _ = core.folders.heard(identity, frame.argument) }
      handle(frame, from: identity.node, meter)
    case .joining: stream.close(because: "a \(frame.kind) behind a request to join")
    case .over: break
    }
  }

  private func answerJoin(_ frame: Frame) {
    guard let handler = core.joins.withLock({ $0.handler }) else {
      return stream.close(because: "the node is starting")
    }
    phase = .joining
    let (proof, remote, core) = (stream.proof, stream.remote, core)
    core.loop.spawn { [self] in
      let answer = await handler(frame.payload, proof, remote)
      core.onLoop {
        self.stream.send(Frame(kind: .response, time: .zero, payload: answer))
        self.stream.close(because: "a request to join is answered")
      }
    }
  }

  private func greeted(_ frame: Frame) {
    guard frame.kind == .hello, let introduction = try? Introduction(decodingStartOf: frame.payload) else {
      core.report("stranger", "a connection that does not speak this protocol", ["from": "\(stream.remote)"])
      return stream.close(because: "not this protocol")
    }
    let peer = introduction.identity
    func refuse(_ selector: UInt8 = 0, because reason: String, _ payload: [UInt8]) {
      core.report(
        "\(peer.node)/handshake", "refused a node",
        ["from": "\(stream.remote)", "node": "\(peer.node)", "reason": "\(reason)"])
      stream.send(Frame(kind: .refusal, selector: selector, time: core.clock.now(), payload: payload))
      stream.close(because: reason)
    }
    if let objection = core.objection(to: introduction, stream.proof, expecting: nil) {
      return refuse(because: objection, Array(objection.utf8.prefix(512)))
    }
    if core.isFenced {
      let reason = "the clock of node \(core.identity.node.rawValue) runs too fast or too slow"
      return refuse(because: reason, Array(reason.utf8))
    }
    let heard = core.folders.heard(peer, introduction.progress)
    if heard > introduction.progress {
      var known = core.introduction(to: peer.node)
      known.progress = heard
      // A later report may have overtaken this one on another connection. Only the node itself can tell.
      let reason = "its greeting is outdated; it connects again, or ends if its data directory is an older copy"
      return refuse(Introduction.olderCopy, because: reason, known.encoded())
    }
    isOfSameBuild = core.isOfSameBuild(introduction)
    phase = .ready(introduction.identity, core.meter(of: introduction.identity.node))
    stream.admitPayloads(upTo: core.settings.payloadBytesMax)
    let own = core.introduction(to: peer.node)
    stream.send(Frame(kind: .welcome, time: core.clock.now(), payload: own.encoded()))
    stream.delayNanoseconds = core.settings.delaysNanoseconds[introduction.identity.node] ?? 0
    core.introduced(self, introduction.identity)
    if let address = Address(introduction.address) { core.peerSaidAddress(introduction.identity.node, address) }
  }

  private func handle(_ frame: Frame, from node: NodeID, _ meter: PeerMeter?) {
    switch frame.kind {
    case .post:
      guard core.admit(frame.time, from: node, meter) else { return }
      core.handlers.post(frame.selector)?.deliver(from: node, frame.payload)
      repeatByChance(frame, from: node)
    case .request, .tracedRequest, .tracedRequestWithState:
      guard core.admit(frame.time, from: node, meter) else {
        return respond(frame.id, .refused, Array("the clock of \(node) is too far ahead".utf8))
      }
      if frame.kind != .request { return runTraced(frame, from: node) }
      run(frame, from: node)
    case .cancel:
      running.removeValue(forKey: frame.id)?.cancel()
    case .ping:
      _ = core.admit(frame.time, from: node, meter)
      let wall = core.runtime.clock.wallMicroseconds()
      stream.send(Frame(kind: .pong, id: frame.id, time: core.clock.now(), argument: wall))
    case .hello, .join, .welcome, .refusal, .pong, .response:
      stream.close(because: "a \(frame.kind) on a connection that \(node) dialed")
    }
  }

  /// Delivers a copy later, as if a retry over another connection had overtaken it. Its answer is lost.
  private func repeatByChance(_ frame: Frame, from node: NodeID) {
    guard core.settings.repeatsOneIn > 0, core.runtime.random.below(core.settings.repeatsOneIn) == 0 else { return }
    let random = core.runtime.random
    core.loop.schedule(after: random.below(8_000_000_000 >> random.below(16))) { [core, isOfSameBuild] in
      guard frame.kind == .request else {
        core.handlers.post(frame.selector)?.deliver(from: node, frame.payload)
        return
      }
      core.runtime.faults.probe("a request is repeated")
      let left = min(frame.argument, 60_000_000_000)
      let context = RequestContext(deadlineNanoseconds: core.now + left, isFromSameBuild: isOfSameBuild)
      let timeout = core.loop.schedule(after: left) { context.cancel() }
      core.handlers.request(frame.selector)?.run(from: node, frame.payload, context: context) { _ in
        timeout.cancel()
        context.finish()
      }
    }
  }

  private func runTraced(_ traced: Frame, from node: NodeID) {
    var frame = traced
    guard let caller = TraceContext(takenFrom: &frame.payload, hasState: traced.kind == .tracedRequestWithState) else {
      return stream.close(because: "a traced request has no context")
    }
    frame.kind = .request
    if let span = core.settings.tracing?.serverSpan(of: frame.selector, from: node.rawValue, under: caller) {
      span.asCurrent { run(frame, from: node, in: span) }
    } else {
      run(frame, from: node)
    }
  }

  /// - Parameter span: ends with the handler. A request that is refused has only its caller's span.
  private func run(_ frame: Frame, from node: NodeID, in span: TraceSpan? = nil) {
    guard running[frame.id] == nil else { return stream.close(because: "request \(frame.id) came twice") }
    guard running.count < core.settings.requestsRunningMax else { return respond(frame.id, .overloaded) }
    guard let handler = core.handlers.request(frame.selector) else {
      return respond(frame.id, .refused, Array("there is no service \(frame.selector)".utf8))
    }
    let origin = CallOrigin(ofCall: frame.id)
    guard let queue = core.settings.admissionQueue(frame.selector, origin.database), !queue.admitsAtOnce(origin.rank)
    else { return begin(frame, from: node, by: handler, in: span, queued: nil) }
    let context = register(frame)
    let waiter = queue.enqueue(origin.rank) { [self] verdict in
      if verdict == .refused { return refuse(frame.id, context) }
      guard verdict == .admitted else { return }
      guard let span else { return begin(frame, from: node, by: handler, in: nil, queued: context) }
      span.asCurrent { self.begin(frame, from: node, by: handler, in: span, queued: context) }
    }
    // Only this link cancels the request, so that happens on the queue's loop.
    context.onCancel { waiter.withdraw() }
    while queued.first?.waiter.isWaiting == false { queued.removeFirst() }
    queued.append((core.now, waiter))
  }

  private func refuse(_ id: UInt64, _ context: RequestContext) {
    context.finish()
    running[id] = nil
    respond(id, .overloaded)
  }

  private func register(_ request: Frame) -> RequestContext {
    let (deadline, overflow) = core.now.addingReportingOverflow(request.argument)
    let context = RequestContext(deadlineNanoseconds: overflow ? .max : deadline, isFromSameBuild: isOfSameBuild)
    running[request.id] = context
    return context
  }

  /// - Parameter queued: the context of a request that has waited for admission.
  private func begin(
    _ frame: Frame, from node: NodeID, by handler: Handlers.Request, in span: TraceSpan?, queued: RequestContext?
  ) {
    // Only here: a request that was refused never runs.
    defer { repeatByChance(frame, from: node) }
    if isOfSameBuild, let answer = handler.answerAtOnce(from: node, frame.payload),
      answer.count <= core.settings.payloadBytesMax
    {
      span?.end()
      if let queued { return finished(frame.id, queued, .answer(answer)) }
      return respond(frame.id, .answer, answer)
    }
    let context = queued ?? register(frame)
    let (id, core) = (frame.id, core)
    handler.run(from: node, frame.payload, context: context) { [self] outcome in
      span?.end()
      core.onLoop { self.finished(id, context, outcome) }
    }
  }

  private func finished(_ id: UInt64, _ context: RequestContext, _ outcome: RequestOutcome) {
    context.finish()
    // A cancelled request left the table; nobody waits for its answer.
    guard let current = running[id], current === context else { return }
    running[id] = nil
    switch outcome {
    case .answer(let payload) where payload.count > core.settings.payloadBytesMax:
      let failure = RemoteFailure(
        code: RemoteFailure.tooLong, message: "an answer of \(payload.count) bytes is too long")
      respond(id, .failure, failure.encoded())
    case .answer(let payload): respond(id, .answer, payload)
    case .failure(let failure): respond(id, .failure, failure.encoded())
    }
  }

  private func respond(_ id: UInt64, _ status: ResponseStatus, _ payload: [UInt8] = []) {
    stream.send(Frame(kind: .response, selector: status.rawValue, id: id, time: core.clock.now(), payload: payload))
    if stream.backlogBytes / 4 > core.settings.queuedBytesMax {
      stream.close(because: "\(stream.backlogBytes) bytes of answers are not taken")
    }
  }

  /// Gives up a connection without a sign of life, and requests whose callers have stopped waiting.
  func tick(now: UInt64, forgiveSilence: Bool) {
    guard case .ready = phase else { return }
    if forgiveSilence { stream.forgiveSilence() }
    let silence = now &- min(now, stream.lastLifeNanoseconds)
    if silence > core.settings.silenceMaxNanoseconds {
      return stream.close(because: "nothing was heard for \(silence / 1_000_000) ms")
    }
    while let oldest = queued.first, oldest.since + core.settings.admissionWaitMaxNanoseconds <= now {
      queued.removeFirst().waiter.refuse()
    }
    let late = running.filter { $0.value.deadlineNanoseconds < now }.sorted { $0.key < $1.key }
    for (id, context) in late {
      running[id] = nil
      context.cancel()
    }
  }
}
