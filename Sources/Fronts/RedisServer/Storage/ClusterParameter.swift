import Keys
import Schema

/// A parameter of `CONFIG` that holds for all nodes. The catalog has it, as a setting of the cluster's database.
enum ClusterParameter: String, CaseIterable {
  case keyEvents = "notify-keyspace-events"
  case announcedVersion = "apus-announced-version"
  case redeliveredLists = "apus-redelivered-lists"

  private var settingName: String { "redis." + rawValue.replacing("-", with: "_") }

  /// Empty where it is not set.
  func value(in catalog: CatalogSnapshot) -> String {
    let settings = catalog.databaseObject(named: DatabaseDescriptor.ownName).database?.settings ?? []
    return settings.first { $0.role == .everyone && $0.name == settingName }?.value ?? ""
  }

  /// The SQL that sets it.
  func statement(for value: String) -> String {
    let quoted = value.replacing("'", with: "''")
    let change = value.isEmpty ? "RESET \(settingName)" : "SET \(settingName) = '\(quoted)'"
    return "ALTER DATABASE \(DatabaseDescriptor.ownName) \(change)"
  }
}
