import Schema

/// What a placement file means for the tables that are regional, or are to be.
package struct RegionalPlan: Sendable {
  /// A unique key whose new values have to be compared with all other regions.
  package struct ProbedKey: Sendable, Equatable {
    package var table: String
    package var key: String
    /// Whether that holds only for the values which a client gives.
    package var isGenerated: Bool
  }

  /// A parent comes before the tables that follow it, and after those that leave it.
  package private(set) var changes: [PlacementChange] = []
  package private(set) var probedKeys: [ProbedKey] = []
  /// Tables of the file that the cluster has not.
  package private(set) var absentTables: [PlacementFile.RegionalTable] = []
  /// The tables that are regional now or afterwards.
  private(set) var tables: Set<UInt32> = []

  init() {}

  /// - Throws: where a table cannot follow the foreign key that the file names.
  init(_ file: PlacementFile?, for status: StatusDocument) throws(ConfigurationError) {
    let byID = Dictionary(status.tables.map { ($0.id, $0) }) { first, _ in first }
    let now = byID.compactMapValues(\.rowPlacement)
    var afterwards = now
    var leaving: [(table: StatusDocument.Table, tablespace: String)] = []
    var wanted: [(table: StatusDocument.Table, given: PlacementFile.RegionalTable)] = []
    for given in file?.tables ?? [] {
      guard let table = status.relation(named: given.name, in: given.database),
        afterwards.removeValue(forKey: table.id) != nil
      else {
        continue
      }
      leaving.append((table, given.tablespace))
    }
    for given in file?.regionalTables ?? [] {
      guard let table = status.relation(named: given.name, in: given.database), table.indexOf == nil else {
        absentTables.append(given)
        continue
      }
      afterwards[table.id] = given.placement
      wanted.append((table, given))
    }
    tables = Set(now.keys).union(afterwards.keys)

    /// How many tables are above one; nil where they end in none that places its rows itself.
    func depth(of table: StatusDocument.Table, by placements: [UInt32: RowPlacement]) -> Int? {
      let line = sequence(first: table) { $0.parent(by: placements[$0.id]).flatMap { byID[$0] } }
      return line.prefix(placements.count + 1).enumerated().first { _, table in
        if case .parent? = placements[table.id] { false } else { placements[table.id] != nil }
      }?.offset
    }
    var placed: [(depth: Int, change: PlacementChange)] = []
    for (table, given) in wanted {
      guard let depth = depth(of: table, by: afterwards) else {
        let columns = given.placement.columns.joined(separator: ", ")
        let cause =
          table.parent(by: given.placement) == nil
          ? "has no foreign key (\(columns)) to another table"
          : "follows (\(columns)) to no table that is placed with by"
        throw ConfigurationError("\(given.position): table \(given.name) \(cause)")
      }
      if !given.placement.isMet(by: now[table.id]) {
        placed.append((depth, .place(schema: table.schema, table: table.name, given.placement)))
      }
      let columns = given.placement.columns
      probedKeys += (table.uniqueKeys ?? []).filter { columns.isEmpty || !Set($0.columns).isSuperset(of: columns) }.map
      {
        ProbedKey(table: table.qualifiedName, key: $0.name, isGenerated: $0.isGenerated)
      }
    }
    changes = placed.sorted { $0.depth < $1.depth }.map(\.change)
    changes += leaving.sorted { depth(of: $0.table, by: now) ?? 0 > depth(of: $1.table, by: now) ?? 0 }.map {
      .move(schema: $0.schema, table: $0.name, to: $1)
    }
  }
}

extension StatusDocument.Table {
  /// The table that its rows follow under a placement.
  fileprivate func parent(by placement: RowPlacement?) -> UInt32? {
    guard case .parent(let columns)? = placement else { return nil }
    return references?.first { $0.table != id && $0.columns.sorted() == columns.sorted() }?.table
  }
}
