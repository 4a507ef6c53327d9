import CLibPQ
import Encodings
import Foundation

/// One session with a server, by libpq. It ends when the last reference goes.
///
/// Calls block the thread, so a workload gives each connection a thread of its own. Only the ``canceller`` may be used
/// from another one.
package final class PostgresConnection {
  package let target: Target
  let handle: OpaquePointer
  private let notices = Notices()
  /// Ends the wait for an answer when it returns true; asked about ten times in a second, and after each signal.
  package var isInterrupted: () -> Bool = { false }

  /// Connects.
  /// - Parameters:
  ///   - timeoutSeconds: for the whole handshake; libpq takes 1 as 2.
  ///   - encoding: the first `client_encoding`. Results are decoded by the current one; a `String` is sent as UTF-8.
  package init(_ target: Target, timeoutSeconds: Int = 5, encoding: String = "UTF8") throws(PostgresError) {
    self.target = target
    let defaults = [
      "connect_timeout": "\(timeoutSeconds)", "gssencmode": "disable", "fallback_application_name": "apus sql",
    ]
    var settings = target.parameters.merging(defaults) { given, _ in given }
    settings["client_encoding"] = encoding
    let made = Target.passing(settings) { PQconnectdbParams($0, $1, 0) }
    guard let made else { throw PostgresError(message: "out of memory", severity: "FATAL") }
    handle = made
    guard PQstatus(made) == CONNECTION_OK else {
      let message = Self.text(PQerrorMessage(made))
      var error = PostgresError(message: message, severity: "FATAL")
      error.needsPassword = PQconnectionNeedsPassword(made) == 1
      throw error
    }
    PQsetNoticeReceiver(
      made,
      { context, result in
        guard let context, let result else { return }
        let notices = Unmanaged<Notices>.fromOpaque(context).takeUnretainedValue()
        notices.list.append(PostgresError(result, notices.encoding))
      }, Unmanaged.passUnretained(notices).toOpaque())
  }

  deinit { PQfinish(handle) }

  /// The one that answered, of a list of hosts.
  package var host: String { Self.text(PQhost(handle)) }

  /// Whether the session still stands, as far as this side knows.
  package var isUsable: Bool { PQstatus(handle) == CONNECTION_OK }

  /// How psql's prompt shows it: no transaction, inside one, inside a failed one.
  package enum TransactionStatus: Sendable { case idle, inTransaction, failed, unknown }

  package var transactionStatus: TransactionStatus {
    switch PQtransactionStatus(handle) {
    case PQTRANS_IDLE: .idle
    case PQTRANS_INTRANS, PQTRANS_ACTIVE: .inTransaction
    case PQTRANS_INERROR: .failed
    default: .unknown
    }
  }

  /// What the server said of itself at the start, as `server_version`.
  package func parameter(_ name: String) -> String? { PQparameterStatus(handle, name).map { String(cString: $0) } }

  package var encoding: ClientEncoding {
    let name = parameter("client_encoding") ?? "UTF8"
    return name == "UTF8" ? .utf8 : ClientEncoding(named: name) ?? .utf8
  }

  /// The notices since the last call.
  package func takeNotices() -> [PostgresError] {
    defer { notices.list = [] }
    return notices.list
  }

  /// What came by `LISTEN` since the last call: channels and texts.
  package func takeNotifications() -> [(channel: String, payload: String)] {
    var notifications: [(channel: String, payload: String)] = []
    PQconsumeInput(handle)
    while let next = PQnotifies(handle) {
      notifications.append((String(cString: next.pointee.relname), String(cString: next.pointee.extra)))
      PQfreemem(next)
    }
    return notifications
  }

  package var canceller: PostgresCanceller { PostgresCanceller(handle) }

  // MARK: Statements

  /// Runs the statements of `sql` and gives the last one's result.
  /// - Parameter timeout: after it the connection is closed and the outcome is unknown.
  @discardableResult
  package func execute(_ sql: String, timeout: Duration? = nil) throws(PostgresError) -> PostgresResult {
    try send(sql)
    return try lastResult(timeout)
  }

  /// Runs one statement with `$1`, `$2`, … as text; nil stands for null.
  @discardableResult
  package func execute(_ sql: String, _ parameters: [String?], timeout: Duration? = nil) throws(PostgresError)
    -> PostgresResult
  {
    let values = parameters.map { $0.map { strdup($0) } }
    defer { values.forEach { free($0 ?? nil) } }
    let sent = PQsendQueryParams(
      handle, sql, Int32(parameters.count), nil, values.map { UnsafePointer($0 ?? nil) }, nil, nil, 0)
    guard sent == 1 else { throw connectionError() }
    return try lastResult(timeout)
  }

  /// Calls a function from `bytea` to `bytea`. The argument is a parameter, so no log and no view of statements has it.
  package func call(_ function: String, _ argument: [UInt8], timeout: Duration? = nil) throws(PostgresError) -> [UInt8]
  {
    let sent = (argument + [0]).withUnsafeBytes { bytes in
      let value = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
      return PQsendQueryParams(handle, "SELECT \(function)($1)", 1, nil, [value], [Int32(argument.count)], [1], 1)
    }
    guard sent == 1 else { throw connectionError() }
    try waitForResult(timeout)
    guard let result = PQgetResult(handle) else { throw connectionError() }
    defer { PQclear(result) }
    _ = try? lastResult(timeout)
    guard PQresultStatus(result) == PGRES_TUPLES_OK, PQntuples(result) == 1 else {
      throw PostgresError(result, encoding)
    }
    return Array(UnsafeRawBufferPointer(start: PQgetvalue(result, 0, 0), count: Int(PQgetlength(result, 0, 0))))
  }

  /// Sends statements; ``nextResult(timeout:)`` gives their results one after the other.
  package func send(_ sql: String) throws(PostgresError) {
    guard PQsendQuery(handle, sql) == 1 else { throw connectionError() }
  }

  /// The same for statements in the client's encoding, which the server checks.
  package func send(bytes: [UInt8]) throws(PostgresError) {
    notices.encoding = encoding
    guard PQsendQuery(handle, bytes.map { CChar(truncatingIfNeeded: $0) } + [0]) == 1 else { throw connectionError() }
  }

  /// The next statement's result, or nil after the last one.
  ///
  /// After a thrown error too the results must be asked for until nil comes, unless ``isUsable`` is false.
  package func nextResult(timeout: Duration? = nil) throws(PostgresError) -> PostgresResult? {
    try waitForResult(timeout)
    guard let result = PQgetResult(handle) else { return nil }
    defer { PQclear(result) }
    switch PQresultStatus(result) {
    case PGRES_TUPLES_OK: return Self.copied(result, .rows, encoding)
    case PGRES_COMMAND_OK: return Self.copied(result, .command, .utf8)
    case PGRES_EMPTY_QUERY: return PostgresResult(kind: .emptyQuery)
    case PGRES_COPY_IN: return PostgresResult(kind: .copyIn, isBinary: PQbinaryTuples(result) == 1)
    case PGRES_COPY_OUT, PGRES_COPY_BOTH: return PostgresResult(kind: .copyOut)
    default: throw PostgresError(result, encoding)
    }
  }

  /// Reads all results of what was sent, and gives the last one.
  package func lastResult(_ timeout: Duration?) throws(PostgresError) -> PostgresResult {
    var last = PostgresResult(kind: .emptyQuery)
    var failure: PostgresError?
    while true {
      do throws(PostgresError) {
        guard let result = try nextResult(timeout: timeout) else { break }
        last = result
        if result.kind == .copyIn || result.kind == .copyOut { return result }
      } catch {
        failure = failure ?? error
        if !isUsable { break }
      }
    }
    if let failure { throw failure }
    return last
  }

  /// Waits until libpq can give a result without blocking.
  private func waitForResult(_ timeout: Duration?) throws(PostgresError) {
    let deadline = timeout.map { ContinuousClock.now + $0 }
    while PQflush(handle) == 1 || PQisBusy(handle) == 1 {
      // Each time: the first request may have overtaken the statement.
      if isInterrupted() { canceller.cancel() }
      if let deadline, ContinuousClock.now >= deadline {
        abandon()
        throw PostgresError(message: "no answer within the time limit", severity: "FATAL")
      }
      var descriptor = pollfd(fd: PQsocket(handle), events: Int16(POLLIN), revents: 0)
      if poll(&descriptor, 1, 100) > 0, PQconsumeInput(handle) == 0 { throw connectionError() }
    }
  }

  /// Gives the connection up without a word to the server, as a timeout does: what is under way may still happen.
  private func abandon() { shutdown(PQsocket(handle), Int32(SHUT_RDWR)); _ = PQconsumeInput(handle) }

  func connectionError() -> PostgresError {
    PostgresError(message: Self.text(PQerrorMessage(handle)), severity: "FATAL")
  }

  static func text(_ message: UnsafePointer<CChar>?) -> String {
    guard let message else { return "" }
    return String(cString: message).trimmingCharacters(in: .whitespacesAndNewlines)
  }

  private static func copied(_ result: OpaquePointer, _ kind: PostgresResult.Kind, _ encoding: ClientEncoding)
    -> PostgresResult
  {
    let columnCount = PQnfields(result)
    let columns = (0..<columnCount).map {
      PostgresResult.Column(name: encoding.text(PQfname(result, $0)) ?? "", type: PQftype(result, $0))
    }
    let rows = (0..<PQntuples(result)).map { row in
      (0..<columnCount).map { column -> String? in
        guard PQgetisnull(result, row, column) == 0, let bytes = PQgetvalue(result, row, column) else { return nil }
        let count = Int(PQgetlength(result, row, column))
        return bytes.withMemoryRebound(to: UInt8.self, capacity: count) {
          encoding.text(showing: UnsafeBufferPointer(start: $0, count: count))
        }
      }
    }
    return PostgresResult(kind: kind, columns: columns, rows: rows, commandTag: String(cString: PQcmdStatus(result)))
  }
}

/// Where libpq's notice receiver puts what comes; it holds no reference to the connection.
private final class Notices {
  var list: [PostgresError] = []
  var encoding = ClientEncoding.utf8
}

extension ClientEncoding {
  fileprivate func text(_ string: UnsafePointer<CChar>?) -> String? {
    string.map { text(showing: UnsafeRawBufferPointer(start: $0, count: strlen($0))) }
  }
}

extension PostgresError {
  init(_ result: OpaquePointer, _ encoding: ClientEncoding) {
    func field(_ code: Character) -> String? {
      encoding.text(PQresultErrorField(result, Int32(code.asciiValue ?? 0)))
    }
    guard let message = field("M") else {
      self.init(message: PostgresConnection.text(PQresultErrorMessage(result)), severity: "FATAL")
      return
    }
    self.init(message: message, severity: field("S") ?? "ERROR", sqlState: field("C"))
    detail = field("D")
    hint = field("H")
    context = field("W")
    position = field("P").flatMap { Int($0) }
    report = encoding.text(PQresultErrorMessage(result)) ?? report
    while report.last == "\n" { report.removeLast() }
  }
}
