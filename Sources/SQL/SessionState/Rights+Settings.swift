import Schema
import Values

extension Rights {
  /// Only a superuser decides which statements the log gets, and whether triggers and foreign keys hold.
  package func requireMaySet(_ setting: String) throws(SQLError) {
    let key = setting.lowercased()
    guard key != DatabaseDescriptor.jobsSetting, key != Dialect.setting else {
      throw SQLError("55P02", "parameter \"\(setting)\" belongs to a database", hint: "Use ALTER DATABASE … SET.")
    }
    guard !isSuperuser, key == "log_min_duration_statement" || key == "session_replication_role" else { return }
    throw SQLError(.insufficientPrivilege, "permission denied to set parameter \"\(key)\"")
  }
}
