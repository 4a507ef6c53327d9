import Expressions
import Keys
import Values

/// How the rows of a table are divided into partitions (PostgreSQL manual, 5.11).
///
/// A partitioned table is one table whose keys begin with the number of a partition, in a hidden column that is computed from
/// the others. So each partition is a range of keys, in the table and in its indexes (`PartitionStorage`), and lies in tablets where its
/// tablespace says; and whatever works for a table works for all partitions together: keys, foreign keys, and updates that
/// take a row from one partition to another.
package struct Partitioning: Sendable {
  package enum Strategy: UInt8, Sendable {
    case list = 1
    case range = 2
    case hash = 3
  }
  package var strategy: Strategy
  /// By `ColumnDescriptor.id`; 0 stands for the next of `expressions`.
  package var columns: [UInt16]
  /// Over the table's columns.
  package var expressions: [IndexKey] = []
  /// The greatest number that a partition had: none is used twice.
  package var lastNumber: Int16 = 0
  /// Set where the partitions are hidden. From cluster version 14 on.
  package var regional: RegionalRule?

  package init(strategy: Strategy, columns: [UInt16]) {
    self.strategy = strategy
    self.columns = columns
  }

  /// The hidden column that leads every key.
  package static let columnName = "apus_partition"
  package static let columnType = SQLType.int2

  /// The number in a key of the storage that a partitioned table or its index has itself.
  static func number(in key: [UInt8]) -> Int16? {
    var reader = KeyReader(key, offset: PrimaryKey.storageIDSize)
    return if case .int2(let number)? = try? reader.read(type: columnType, descending: false) { number } else { nil }
  }
}

/// A partition: an object with a name and a tablespace, whose rows are those of its table that have its number.
package struct Partition: Sendable {
  package enum Bound: Sendable {
    /// `FOR VALUES IN`; NULL may be among them.
    case values([Datum])
    /// `FOR VALUES FROM … TO …`: the end is no part of it.
    case range(from: [RangeEnd], to: [RangeEnd])
    /// `FOR VALUES WITH (MODULUS m, REMAINDER r)`.
    case hash(modulus: Int, remainder: Int)
    /// `DEFAULT`: the rows that no other partition takes.
    case others
  }
  package enum RangeEnd: Sendable {
    case minimum
    case value(Datum)
    case maximum
  }

  /// What a column gets in rows that are written under the partition's name, where that is not the table's default.
  package struct OwnDefault: Sendable {
    /// `ColumnDescriptor.id`.
    package var column: UInt16
    /// Nil: no default.
    package var value: DefaultValue?
    package init(column: UInt16, value: DefaultValue?) {
      self.column = column
      self.value = value
    }
  }

  package var table: TableID
  /// The partition that this one is a part of; nil for one of the table's own.
  package var parent: TableID?
  package var number: Int16
  package var bound: Bound
  /// What is true of just its rows, over those of the table or of the partition that it is a part of; nil for the rows that no other
  /// one takes.
  package var condition: Expression?
  /// How its rows are divided again: it has none but those of its own partitions.
  package var partitioning: Partitioning?
  package var ownDefaults: [OwnDefault] = []
  /// Positions of the table's columns, in the order that the partition was attached with; empty where that is the table's.
  package var columnOrder: [Int] = []
  /// Whether it is a hidden one of a regional table. Its rows lie in the table's own storage, and no name leads to it.
  package var isRegion = false

  package init(table: TableID, number: Int16 = 0, bound: Bound, condition: Expression?) {
    self.table = table
    self.number = number
    self.bound = bound
    self.condition = condition
  }

  /// - Parameter column: as the table has it.
  package mutating func setDefault(_ value: DefaultValue?, of column: ColumnDescriptor) {
    ownDefaults.removeAll { $0.column == column.id }
    if !column.has(default: value) { ownDefaults.append(OwnDefault(column: column.id, value: value)) }
  }
}

extension ColumnDescriptor {
  package func has(default other: DefaultValue?) -> Bool {
    switch (defaultValue, other) {
    case (nil, nil): true
    case (.expression(_, let own), .expression(_, let sql)): own.utf8.elementsEqual(sql.utf8)
    case (.nextValue(let own), .nextValue(let sequence)): own == sequence
    default: false
    }
  }
}

extension TableDescriptor {
  package var partition: Partition? {
    get { if case .partition(let partition) = kind { partition } else { nil } }
    set { if let newValue { kind = .partition(newValue) } }
  }

  /// Whether it is a partitioned table, or a partition that is divided again.
  package var isDivided: Bool { declaredPartitioning != nil || partition?.partitioning != nil }

  /// The table with the defaults of one of its partitions.
  package func withDefaults(of object: TableDescriptor?) -> TableDescriptor {
    var table = self
    for own in object?.partition?.ownDefaults ?? [] {
      guard let position = position(ofColumn: own.column), !columns[position].isHidden else { continue }
      table.columns[position].defaultValue = own.value
    }
    return table
  }

  /// Position of the column that says which partition a row belongs to; nil where there are no partitions.
  package var partitionPosition: Int? { partitioning == nil ? nil : primaryKey.columns.first?.column }

  /// Positions of the key columns that the user named.
  package var userKeyPositions: [Int] {
    guard let partitionPosition else { return keyPositions }
    return keyPositions.filter { $0 != partitionPosition }
  }

  /// The columns whose values decide on the partition.
  package var partitionKeyPositions: [Int] { partitioning.map { positions(of: $0) } ?? [] }

  /// The same of one way to divide its rows, or those of a partition.
  package func positions(of partitioning: Partitioning) -> [Int] {
    partitioning.columns.compactMap { position(ofColumn: $0) }
      + partitioning.expressions.flatMap { $0.expression.columnsUsed.sorted() }
  }

  /// The columns and expressions that the bounds of partitions are about.
  package func keys(of partitioning: Partitioning) -> [IndexKey] {
    var expressions = partitioning.expressions[...]
    return partitioning.columns.compactMap { id in
      guard let position = position(ofColumn: id) else { return expressions.popFirst() }
      let column = columns[position]
      return IndexKey(
        expression: .column(position, column.type), sql: SQLText.identifier(column.name), isDescending: false)
    }
  }

  /// Has new rows go to these partitions, and to no others.
  package mutating func setPartitions(_ objects: [TableDescriptor]) {
    guard let position = partitionPosition else { return }
    columns[position].defaultValue = .generated(Self.number(among: objects, of: nil), sql: "")
  }

  /// The partition of a row, among those of the table, or of one of them.
  private static func number(among objects: [TableDescriptor], of parent: TableID?) -> Expression {
    let type = Partitioning.columnType
    var clauses: [WhenClause] = []
    var others: Expression?
    for object in objects.sorted(by: { $0.id < $1.id }) {
      guard let partition = object.partition, partition.parent == parent else { continue }
      let number: Expression =
        partition.partitioning == nil
        ? .constant(.int2(partition.number), type) : Self.number(among: objects, of: object.id)
      if let condition = partition.condition {
        clauses.append(WhenClause(condition: condition, result: number))
      } else {
        others = number
      }
    }
    return clauses.isEmpty ? others ?? .constant(.null, type) : .when(clauses, otherwise: others, type)
  }

  /// 23514, as PostgreSQL says it: there is no partition for a row.
  package func missingPartition(for row: Row, _ settings: FormatSettings) -> SQLError {
    var key = partitionKeyPositions
    if let position = partitionPosition, case .generated(let number, _)? = columns[position].defaultValue {
      // Of partitions that are divided again.
      key += number.columnsUsed.subtracting(key).sorted()
    }
    let names = key.map { columns[$0].name }.joined(separator: ", ")
    let values = key.map { position in
      row[position].isNull ? "null" : TextFormat.text(row[position], as: columns[position].type, settings: settings)
    }
    var error = SQLError(
      .checkViolation, "no partition of relation \"\(name)\" found for row",
      detail: "Partition key of the failing row contains (\(names)) = (\(values.joined(separator: ", ")))."
    ).with(.outsidePartition)
    (error.schema, error.table) = (schema, name)
    return error
  }
}

extension IndexDescriptor {
  /// The keys that the user named: in an index of a partitioned table the number of the partition comes before them.
  package func userKeys(of table: TableDescriptor) -> [IndexKey] {
    keys.filter { $0.column == nil || $0.column != table.partitionPosition }
  }
}

extension CatalogSnapshot {
  /// The partitions of a table, by id; also of one whose relation is that of an index.
  package func partitions(of relation: TableDescriptor) -> [TableDescriptor] {
    partitions(ofTable: relation.indexedTable ?? relation.id)
  }

  /// The columns whose values decide on the partition, those of partitions that are divided again included.
  package func allPartitionKeyPositions(of table: TableDescriptor) -> [Int] {
    let nested = partitions(of: table).compactMap(\.partition?.partitioning).flatMap { table.positions(of: $0) }
    return nested.reduce(into: table.partitionKeyPositions) { all, position in
      if !all.contains(position) { all.append(position) }
    }
  }

  /// How the rows of a table or a partition are divided, at all levels.
  package func partitionings(below object: TableDescriptor) -> [Partitioning] {
    let own = object.partitioning ?? object.partition?.partitioning
    return own.map { [$0] + partitions(below: object).compactMap(\.partition?.partitioning) } ?? []
  }

  /// The table whose columns an object has: itself, or that of a partition, with the partition's defaults.
  package func shape(of object: TableDescriptor) -> TableDescriptor {
    object.partition.flatMap { tables[$0.table] }?.withDefaults(of: object) ?? object
  }

  /// The partitions that users see below a table or a partition, at any depth.
  package func partitions(below object: TableDescriptor) -> [TableDescriptor] {
    if object.isRegional { return [] }
    return object.partition == nil
      ? partitions(of: object) : partitions(within: object).flatMap { [$0] + partitions(below: $0) }
  }

  /// The partitions of a partition.
  package func partitions(within object: TableDescriptor) -> [TableDescriptor] {
    guard let partition = object.partition, partition.partitioning != nil else { return [] }
    return partitions(ofTable: partition.table).filter { $0.partition?.parent == object.id }
  }

  /// The partitions that have the rows of one: itself, or what it is divided into.
  package func leaves(of object: TableDescriptor) -> [TableDescriptor] {
    object.partition?.partitioning == nil ? [object] : partitions(within: object).flatMap { leaves(of: $0) }
  }

  /// The partition whose keys begin where a tablet does that is a part of a relation's; nil for a relation without partitions,
  /// and for a partition that was dropped.
  package func partition(of relation: TableDescriptor, beginningAt key: [UInt8]) -> TableDescriptor? {
    let table = relation.indexedTable ?? relation.id
    guard let number = relation.partitionNumber(at: key) else { return nil }
    func isMeant(_ object: TableDescriptor) -> Bool {
      object.partition.map { $0.table == table && $0.number == number } ?? false
    }
    // Storage that an open transaction has made lies where that transaction has put the partition.
    if tables[relation.id]?.storage != relation.storage, let owner = pending[relation.id]?.owner,
      let moved = pending.values.lazy.filter({ $0.owner == owner }).compactMap(\.newest).first(where: isMeant)
    {
      return moved
    }
    let committed = partitions(of: relation).first(where: isMeant)
    return committed ?? pending.values.lazy.flatMap(\.states).compactMap(\.table).first(where: isMeant)
  }

  /// The tablets that have rows of a table, an index or a partition: what partitions have of a table and its indexes is theirs.
  package func tablets(of relation: TableDescriptor) -> [TabletDescriptor] {
    guard let partition = relation.partition else {
      return parts(of: relation).map(\.tablet).filter { owner(of: $0)?.partition == nil }
    }
    if partition.partitioning != nil {
      return Set(leaves(of: relation).flatMap { tablets(of: $0) }).sorted { $0.id < $1.id }
    }
    return Set(placedRanges(of: relation).flatMap { tablets(in: $0.range) }).sorted { $0.id < $1.id }
  }

  /// Whether a relation's keys are divided among partitions.
  package func isPartitioned(_ relation: TableDescriptor) -> Bool {
    (relation.indexedTable.flatMap { anyTable($0) } ?? relation).partitioning != nil
  }
}
