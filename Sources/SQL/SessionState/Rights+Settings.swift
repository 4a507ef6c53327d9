import Schema
import Values

extension Rights {
  /// Only a superuser decides which statements the log gets.
  package func requireMaySet(_ setting: String) throws(SQLError) {
    guard setting.lowercased() != DatabaseDescriptor.jobsSetting else {
      throw SQLError("55P02", "parameter \"\(setting)\" belongs to a database", hint: "Use ALTER DATABASE … SET.")
    }
    guard !isSuperuser, setting.lowercased() == "log_min_duration_statement" else { return }
    throw SQLError(.insufficientPrivilege, "permission denied to set parameter \"log_min_duration_statement\"")
  }
}
