import Coding
import Keys

/// What decides on the region of each row of a *regional* table.
///
/// Such a table has one hidden partition for each of its tablespaces, and all its unique indexes are global keys. Its rows lie in
/// the order of row ids, so its primary key is one of these indexes. Users see an ordinary table.
///
/// A rule that lists prefixes is about the first column of the primary key. That table has a partition for each prefix and one for all
/// other rows, and its rows stay in their key.
package struct RegionalRule: Sendable {
  /// Columns are named by their positions.
  package enum Source: Equatable, Sendable {
    /// The bounds of the partitions list the values of a column.
    case column(Int)
    /// A row stays in the region of the node that has inserted it.
    case writer
    /// A row lies with the one that it refers to by the foreign key of these columns, its *parent*.
    case parent([Int])
  }

  /// A unique index in which a column takes the values of a sequence. All its other values are at most the sequence's `mark`.
  package struct NumberedKey: Equatable, Sendable {
    package var index: TableID
    package var position: Int
    package var sequence: TableID

    package init(index: TableID, position: Int, sequence: TableID) {
      self.index = index
      self.position = position
      self.sequence = sequence
    }
  }

  package var source: Source
  /// For each partition, in the order of their numbers: the values of the column, as the user wrote them.
  package var values: [[String]] = []
  /// Whether these are the beginnings of values.
  package var listsPrefixes = false
  /// Each snapshot from this time on has all rows with their parents. Nil while that is not known, and `max` until the commit of the
  /// transaction that has proved it.
  package var alignedFrom: HybridTime?
  package var numberedKeys: [NumberedKey] = []

  package init(_ source: Source) { self.source = source }

  /// The columns whose values decide on the region.
  package var positions: [Int] {
    switch source {
    case .column(let position): [position]
    case .writer: []
    case .parent(let positions): positions
    }
  }
}

extension TableDescriptor {
  package var regionalRule: RegionalRule? { partitioning?.regional }

  package var isRegional: Bool { partitioning?.regional != nil }

  /// Whether it is a hidden partition of a regional table.
  package var isRegion: Bool { partition?.isRegion == true }

  /// The partitioning that users see.
  package var declaredPartitioning: Partitioning? { isRegional ? nil : partitioning }

  /// As `partitionPosition`, for the partitions that users see.
  package var declaredPartitionPosition: Int? { isRegional ? nil : partitionPosition }

  /// The foreign key that its rule names.
  package var parentKey: ForeignKey? {
    guard case .parent(let positions)? = regionalRule?.source else { return nil }
    return foreignKeys.first { $0.isEnforced && $0.referencedTable != id && $0.columns.sorted() == positions.sorted() }
  }

  /// Whether equal values of an index have the same values in the columns of the table's rule.
  package func decidesRegion(_ index: IndexDescriptor) -> Bool {
    guard let positions = regionalRule?.positions, !positions.isEmpty else { return false }
    return Set(index.keys.compactMap(\.column)).isSuperset(of: positions)
  }

  /// A regional table as users see it.
  var withoutRegions: TableDescriptor {
    var table = self
    table.indexes = indexes.map { stored in
      var index = asWritten(stored)
      index.method?.options.removeAll { $0 == IndexMethod.globalOption }
      return index
    }
    table.primaryKey.removePartitionColumn()
    table.partitioning = nil
    return table
  }
}

extension PrimaryKey {
  package mutating func removePartitionColumn() {
    columns.removeFirst()
    if hashesTags { hashColumnCount -= 1 }
  }
}

extension CatalogSnapshot {
  /// The foreign key by which the rows of a table follow their parents. Both tables have the same numbers for the same regions.
  package func placingKey(of table: TableDescriptor) -> ForeignKey? {
    guard let key = table.parentKey, let parent = tables[key.referencedTable], parent.isRegional,
      tablespaces(ofRegional: parent) == tablespaces(ofRegional: table)
    else { return nil }
    return key
  }

  /// The tables whose rows lie with those of a table, each with its `placingKey`.
  package func followers(of table: TableDescriptor) -> [(table: TableDescriptor, key: ForeignKey)] {
    guard table.isRegional else { return [] }
    return referencing(table.id).compactMap { child in
      placingKey(of: child).flatMap { $0.referencedTable == table.id ? (child, $0) : nil }
    }
  }

  /// By the numbers of its partitions.
  package func tablespaces(ofRegional table: TableDescriptor) -> [Int16: TableID] {
    let pairs = partitions(of: table).compactMap { object in object.partition.map { ($0.number, object.tablespace) } }
    return Dictionary(pairs) { first, _ in first }
  }

  /// What the views of the cluster call a partition of a regional table.
  package func regionName(of table: String, in tablespace: TableID) -> String {
    "\(table)@\(tablespaces[tablespace]?.name ?? TablespaceDescriptor.clusterName)"
  }

  /// The partition of a regional table in which a node puts the rows that nothing else places.
  package func region(of table: TableDescriptor, writtenAt node: NodeID) -> TableDescriptor? {
    let all = partitions(of: table)
    let own = nodes[node].flatMap { node in
      all.first { tablespaces[$0.tablespace]?.rule.leads(inRegionOf: node.place) == true }
    }
    return own ?? all.first { $0.partition?.condition == nil }
  }
}

extension RegionalRule: Record {
  package static var blank: Self { Self(.writer) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var kind: UInt8 =
      switch source {
      case .column: listsPrefixes ? 4 : 1
      case .writer: 2
      case .parent: 3
      }
    var columns = positions
    try coder.field(&kind)
    try coder.field(&columns)
    switch (kind, columns.count) {
    case (1, 1), (4, 1): source = .column(columns[0])
    case (2, 0): source = .writer
    case (3, 1...): source = .parent(columns)
    default: try coder.require(false, "rule of a regional table")
    }
    listsPrefixes = kind == 4
    try coder.field(&values)
    try coder.field(&alignedFrom)
    try coder.field(&numberedKeys)
  }
}

extension RegionalRule.NumberedKey: Record {
  package static var blank: Self { Self(index: TableID(0), position: 0, sequence: TableID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&index)
    try coder.field(&position)
    try coder.field(&sequence)
  }
}
