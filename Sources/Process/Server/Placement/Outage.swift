import Operations
import PlacementRules
import Schema
import SessionState

/// What stops while some nodes are away. The forecast of `apus placement explain --without` and the alarm in an outage both use it.
package struct Outage: Sendable {
  /// A table or partition that does not serve as usual.
  package struct Effect: Sendable {
    package enum Extent: String, Sendable {
      case all = "reads and writes"
      case onlyWrites = "writes"
      case writes = "writes, and reads by the index"
      case references = "inserts, and changes of the reference"
      case claims = "inserts, and changes of the global key"
      case suppliedClaims = "writes that give the key a value"
      case removals = "deletes, and changes of the key"
      case loads = "bulk loads"
      case statistics = "ANALYZE"
      case advisoryLocks = "advisory locks"
      case temporaryTables = "temporary tables"
    }
    package var table: String
    package var extent: Extent
    package var reason: String
  }

  /// Each by the name of the largest domain that is lost as a whole: `region aws.eu-west-1`, `node 4`.
  package let losses: [String]
  /// Every statement stops then.
  package let stopsCatalog: Bool
  /// Apart from the catalog's loss; by name.
  package let effects: [Effect]
  /// The same for what databases offer beside their tables.
  package let effectsOnDatabases: [Effect]
  /// Those without a majority.
  let tablets: Set<UInt64>
  /// Whether a region is lost, or anything stops.
  let isSevere: Bool
  private let nodes: Set<UInt32>

  package init(of lost: Set<UInt32>, in status: StatusDocument) {
    func stops(_ voters: [UInt32]) -> Bool { !voters.isEmpty && 2 * voters.count(where: lost.contains) >= voters.count }
    let stopped = status.tablets.filter { stops($0.replicas.filter { !$0.joining && !$0.reader }.map(\.node)) }
    tablets = Set(stopped.map(\.id))
    stopsCatalog = stops(status.nodes.filter { $0.votesOnCatalog == true }.map(\.id))
    let unleased = Set(stopped.filter { $0.isGlobal != true }.map(\.id))
    effects = tablets.isEmpty ? [] : Self.effects(without: tablets, unleased: unleased, among: status.tables)
    effectsOnDatabases = Self.effectsOnDatabases(without: lost, stopping: Set(stopped.map(\.tablespace)), in: status)

    let left = status.nodes.filter { !lost.contains($0.id) }
    var losses: [String] = []
    var losesRegion = false
    for node in status.nodes where lost.contains(node.id) {
      var name = "node \(node.id)"
      if !left.contains(where: { $0.regionName == node.regionName }) {
        name = "region \(node.regionName)"
        losesRegion = true
      } else if !left.contains(where: { $0.zoneName == node.zoneName }) {
        name = "zone \(node.zoneName)"
      }
      if !losses.contains(name) { losses.append(name) }
    }
    self.losses = losses
    nodes = lost
    isSevere = losesRegion || stopsCatalog || !tablets.isEmpty
  }

  /// - Parameter unleased: those of the tablets that serve no reads either.
  private static func effects(without tablets: Set<UInt64>, unleased: Set<UInt64>, among all: [StatusDocument.Table])
    -> [Effect]
  {
    let names = Dictionary(all.map { ($0.id, $0.shownName) }, uniquingKeysWith: { first, _ in first })
    let stored = all.filter { $0.isPartitioned != true }
    let stopped = stored.filter { !tablets.isDisjoint(with: $0.tabletIDs) }
    let unread = stopped.filter { !unleased.isDisjoint(with: $0.tabletIDs) }
    let unreadable = Set(unread.map(\.id) + unread.compactMap(\.partitionOf))
    let unwritable = Set(stopped.map(\.id) + stopped.compactMap(\.partitionOf))
    let indexes = Dictionary(grouping: stopped, by: \.indexOf)
    let serving = stored.filter { $0.indexOf == nil && !unwritable.contains($0.id) }

    // The action of a foreign key needs all that the deletes of the referring table need.
    var undeletable = unwritable.union(stopped.compactMap(\.indexOf))
    func isBroken(_ link: StatusDocument.Link) -> Bool {
      // A check locks the referenced key, or else its proxy in the referring table.
      let locks = link.isToReferenced != (link.isByProxy == true)
      return (link.hasAction ? undeletable : locks ? unwritable : unreadable).contains(link.relation)
    }
    var count = 0
    while count < undeletable.count {
      count = undeletable.count
      for table in serving where table.links?.contains(where: { !$0.isToReferenced && isBroken($0) }) == true {
        undeletable.formUnion([table.id, table.partitionOf ?? table.id])
      }
    }

    var effects = stopped.filter { $0.indexOf == nil }.map { table in
      let share = "\(table.tabletIDs.count(where: tablets.contains)) of \(table.tabletIDs.count)"
      return Effect(
        table: table.shownName, extent: unreadable.contains(table.id) ? .all : .onlyWrites,
        reason: "\(share) tablets in \(table.tablespace)")
    }
    let stoppedKeys = Set(stopped.flatMap { ($0.globalKeys ?? []) + ($0.generatedKeys ?? []) })
    for table in serving {
      for key in table.globalKeys ?? [] where stoppedKeys.contains(key) {
        effects.append(Effect(table: table.shownName, extent: .claims, reason: "global key \(names[key] ?? "?")"))
      }
      for key in table.generatedKeys ?? [] where stoppedKeys.contains(key) {
        effects.append(
          Effect(table: table.shownName, extent: .suppliedClaims, reason: "global key \(names[key] ?? "?")"))
      }
      for index in indexes[table.id] ?? [] {
        effects.append(
          Effect(
            table: table.shownName, extent: unreadable.contains(index.id) ? .writes : .onlyWrites,
            reason: "index \(index.name)"))
      }
      for link in table.links ?? [] where isBroken(link) {
        let reason =
          "foreign key \(link.foreignKey) \(link.isToReferenced ? "to" : "of") \(names[link.relation] ?? "?")"
        effects.append(
          Effect(table: table.shownName, extent: link.isToReferenced ? .references : .removals, reason: reason))
      }
      // A load locks the referenced rows themselves.
      for link in table.links ?? []
      where link.isToReferenced && !isBroken(link) && unwritable.contains(link.relation) && table.isRegion != true {
        let reason = "foreign key \(link.foreignKey) to \(names[link.relation] ?? "?")"
        effects.append(Effect(table: table.shownName, extent: .loads, reason: reason))
      }
      if let whole = table.partitionOf, unreadable.contains(whole) {
        let reason = "the other partitions of \(names[whole] ?? "?")"
        effects.append(Effect(table: table.shownName, extent: .statistics, reason: reason))
      }
    }
    return effects.sorted { ($0.table, $0.reason) < ($1.table, $1.reason) }
  }

  /// Advisory locks lie in their database's tablespace. So do temporary tables, unless one lies in their session's region.
  /// - Parameter stopped: the tablespaces that have a tablet without a majority.
  private static func effectsOnDatabases(
    without lost: Set<UInt32>, stopping stopped: Set<String>, in status: StatusDocument
  )
    -> [Effect]
  {
    let rules = status.placement.rules
    let left = status.nodes.filter { !lost.contains($0.id) }
    func stops(_ tablespace: String) -> Bool {
      stopped.contains(tablespace) || !left.contains { rules[tablespace]?.admits($0.place) ?? true }
    }
    let unserved = left.filter { node in !rules.contains { $0.value.stays(inRegionOf: node.place) && !stops($0.key) } }
    let regions = Set(unserved.map(\.regionName)).sorted().joined(separator: ", ")
    let own = (status.databaseTablespaces ?? [:]).sorted { $0.key < $1.key }.map { ("database \($0.key)", $0.value) }
    let all = own + [(own.isEmpty ? "all databases" : "other databases", TablespaceDescriptor.clusterName)]
    return all.filter { stops($1) }.flatMap { databases, tablespace in
      let locks = Effect(table: databases, extent: .advisoryLocks, reason: "tablespace \(tablespace)")
      let reason = "tablespace \(tablespace), for sessions in \(regions)"
      return [locks] + (unserved.isEmpty ? [] : [Effect(table: databases, extent: .temporaryTables, reason: reason)])
    }
  }

  // MARK: The alarm

  private static let namesShownMax = 8

  /// Says what is lost, what stops, and what to do.
  var alarm: ClusterDocument.Alarm {
    var text = "\(losses.joined(separator: ", ")) \(losses.count == 1 ? "does" : "do") not answer."
    let advice = "Start or reconnect node\(nodes.count == 1 ? "" : "s") \(Self.list(nodes.sorted().map { "\($0)" }))"
    guard stopsCatalog || !tablets.isEmpty else {
      return .init(level: .warning, text: "\(text) All tables serve, and survive less. \(advice).")
    }
    if stopsCatalog {
      text += " The catalog has no majority, so all tables have stopped."
    } else {
      let stopped = effects.filter { $0.extent == .all }.map(\.table)
      let readOnly = Set(effects.filter { $0.extent == .onlyWrites }.map(\.table)).sorted()
      let hindered = Set(effects.filter { $0.extent != .statistics }.map(\.table)).subtracting(stopped + readOnly)
        .sorted()
      text += stopped.isEmpty ? " Tablets have lost their majority." : " Stopped: \(Self.list(stopped))."
      if !readOnly.isEmpty { text += " Only reads go on: \(Self.list(readOnly))." }
      if !hindered.isEmpty { text += " Some writes fail: \(Self.list(hindered))." }
    }
    return .init(level: .critical, text: "\(text) \(advice); after a loss for good, see Recovery in the manual.")
  }

  private static func list(_ names: [String]) -> String {
    let more = names.count - namesShownMax
    return names.prefix(namesShownMax).joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
  }
}

extension StatusDocument {
  /// The nodes of a cloud, a region or a zone. Its name may begin with those around it: `aws.eu-west-1`.
  /// - Throws: where no place has that name, or several have.
  package func nodes(at name: String) throws(ConfigurationError) -> Set<UInt32> {
    var places: [String: Set<UInt32>] = [:]
    for node in nodes {
      for place in [node.cloud, node.regionName, node.zoneName] where place == name || place.hasSuffix(".\(name)") {
        places[place, default: []].insert(node.id)
      }
    }
    guard let found = places[name] ?? places.values.first else {
      throw ConfigurationError("no node is in a cloud, region or zone \"\(name)\"")
    }
    guard places[name] != nil || places.values.allSatisfy({ $0 == found }) else {
      throw ConfigurationError("\"\(name)\" may be \(places.keys.sorted().joined(separator: " or "))")
    }
    return found
  }
}

extension StatusDocument.Node {
  fileprivate var place: Place { Place(cloud: cloud, region: region, zone: zone) }
  fileprivate var regionName: String { "\(cloud).\(region)" }
  fileprivate var zoneName: String { "\(regionName).\(zone)" }
}

extension StatusDocument.Table {
  /// With its database, unless that is the cluster's own.
  fileprivate var shownName: String { String(qualifiedName.map { $0 == DatabaseName.mark ? "." : $0 }) }
}
