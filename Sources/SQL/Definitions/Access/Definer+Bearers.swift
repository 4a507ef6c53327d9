import Keys
import Schema
import SessionState
import Syntax
import Values

/// What the limits of a token mean for statements about roles.
extension Definer {
  private var databaseRecord: String { facts.record(ofDatabase: facts.database) }

  /// The bearers of tokens share their role. A password would outlast the token, and a stored setting would reach the others.
  func requireNoBearer(of role: TableDescriptor) throws(SQLError) {
    guard facts.hasTokenLimits(settings, catalog) else { return }
    let isShared = catalog.bearersMayWriteCode(of: role.id, inDatabase: databaseRecord)
    let isOwn = role.id == settings.role || role.id == settings.sessionRole
    guard isOwn || isShared && !rights.isSuperuser && rights.isMember(of: role.id) else { return }
    throw .denied("permission denied to alter role \"\(role.name)\" with a token")
  }

  /// A login or a membership would outlast the token, and its sessions could choose any claims. A bearer may call a function of another
  /// role that makes one.
  /// - Parameter action: completes "permission denied to".
  func requireNoBearer(to action: String) throws(SQLError) {
    guard facts.hasTokenLimits(settings, catalog),
      catalog.bearersMayWriteCode(of: settings.role, inDatabase: databaseRecord)
    else { return }
    throw .denied("permission denied to \(action) with a token")
  }

  /// The objects of a change, with a mark on each role that tokens cease to reach by it. The code of its bearers is still there.
  /// - Parameter dropped: the roles that the change drops.
  func markingFormerRolesOfBearers(_ changed: [TableDescriptor], dropping dropped: [RoleID] = []) -> [TableDescriptor] {
    guard !dropped.isEmpty || changed.contains(where: { $0.role != nil }), case let before = catalog.rolesOfBearers,
      !before.isEmpty
    else { return changed }
    var objects = catalog.tables
    for object in changed { objects[object.id] = object }
    for id in dropped { objects[id] = nil }
    let after = catalog.with(objects).rolesOfBearers
    var all = changed
    for id in before where !after.contains(id) {
      guard var object = objects[id], !object.isBuiltInRole, object.role?.hadBearers == false else { continue }
      object.role?.settings.append(StoredSetting(role: id, name: TokenClaims.markOfFormerRole, value: "on"))
      if let place = all.firstIndex(where: { $0.id == id }) { all[place] = object } else { all.append(object) }
    }
    return all
  }
}
