import Expressions
import Keys
import Schema
import Values

/// The keys that rows of a table refer to by one of its foreign keys, to be looked up where they must be: among the
/// document keys of the referenced table, or of its unique index.
///
/// Whoever finds a key locks its row or entry in share mode for keys, so that it stays until the referring row is
/// committed: both go away only together with the key.
package struct ReferencedKeys {
  /// What follows from the definitions of the two tables.
  package final class Layout: Sendable {
    fileprivate let key: ForeignKey
    fileprivate let table: TableDescriptor
    fileprivate let referenced: TableDescriptor
    fileprivate let target: TableDescriptor
    fileprivate let sources: [Source]
    /// Of a global key: the partitions that can have it.
    fileprivate let numbers: [Int16]?

    package init(of key: ForeignKey, on table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
      guard let referenced = catalog.tables[key.referencedTable],
        let target = catalog.tables[key.referencedIndex ?? key.referencedTable]
      else { throw SQLError(.undefinedTable, "the table that constraint \"\(key.name)\" refers to was dropped") }
      self.key = key
      self.table = table
      self.referenced = referenced
      self.target = target
      var positions = target.keyPositions.map { Optional($0) }
      var numbers: [Int16]?
      if let relation = key.referencedIndex {
        guard let index = referenced.index(relation: relation) else {
          throw SQLError(.undefinedObject, "the index that constraint \"\(key.name)\" needs was dropped")
        }
        positions = index.keys.map(\.column) + [nil]
        if index.isGlobal, referenced.partitioning != nil, key.referencedPartition == nil {
          numbers = referenced.partitionNumbers(of: index)
        }
      }
      self.numbers = numbers
      sources = positions.map { position in
        if numbers != nil, position == referenced.partitionPosition { return .anyPartition }
        if let position, position == referenced.partitionPosition,
          case .generated(let number, _)? = referenced.columns[position].defaultValue
        {
          return .partition(
            key.referencedPartition.map { .constant(.int2($0.number), Partitioning.columnType) } ?? number)
        }
        let place = position.flatMap { key.referencedColumns.firstIndex(of: $0) }
        return place.map { Source.column(key.columns[$0]) } ?? .nothing
      }
    }

    /// Whether a catalog has the same referenced table and index.
    package func holds(in catalog: CatalogSnapshot) -> Bool {
      catalog.tables[referenced.id]?.isUnchangedCopy(of: referenced) == true
        && (target.id == referenced.id || catalog.tables[target.id]?.isUnchangedCopy(of: target) == true)
    }
  }

  /// What each key column of the target has.
  fileprivate enum Source {
    case column(Int)
    /// The number of the partition: it follows from the others, as all partitioning columns are in a unique key.
    case partition(Expression)
    /// That number in a global key.
    case anyPartition
    /// The tie of an index.
    case nothing
  }

  private let layout: Layout
  private let catalog: CatalogSnapshot
  /// Document keys of the target, and the first row that refers to each, in the order in which they came.
  private var wanted: [(key: [UInt8], row: Row)] = []
  private var known: Set<[UInt8]> = []

  package init(of key: ForeignKey, on table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
    self.init(try Layout(of: key, on: table, in: catalog), in: catalog)
  }

  package init(_ layout: Layout, in catalog: CatalogSnapshot) {
    self.layout = layout
    self.catalog = catalog
  }

  private var key: ForeignKey { _read { yield layout.key } }
  private var table: TableDescriptor { layout.table }
  package var referenced: TableDescriptor { layout.referenced }
  /// The referenced table itself, or the index's relation.
  package var target: TableDescriptor { layout.target }

  /// Set where the referenced key is global: the numbers of the partitions that can have each of its values.
  package var partitionNumbers: [Int16]? { layout.numbers }

  /// Notes what a row refers to; nothing, where a column is NULL.
  /// - Throws: 23503 where `MATCH FULL` does not allow the row.
  package mutating func add(_ row: Row) throws(SQLError) {
    guard let document = try documentKey(referredToBy: row) else { return }
    if known.insert(document).inserted { wanted.append((document, row)) }
  }

  /// False where a column is NULL, or the row's partition need not keep the foreign key.
  /// - Throws: 23503 where `MATCH FULL` does not allow the row.
  func refers(_ row: Row) throws(SQLError) -> Bool {
    guard key.applies(to: row, of: table) else { return false }
    let nullCount = key.columns.count { row[$0].isNull }
    guard !key.isMatchFull || nullCount == 0 || nullCount == key.columns.count else {
      throw violation("MATCH FULL does not allow mixing of null and nonnull key values.", by: row)
    }
    return nullCount == 0
  }

  /// The key in `target` that a row refers to; nil where it refers to none.
  /// - Parameter number: for a global key, the partition to look in; nil for the first one.
  /// - Throws: 23503 where there can be no such key.
  package func documentKey(referredToBy row: Row, in number: Int16? = nil) throws(SQLError) -> [UInt8]? {
    guard try refers(row) else { return nil }
    var values: [Datum] = []
    values.reserveCapacity(layout.sources.count)
    for (source, column) in zip(layout.sources, target.primaryKey.columns) {
      let value: Datum? =
        switch source {
        case .nothing: .bytes([])
        case .column(let position): keyValue(at: position, of: row, as: target.columns[column.column].type)
        case .partition(let number): try partition(number, of: row)
        case .anyPartition: (number ?? layout.numbers?.first).map { .int2($0) }
        }
      guard let found = value else { throw missing(for: row) }
      values.append(found)
    }
    return try target.documentKey(keyValues: values)
  }

  private func keyValue(at position: Int, of row: Row, as type: SQLType) -> Datum? {
    let own = table.columns[position].type
    let value = type.kind == .char && own.kind != .char ? row[position].groupable(as: .char) : row[position]
    return value.converted(from: own, toKeyOf: type)
  }

  /// A row of the referenced table with nothing but the values that a row refers to; nil where it cannot hold them.
  private func referencedRow(for row: Row) -> Row? {
    var referencedRow = Row(nulls: referenced.columns.count)
    for (position, source) in zip(key.referencedColumns, key.columns) {
      guard let value = keyValue(at: source, of: row, as: referenced.columns[position].type) else { return nil }
      referencedRow[position] = value
    }
    return referencedRow
  }

  /// The same with the number of its partition; nil also where there is none.
  func placedRow(for row: Row) throws(SQLError) -> Row? {
    guard var placed = referencedRow(for: row) else { return nil }
    guard let position = referenced.partitionPosition, case .partition(let number)? = layout.sources.first else {
      return placed
    }
    guard let found = try partition(number, of: row) else { return nil }
    placed[position] = found
    return placed
  }

  /// In which partition the key is that a row refers to; nil where there is none for it.
  private func partition(_ number: Expression, of row: Row) throws(SQLError) -> Datum? {
    guard let referencedRow = referencedRow(for: row) else { return nil }
    let found = try number.evaluate(row: referencedRow, EvaluationContext(statementTime: 0, transactionTime: 0))
    return found.isNull ? nil : found
  }

  /// The read that finds them; nil where there are none.
  package var read: TableRead? {
    if wanted.isEmpty { return nil }
    var read = target.read(
      target.keyPositions, of: .points(wanted.flatMap(places).sorted(by: KeyRange.isLess)), where: nil)
    read.isOrdered = false
    return read
  }

  /// The document keys at which a wanted key may lie.
  private func places(of wanted: (key: [UInt8], row: Row)) -> [[UInt8]] {
    layout.numbers?.compactMap { try? documentKey(referredToBy: wanted.row, in: $0) } ?? [wanted.key]
  }

  /// For each of some rows, the partition that has the global key which it refers to; nil where none has it.
  /// - Parameter fetch: runs a read of `target`.
  package func partitions(referredToBy rows: [Row], reading fetch: (TableRead) async throws(SQLError) -> [Row])
    async throws(SQLError) -> [Int16?]
  {
    var keys = ReferencedKeys(layout, in: catalog)
    for row in rows { try? keys.add(row) }
    guard let read = keys.read else { return rows.map { _ in nil } }
    var found: [[UInt8]: Int16] = [:]
    for var values in try await fetch(read) {
      guard case .int2(let number) = values[0], let first = layout.numbers?.first else { continue }
      values[0] = .int2(first)
      found[try target.documentKey(keyValues: values)] = number
    }
    return rows.map { (try? documentKey(referredToBy: $0)).flatMap { found[$0] } }
  }

  /// How the rows of `read` are to be locked.
  package static let locking = RowLocking(strength: .keyShare, policy: .wait)

  /// - Parameter found: the rows of `read`.
  /// - Throws: 23503 for the first key that is not there.
  package func check(_ found: [Row]) throws(SQLError) {
    if let absent = try absent(from: found).first { throw missing(for: absent) }
  }

  /// For each key that is not there, the first row that refers to it.
  /// - Parameter found: the rows of `read`.
  package func absent(from found: [Row]) throws(SQLError) -> [Row] {
    var present: Set<[UInt8]> = []
    for row in found { present.insert(try target.documentKey(keyValues: row)) }
    return wanted.filter { present.isDisjoint(with: places(of: $0)) }.map(\.row)
  }

  package func missing(for row: Row) -> SQLError {
    let shown = table.shownKey(key.columns, key.values(in: row), in: catalog)
    return violation("\(shown) is not present in table \"\(referenced.name)\".", by: row)
  }

  private func violation(_ detail: String, by row: Row) -> SQLError {
    var error = SQLError(
      .foreignKeyViolation,
      "insert or update on table \"\(table.name)\" violates foreign key constraint \"\(key.name)\"", detail: detail)
    (error.schema, error.table, error.constraint) = (table.schema, table.name, key.name)
    error.partition = table.partitionNumber(of: row)
    return error
  }
}

extension ForeignKey {
  /// What a row of its table refers to, in the order of the key's columns.
  package func values(in row: Row) -> [Datum] { columns.map { row[$0] } }
}

extension TableDescriptor {
  /// A row that has nothing but these values.
  package func row(of values: [Datum], at positions: [Int]) -> Row {
    var row = Row(nulls: columns.count)
    for (position, value) in zip(positions, values) { row[position] = value }
    return row
  }

  /// `Key (a, b)=(1, x)`, as PostgreSQL's details begin.
  package func shownKey(_ positions: [Int], _ values: [Datum], in catalog: CatalogSnapshot) -> String {
    let settings = catalog.labeling()
    let names = positions.map { columns[$0].name }
    let texts = zip(positions, values).map { position, value in
      value.isNull ? "null" : TextFormat.text(value, as: columns[position].type, settings: settings)
    }
    return "Key (\(names.joined(separator: ", ")))=(\(texts.joined(separator: ", ")))"
  }
}

extension Datum {
  /// The same value as a key column of another type holds it; nil where it cannot.
  package func converted(from own: SQLType, toKeyOf other: SQLType) -> Datum? {
    // Only the length of `character` shows in a key.
    let target = other.kind == .char ? other : SQLType(other.kind)
    if own.kind == other.kind, own.kind != .char || own.modifier == other.modifier { return self }
    func cast(_ value: Datum, _ from: SQLType, _ to: SQLType) -> Datum? {
      try? Expression.cast(.constant(value, from), to: to, isExplicit: false)
        .evaluate(row: [], EvaluationContext(statementTime: 0, transactionTime: 0))
    }
    // A cast may round or cut: then the way back leads elsewhere.
    guard let value = cast(self, own, target), let back = cast(value, target, own) else { return nil }
    if own.kind == .char { return Datum.compare(back.groupable(as: .char), groupable(as: .char)) == 0 ? value : nil }
    return Datum.compare(back, self) == 0 ? value : nil
  }
}
