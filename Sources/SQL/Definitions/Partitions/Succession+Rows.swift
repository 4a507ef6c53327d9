import Binder
import Expressions
import Keys
import Operations
import Plan
import Schema
import SystemCatalog
import Values

/// The successors get the rows of the former objects: with their storages where they can, and otherwise as copies.
extension Succession {
  /// Whether every member that has rows can leave them where they are.
  func canKeepRows() throws(SQLError) -> Bool {
    let table = try changes.table(of: try successor(of: members[0]))
    // The build of an index by another statement would miss the rows.
    guard mayKeepRows, table.indexes.allSatisfy({ $0.state == .ready }),
      let former = members.lazy.compactMap(\.rows).first,
      members.allSatisfy({ $0.object.isDivided || $0.rows?.fits(table) == true })
    else { return false }
    // Hash partitions of directory format 9 have successors that divide the rows in another way.
    for member in members.dropFirst() {
      guard let condition = member.object.partition?.condition else { continue }
      let moved = condition.mapColumns(table.positions(ofColumnsOf: former.table))
      guard try successor(of: member).partition?.condition?.isSame(as: moved) == true else { return false }
    }
    return true
  }

  func copyRows() async throws(SQLError) {
    let top = members[0]
    let columns = changes.catalog.shape(of: try successor(of: top)).visibleColumns.filter { !$0.isGenerated }
    let list = columns.map { Deparser.quoted($0.name) }.joined(separator: ", ")
    try await definer.session.runPart(
      """
      INSERT INTO \(Self.quoted(top.object.name, of: top)) (\(list)) OVERRIDING SYSTEM VALUE
        SELECT \(list) FROM \(Self.quoted(Self.formerName(of: top.object), of: top))
      """)
  }

  /// Comes before all that names a column by its id.
  func numberColumns() async throws(SQLError) {
    let made = try successor(of: members[0])
    guard made.isTable, !made.isDivided, let rows = members[0].rows else { return }
    try await changes.redefine(made.id) { rows.numberColumns(of: &$0) }
  }

  /// Gives the successors the storages of the former objects and of their indexes, and builds the entries that these lack.
  /// - Precondition: the former objects are gone, and the successors are empty and have all their indexes.
  func transferRows() async throws(SQLError) {
    var (transfers, unfilled): ([StorageTransfer], [(index: TableID, partition: Int16?)]) = ([], [])
    let table = try changes.table(of: try successor(of: members[0]))
    for member in members {
      guard let rows = member.rows else { continue }
      let number = try successor(of: member).partition?.number
      let storage = number == nil ? PartitionStorage(rows.storage) : rows.storage(in: table)
      transfers.append(StorageTransfer(of: storage, from: rows.table.id, to: table.id, number: number))
      let moved = table.positions(ofColumnsOf: rows.table)
      definer.session.note(transferredRows: rows.count, to: table.id)
      var left = rows.entries
      for index in table.indexes where number.map({ table.index(index, covers: $0) }) ?? true {
        let wanted = table.asWritten(index)
        guard let place = left.firstIndex(where: { $0.index.mapColumns(moved).isSame(as: wanted) }) else {
          unfilled.append((index.relation, number))
          continue
        }
        let entries = left.remove(at: place)
        transfers.append(
          StorageTransfer(
            of: PartitionStorage(entries.storage), from: entries.index.relation, to: index.relation, number: number))
      }
    }
    try await changes.change(.transferStorage(transfers))
    for (index, partition) in unfilled {
      try await IndexBuild(changes: changes).fill(index, of: table.id, partition: partition)
    }
    try await requireBounds()
    for (index, partition) in unfilled where table.index(relation: index)?.isExclusion == true {
      try await changes.validateExclusion(index, of: table.id, in: partition.map { PartitionScope(numbers: [$0]) })
    }
    let made = try successor(of: members[0])
    for index in table.indexes where index.isGlobal && made.partition != nil {
      try await GlobalKeyValidation(changes: changes)
        .run(index.relation, of: table.id, in: PartitionScope(of: made, in: changes.catalog))
    }
  }

  /// - Throws: 23514 where an attached table has a row that belongs elsewhere.
  private func requireBounds() async throws(SQLError) {
    let (catalog, made) = (changes.catalog, try successor(of: members[0]))
    let table = try changes.table(of: made)
    let proof = BoundProof(by: members[0].shown, over: table)
    guard let condition = Expression.conjunction(catalog.constraint(of: made).filter { !proof.implies($0) }) else {
      return
    }
    var ranges: [KeyRange] = []
    for partition in catalog.leaves(of: made).compactMap(\.partition) { ranges.append(try table.range(of: partition)) }
    let pipeline = RowPipeline(
      filter: .not(.isBool(condition, expected: true)), output: .rows(projection: [], limit: 1))
    let outside = try await changes.read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: .ranges(ranges.merged), pipeline: pipeline,
        isOrdered: false))
    if try await outside.next() != nil { throw .outsideBounds(of: made) }
  }
}

extension CatalogSnapshot {
  /// All that is true of the rows of a partition by its bounds and by those above it; nothing for a table.
  fileprivate func constraint(of object: TableDescriptor) -> [Expression] {
    guard let partition = object.partition, let parent = parent(of: object) else { return [] }
    let own =
      partition.condition?.conjuncts
      ?? children(of: parent).compactMap(\.partition?.condition).map { .not(.isBool($0, expected: true)) }
    return constraint(of: parent) + own
  }
}

extension SQLError {
  static func outsideBounds(of object: TableDescriptor) -> SQLError {
    var error = SQLError(.checkViolation, "partition constraint of relation \"\(object.name)\" is violated by some row")
    (error.schema, error.table) = (object.schema, object.name)
    return error
  }
}
