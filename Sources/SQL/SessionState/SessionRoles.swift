import Schema

/// A role as a session has chosen it. The session shows this name also after the role has got another one.
package struct ChosenRole: Equatable, Sendable {
  let id: RoleID
  let name: String
  fileprivate var isSuperuser: Bool

  package init(_ id: RoleID, name: String, isSuperuser: Bool) {
    self.id = id
    self.name = name
    self.isSuperuser = isSuperuser
  }
}

/// What `SET SESSION AUTHORIZATION` and `SET ROLE` have chosen.
struct SessionRoles: Equatable {
  private(set) var session: ChosenRole
  /// Nil for `NONE`.
  private(set) var chosen: ChosenRole?

  init(session: ChosenRole) { self.session = session }

  var current: ChosenRole { chosen ?? session }

  /// - Parameter isNone: whether it is the session's own role, chosen by `NONE`.
  mutating func choose(_ role: ChosenRole, isNone: Bool) {
    chosen = isNone ? nil : role
    if role.id == session.id { session.isSuperuser = role.isSuperuser }
  }

  // MARK: As settings

  /// Nil for any setting but the three that show the roles.
  func shown(_ key: String) -> String? {
    switch key {
    case "session_authorization": session.name
    case "role": chosen?.name ?? "none"
    case "is_superuser": current.isSuperuser ? "on" : "off"
    default: nil
    }
  }

  /// These three settings and the ids of the roles, as they go to other nodes. No client can set names like those of the ids.
  var values: [String: String] {
    var values = [
      "session role id": String(session.id.rawValue), "role id": chosen.map { String($0.id.rawValue) } ?? "",
    ]
    for key in ["session_authorization", "role", "is_superuser"] { values[key] = shown(key) }
    return values
  }

  /// Takes those of another session's `values` that are given.
  mutating func adopt(_ given: [String: String]) {
    let all = values.merging(given) { _, new in new }
    func role(_ id: UInt32, named key: String) -> ChosenRole {
      ChosenRole(RoleID(id), name: all[key] ?? "", isSuperuser: all["is_superuser"] == "on")
    }
    session = role(all["session role id"].flatMap { UInt32($0) } ?? .max, named: "session_authorization")
    chosen = all["role id"].flatMap { UInt32($0) }.map { role($0, named: "role") }
  }
}
