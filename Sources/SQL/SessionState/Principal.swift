import Keys
import Schema
import Values

/// Whose rights a session has. No session can be made without one, and no part of it has a default.
package struct Principal: Sendable {
  /// The name of the role that logs in.
  package let user: String
  package let author: StatementAuthor
  package var token: TokenLimits

  package init(user: String, author: StatementAuthor, token: TokenLimits) {
    self.user = user
    self.author = author
    self.token = token
  }

  /// The built-in superuser, for the statements that Apus has written.
  package static let node = Principal(user: RoleDescriptor.superuserName, author: .apus, token: .none)

  /// A client that has logged in without a token.
  package static func client(_ user: String) -> Principal { Principal(user: user, author: .client, token: .none) }
}

/// Who has written the statements that a session runs.
package enum StatementAuthor: Sendable {
  /// Users' code runs with the roles that PostgreSQL gives it.
  case client
  /// The role of a scheduled job, which no client watches.
  case job
  /// Apus itself: expiry, a subscription, an import, `apus check`, or the scheduler of jobs.
  case apus

  /// The startup option with which a program, such as `apus import`, asks for `CodeRoles`.
  package static let option = "apus.code_runs_as_owner"
}

/// The bearers of tokens share their role. So their code can change neither the claims, nor the password or settings of that role.
package enum TokenLimits: Sendable {
  case none
  /// The claims are a JSON object.
  case bearer(claims: String)
  /// The limits without any claims, for code that a bearer may have left behind.
  case inherited
}

extension CatalogSnapshot {
  /// The role that is a member of all roles that tokens may name.
  private static let granteeOfTokens = "authenticator"

  /// Whether a token may name a role. The rule is that of `SET ROLE`.
  package func tokensMayName(_ role: RoleID) -> Bool { tokensReach(role, by: .setRole) }

  /// Whether the bearer of a token may have written code that runs as a role.
  ///
  /// The catalog does not record who has written a function, a trigger or a job. A bearer can also change the objects of a role whose
  /// privileges it only inherits, and code whose authors are unrelated runs as `PUBLIC`.
  package func bearersMayWriteCode(of role: RoleID, inDatabase database: String) -> Bool {
    if role == .everyone { return roleObject(named: Self.granteeOfTokens) != nil }
    let role = role == .databaseOwner ? databaseObject(named: database).access.owner : role
    if let own = roleObject(role)?.role, own.hadBearers, !own.isSuperuser { return true }
    return tokensReach(role, by: .membership)
  }

  /// The roles whose code the bearers of tokens can write now.
  package var rolesOfBearers: [RoleID] {
    let members = roleObject(named: Self.granteeOfTokens).map { roles(of: $0.id, by: .membership) } ?? []
    return members.filter { tokensReach($0, by: .membership) }
  }

  private func tokensReach(_ role: RoleID, by use: RoleDescriptor.Use) -> Bool {
    guard let grantee = roleObject(named: Self.granteeOfTokens), role != grantee.id,
      roles(of: grantee.id, by: use).contains(role)
    else { return false }
    // A member of a superuser's role can become that role, or change its functions.
    return roles(of: role, by: .membership).allSatisfy { roleObject($0)?.role?.isSuperuser != true }
  }
}

extension RoleDescriptor {
  /// Whether tokens have reached the role earlier. The mark is a setting, so dumps keep it, and an administrator can reset it.
  package var hadBearers: Bool { settings.contains { $0.name == TokenClaims.markOfFormerRole } }
}

extension TokenClaims {
  package static let markOfFormerRole = "request.jwt.had_bearers"
}

extension SessionFacts {
  /// Whether the running code has `TokenLimits`: its session has them, or it runs as a role whose code a bearer may have written.
  /// - Parameter function: that of an inlined function, which the settings do not know.
  package func hasTokenLimits(
    _ settings: Settings, in function: FunctionContext = FunctionContext(), _ catalog: CatalogSnapshot
  ) -> Bool {
    if settings.hasToken { return true }
    guard let role = function.role ?? settings.function.role else { return false }
    return catalog.bearersMayWriteCode(of: role, inDatabase: record(ofDatabase: database))
  }

  /// - Throws: 42501 unless the running code may change a setting, or store a value for it.
  package func requireMaySet(
    _ key: String, _ settings: Settings, in function: FunctionContext = FunctionContext(), _ catalog: CatalogSnapshot
  ) throws(SQLError) {
    try rights(of: function.role ?? settings.role, in: catalog).requireMaySet(key)
    if TokenClaims.covers(key), hasTokenLimits(settings, in: function, catalog) {
      throw TokenClaims.refusal(toSet: key)
    }
  }
}
