import Keys
import PlacementRules
import Values

// A relation is *confined* if its rule names places. The catalog is on every node, also on those that join later, so it holds no
// values of such a relation's rows.

extension PlacementRule {
  /// Whether there can be a place at which it allows no replica.
  package var confines: Bool { !blocks.isEmpty && readers?.blocks.isEmpty != true }

  /// Whether it allows no replica of either kind at a place.
  package func forbids(_ place: Place) -> Bool { !admits(place) && !admits(place, asReader: true) }
}

extension CatalogSnapshot {
  package var hasConfiningRule: Bool { tablespaces.values.contains(where: \.rule.confines) }

  /// The tablespaces with a rule that a relation's rows lie in: its own, or those of its partitions.
  private func ruledTablespaces(of relation: TableDescriptor) -> [TablespaceDescriptor] {
    if tablespaces.isEmpty { return [] }
    let holders = isPartitioned(relation) ? partitions(of: relation) : [relation]
    return holders.filter { $0.partition?.partitioning == nil }.compactMap { tablespaces[$0.tablespace] }
  }

  func rules(of relation: TableDescriptor) -> [PlacementRule] { ruledTablespaces(of: relation).map(\.rule) }

  /// Whether each rule that confines a table allows its `CommonShares` on all nodes.
  func exportsShares(of table: TableDescriptor) -> Bool {
    ruledTablespaces(of: table).allSatisfy { !$0.rule.confines || $0.exportsShares }
  }

  /// Whether rows that belong in any of some tablespaces may lie in another one, on the nodes that there are now.
  package func mayHold(rowsOf sources: some Sequence<TableID>, in target: TableID) -> Bool {
    let places = nodes.values.map(\.place).filter { tablespaces[target]?.rule.forbids($0) != true }
    return !sources.compactMap { tablespaces[$0]?.rule }.contains { places.contains(where: $0.forbids) }
  }

  package func isConfined(_ relation: TableDescriptor) -> Bool { rules(of: relation).contains(where: \.confines) }

  /// The nodes that may not hold some of a relation's rows, in order.
  package func forbiddenNodes(of relation: TableDescriptor) -> [NodeID] {
    let rules = rules(of: relation)
    return nodes.values.filter { node in rules.contains { $0.forbids(node.place) } }.map(\.id).sorted()
  }

  /// Confined tables whose statistics have values, or shares that are not allowed. They were analyzed under another rule.
  package var tablesWithExposedStatistics: [TableDescriptor] {
    guard hasConfiningRule else { return [] }
    return statistics.keys.sorted().compactMap { tables[$0] }.filter { table in
      guard let known = statistics[table.id] else { return false }
      return known.hasValues && isConfined(table) || known.hasShares && !exportsShares(of: table)
    }
  }

  /// Tablets of confined relations whose lower bound has a whole value (`BoundChoice`), in order.
  package var exposedBounds: [RelationPart] {
    guard hasConfiningRule else { return [] }
    return tables.values.filter { $0.isStored && isConfined($0) }.flatMap { relation in
      let choice = BoundChoice(for: relation, in: self)
      return parts(of: relation).dropFirst().filter { choice.hasWholeValue($0.range.lower) }
    }.sorted { $0.tablet.id < $1.tablet.id }
  }

  /// What tables and their indexes had before they were emptied or rewritten, on nodes that their rule forbids by now.
  package var misplacedRetired: [RetiredRelation] {
    guard hasConfiningRule else { return [] }
    return retired.values.filter { old in
      if old.isForLostPartitions { return old.partitions.contains { hasMisplacedRows(from: $0, of: old.relation) } }
      guard let owner = successor(of: old),
        owner.isRegional || owner.tablespace != old.relation.storage.home && !isPartitioned(owner)
      else { return false }
      // Tablets of its own go by themselves.
      let shared = tablets(in: old.relation.wholeRange).filter { $0.table == nil }
      let places = shared.flatMap(\.replicas).compactMap { nodes[$0.node]?.place }
      return rules(of: owner).contains { places.contains(where: $0.forbids) }
    }.sorted { $0.key < $1.key }
  }

  private func successor(of old: RetiredRelation) -> TableDescriptor? {
    tables[old.relation.id] ?? old.relation.indexedTable.flatMap { tables[$0] }
  }

  /// Whether its rows were copied to other places, as those of distributed and regional tables are. Readers may still need it.
  package func wasCopiedAway(_ old: RetiredRelation) -> Bool {
    old.key.group != nil || successor(of: old)?.isRegional == true
  }

  /// The same as `misplacedRetired`, for a state that a partition had before it was emptied.
  private func hasMisplacedRows(from old: TableDescriptor, of table: TableDescriptor) -> Bool {
    guard let number = old.partition?.number, let owner = tables[old.id], let now = owner.partition,
      now.number != number,
      let rule = tablespaces[owner.tablespace]?.rule, owner.tablespace != table.storage(ofPartition: number).home,
      let range = try? table.keyRange(prefix: [.int2(number)], lower: nil, upper: nil)
    else { return false }
    let shared = tablets(in: range).filter { $0.table == nil }
    return shared.flatMap(\.replicas).compactMap { nodes[$0.node]?.place }.contains(where: rule.forbids)
  }
}
