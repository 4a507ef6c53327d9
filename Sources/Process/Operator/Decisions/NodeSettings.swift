import Security

/// Checks the settings that a spec gives its nodes, for faults that only show in a pod.
package enum NodeSettings {
  /// Where a pod has the entries of the secret that `files` names.
  static let filesDirectory = "/run/apus/files/"
  /// The settings that may name one of those entries.
  static let fileSettings = ["trace_ca_file", "trace_headers_file"]
  /// Precedes the rules of a spec, so that they cannot lock out the operator or the monitor.
  static let ownHostRule = "hostssl all apus,\(Secrets.monitorRole) all cert\n"

  private static let memorySettings = ["block_cache_mib", "column_cache_mib", "memory_mib", "row_cache_mib"]
  /// An idle node takes about this much.
  private static let memoryBytesMin = 128 * 0x1p20

  /// Why a node would not start or not last with these settings.
  /// - Parameter accepted: the spec that the nodes have. A value that they already run with is no fault.
  package static func fault(of spec: ClusterSpec, after accepted: ClusterSpec?) -> String? {
    let settings = spec.nodeSettings
    let old = accepted?.nodeSettings ?? [:]
    for (name, value) in settings.sorted(by: { $0.key < $1.key }) {
      if isOperators(name) { return "the setting \(name) is the operator's" }
      if value.utf8.contains(0) { return "the setting \(name) has a zero byte" }
      guard !value.isEmpty, value != old[name] else { continue }
      if name == "host_rules" {
        return "the setting host_rules names a file that the pods lack; put the rules into the field hostRules"
      }
      if fileSettings.contains(name), entry(namedBy: value) == nil {
        return "the setting \(name) must be \(filesDirectory)ENTRY, for an entry of the secret in files.secret"
      }
    }
    if let rules = spec.hostRules {
      guard settings["host_rules", default: ""].isEmpty else {
        return "hostRules and the setting host_rules are both given"
      }
      do throws(SecurityError) {
        _ = try HostRules(lines: try SecretFile.lines(of: Array(rules.utf8), from: "hostRules"), from: "hostRules")
      } catch {
        return "\(error)"
      }
    }
    let fault = faultOfMemory(in: spec)
    return fault == accepted.flatMap(faultOfMemory) ? nil : fault
  }

  /// The entry of the secret in `files` that a path leads to.
  static func entry(namedBy path: String) -> String? {
    path.hasPrefix(filesDirectory) ? String(path.dropFirst(filesDirectory.count)) : nil
  }

  private static func isOperators(_ setting: String) -> Bool {
    [
      "node", "cluster", "cloud", "region", "zone", "members", "join", "join_token", "data_directory", "certificates",
      "admin_password_file", "replication_factor",
    ].contains(setting) || ["_host", "_port", "_advertise", "encryption_key"].contains { setting.hasSuffix($0) }
  }

  private static func faultOfMemory(in spec: ClusterSpec) -> String? {
    guard let quantity = spec.resources?.limits.memory, let limit = Quantity.value(of: quantity), limit > 0 else {
      return nil
    }
    let shown = quantity.text ?? JSON.text(of: quantity)
    if limit < memoryBytesMin { return "a node cannot run within a memory limit of \(shown)" }
    let given = memorySettings.compactMap { name in
      spec.nodeSettings[name].flatMap { Int($0) }.flatMap { $0 > 0 ? (name: name, mebibytes: $0) : nil }
    }
    guard given.map({ Double($0.mebibytes) * 0x1p20 }).reduce(0, +) > limit else { return nil }
    let sum = given.map { "\($0.name) \($0.mebibytes)" }.joined(separator: " plus ")
    return "\(sum) is more than the memory limit of \(shown)"
  }
}
