import Coding
import Expressions
import Keys
import Values

/// The shape of an index's relation:
///
/// ```
/// key 1 … key n · included columns · the table's primary key columns · tie (unique indexes only)
/// ```
///
/// The document key of a plain index is its keys and the table's primary key. That of a unique one is its keys and the
/// tie, which is empty, so that a second row with the same keys meets the first; where a key is NULL, the tie is the
/// row's own document key, and it meets nobody. So is the tie of a new entry of a deferred constraint, until duplicates are looked for.
///
/// An inverted index has one key, the term. Its `AccessMethod` may add a payload as the last column.
package struct IndexLayout: Sendable {
  package fileprivate(set) var columns: [ColumnDescriptor]
  package let keyColumns: [KeyColumn]
  /// Positions in the relation, in the order of the table's primary key.
  package let primaryKeyPositions: Range<Int>
  package let includePositions: Range<Int>
  /// Position of the tie of a unique index.
  package let tiePosition: Int?
  fileprivate static let payloadName = "payload"

  package init(
    keys: [IndexKey], includes: [Int], isUnique: Bool, of table: TableDescriptor
  ) {
    self.init(keys: keys, includes: includes, isUnique: isUnique, columns: table.columns, primaryKey: table.primaryKey)
  }

  package init(
    keys: [IndexKey], includes: [Int], isUnique: Bool, columns tableColumns: [ColumnDescriptor],
    primaryKey: PrimaryKey
  ) {
    var columns: [ColumnDescriptor] = []
    func add(_ name: String, _ type: SQLType, isNotNull: Bool = false, isHidden: Bool = false) {
      columns.append(
        ColumnDescriptor(
          id: UInt16(columns.count + 1), name: name, type: type, isNotNull: isNotNull, defaultValue: nil,
          isHidden: isHidden))
    }
    for key in keys {
      let column = key.column.map { tableColumns[$0] }
      add(column?.name ?? key.sql, key.expression.type, isHidden: column?.isHidden ?? false)
    }
    for position in includes { add(tableColumns[position].name, tableColumns[position].type) }
    includePositions = keys.count..<columns.count
    for column in primaryKey.columns {
      add(tableColumns[column.column].name, tableColumns[column.column].type, isNotNull: true, isHidden: true)
    }
    primaryKeyPositions = includePositions.upperBound..<columns.count
    var keyColumns = keys.enumerated().map { KeyColumn(column: $0.offset, descending: $0.element.isDescending) }
    if isUnique {
      tiePosition = columns.count
      keyColumns.append(KeyColumn(column: columns.count, descending: false))
      add("tie", SQLType(.bytea), isNotNull: true, isHidden: true)
    } else {
      tiePosition = nil
      keyColumns += primaryKeyPositions.map { KeyColumn(column: $0, descending: false) }
    }
    self.columns = columns
    self.keyColumns = keyColumns
  }
}

extension TableDescriptor {
  /// Whether it is the relation of an index whose entries have payloads. A user's column with that name would be part of the key.
  package var hasPayloads: Bool {
    isIndex && columns.last?.name == IndexLayout.payloadName && !keyPositions.contains(columns.count - 1)
  }
}

extension IndexDescriptor {
  package func layout(of table: TableDescriptor) -> IndexLayout {
    guard isInverted else { return IndexLayout(keys: keys, includes: includes, isUnique: isUnique, of: table) }
    let term = IndexKey(expression: .constant(.null, .bytea), sql: "term", isDescending: false)
    var layout = IndexLayout(
      keys: Array(keys.prefix(leadingKeyCount)) + [term], includes: [], isUnique: false, of: table)
    // The lock of an `Exclusion` belongs to no row, and neither do `IndexModels`.
    for position in layout.primaryKeyPositions { layout.columns[position].isNotNull = false }
    if access?.hasPayloads == true {
      layout.columns.append(
        ColumnDescriptor(
          id: UInt16(layout.columns.count + 1), name: IndexLayout.payloadName, type: .bytea, isNotNull: true,
          defaultValue: nil,
          isHidden: true))
    }
    return layout
  }

  /// Positions of the table's columns that its entries depend on.
  package func columnsUsed(of table: TableDescriptor) -> Set<Int> {
    var used = Set(includes).union(table.keyPositions)
    for key in keys { used.formUnion(key.expression.columnsUsed) }
    if let predicate { used.formUnion(predicate.expression.columnsUsed) }
    return used
  }
}

/// Makes the entries of one index; ready for many rows.
package final class IndexEntries: Sendable {
  package let table: TableDescriptor
  package let index: IndexDescriptor
  /// Whether `entries` needs the models of the rows' partitions.
  package let hasModels: Bool
  private let access: (any AccessMethod)?
  private let keys: [CompiledExpression]
  private let predicate: CompiledExpression?
  /// Of the columns that follow the keys in an entry.
  private let copied: [Int]
  /// Keys and predicates are immutable: no time, chance or setting can show.
  package static let context = EvaluationContext(statementTime: 0, transactionTime: 0, isCanceled: { Task.isCancelled })

  package init(of index: IndexDescriptor, on table: TableDescriptor) {
    self.table = table
    self.index = index
    (access, hasModels) = (index.access, index.nearest != nil)
    copied = index.includes + table.keyPositions
    keys = index.keys.map { CompiledExpression($0.expression) }
    predicate = index.predicate.map { CompiledExpression(condition: $0.expression) }
  }

  /// The values of the keys; nil where the predicate leaves the row out.
  package func keys(of row: Row) throws(SQLError) -> Row? {
    if let predicate, try !predicate.isTrue(row, Self.context) { return nil }
    return try keys.map { key throws(SQLError) in try key.evaluate(row, Self.context) }
  }

  /// All entries of a row, in key order.
  package func entries(for row: Row, by models: IndexModels = IndexModels()) throws(SQLError) -> [Row] {
    guard let access else { return try entry(for: row).map { [$0] } ?? [] }
    guard let values = try keys(of: row) else { return [] }
    let model = hasModels ? try models.model(ofPartition: table.partition(of: row)) : nil
    let (leading, owner) = (Array(values.prefix(index.leadingKeyCount)), table.keyPositions.map { row[$0] })
    return try access.postings(of: values, by: model).map { posting -> Row in
      var entry = leading + [.bytes(posting.term)] + owner
      if let payload = posting.payload { entry.append(.bytes(payload)) }
      return entry
    }
  }

  /// The entries of an inverted index that a change takes away, and those that it brings.
  package func difference(of change: RowChange, by models: IndexModels = IndexModels()) throws(SQLError) -> (
    gone: [Row], new: [Row]
  ) {
    let old = try change.old.map { row throws(SQLError) in try entries(for: row, by: models) } ?? []
    let new = try change.new.map { row throws(SQLError) in try entries(for: row, by: models) } ?? []
    if old.isEmpty || new.isEmpty { return (old, new) }
    func bytes(_ entry: Row) -> [UInt8] {
      var writer = ByteWriter(reservingCapacity: 64)
      for value in entry { writer.write(value) }
      return writer.bytes
    }
    let kept = Set(old.map(bytes)).intersection(new.map(bytes))
    return (old.filter { !kept.contains(bytes($0)) }, new.filter { !kept.contains(bytes($0)) })
  }

  /// Of an ordered index: a row of its relation; nil where the predicate leaves the row out.
  /// - Throws: what the index's expressions throw.
  /// - Parameter isProvisional: whether duplicates are looked for later.
  package func entry(for row: Row, isProvisional: Bool = false) throws(SQLError) -> Row? {
    if let predicate, try !predicate.isTrue(row, Self.context) { return nil }
    var entry: Row = []
    entry.reserveCapacity(keys.count + copied.count + 1)
    var hasNull = false
    for key in keys {
      let value = try key.evaluate(row, Self.context)
      hasNull = hasNull || value.isNull
      entry.append(value)
    }
    for position in copied { entry.append(row[position]) }
    if index.isUnique {
      let meetsNobody = isProvisional || hasNull && !index.nullsAreEqual
      entry.append(.bytes(meetsNobody ? try table.documentKey(for: row) : []))
    }
    return entry
  }
}
