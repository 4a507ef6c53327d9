import NIOHTTP1
import RestQueries
import SessionState
import Sessions
import Values

/// Runs the statement of one request, and commits it only if its answer is as the client demands.
struct RestRun {
  let request: APIRequest
  let parsed: RestRequest
  let statement: RestStatement
  let preferences: Preferences
  let media: MediaType

  /// Reads what a function or a trigger has said of the response.
  private static let responseQuery =
    "SELECT pg_catalog.current_setting('response.status'), pg_catalog.current_setting('response.headers')"

  private var isFunction: Bool { parsed.shape.target.isFunction }
  private var isWrite: Bool { parsed.shape.method != .get && !isFunction }

  func result(in session: PooledSession) async -> Result<Response, SQLError> {
    do throws(SQLError) { return .success(try await run(in: session)) } catch {
      // A cast such as `select=text::int` would give the caller a value for which no write stays.
      guard statement.mayQuoteUndoneResult, error.mayQuoteInput else { return .failure(error) }
      return .failure(
        SQLError(error.state, "a value is not valid", hint: "Leave the casts out of select to see which."))
    }
  }

  private func run(in session: PooledSession) async throws(SQLError) -> Response {
    session.describe([
      ("request.method", request.head.method.rawValue),
      ("request.path", (isFunction ? "/rpc/" : "/") + parsed.shape.target.name),
      ("request.headers", request.fields.json), ("response.status", ""), ("response.headers", ""),
    ])
    let name = try await session.prepare(statement.sql, for: statement)
    let isChecked =
      statement.form != .nothing || media.kind == .object || preferences.affectedMax != nil
    var answer = AnswerWriter(for: statement, as: media)
    let tag = try await session.run(
      name, statement.parameters(for: parsed.values), mayCommit: !statement.mayChooseResponse && !(isWrite && isChecked)
    ) { rows, columns, settings throws(SQLError) in
      for row in rows {
        try answer.add(row, columns: columns, settings: settings)
        try request.admit(answerBytes: answer.byteCount)
      }
    }
    var chosen: Row = []
    if statement.mayChooseResponse {
      try await session.parse(Self.responseQuery)
      try await session.run("", [], mayCommit: false) { rows, _, _ in chosen = rows.first ?? [] }
    }
    var response: Response
    do throws(RestError) {
      response = try self.response(with: &answer, tag: tag)
      try Self.apply(chosen, to: &response)
    } catch {
      await session.rollBack()
      return Response(error)
    }
    try await session.commit()
    return response
  }

  private func response(with answer: inout AnswerWriter, tag: String) throws(RestError) -> Response {
    let hasBody = statement.form != .nothing
    let rowCount = hasBody ? answer.rowCount : Int(tag.split(separator: " ").last ?? "") ?? 0
    let total = answer.total ?? rowCount
    if media.kind == .object, rowCount != 1 {
      throw RestError(
        406, "PGRST116", "Cannot coerce the result to a single JSON object",
        details: "The result contains \(rowCount) rows")
    }
    if let most = preferences.affectedMax, isWrite || isFunction {
      guard isWrite || statement.form == .rows || statement.form == .values else {
        throw RestError(400, "PGRST128", "Function must return SETOF or TABLE when max-affected preference is used")
      }
      guard total <= most else {
        throw RestError(
          400, "PGRST124", "Query result exceeds max-affected preference constraint",
          details: "The query affects \(total) rows")
      }
    }
    let first = parsed.offset
    var status = hasBody ? 200 : 204
    if isWrite, parsed.shape.method == .post { status = 201 }
    if preferences.counts, !isWrite, statement.hasCount {
      guard first <= total else {
        var error = RestError(
          416, "PGRST103", "Requested range not satisfiable",
          details: "An offset of \(first) was requested, but there are only \(total) rows.")
        error.headers = [("Content-Range", "*/\(total)")]
        throw error
      }
      if rowCount < total { status = 206 }
    }
    var response =
      hasBody ? Response(status: status, body: answer.finish(), type: media.header) : Response(status: status)
    let hasRange = rowCount > 0 && (!isWrite || parsed.shape.method == .patch)
    let range = hasRange ? String(first) + "-" + String(first + rowCount - 1) : "*"
    response.add("Content-Range", range + (preferences.counts ? "/\(total)" : "/*"))
    if !preferences.applied.isEmpty {
      response.add("Preference-Applied", preferences.applied.joined(separator: ", "))
    }
    return response
  }

  /// - Parameter settings: `response.status` and `response.headers`.
  private static func apply(_ settings: Row, to response: inout Response) throws(RestError) {
    if case .text(let text)? = settings.first, !text.isEmpty {
      guard let status = Int(text), (200...599).contains(status) else {
        throw RestError(500, "PGRST112", "response.status must be a status code from 200 to 599")
      }
      response.status = status
      if status == 204 || status == 304 { response.body = [] }
    }
    guard case .text(let text)? = settings.last, !text.isEmpty else { return }
    guard let elements = (try? JSONValue.parse(text, depthMax: 4))?.elements else { throw Response.badHeader }
    for element in elements {
      guard case .object(let members) = element, members.count == 1, let value = members[0].value.string,
        response.addChosen(members[0].name, value)
      else { throw Response.badHeader }
    }
  }
}

extension SQLError {
  /// Whether reading a value of a built-in type can raise it. A `regclass` or a `tsquery` fails in other classes than a number.
  fileprivate var mayQuoteInput: Bool {
    ["0A", "22", "3F", "42", "54", "XX"].contains(state.code.prefix(2)) && state != .insufficientPrivilege
  }
}
