import Foundation
import NIOHTTP1
import Sessions
import Values

/// Serves `/sql` as Neon's driver uses it: one statement, or a list of them in one transaction.
struct SQLEndpoint {
  private struct Statement: Sendable {
    var sql: String
    var parameters: [ArraySlice<UInt8>?]
    var wantsArrays: Bool?
  }

  let pool: SessionPool
  let services: APIServices

  func respond(to request: APIRequest) async -> Response {
    do throws(SQLError) {
      guard request.head.method == .POST else { throw Self.malformed("/sql takes only POST") }
      let (caller, use) = try await logIn(request)
      let isSmall = request.body.count < 32 << 10
      let treeBytes = try await services.queryLoop.compute(unless: isSmall) { () throws(SQLError) in
        JSONValue.treeBytes(of: request.body)
      }
      try request.memory.require(treeBytes, for: .parsed)
      let (statements, isBatch) = try await services.queryLoop.compute(unless: isSmall) {
        () throws(SQLError) in try Self.statements(in: request.body)
      }
      let begin = isBatch ? try Self.begin(request.fields) : nil
      let session = try await pool.take(use, for: caller, from: request.peer, request.cancellation)
      let result: Result<[UInt8], SQLError>
      do throws(SQLError) {
        result = .success(try await run(statements, after: begin, request, in: session))
      } catch {
        result = .failure(error)
      }
      await pool.giveBack(session)
      return Response(status: 200, body: try result.get())
    } catch {
      // The driver reads the fields of an error only with this status.
      return Response(status: 400, body: Array(Self.json(error).description.utf8))
    }
  }

  private func logIn(_ request: APIRequest) async throws(SQLError) -> (APICaller, SessionPool.Key.Use) {
    guard let address = request.fields["neon-connection-string"].flatMap(URLComponents.init),
      ["postgres", "postgresql"].contains(address.scheme), let user = address.user
    else {
      throw Self.malformed("the header Neon-Connection-String must be as postgresql://USER:PASSWORD@HOST/DATABASE")
    }
    let database = address.path.count > 1 ? String(address.path.dropFirst()) : user
    let options = address.queryItems?.last { $0.name == "options" }?.value ?? ""
    guard !(user + database + options).utf8.contains(0) else { throw Self.malformed("the connection string has a NUL") }
    let caller: APICaller
    if let token = request.fields.bearer {
      try await services.logins.requireCurrentRoles()
      caller = try services.logins.bearer(of: token, as: user, in: database, from: request.peer)
    } else {
      caller = try await services.logins.user(user, with: address.password ?? "", in: database, from: request.peer)
    }
    return (caller, .sql(database: Array(database.utf8), options: Array(options.utf8), hasToken: caller.token != nil))
  }

  private static func statements(in body: [UInt8]) throws(SQLError) -> ([Statement], isBatch: Bool) {
    let document = try JSONValue.parse(utf8: body, depthMax: 32)
    let batch = document["queries"]?.elements
    guard batch?.count ?? 0 <= Limits.batchStatements else {
      throw SQLError(.programLimitExceeded, "a request has more than \(Limits.batchStatements) statements")
    }
    let all = try (batch ?? [document]).map { entry throws(SQLError) in
      guard let sql = entry["query"]?.string, let given = (entry["params"]?.given ?? .array([])).elements,
        given.allSatisfy({ $0.elements == nil })
      else { throw malformed("a statement must be as {\"query\": TEXT, \"params\": [TEXT or null, …]}") }
      return Statement(
        sql: sql, parameters: given.map { $0.textValue.map { Array($0.utf8)[...] } },
        wantsArrays: entry["arrayMode"]?.isTrue)
    }
    return (all, batch != nil)
  }

  private static func begin(_ fields: HeaderFields) throws(SQLError) -> String {
    let levels = [
      "ReadUncommitted": "READ UNCOMMITTED", "ReadCommitted": "READ COMMITTED", "RepeatableRead": "REPEATABLE READ",
      "Serializable": "SERIALIZABLE",
    ]
    let choices = [
      ("neon-batch-isolation-level", levels.mapValues { " ISOLATION LEVEL " + $0 }),
      ("neon-batch-read-only", ["true": " READ ONLY", "false": ""]),
      ("neon-batch-deferrable", ["true": " DEFERRABLE", "false": ""]),
    ]
    var sql = "BEGIN"
    for (name, words) in choices {
      guard let value = fields[name] else { continue }
      guard let mode = words[value] else {
        throw malformed("\(name) must be one of \(words.keys.sorted().joined(separator: ", "))")
      }
      sql += mode
    }
    return sql
  }

  /// A session whose block stays open after an error goes back to no pool, and its end rolls the block back.
  private func run(_ statements: [Statement], after begin: String?, _ request: APIRequest, in session: PooledSession)
    async throws(SQLError) -> [UInt8]
  {
    func control(_ sql: String) async throws(SQLError) {
      try await session.parse(sql)
      try await session.run("", [], mayCommit: false) { _, _, _ in }
    }
    var results = SQLResults(for: request, isBatch: begin != nil)
    if let begin { try await control(begin) }
    for statement in statements {
      let columns = try await session.parse(statement.sql)
      try results.begin(columns ?? [], asArrays: statement.wantsArrays ?? (request.fields["neon-array-mode"] == "true"))
      // A statement whose rows are too many for an answer must not have committed.
      let tag = try await session.run("", statement.parameters, mayCommit: begin == nil && columns == nil) {
        rows, _, settings throws(SQLError) in try results.add(rows, settings)
      }
      results.end(tag: tag)
    }
    if begin != nil { try await control("COMMIT") }
    if try await session.commit() {
      throw SQLError(
        .activeTransaction, "a transaction cannot outlast its request",
        hint: "Send its statements as one list, or use a WebSocket.")
    }
    return results.finish()
  }

  private static func malformed(_ message: String) -> SQLError { SQLError(.protocolViolation, message) }

  private static func json(_ error: SQLError) -> JSONValue {
    let fields = [
      ("message", error.message), ("severity", "ERROR"), ("code", error.state.code), ("detail", error.detail),
      ("hint", error.hint), ("position", error.position.map { "\($0)" }), ("where", error.context),
      ("schema", error.schema), ("table", error.table), ("column", error.column), ("dataType", error.dataType),
      ("constraint", error.constraint),
    ]
    return .object(fields.compactMap { name, text in text.map { JSONValue.Member(name: name, value: .string($0)) } })
  }
}
