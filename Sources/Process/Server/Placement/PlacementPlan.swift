import Keys
import PlacementRules
import Schema

/// What becomes of a cluster that is to be as a placement file says.
package struct PlacementPlan: Sendable {
  /// What a table's data survives the loss of, any one at a time.
  package struct Survival: Sendable, Equatable {
    package var table: String
    /// Where it lies afterwards.
    package var tablespace: String
    package var now: [FailureDomain]
    package var meanwhile: [FailureDomain]
    package var afterwards: [FailureDomain]
  }

  /// A table that shares its tablet with others, and is split from it before its replicas move.
  package struct Separation: Sendable, Equatable {
    package var table: String
    /// Of each of the new tablets, the table's and those of its indexes.
    package var nodes: [[NodeID]]
    /// The copies take no more than this, on all nodes together.
    package var bytesMax: UInt64
  }

  package var changes: [PlacementChange] = []
  package var separations: [Separation] = []
  package var regional = RegionalPlan()
  /// The rules that change, in words, by tablespace.
  package var rules: [String: String] = [:]
  package var moves: [TabletMove] = []
  package var tables: [Survival] = []
  /// Tables of the file that the cluster has not.
  package var absentTables: [PlacementFile.Table] = []
  /// Why replicas do not move although their rule wants it, by tablespace.
  package var obstacles: [String: String] = [:]

  /// The nodes that vote on the catalog, now and afterwards.
  package var catalogVoters: (now: [NodeID], afterwards: [NodeID]) = ([], [])
  /// The zones, regions and clouds whose loss stops the catalog afterwards, and with it the tables that lie elsewhere.
  package var catalogNeeds: [String] = []

  /// - Parameters:
  ///   - file: nil for what happens anyway.
  ///   - listsTables: whether `tables` is filled, which takes most of the time where there are many.
  /// - Throws: where the cluster's nodes cannot keep a rule of the file, with its place in the file.
  package init(_ file: PlacementFile?, for status: StatusDocument, listsTables: Bool = true) throws(ConfigurationError)
  {
    let before = status.placement
    var after = before
    try file?.requireOnePlaceForEachRow(in: status)
    if let file { try planTablespaces(file, status, &after) }
    var separated: [String: [TabletID]] = [:]
    for wanted in file?.tables ?? [] {
      guard let table = status.relation(named: wanted.name, in: wanted.database), table.indexOf == nil else {
        absentTables.append(wanted)
        continue
      }
      guard table.placement == nil, !table.tablespace.isSame(as: wanted.tablespace) else { continue }
      changes.append(.move(schema: table.schema, table: table.name, to: wanted.tablespace))
      let made = after.move(table, to: wanted.tablespace, status)
      if !made.isEmpty { separated[table.qualifiedName] = made }
    }
    regional = try RegionalPlan(file, for: status)
    changes += regional.changes
    for table in status.tables where !table.tabletsToLeave.isEmpty && separated[table.qualifiedName] == nil {
      // An index that leaves with its table is counted there.
      if status.tables.contains(where: { $0.id == table.indexOf && separated[$0.qualifiedName] != nil }) { continue }
      separated[table.qualifiedName] = after.move(table, to: table.tablespace, status)
    }
    let voters = status.catalogVoters
    let placement = CatalogPlacement(rules: Array(after.rules.values), nodes: after.nodes)
    catalogVoters = (voters, voters.isEmpty ? [] : placement.voters(replacing: Set(voters))?.sorted() ?? voters)
    after.catalogVoters = catalogVoters.afterwards
    let blocked = after.settle()
    catalogNeeds = PlacementRules.Survival.fatalDomains(of: catalogVoters.afterwards.compactMap(after.place(of:)))
    let newest = before.tablets.map(\.id).max() ?? .catalog
    moves = after.moves(since: before).filter { $0.tablet <= newest }
    for tablet in after.tablets {
      if let obstacle = blocked[tablet.id] { obstacles[tablet.tablespace] = "\(obstacle)" }
    }
    separations = separated.sorted { $0.key < $1.key }.map { table, tablets in
      let new = after.tablets.filter { tablets.contains($0.id) }
      return Separation(
        table: table, nodes: new.map { $0.replicas.voters.sorted() },
        bytesMax: new.map { $0.byteCount * UInt64($0.replicas.voters.count) }.max() ?? 0)
    }
    guard listsTables else { return }
    let indexes = Dictionary(grouping: status.tables, by: \.indexOf)
    for table in indexes[nil] ?? [] where !regional.tables.contains(table.id) {
      let relations = [table] + (indexes[table.id] ?? [])
      let old = Set(relations.flatMap(\.tabletIDs).map { TabletID($0) })
      // The indexes that lie elsewhere keep their tablets.
      let stays =
        separated[table.qualifiedName] == nil ? relations : relations.filter { $0.tablespace != table.tablespace }
      let new = Set(stays.flatMap(\.tabletIDs).map { TabletID($0) }).union(separated[table.qualifiedName] ?? [])
      let (now, later) = (
        before.survivedDomains(old, catalog: voters), after.survivedDomains(new, catalog: catalogVoters.afterwards)
      )
      tables.append(
        Survival(
          table: table.qualifiedName,
          tablespace: file?.tables.last { status.relation(named: $0.name, in: $0.database)?.id == table.id }?.tablespace
            ?? table.tablespace,
          // While voters change, a majority of the old ones and one of the new ones are needed.
          now: now, meanwhile: now.filter(later.contains), afterwards: later))
    }
  }

  private mutating func planTablespaces(
    _ file: PlacementFile, _ status: StatusDocument, _ after: inout ClusterPlacement
  ) throws(ConfigurationError) {
    let known = status.file.tablespaces
    // The catalog counts on nodes that are away for a moment, as on those that an operator empties.
    var nodes = after.nodes
    for position in nodes.indices { nodes[position].state = .live }
    for wanted in file.tablespaces + (try file.impliedTablespaces(beside: known, among: nodes.map(\.place))) {
      if let obstacle = VoterChoice(rule: wanted.rule, nodes: nodes).impossibility {
        let name = wanted.name == TablespaceDescriptor.clusterName ? "the cluster" : "tablespace \"\(wanted.name)\""
        throw ConfigurationError("\(wanted.position): the rule of \(name) cannot be kept: \(obstacle)")
      }
      after.rules[wanted.name] = wanted.rule
      let old = known.first { $0.name.isSame(as: wanted.name) }
      if let old, old.rule == wanted.rule, wanted.optionsBesideRule.allSatisfy(old.options.contains) { continue }
      rules[wanted.name] = wanted.rule.words
      changes.append(
        old == nil && wanted.name != TablespaceDescriptor.clusterName
          ? .create(wanted.name, wanted.options)
          : .change(of: wanted.name, from: old?.options ?? [], to: wanted.options))
    }
  }

  /// Whether the cluster is as the file says, and stays so.
  package var isDone: Bool { changes.isEmpty && moves.isEmpty && separations.isEmpty }

  /// A line for each table of the file that the cluster has not.
  package var absences: [String] {
    let all =
      absentTables.map { ($0.position, $0.name, $0.database) }
      + regional.absentTables.map { ($0.position, $0.name, $0.database) }
    return all.map { "\($0): there is no table \($1) in database \($2 ?? DatabaseDescriptor.ownName)" }
  }

  package var bytesToCopy: UInt64 { moves.reduce(0) { $0 + $1.bytesToCopy } }
}

extension PlacementFile {
  /// - Throws: where it names a table twice, or a partitioned one without the partitions that would stay behind.
  fileprivate func requireOnePlaceForEachRow(in status: StatusDocument) throws(ConfigurationError) {
    let entries: [(name: String, database: String?, tablespace: String?, position: String)] =
      tables.map { ($0.name, $0.database, $0.tablespace, $0.position) }
      + regionalTables.map { ($0.name, $0.database, nil, $0.position) }
    let found = entries.compactMap { entry in status.relation(named: entry.name, in: entry.database).map { ($0, entry) }
    }
    var named: Set<UInt32> = []
    if let (_, twice) = found.first(where: { !named.insert($0.0.id).inserted }) {
      throw ConfigurationError("\(twice.position): table \(twice.name) is given twice")
    }
    let unnamed = status.tables.filter { $0.partitionOf != nil && $0.isRegion != true && !named.contains($0.id) }
    for (table, entry) in found {
      guard let tablespace = entry.tablespace,
        let left = unnamed.first(where: { $0.partitionOf == table.id && !$0.tablespace.isSame(as: tablespace) })
      else { continue }
      throw ConfigurationError(
        "\(entry.position): the rows of \(entry.name) lie in its partitions; name \(left.nameInDatabase) too")
    }
  }

  /// `pg_reference` as `create_reference_table` makes it, if a table needs it and neither the file nor the cluster has it.
  func impliedTablespaces(beside known: [Tablespace], among places: [Place]) throws(ConfigurationError)
    -> [Tablespace]
  {
    let name = TablespaceDescriptor.referenceName
    let all = tablespaces + known
    guard let table = tables.first(where: { $0.tablespace == name }), !all.contains(where: { $0.name == name }) else {
      return []
    }
    let options = TablespaceDescriptor.referenceOptions(
      votersLike: all.first { $0.name == TablespaceDescriptor.clusterName }?.options ?? [], nodeCount: places.count,
      regionCount: Set(places.map { [$0.cloud, $0.region] }).count)
    guard let rule = try? TablespaceDescriptor(id: TableID(0), name: name, options: options).rule else {
      throw ConfigurationError("\(table.position): \(name) needs a rule of its own under tablespaces")
    }
    return [Tablespace(name: name, options: options, rule: rule, position: table.position)]
  }
}

extension ClusterPlacement {
  /// Puts a table and the indexes beside it into another tablespace.
  /// - Returns: the tablets that are split off for it, if it shares its tablet with other tables.
  fileprivate mutating func move(
    _ table: StatusDocument.Table, to tablespace: String, _ status: StatusDocument
  ) -> [TabletID] {
    var made: [TabletID] = []
    for relation in [table] + status.indexesBeside(table) {
      for id in relation.tabletIDs {
        if status.isShared(id) {
          let new = TabletID((tablets.map(\.id).max() ?? .catalog).rawValue + 1)
          split(TabletID(id), into: new, in: tablespace)
          made.append(new)
        } else if let position = tablets.firstIndex(where: { $0.id == TabletID(id) }) {
          tablets[position].tablespace = tablespace
        }
      }
    }
    return made
  }

  /// The kinds of domains of which any one may fail, and all of the tablets and the catalog still have a majority.
  func survivedDomains(_ ids: Set<TabletID>, catalog: [NodeID]) -> [FailureDomain] {
    let voters = tablets.filter { ids.contains($0.id) }.map { $0.replicas.voters.compactMap(place(of:)) }
    return Survival.domains(survivedBy: voters, catalog: catalog.compactMap(place(of:)))
  }
}
