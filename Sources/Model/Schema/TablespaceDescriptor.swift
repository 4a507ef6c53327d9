import Coding
import Keys
import PlacementRules
import Values

/// A tablespace as the catalog holds it: a name for where the replicas of tables and indexes are.
package struct TablespaceDescriptor: Sendable, Hashable {
  /// Its OID.
  package let id: TableID
  package let name: String
  /// As they were given, in order (`pg_tablespace.spcoptions`).
  package let options: [TablespaceOption]
  /// What the options mean.
  package let rule: PlacementRule

  /// - Throws: 22023 with the option, or the field in it, that is wrong.
  package init(id: TableID, name: String, options: [TablespaceOption]) throws(SQLError) {
    self.id = id
    self.name = name
    self.options = options
    rule = try PlacementRule(options)
    if let place = backupDestination, !place.hasPrefix("/"), !place.hasPrefix("s3://") {
      throw SQLError(.invalidParameterValue, "\(Self.backupOption) is an absolute directory, or s3://bucket/path")
    }
    if let text = options.first(where: { $0.name == Self.sharesOption })?.value, Self.flag(text) == nil {
      throw SQLError(.invalidParameterValue, "invalid value for boolean option \"\(Self.sharesOption)\": \(text)")
    }
    // Every role can read it.
    if let place = backupDestination, place.hasPrefix("s3://") {
      let halves = place.split(separator: "?", maxSplits: 1)
      let options = halves.dropFirst().flatMap { $0.split(separator: "&") }
      guard !place.contains("@"), !place.contains("%40"),
        !halves[0].dropFirst(5).prefix(while: { $0 != "/" }).contains(":"),
        options.allSatisfy({ $0.hasPrefix("region=") || $0.hasPrefix("endpoint=") })
      else {
        throw SQLError(
          .invalidParameterValue, "\(Self.backupOption) has at most a region and an endpoint, and no credentials",
          hint: "Give them to the backup's command, or to the nodes.")
      }
    }
  }

  /// Where backups put its rows, if not with all others.
  package var backupDestination: String? { options.first { $0.name == Self.backupOption }?.value }
  package static let backupOption = "backup_destination"

  /// Whether the catalog, which is on every node, may have the `CommonShares` of its tables.
  package var exportsShares: Bool { options.contains { $0.name == Self.sharesOption && Self.flag($0.value) == true } }
  package static let sharesOption = "export_common_shares"

  /// Those that say nothing about replicas.
  package static let optionsBesideRule = [backupOption, sharesOption]

  private static func flag(_ text: String) -> Bool? {
    if case .bool(let isOn)? = try? TextFormat.parse(text, as: .boolean, now: 0) { isOn } else { nil }
  }

  /// What tables lie in where nothing else is said, as PostgreSQL names and numbers it. Its rule is the cluster's.
  package static let clusterID = TableID(1663)
  package static let clusterName = "pg_default"
  /// The tablespace of `create_reference_table`, which makes it. Its name keeps it out of dumps.
  package static let referenceName = "pg_reference"

  /// Options for `pg_reference`: every node without a voter has a read replica.
  /// - Parameter given: those of another tablespace. Without any, there are up to three voters.
  /// - Parameter regionCount: from three on, the voters survive the loss of a region, whatever `given` says of replicas.
  package static func referenceOptions(votersLike given: [TablespaceOption], nodeCount: Int, regionCount: Int = 1)
    -> [TablespaceOption]
  {
    let readers = "read_replica_placement"
    var options = given.filter { $0.name != readers && $0.name != sharesOption }
    if regionCount >= 3 {
      options = [TablespaceOption(name: "survive", value: "region")] + options.filter { $0.name == backupOption }
    } else if options.isEmpty {
      let count = PlacementRule.anywhere(replicationFactor: 3, nodeCount: nodeCount).replicaCount
      options = [TablespaceOption(name: "replica_placement", value: "{\"num_replicas\": \(count)}")]
    }
    return options + [TablespaceOption(name: readers, value: "{\"num_replicas\": \"all\"}")]
  }
}

/// `name = 'value'` of `CREATE TABLESPACE … WITH`.
package struct TablespaceOption: Sendable, Hashable {
  package var name: String
  package var value: String
  package init(name: String, value: String) {
    self.name = name
    self.value = value
  }
}

extension PlacementRule {
  fileprivate init(_ options: [TablespaceOption]) throws(SQLError) {
    let known =
      ["replica_placement", "read_replica_placement", "survive", "regions"] + TablespaceDescriptor.optionsBesideRule
    var values: [String: String] = [:]
    for option in options {
      guard known.contains(option.name) else {
        throw SQLError(
          .invalidParameterValue, "unrecognized parameter \"\(option.name)\"",
          hint:
            "A tablespace has replica_placement, or survive and regions; read_replica_placement; backup_destination; and export_common_shares."
        )
      }
      guard values.updateValue(option.value, forKey: option.name) == nil else {
        throw SQLError(.invalidParameterValue, "parameter \"\(option.name)\" specified more than once")
      }
    }
    switch (values["replica_placement"], values["survive"]) {
    case (let text?, nil) where values["regions"] == nil: self = try PlacementRule(json: text)
    case (nil, let survive?): self = try PlacementRule(survive: survive, regions: values["regions"])
    case (nil, nil):
      throw SQLError(
        .invalidParameterValue, "a tablespace needs a rule for its replicas",
        hint: "Write WITH (replica_placement = '…'), or WITH (survive = 'zone').")
    default:
      throw SQLError(
        .invalidParameterValue, "a tablespace has either replica_placement, or survive and regions",
        hint: "Leave one of them out.")
    }
    let option = "read_replica_placement"
    if let text = values[option] {
      guard readers == nil else {
        throw SQLError(.invalidParameterValue, "\(option) is given twice: within replica_placement, and beside it")
      }
      readers = try ReadReplicas(json: text, option: option)
    }
  }
}

extension TablespaceOption: Record {
  package static var blank: Self { Self(name: "", value: "") }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&value)
  }
}
