import Batches
import Binder
import Expressions
import Keys
import Schema
import Syntax
import SystemCatalog
import Values

/// Turns `FOR VALUES …` into the rows that a partition has.
struct PartitionBuilder {
  let context: BindingContext
  let table: TableDescriptor
  /// The partition that the new one is a part of; nil for one of the table's own.
  var parent: TableDescriptor?
  /// Of the partition, for messages.
  let name: String

  func partition(_ syntax: PartitionSyntax.Bound) throws(SQLError) -> Partition {
    try partition(within: try bound(syntax))
  }

  func partition(within bound: Partition.Bound) throws(SQLError) -> Partition {
    for other in siblings {
      guard let taken = other.partition?.bound else { continue }
      if case .others = taken, case .others = bound {
        throw SQLError("42P17", "partition \"\(name)\" conflicts with existing default partition \"\(other.name)\"")
      }
      if case .hash(let own, _) = bound, case .hash(let modulus, _) = taken, max(own, modulus) % min(own, modulus) != 0
      {
        throw SQLError("42P17", "every hash partition modulus must be a factor of the next larger modulus")
      }
      guard !overlaps(bound, taken) else {
        throw SQLError("42P17", "partition \"\(name)\" would overlap partition \"\(other.name)\"")
      }
    }
    var partition = Partition(table: table.id, bound: bound, condition: try condition(of: bound))
    partition.parent = parent?.id
    return partition
  }

  /// The partitions that divide the same rows.
  var siblings: [TableDescriptor] {
    context.catalog.partitions(of: table).filter { $0.partition?.parent == parent?.id }
  }

  // MARK: - Bounds

  private var partitioning: Partitioning? { parent.map { $0.partition?.partitioning } ?? table.partitioning }
  private var keys: [IndexKey] { partitioning.map { table.keys(of: $0) } ?? [] }
  /// An expression stands as a column of its type.
  private var key: [ColumnDescriptor] {
    keys.map { key in
      key.column.map { table.columns[$0] }
        ?? ColumnDescriptor(id: 0, name: key.sql, type: key.expression.type, isNotNull: false, defaultValue: nil)
    }
  }

  private func bound(_ syntax: PartitionSyntax.Bound) throws(SQLError) -> Partition.Bound {
    switch (syntax, partitioning?.strategy) {
    case (.others, .hash):
      throw SQLError(.invalidTableDefinition, "a hash-partitioned table may not have a default partition")
    case (.others, _): return .others
    case (.hash(let modulus, let remainder), .hash):
      guard modulus > 0 else {
        throw SQLError(.invalidTableDefinition, "modulus for hash partition must be an integer value greater than zero")
      }
      guard (0..<modulus).contains(remainder) else {
        throw SQLError(.invalidTableDefinition, "remainder for hash partition must be less than modulus")
      }
      return .hash(modulus: modulus, remainder: remainder)
    case (.values(let items), .list):
      var values: [Datum] = []
      for item in items { values.append(try value(item, of: key[0])) }
      return .values(values)
    case (.range(let from, let to), .range):
      let bound = (try ends(from), try ends(to))
      guard isLess(bound.0, bound.1) else {
        throw SQLError(
          "42P17", "empty range bound specified for partition \"\(name)\"",
          detail:
            "Specified lower bound \(Partition.shown(bound.0, key.map(\.type))) is greater than or equal to upper "
            + "bound \(Partition.shown(bound.1, key.map(\.type))).")
      }
      return .range(from: bound.0, to: bound.1)
    case (_, let strategy):
      let kind = strategy == .list ? "list" : strategy == .range ? "range" : "hash"
      throw SQLError(.invalidTableDefinition, "invalid bound specification for a \(kind) partition")
    }
  }

  private func value(_ syntax: ExpressionSyntax, of column: ColumnDescriptor) throws(SQLError) -> Datum {
    var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    binder.clause = "partition bound"
    if let location = syntax.firstColumn {
      throw SQLError(.featureNotSupported, "cannot use column reference in partition bound expression", at: location)
    }
    let bound = try binder.bindAssignment(syntax, to: column)
    return try bound.evaluate(
      row: [],
      EvaluationContext(statementTime: context.now, transactionTime: context.now, settings: context.format))
  }

  private func ends(_ items: [ExpressionSyntax]) throws(SQLError) -> [Partition.RangeEnd] {
    guard items.count == key.count else {
      throw SQLError(
        .invalidTableDefinition, "FROM and TO must specify exactly one value per partitioning column",
        at: items.first?.location)
    }
    var ends: [Partition.RangeEnd] = []
    for (item, column) in zip(items, key) {
      if case .column(let names, _) = item, names.count == 1, ["minvalue", "maxvalue"].contains(names[0]) {
        ends.append(names[0] == "minvalue" ? .minimum : .maximum)
        continue
      }
      let value = try value(item, of: column)
      guard !value.isNull else {
        throw SQLError("42P17", "cannot specify NULL in range bound", at: item.location)
      }
      ends.append(.value(value))
    }
    for (end, next) in zip(ends, ends.dropFirst()) {
      switch (end, next) {
      case (.value, _), (.minimum, .minimum), (.maximum, .maximum): continue
      case (.minimum, _): throw SQLError(.datatypeMismatch, "every bound following MINVALUE must also be MINVALUE")
      case (.maximum, _): throw SQLError(.datatypeMismatch, "every bound following MAXVALUE must also be MAXVALUE")
      }
    }
    return ends
  }

  private func isLess(_ a: [Partition.RangeEnd], _ b: [Partition.RangeEnd]) -> Bool {
    for ((first, second), column) in zip(zip(a, b), key) {
      switch (first, second) {
      case (.minimum, .minimum), (.maximum, .maximum): continue
      case (.minimum, _), (_, .maximum): return true
      case (.maximum, _), (_, .minimum): return false
      case (.value(let x), .value(let y)):
        let order = Datum.compare(x, y, as: column.type)
        if order != 0 { return order < 0 }
      }
    }
    return false
  }

  private func overlaps(_ a: Partition.Bound, _ b: Partition.Bound) -> Bool {
    switch (a, b) {
    case (.values(let x), .values(let y)):
      x.contains { value in
        y.contains {
          $0.isNull || value.isNull ? $0.isNull && value.isNull : Datum.compare($0, value, as: key[0].type) == 0
        }
      }
    case (.range(let fromA, let toA), .range(let fromB, let toB)): isLess(fromA, toB) && isLess(fromB, toA)
    // Both take the same rows of each modulus that divides the two.
    case (.hash(let m, let r), .hash(let n, let s)): (r - s) % Self.commonDivisor(m, n) == 0
    default: false
    }
  }

  private static func commonDivisor(_ a: Int, _ b: Int) -> Int { b == 0 ? a : commonDivisor(b, a % b) }

  // MARK: - Conditions

  /// Partitions of directory format 9 divide their rows by another hash. A new one beside them has to use the same.
  private var hasPostgresHash: Bool {
    siblings.allSatisfy { if case .call(.inHashPartition, _, _)? = $0.partition?.condition { true } else { false } }
  }

  private func condition(of bound: Partition.Bound) throws(SQLError) -> Expression? {
    let columns = keys.map(\.expression)
    switch bound {
    case .others: return nil
    case .hash(let modulus, let remainder) where hasPostgresHash:
      let numbers = [modulus, remainder].map { Expression.constant(.int4(Int32(clamping: $0)), .int4) }
      // Blanks at the end of a `character` do not count.
      let values = columns.map { $0.type.kind == .char ? Expression.cast($0, to: .text, isExplicit: false) : $0 }
      return .call(.inHashPartition, numbers + values, .boolean)
    case .hash(let modulus, let remainder):
      // 24 bits of a digest of the values as text.
      let text = key.map { "coalesce(\(Deparser.quoted($0.name))::text, '')" }.joined(separator: " || ',' || ")
      let digest = "decode(md5(\(text)), 'hex')"
      let bytes = (0..<3).map { "get_byte(\(digest), \($0)) * \(1 << ($0 * 8))" }.joined(separator: " + ")
      let query = try StoredQuery.parse("SELECT mod(\(bytes), \(modulus)) = \(remainder)")
      var binder = ExpressionBinder(
        context: context.withBuiltInNames, scopes: Scopes([try Scope(table: table, alias: nil, at: nil)]),
        parameters: ParameterTypes(count: 0, given: []))
      return try binder.bindCondition(query.items[0].value)
    case .values(let values):
      let known = values.filter { !$0.isNull }.map { Expression.constant($0, columns[0].type) }
      let isListed = known.isEmpty ? nil : Expression.inList(columns[0], known)
      guard known.count < values.count else { return isListed }
      return isListed.map { .or([.isNull(columns[0]), $0]) } ?? .isNull(columns[0])
    case .range(let from, let to):
      // Rows with NULL belong to the default partition.
      return .and(
        columns.map { .not(.isNull($0)) } + [
          try compared(columns[...], from[...], isLower: true), try compared(columns[...], to[...], isLower: false),
        ])
    }
  }

  /// `(a, b) >= (x, y)`, or `(a, b) < (x, y)`, as the two ends of a range are compared.
  private func compared(
    _ columns: ArraySlice<Expression>, _ ends: ArraySlice<Partition.RangeEnd>, isLower: Bool
  ) throws(SQLError) -> Expression {
    guard let column = columns.first, let end = ends.first else { return .constant(.bool(isLower), .boolean) }
    guard case .value(let value) = end else {
      // Every value is above MINVALUE and below MAXVALUE.
      if case .minimum = end { return .constant(.bool(isLower), .boolean) }
      return .constant(.bool(!isLower), .boolean)
    }
    var binder = ExpressionBinder(context: context.withBuiltInNames, parameters: ParameterTypes(count: 0, given: []))
    let constant = Expression.constant(value, column.type)
    if columns.count == 1 {
      return try binder.operation(isLower ? ">=" : "<", left: column, right: constant, operands: [], at: nil)
    }
    let beyond = try binder.operation(isLower ? ">" : "<", left: column, right: constant, operands: [], at: nil)
    let equal = try binder.operation("=", left: column, right: constant, operands: [], at: nil)
    let rest = try compared(columns.dropFirst(), ends.dropFirst(), isLower: isLower)
    return .or([beyond, .and([equal, rest])])
  }
}
