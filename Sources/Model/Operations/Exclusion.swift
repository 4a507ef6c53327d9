import Expressions
import Keys
import Schema
import Values

/// An exclusion constraint, ready for many rows.
///
/// Rows whose keys `WITH =` are equal form a group, and only rows of one group can conflict. A writer locks the group until it ends,
/// and then looks at the newest rows, so of two conflicting writers the second sees the first.
///
/// ```
/// fe · hash of the group · term of an interval       one for each row; leads to the rows that it can conflict with
/// ff · hash of the group                             the lock: written and deleted at once
/// ```
///
/// In a partitioned table the number of the partition leads both. The rows of one group lie in one partition.
package struct Exclusion: Sendable {
  /// Reads committed rows and the transaction's own, and waits for those that another transaction is deleting.
  package typealias Reader = (TableRead) async throws(SQLError) -> [Row]

  private let maker: IndexEntries
  private let relation: TableDescriptor
  private let catalog: CatalogSnapshot
  /// Over the keys of one row, followed by those of another.
  private let conflict: CompiledExpression

  package static let locking = RowLocking(strength: .keyShare, policy: .waitOnly)
  /// Each of them is compared with the candidates of all.
  package static let rowsPerLookup = 64

  /// - Throws: 40001 where the index is gone.
  package init(_ index: IndexDescriptor, of table: TableDescriptor, in catalog: CatalogSnapshot) throws(SQLError) {
    guard let relation = catalog.tables[index.relation], let method = index.method else {
      throw SQLError(.serializationFailure, "index \"\(index.name)\" was dropped by another statement")
    }
    var tests: [Expression] = []
    for (place, (key, usage)) in zip(index.leadingKeyCount..., zip(index.keys.suffix(method.keys.count), method.keys)) {
      let type = key.expression.type
      tests.append(
        try FunctionCatalog.bindOperator(
          usage.exclusionOperator ?? "=", left: .column(place, type), right: .column(index.keys.count + place, type)))
    }
    maker = IndexEntries(of: index, on: table)
    self.relation = relation
    self.catalog = catalog
    conflict = CompiledExpression(tests.count == 1 ? tests[0] : .and(tests))
  }

  private var table: TableDescriptor { maker.table }

  /// The rows that can have a conflict, with their keys.
  private func subjects(_ rows: [Row]) throws(SQLError) -> [(row: Row, keys: Row)] {
    var subjects: [(row: Row, keys: Row)] = []
    for row in rows {
      if let keys = try maker.keys(of: row), !keys.contains(where: \.isNull) { subjects.append((row, keys)) }
    }
    return subjects
  }

  private func leading(_ keys: Row) -> Row { Array(keys.prefix(maker.index.leadingKeyCount)) }

  /// The mutations that lock the groups of some rows.
  package func locks(for rows: [Row]) throws(SQLError) -> [TableMutation] {
    let owner = Row(nulls: table.keyPositions.count)
    var groups: [[UInt8]: Row] = [:]
    for (_, keys) in try subjects(rows) {
      let entry = leading(keys) + [.bytes([0xff] + (try maker.index.conflictGroup(of: keys)))] + owner
      groups[try relation.documentKey(for: entry)] = entry
    }
    if groups.isEmpty { return [] }
    let keys = groups.keys.sorted(by: KeyRange.isLess)
    let entries = keys.compactMap { groups[$0] }
    return [Mutation.insert(rows: entries, onConflict: .fail), .delete(.points(keys), filter: nil)].map {
      var mutation = TableMutation(table: relation.id, schemaVersion: relation.version, mutation: $0, returning: nil)
      // Otherwise a holder that has committed since the snapshot would be a conflict of two writes.
      mutation.isBlind = true
      return mutation
    }
  }

  /// Compares rows, whose entries are written and whose groups are locked, with all others.
  /// - Parameter isNew: whether the constraint is being added.
  /// - Throws: 23P01 for a conflict.
  package func check(_ rows: [Row], isNew: Bool = false, reading read: Reader) async throws(SQLError) {
    if maker.index.isTemporal { try requirePeriods(in: rows) }
    let all = try subjects(rows)
    for start in stride(from: 0, to: all.count, by: Self.rowsPerLookup) {
      let part = all[start...].prefix(Self.rowsPerLookup)
      let found = try await candidates(for: part.map(\.keys), reading: read)
      // A single row finds its own entry.
      if part.count == 1, found == [try table.documentKey(for: all[start].row)] { continue }
      for (other, otherKeys) in try subjects(try await self.rows(at: found, reading: read)) {
        for (row, keys) in part where try conflict.isTrue(keys + otherKeys, IndexEntries.context) {
          if try table.documentKey(for: row) != table.documentKey(for: other) {
            var error = violation(keys, otherKeys, isNew: isNew)
            error.partition = table.partitionNumber(of: row)
            throw error
          }
        }
      }
    }
  }

  /// An empty range overlaps nothing, so it would let a key repeat.
  private func requirePeriods(in rows: [Row]) throws(SQLError) {
    guard let position = maker.index.keys.last?.column else { return }
    let column = table.columns[position]
    let isEmpty = try FunctionCatalog.resolveFunction("isempty", [column.type]).expression([
      .column(position, column.type)
    ])
    for row in rows where try isEmpty.isTrue(row: row, IndexEntries.context) {
      throw SQLError(
        .checkViolation, "empty WITHOUT OVERLAPS value found in column \"\(column.name)\" in relation \"\(table.name)\""
      )
    }
  }

  /// For each of a few rows that are not written, the key of a stored row that conflicts with it.
  /// - Parameter replaced: the keys of stored rows that do not count.
  package func obstacles(to rows: [Row], besides replaced: [[UInt8]] = [], reading read: Reader) async throws(SQLError)
    -> [[UInt8]?]
  {
    let found = try await candidates(for: try subjects(rows).map(\.keys), reading: read)
    let others = try await self.rows(at: found.filter { !replaced.contains($0) }, reading: read)
    return try obstacles(to: rows, among: others)
  }

  /// The same among these stored rows.
  package func obstacles(to rows: [Row], among stored: [Row]) throws(SQLError) -> [[UInt8]?] {
    let others = try subjects(stored)
    return try rows.map { row throws(SQLError) in
      guard !others.isEmpty, let keys = try subjects([row]).first?.keys else { return nil }
      for other in others where try conflict.isTrue(keys + other.keys, IndexEntries.context) {
        return try table.documentKey(for: other.row)
      }
      return nil
    }
  }

  /// The stored rows that conflict with any of a few rows that are not written.
  func rivals(of rows: [Row], reading read: Reader) async throws(SQLError) -> [Row] {
    let found = try await candidates(for: try subjects(rows).map(\.keys), reading: read)
    return try rivals(of: rows, among: try await self.rows(at: found, reading: read))
  }

  func rivals(of rows: [Row], among stored: [Row]) throws(SQLError) -> [Row] {
    let own = try subjects(rows)
    var rivals: [Row] = []
    for other in try subjects(stored) {
      for subject in own where try conflict.isTrue(subject.keys + other.keys, IndexEntries.context) {
        rivals.append(other.row)
        break
      }
    }
    return rivals
  }

  /// The primary keys of the rows that may conflict with these keys of the index.
  private func candidates(for all: [Row], reading read: Reader) async throws(SQLError) -> [[UInt8]] {
    var ranges: [KeyRange] = []
    for keys in all {
      let terms = try maker.index.termsConflicting(with: keys)
      ranges += try relation.entries(withTermsIn: terms, behind: [leading(keys)])?.asRanges ?? []
    }
    if ranges.isEmpty { return [] }
    let owners = try await read(
      TableRead(
        table: relation.id, schemaVersion: relation.version, selection: .ranges(ranges.merged),
        pipeline: relation.ownersOfEntries(limit: nil), isOrdered: false))
    return try owners.map { owner throws(SQLError) in try table.documentKey(keyValues: owner) }
  }

  package func rows(at keys: [[UInt8]], reading read: Reader) async throws(SQLError) -> [Row] {
    if keys.isEmpty { return [] }
    let used = maker.index.columnsUsed(of: table)
    let projection: [Expression] = table.columns.enumerated().map { place, column in
      used.contains(place) ? .column(place, column.type) : .constant(.null, column.type)
    }
    return try await read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: .points(Set(keys).sorted(by: KeyRange.isLess)),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false))
  }

  private func violation(_ keys: Row, _ other: Row, isNew: Bool) -> SQLError {
    let index = maker.index
    func shown(_ values: Row) -> String {
      let keys = index.userKeys(of: table)
      let texts = zip(values.suffix(keys.count), keys).map {
        TextFormat.text($0, as: $1.expression.type, settings: catalog.labeling())
      }
      return "(\(keys.map(\.sql).joined(separator: ", ")))=(\(texts.joined(separator: ", ")))"
    }
    var error = SQLError(
      .exclusionViolation,
      "\(isNew ? "could not create" : "conflicting key value violates") exclusion constraint \"\(index.name)\"",
      detail: "Key \(shown(keys)) conflicts with \(isNew ? "" : "existing ")key \(shown(other)).")
    (error.schema, error.table, error.constraint) = (table.schema, table.name, index.name)
    return error
  }
}

extension SQLState {
  package static let exclusionViolation: SQLState = "23P01"
}
