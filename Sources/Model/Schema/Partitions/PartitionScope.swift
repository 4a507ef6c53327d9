import Expressions
import Keys
import Values

/// The partitions to which an index or a constraint of a partitioned table is limited.
///
/// The table keeps what a single partition has, too. An index or a check says in its expression which rows it is about:
///
/// ```
/// CREATE INDEX ON sales_north (day) WHERE paid     CASE WHEN apus_partition IN (3, 4, 5) THEN paid ELSE false END
/// ALTER TABLE sales_north ADD CHECK (day > 0)      CASE WHEN apus_partition IN (3, 4, 5) THEN day > 0 ELSE true END
/// ```
///
/// So whatever maintains or checks a table's rows needs to know nothing of it.
package struct PartitionScope: Hashable, Sendable {
  /// The number of the partition that has the index or constraint, then those of the partitions below it.
  package var numbers: [Int16]

  package init(numbers: [Int16]) { self.numbers = numbers }

  package init(of object: TableDescriptor, in catalog: CatalogSnapshot) {
    numbers = ([object] + catalog.partitions(below: object)).compactMap(\.partition?.number)
  }

  package func isOwned(by object: TableDescriptor) -> Bool { numbers.first == object.partition?.number }

  package func contains(_ row: Row, of table: TableDescriptor) -> Bool {
    guard let position = table.partitionPosition, case .int2(let number) = row[position] else { return false }
    return numbers.contains(number)
  }

  /// What is true of just the rows of these partitions.
  package func condition(on table: TableDescriptor) -> Expression {
    let type = Partitioning.columnType
    return .inList(.column(table.partitionPosition ?? 0, type), numbers.map { .constant(.int2($0), type) })
  }

  private func limiting(_ expression: Expression, on table: TableDescriptor, otherwise: Bool) -> Expression {
    let clause = WhenClause(condition: condition(on: table), result: expression.withoutRecord)
    return Expression.when([clause], otherwise: .constant(.bool(otherwise), .boolean), .boolean)
      .recording(expression.recordedFunctions)
  }

  package func limiting(_ predicate: IndexPredicate?, on table: TableDescriptor) -> IndexPredicate {
    let expression = predicate?.expression ?? .constant(.bool(true), .boolean)
    return IndexPredicate(expression: limiting(expression, on: table, otherwise: false), sql: predicate?.sql ?? "")
  }

  package func limiting(_ check: CheckConstraint, on table: TableDescriptor) -> CheckConstraint {
    var limited = check
    limited.expression = limiting(check.expression, on: table, otherwise: true)
    return limited
  }

  /// The scope of an expression that `limiting` has made, and the expression that it was given.
  fileprivate static func taken(
    from expression: Expression, on table: TableDescriptor
  ) -> (scope: PartitionScope, rest: Expression)? {
    guard let position = table.partitionPosition, case .when(let clauses, _, _) = expression.withoutRecord,
      clauses.count == 1, case .inList(.column(position, _), let elements) = clauses[0].condition
    else { return nil }
    let numbers = elements.compactMap { if case .constant(.int2(let number), _) = $0 { number } else { nil } }
    return (PartitionScope(numbers: numbers), clauses[0].result.recording(expression.recordedFunctions))
  }
}

extension TableDescriptor {
  /// Nil for an index of the whole table.
  package func scope(of index: IndexDescriptor) -> PartitionScope? {
    index.predicate.flatMap { PartitionScope.taken(from: $0.expression, on: self)?.scope }
  }

  /// Whether an index has entries for the rows of a partition.
  package func index(_ index: IndexDescriptor, covers number: Int16) -> Bool {
    scope(of: index)?.numbers.contains(number) ?? true
  }

  package func scope(of check: CheckConstraint) -> PartitionScope? {
    PartitionScope.taken(from: check.expression, on: self)?.scope
  }

  /// The predicate that the user wrote.
  package func ownPredicate(of index: IndexDescriptor) -> IndexPredicate? {
    guard let predicate = index.predicate, let taken = PartitionScope.taken(from: predicate.expression, on: self) else {
      return index.predicate
    }
    return predicate.sql.isEmpty ? nil : IndexPredicate(expression: taken.rest, sql: predicate.sql)
  }

  /// The check that the user wrote.
  package func withoutScope(_ check: CheckConstraint) -> CheckConstraint {
    var own = check
    own.expression = PartitionScope.taken(from: check.expression, on: self)?.rest ?? check.expression
    return own
  }

  /// One range with all rows of a scope; the whole table for none.
  package func range(of scope: PartitionScope?) -> KeyRange {
    guard let numbers = scope?.numbers else { return wholeRange }
    let live = liveNumbers.map { live in numbers.filter(live.contains) } ?? []
    let ranges = (live.isEmpty ? numbers : live).compactMap {
      try? keyRange(prefix: [.int2($0)], lower: nil, upper: nil)
    }
    .merged
    guard let first = ranges.first, let last = ranges.last else { return wholeRange }
    return KeyRange(lower: first.lower, upper: last.upper)
  }

  /// Gives a new partition, which has no rows yet, the indexes and constraints of the partition above it.
  package mutating func extendScopes(of parent: Int16, to number: Int16) {
    changeScopes(with: parent) { $0 + [number] }
  }

  /// Has the indexes and constraints of a partition follow it to another number.
  package mutating func moveScopes(from old: Int16, to new: Int16) {
    changeScopes(with: old) { $0.map { $0 == old ? new : $0 } }
    for (place, check) in checks.enumerated() {
      guard let position = check.notNullPosition, check.name == CheckConstraint.notNullName(position, in: old)
      else { continue }
      checks[place].name = CheckConstraint.notNullName(position, in: new)
    }
  }

  private mutating func changeScopes(with number: Int16, _ change: ([Int16]) -> [Int16]) {
    func changed(_ scope: PartitionScope?) -> PartitionScope? {
      scope.flatMap { $0.numbers.contains(number) ? PartitionScope(numbers: change($0.numbers)) : nil }
    }
    for (place, index) in indexes.enumerated() {
      guard let scope = changed(scope(of: index)) else { continue }
      indexes[place].predicate = scope.limiting(ownPredicate(of: index), on: self)
    }
    for (place, check) in checks.enumerated() {
      if let scope = changed(scope(of: check)) { checks[place] = scope.limiting(withoutScope(check), on: self) }
    }
    for (place, key) in foreignKeys.enumerated() {
      if let scope = changed(key.scope) { foreignKeys[place].scope = scope }
    }
  }
}

extension ForeignKey {
  /// Whether a row of its table has to keep it.
  package func applies(to row: Row, of table: TableDescriptor) -> Bool { scope?.contains(row, of: table) ?? true }

  /// Whether a changed row refers to what it did before. One that came from another partition may not have had to.
  package func isKept(from old: Row, to new: Row, of table: TableDescriptor) -> Bool {
    applies(to: old, of: table) && columns.allSatisfy { Datum.compare(old[$0], new[$0]) == 0 }
  }
}

extension CheckConstraint {
  /// No identifier of a user begins so.
  private static let notNullMark = "........not.null."

  fileprivate static func notNullName(_ position: Int, in number: Int16) -> String {
    "\(notNullMark)\(number).\(position)"
  }

  /// `NOT NULL` for a column of one partition.
  package init(notNull position: Int, of table: TableDescriptor, in partition: Partition) {
    let column = table.columns[position]
    self.init(
      name: Self.notNullName(position, in: partition.number),
      expression: .not(.isNull(.column(position, column.type))),
      sql: "CHECK (\(SQLText.identifier(column.name)) IS NOT NULL)")
  }

  /// The column, where it stands for `NOT NULL`.
  package var notNullPosition: Int? {
    guard name.utf8.starts(with: Self.notNullMark.utf8) else { return nil }
    return name.split(separator: ".").last.flatMap { Int($0) }.flatMap {
      expression.columnsUsed.contains($0) ? $0 : nil
    }
  }
}
