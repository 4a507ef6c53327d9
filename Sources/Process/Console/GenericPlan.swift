import Sessions
import Values

/// The plan of a statement in `sys.statements`. `EXPLAIN (GENERIC_PLAN)` makes it, which computes nothing and checks all privileges.
struct GenericPlan: Encodable {
  /// The role that it was planned for.
  var role: String
  /// None for a kind of statement that has no plan.
  var lines: [String] = []
  /// As "$2 is integer".
  var assumptions: [String] = []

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
    guard var explain = ExplainText(ofNormalized: text) else { return }
    var settings = given["search_path"].map { [("search_path", $0)] } ?? []
    // The statement's own role has its policies. A visitor that is no member of it gets the plan for its own role.
    if let asOwner = try? await sessions.open(database, settings: [("role", owner)], for: visitor) {
      await asOwner.terminate()
      settings.append(("role", owner))
      role = owner
    }
    while true {
      let session = try await sessions.open(database, settings: settings, for: visitor)
      do throws(SQLError) {
        lines = try await VisitorSessions.run(explain.sql, [], types: explain.parameterTypes, in: session).texts
        assumptions = explain.assumptions
        return
      } catch {
        guard explain.mend(after: error) else { throw error }
      }
    }
  }
}
