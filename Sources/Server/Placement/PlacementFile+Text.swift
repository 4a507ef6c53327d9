import PlacementRules
import Schema
import Values

extension PlacementFile {
  /// The file's text. Reading it gives the same rules.
  package var yaml: String {
    var text = ""
    let cluster = tablespaces.first { $0.name == TablespaceDescriptor.clusterName }
    if let cluster { text += "cluster:\n" + Self.rule(cluster, indentation: "  ") }
    let made = tablespaces.filter { $0.name != TablespaceDescriptor.clusterName }
    if !made.isEmpty { text += "tablespaces:\n" }
    for tablespace in made {
      text += "  \(Self.scalar(tablespace.name)):\n" + Self.rule(tablespace, indentation: "    ")
    }
    if !tables.isEmpty { text += "tables:\n" }
    for table in tables { text += "  \(Self.scalar(table.name)): \(Self.scalar(table.tablespace))\n" }
    return text.isEmpty ? "{}\n" : text
  }

  private static func rule(_ tablespace: Tablespace, indentation: String) -> String {
    var lines: [String] = []
    for option in tablespace.options where !option.name.hasSuffix("replica_placement") {
      let names = option.value.split(separator: ",").map { scalar(String($0.drop { $0 == " " })) }
      lines.append("\(option.name): " + (names.count == 1 ? names[0] : "[\(names.joined(separator: ", "))]"))
    }
    if lines.isEmpty { lines = replicas(tablespace.rule.replicaCount, tablespace.rule.blocks) }
    if let readers = tablespace.rule.readers {
      lines.append("read_replica_placement:")
      lines += replicas(readers.count, readers.blocks).map { "  \($0)" }
    }
    return lines.map { "\(indentation)\($0)\n" }.joined()
  }

  private static func replicas(_ count: Int, _ blocks: [PlacementBlock]) -> [String] {
    ["num_replicas: \(count)"] + (blocks.isEmpty ? [] : ["placement_blocks:"])
      + blocks.map { "  - {\(fields(of: $0))}" }
  }

  private static func fields(of block: PlacementBlock) -> String {
    let places = [("cloud", block.cloud), ("region", block.region), ("zone", block.zone)]
    let counts = [
      ("min_num_replicas", block.replicasMin), ("max_num_replicas", block.replicasMax),
      ("leader_preference", block.leaderPreference),
    ]
    return
      (places.map { "\($0): \(scalar($1 ?? "*"))" }
      + counts.compactMap { name, count in
        count.map { "\(name): \($0)" }
      }).joined(separator: ", ")
  }

  /// In quotes, where YAML would take the text for something else.
  private static func scalar(_ text: String) -> String {
    let isName =
      text.first?.isLetter == true && text.utf8.allSatisfy { $0 < 0x80 }
      && text.allSatisfy { $0.isLetter || $0.isNumber || "_-.".contains($0) }
    let hasOtherMeaning = ["null", "true", "false", "yes", "no", "on", "off", "y", "n"].contains(text.lowercased())
    return isName && !hasOtherMeaning ? text : "\(JSONValue.string(text))"
  }
}
