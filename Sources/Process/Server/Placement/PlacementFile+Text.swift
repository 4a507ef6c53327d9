import PlacementRules
import Schema

extension PlacementFile {
  /// The file's text. Reading it for the same database gives the same rules.
  /// - Parameter database: that of the command. For any but the cluster's own, the text names the database of each table.
  package func yaml(for database: String? = nil) -> String {
    var text = ""
    let cluster = tablespaces.first { $0.name == TablespaceDescriptor.clusterName }
    if let cluster { text += "cluster:\n" + Self.rule(cluster, indentation: "  ") }
    let made = tablespaces.filter { $0.name != TablespaceDescriptor.clusterName }
    if !made.isEmpty { text += "tablespaces:\n" }
    for tablespace in made {
      text += "  \(Self.scalar(tablespace.name)):\n" + Self.rule(tablespace, indentation: "    ")
    }
    let databases = Set(tables.map(\.database) + regionalTables.map(\.database))
    if database == nil, databases.contains(nil) { text += list(of: nil, indentation: "") }
    let named = databases.filter { $0 != nil || database != nil }.sorted { $0 ?? "" < $1 ?? "" }
    if !named.isEmpty { text += "databases:\n" }
    for other in named {
      text += "  \(Self.scalar(other ?? DatabaseDescriptor.ownName)):\n" + list(of: other, indentation: "    ")
    }
    return text.isEmpty ? "{}\n" : text
  }

  private func list(of database: String?, indentation: String) -> String {
    let entries =
      tables.filter { $0.database == database }.map { ($0.name, Self.scalar($0.tablespace)) }
      + regionalTables.filter { $0.database == database }.map { ($0.name, $0.placement.json) }
    return "\(indentation)tables:\n" + entries.map { "\(indentation)  \(Self.scalar($0)): \($1)\n" }.joined()
  }

  private static func rule(_ tablespace: Tablespace, indentation: String) -> String {
    var lines: [String] = []
    for option in tablespace.options where ["survive", "regions"].contains(option.name) {
      let names = option.value.utf8.split(separator: UInt8(ascii: ",")).map { name in
        scalar(String(decoding: name.drop { $0 == 0x20 }.reversed().drop { $0 == 0x20 }.reversed(), as: UTF8.self))
      }
      lines.append("\(option.name): " + (names.count == 1 ? names[0] : "[\(names.joined(separator: ", "))]"))
    }
    if lines.isEmpty { lines = replicas(tablespace.rule.replicaCount, tablespace.rule.blocks) }
    if let readers = tablespace.rule.readers {
      lines.append("read_replica_placement:")
      lines += replicas(readers.count, readers.blocks).map { "  \($0)" }
    }
    lines += tablespace.optionsBesideRule.map { "\($0.name): \(scalar($0.value))" }
    return lines.map { "\(indentation)\($0)\n" }.joined()
  }

  private static func replicas(_ count: Int, _ blocks: [PlacementBlock]) -> [String] {
    ["num_replicas: \(count == ReadReplicas.everywhere.count ? "all" : String(count))"]
      + (blocks.isEmpty ? [] : ["placement_blocks:"])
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
    return isName && !hasOtherMeaning ? text : "\"\(text.unicodeScalars.map(escaped).joined())\""
  }

  /// YAML refuses control characters, and folds what it takes for the end of a line.
  private static func escaped(_ scalar: Unicode.Scalar) -> String {
    switch scalar.value {
    case 0x22, 0x5c: return "\\\(scalar)"
    case 0..<0x20, 0x7f...0x9f, 0x2028, 0x2029, 0xfeff, 0xfffe, 0xffff:
      let digits = String(scalar.value, radix: 16)
      return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
    default: return String(scalar)
    }
  }
}
