import SQL
import Syntax
import Values

/// The plan of a statement in `sys.statements`. `EXPLAIN (GENERIC_PLAN)` makes it, which computes nothing and checks all privileges.
struct GenericPlan: Encodable {
  /// The role that it was planned for.
  var role: String
  /// None for a kind of statement that has no plan.
  var lines: [String] = []

  /// A request names the statement and never gives its text.
  /// - Parameter given: `id`, `role` and `database`, and a `search_path` where the role's own does not find the tables.
  init(_ given: [String: String], for visitor: Visitor, in sessions: VisitorSessions) async throws(SQLError) {
    let (owner, database) = (given["role"] ?? "", given["database"] ?? "")
    let found = try await sessions.read(
      "SELECT query FROM sys.statements WHERE query_id = $1::int8 AND role_name = $2 AND database = $3",
      [given["id"] ?? "", owner, database], in: nil, for: visitor)
    guard let text = found.texts.first else {
      throw SQLError(.undefinedObject, "no live node has statistics of this statement")
    }
    role = visitor.role
    guard Self.hasPlan(text) else { return }
    let path = given["search_path"].map { [("search_path", $0)] } ?? []
    // The statement's own role has its policies. A visitor that is no member of it gets the plan for its own role.
    let session: any Session
    if let asOwner = try? await sessions.open(database, settings: path + [("role", owner)], for: visitor) {
      (session, role) = (asOwner, owner)
    } else {
      session = try await sessions.open(database, settings: path, for: visitor)
    }
    lines = try await VisitorSessions.run("EXPLAIN (GENERIC_PLAN) " + Self.withCasts(text), [], in: session).texts
  }

  private static func hasPlan(_ text: String) -> Bool {
    let word = text.drop { $0 == "(" || $0.isWhitespace }.prefix(while: \.isLetter).lowercased()
    return ["select", "with", "values", "table", "insert", "update", "delete", "merge"].contains(word)
  }

  private static let typesOfLiterals: Set = [
    "date", "time", "timestamp", "timestamptz", "interval", "numeric", "text", "uuid", "json", "jsonb",
  ]

  /// The statistics have `interval '1 day'` as `interval $1`, which is no SQL. This makes it `$1::interval`.
  private static func withCasts(_ text: String) -> String {
    var lexer = Lexer(Array(text.utf8))
    var (result, copied, previous) = ("", 0, Token?.none)
    func part(_ range: Range<Int>) -> String { String(decoding: lexer.bytes[range], as: UTF8.self) }
    while let token = lexer.next() {
      defer { previous = token }
      guard token.kind == .parameter, let word = previous, word.kind == .word,
        case let type = part(word.start..<word.end), typesOfLiterals.contains(type.lowercased())
      else { continue }
      result += part(copied..<word.start) + part(token.start..<token.end) + "::" + type
      copied = token.end
    }
    return result + part(copied..<lexer.bytes.count)
  }
}
