import Runtime
import Schema
import SessionRegistry
import Traces

/// Shows a client that has logged in among the node's sessions, statements and traces. They get no keys and no values.
final class ClientMonitor {
  let activity: SessionActivity
  /// The client's name.
  var name = ""
  private let role: RoleID
  private let address: Address
  private let server: ServerState
  private let meter: CommandMeter
  private var counts = SessionCounts(sessions: 1, open: 1)
  private var began: UInt64 = 0
  private var span: TraceSpan?

  private var clock: any Clock { server.services.runtime.clock }

  init(user: String, _ caller: Caller, _ socket: RedisSocket, _ server: ServerState) {
    role = caller.role
    address = socket.address
    self.server = server
    meter = server.meter(of: socket.loop)
    // The text of a command has only its name, so it holds no secret.
    activity = SessionActivity(
      user: user, database: DatabaseDescriptor.ownName, processID: caller.processID ?? 0,
      startMicroseconds: server.services.runtime.clock.wallMicroseconds(), redact: { $0 })
    var client = SessionClient(address: address.host) { _ in socket.loop.execute { socket.abort() } }
    client.port = UInt16(exactly: address.port)
    client.tls = socket.tlsFacts.map { ($0.version, $0.cipher) }
    server.settings.sessions.add(activity) { caller.running?.cancel($0) }
    server.settings.sessions.attach(client, to: activity.processID)
  }

  func leave() { server.settings.sessions.remove(activity.processID, .orderly) }

  /// - Returns: the span of this request and of those that run with it, if they are traced.
  @discardableResult
  func begin(_ request: Request) -> TraceSpan? {
    let text = request.mode == .atomic ? CommandMeter.prefix + "EXEC" : meter.text(of: request.calls[0].command)
    let time = clock.wallMicroseconds()
    activity.began(text, at: time, transactionStart: time, applicationName: name.isEmpty ? "redis" : name)
    began = clock.monotonicNanoseconds()
    guard let tracer = server.settings.tracer, tracer.samples() else { return nil }
    let operation = String(text.dropFirst(CommandMeter.prefix.count))
    span = tracer.begin(operation, kind: .server, under: nil, limit: .statement)
    span?.set("db.system.name", "redis")
    span?.set("db.operation.name", operation)
    span?.set("db.namespace", "\(request.calls[0].database)")
    span?.set("apus.session.pid", activity.processID)
    return span
  }

  /// Requests that have run together get equal shares of the time.
  func end(_ requests: ArraySlice<Request>, with replies: [Reply]) {
    let elapsed = clock.monotonicNanoseconds() - began
    let share = elapsed / UInt64(max(1, replies.count))
    let time = clock.wallMicroseconds()
    counts.activeNanoseconds += elapsed
    activity.becameIdle(.idle, at: time, counts)
    meter.count(requests, replies, nanoseconds: share, by: role)
    if server.slowLog.takes(nanoseconds: share) {
      for request in requests.prefix(replies.count) {
        server.slowLog.add(request, nanoseconds: share, at: time, by: role, from: address, name: name)
      }
    }
    guard let span = span.take() else { return }
    if replies.count > 1 { span.set("db.operation.batch.size", replies.count) }
    // A script chooses the text of its errors.
    if replies.contains(where: \.isError) { span.fail("ERR") }
    span.end()
  }
}
