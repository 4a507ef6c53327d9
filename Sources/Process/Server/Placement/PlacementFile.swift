import Keys
import Operations
import PlacementRules
import Schema
import SessionState
import Sessions
import Values
import Yams

/// Where an operator wants the data of a cluster to be: the files in `cluster/placement`.
///
/// ```yaml
/// cluster: {survive: zone}              # the rule for what lies in no other tablespace
/// tablespaces:
///   eu: {survive: zone, regions: eu-west-1}
/// tables:                               # of the database that the command names
///   users: eu
///   accounts: {by: country, eu: [DE, FR], otherwise: us}
/// databases:
///   shop:
///     tables: {orders: eu}
/// ```
///
/// What a file does not name stays as it is.
package struct PlacementFile: Sendable {
  package struct Tablespace: Sendable, Equatable {
    /// `pg_default` for the cluster's own.
    package var name: String
    package var options: [TablespaceOption]
    package var rule: PlacementRule
    /// Where the file has it, for messages.
    package var position = ""

    var optionsBesideRule: [TablespaceOption] {
      options.filter { TablespaceDescriptor.optionsBesideRule.contains($0.name) }
    }
  }

  package struct Table: Sendable, Equatable {
    /// `schema.table`, or the table alone in schema `public`.
    package var name: String
    /// Nil for the cluster's own.
    package var database: String?
    package var tablespace: String
    package var position = ""
  }

  package struct RegionalTable: Sendable, Equatable {
    /// As that of a `Table`.
    package var name: String
    package var database: String?
    package var placement: RowPlacement
    package var position = ""
  }

  package var tablespaces: [Tablespace]
  package var tables: [Table]
  package var regionalTables: [RegionalTable] = []

  init(tablespaces: [Tablespace], tables: [Table], regionalTables: [RegionalTable]) {
    self.regionalTables = regionalTables
    self.tablespaces = tablespaces
    self.tables = tables
  }

  /// - Parameter database: that of the tables which the file lists under no database.
  /// - Throws: with the file, line and column of what is wrong.
  package init(yaml text: String, named name: String, database: String? = nil) throws(ConfigurationError) {
    let reader = YAMLReader(name: name)
    let top = try reader.fields(try reader.root(of: text), ["cluster", "tablespaces", "tables", "databases"])
    tablespaces = []
    if let cluster = top["cluster"] {
      tablespaces.append(try reader.tablespace(cluster, named: TablespaceDescriptor.clusterName))
    }
    for (key, name, value) in try reader.entries(top["tablespaces"]) {
      guard !name.hasPrefix("pg_") || name == TablespaceDescriptor.referenceName else {
        let hint = name == TablespaceDescriptor.clusterName ? "; its rule stands under cluster" : ""
        throw reader.error(key, "names that begin with pg_ are the system's\(hint)")
      }
      guard name.utf8.count <= 63 else { throw reader.error(key, "a name has at most 63 bytes") }
      tablespaces.append(try reader.tablespace(value, named: name))
    }
    tables = []
    try add(top["tables"], of: database, reader)
    for (_, name, value) in try reader.entries(top["databases"]) {
      try add(try reader.fields(value, ["tables"])["tables"], of: name, reader)
    }
  }

  /// A database as `Table` has it. The cluster's own has several names.
  package static func database(named name: String?) -> String? {
    name.flatMap { SessionLimits().databases.contains($0) ? nil : $0 }
  }

  private mutating func add(_ list: Yams.Node?, of given: String?, _ reader: YAMLReader) throws(ConfigurationError) {
    let database = Self.database(named: given)
    for (key, name, value) in try reader.entries(list) {
      guard !name.prefix(while: { $0 != "." }).contains(DatabaseName.mark) else {
        throw reader.error(key, "a table of another database stands under `databases: {NAME: {tables: …}}`")
      }
      let position = reader.place(of: key)
      let placement = value.mapping == nil ? nil : try reader.placement(ofRows: value)
      let named = placement?.tablespaces ?? [value.scalar?.string ?? ""]
      let known = [TablespaceDescriptor.clusterName, TablespaceDescriptor.referenceName] + tablespaces.map(\.name)
      if let missing = named.first(where: { !known.contains(where: $0.isSame) }) {
        throw reader.error(value, "there is no tablespace \"\(missing)\" in this file")
      }
      if let placement {
        regionalTables.append(RegionalTable(name: name, database: database, placement: placement, position: position))
      } else {
        tables.append(Table(name: name, database: database, tablespace: named[0], position: position))
      }
    }
  }
}

extension PlacementFile {
  /// Those that it gives a rule or a table.
  package var namedTablespaces: Set<String> {
    Set(tablespaces.map(\.name) + tables.map(\.tablespace) + regionalTables.flatMap(\.placement.tablespaces))
  }

  /// What each rule survives on the nodes of a topology, a line for each.
  /// - Throws: where its nodes cannot keep a rule.
  package func survival(on topology: Topology) throws(ConfigurationError) -> [String] {
    let nodes = topology.places.enumerated().map { PlacementNode(id: NodeID(UInt32($0 + 1)), place: $1) }
    let standard = PlacementRule.anywhere(replicationFactor: CatalogPlacement.votersMin, nodeCount: nodes.count)
    let catalog =
      CatalogPlacement(rules: tablespaces.map(\.rule) + [standard], nodes: nodes).voters(replacing: []) ?? []
    func places(_ voters: [NodeID]) -> [Place] { nodes.filter { voters.contains($0.id) }.map(\.place) }
    var lines: [String] = []
    for tablespace in tablespaces {
      let choice = VoterChoice(rule: tablespace.rule, nodes: nodes)
      guard let voters = choice.voters(), choice.impossibility == nil else {
        let obstacle = choice.impossibility ?? choice.obstacle()
        throw ConfigurationError("\(tablespace.position): the rule cannot be kept: \(obstacle)")
      }
      let survived = Survival.domains(survivedBy: [places(voters)], catalog: places(catalog))
      let names = survived.isEmpty ? "nothing" : "any one " + survived.map(\.rawValue).joined(separator: ", ")
      lines.append("\(tablespace.name): \(tablespace.rule.words) → survives the loss of \(names)")
    }
    return lines
  }
}

extension YAMLReader {
  fileprivate func placement(ofRows node: Yams.Node) throws(ConfigurationError) -> RowPlacement {
    let value = try json(node, keepsTexts: true)
    let placement: RowPlacement
    do throws(SQLError) {
      placement = try RowPlacement(value)
      try placement.requireLiteralPrefixes()
    } catch { throw self.error(node, error.message) }
    for (_, name, list) in try entries(node) where placement.lists(valuesFor: name) {
      for element in list.sequence.map(Array.init) ?? [list] { try requireOneValue(element) }
    }
    return placement
  }

  /// YAML takes a mistyped list for one value. No row would have that value, so all rows would go to the other region.
  private func requireOneValue(_ node: Yams.Node) throws(ConfigurationError) {
    guard let scalar = node.scalar, scalar.style != .singleQuoted, scalar.style != .doubleQuoted else { return }
    let odd = scalar.string.unicodeScalars.first { character in
      let properties = character.properties
      let isOfWord = properties.isAlphabetic || properties.numericType != nil || properties.isGraphemeExtend
      return !isOfWord && !"_-.:@".unicodeScalars.contains(character) || properties.isDefaultIgnorableCodePoint
    }
    guard let odd else { return }
    let kind = odd.properties.name?.lowercased() ?? "control character"
    throw error(
      node,
      "the value `\(scalar.string)` has an unexpected \(kind); "
        + "write several values as [A, B], and put a value that has this character in straight quotes")
  }

  fileprivate func tablespace(
    _ node: Yams.Node, named name: String
  ) throws(ConfigurationError) -> PlacementFile.Tablespace {
    let readers = "read_replica_placement"
    let others = TablespaceDescriptor.optionsBesideRule
    let fields = try fields(node, ["survive", "regions", "num_replicas", "placement_blocks", readers] + others)
    var option: [TablespaceOption]
    var rule: PlacementRule
    if let survive = fields["survive"] {
      if let other = fields["num_replicas"] ?? fields["placement_blocks"] {
        throw error(other, "a rule has either survive and regions, or num_replicas and placement_blocks")
      }
      (option, rule) = try words(survive, regions: fields["regions"])
      if let value = fields[readers] {
        let json = try json(value)
        rule.readers = try placement(value, of: "\(name).\(readers)") { path throws(PlacementFault) in
          try ReadReplicas(json, at: path)
        }
        option.append(TablespaceOption(name: readers, value: "\(json)"))
      }
    } else if let regions = fields["regions"] {
      throw error(regions, "regions needs survive beside it, which is zone, region or cloud")
    } else {
      let value = try json(
        .mapping(.init(node.mapping?.filter { !others.contains($0.key.string ?? "") }.map { ($0.key, $0.value) } ?? []))
      )
      rule = try placement(node, of: name) { path throws(PlacementFault) in try PlacementRule(value, at: path) }
      option = [TablespaceOption(name: "replica_placement", value: "\(value)")]
    }
    if name == TablespaceDescriptor.referenceName, rule.readers == nil {
      option = TablespaceDescriptor.referenceOptions(votersLike: option, nodeCount: rule.replicaCount)
      rule.readers = .everywhere
    }
    for other in others {
      guard let value = fields[other] else { continue }
      option.append(TablespaceOption(name: other, value: value.string ?? ""))
      do throws(SQLError) { _ = try TablespaceDescriptor(id: TableID(0), name: name, options: option) } catch {
        throw self.error(value, error.message)
      }
    }
    return PlacementFile.Tablespace(name: name, options: option, rule: rule, position: place(of: node))
  }

  /// What a part of the file says in YugabyteDB's words.
  private func placement<Value>(
    _ node: Yams.Node, of name: String, _ read: (PlacementPath) throws(PlacementFault) -> Value
  ) throws(ConfigurationError) -> Value {
    do throws(PlacementFault) {
      return try read(PlacementPath(option: name))
    } catch {
      let hint = error.error.hint.map { ". \($0)" } ?? ""
      throw self.error(part(of: node, at: error.path.steps[...]), "\(error.error.message)\(hint)")
    }
  }

  /// A rule in words.
  private func words(
    _ survive: Yams.Node, regions: Yams.Node?
  ) throws(ConfigurationError) -> ([TablespaceOption], PlacementRule) {
    let domain = try word(survive)
    var rule = try rule(survive: domain, regions: nil, at: survive)
    var options = [TablespaceOption(name: "survive", value: domain)]
    if let regions {
      var names: [String] = []
      for region in regions.sequence.map(Array.init) ?? [regions] { names.append(try word(region)) }
      let text = names.joined(separator: ", ")
      rule = try self.rule(survive: domain, regions: text, at: regions)
      options.append(TablespaceOption(name: "regions", value: text))
    }
    return (options, rule)
  }

  private func rule(
    survive: String, regions: String?, at node: Yams.Node
  ) throws(ConfigurationError) -> PlacementRule {
    do throws(SQLError) {
      return try PlacementRule(survive: survive, regions: regions)
    } catch {
      throw self.error(node, error.message)
    }
  }

  /// What a path leads to, or as far as it leads.
  private func part(of node: Yams.Node, at steps: ArraySlice<PlacementPath.Step>) -> Yams.Node {
    let next: Yams.Node? =
      switch steps.first {
      case .field(let name): node.mapping?.first { $0.key.scalar?.string == name }?.value
      case .element(let position): node.sequence.flatMap { $0.indices.contains(position) ? $0[position] : nil }
      case nil: nil
      }
    return next.map { part(of: $0, at: steps.dropFirst()) } ?? node
  }
}
