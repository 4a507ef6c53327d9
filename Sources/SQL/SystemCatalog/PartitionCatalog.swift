import Binder
import Plan
import Schema
import Values

/// The relations of `pg_catalog` about partitions.
enum PartitionCatalog {
  static let all = [inherits, tables]

  static let inherits = VirtualTable(
    "pg_inherits", keys: ["inhrelid": .id, "inhparent": .target],
    ["inhrelid", "inhparent", "inhseqno", "inhdetachpending"]
  ) { input in
    input.objects.flatMap { object -> [Row] in
      guard let partition = object.partition else {
        return object.traits.parents.enumerated().map { place, parent -> Row in
          [.oid(object.id.rawValue), .oid(parent.rawValue), .int4(Int32(place + 1)), .bool(false)]
        }
      }
      var pairs: [(UInt32, UInt32)] = [(object.id.rawValue, (partition.parent ?? partition.table).rawValue)]
      pairs += input.catalog.listedIndexes(of: object).compactMap { index in index.parent.map { (index.oid, $0) } }
      return pairs.map { [.oid($0.0), .oid($0.1), .int4(1), .bool(false)] }
    }
  }

  static let tables = VirtualTable(
    "pg_partitioned_table", keys: ["partrelid": .id],
    ["partrelid", "partstrat", "partnatts", "partdefid", "partattrs", "partexprs", "partclass", "partcollation"]
  ) { input in
    let catalog = input.catalog
    return input.objects.compactMap { object in
      guard let partitioning = object.partition?.partitioning ?? object.declaredPartitioning,
        let table = object.partition.map({ catalog.tables[$0.table] }) ?? object
      else { return nil }
      let own = catalog.partitions(of: table).filter { $0.partition?.parent == object.partition.map { _ in object.id } }
      let others = own.first { $0.partition?.condition == nil }
      let shape = catalog.columns(of: object)
      let numbers = partitioning.columns.map { Datum.int2(Int16(clamping: (shape.position(ofColumn: $0) ?? -1) + 1)) }
      let expressions = partitioning.expressions.map(\.sql).joined(separator: ", ")
      let keys = table.keys(of: partitioning)
      let classes: [Datum] = keys.map { .oid(OperatorClass.standard(for: $0.expression.type.kind)?.oid ?? 0) }
      let derived = KeyCollations(table: table, catalog: catalog, facts: input.facts)
      let collations: [Datum] = keys.map { .collation(derived.oid(of: $0.expression, sql: $0.sql)) }
      return [
        .oid(object.id.rawValue), .text(partitioning.strategy.letter), .int2(Int16(clamping: numbers.count)),
        .oid(others?.id.rawValue ?? 0), .array(ArrayValue(numbers, of: .int2, lowerBound: 0)),
        expressions.isEmpty ? .null : .text(expressions),
        .array(ArrayValue(classes, of: .oid, lowerBound: 0)), .array(ArrayValue(collations, of: .oid, lowerBound: 0)),
      ]
    }
  }
}

extension CatalogSnapshot {
  func hasPartitions(_ object: TableDescriptor) -> Bool {
    guard let partition = object.partition else {
      return object.isTable && object.isDivided && !partitions(of: object).isEmpty
    }
    guard partition.partitioning != nil, let table = tables[partition.table] else { return false }
    return partitions(of: table).contains { $0.partition?.parent == object.id }
  }

  /// As `pg_get_partkeydef`; nil where there are no partitions.
  func shownPartitionKey(of object: TableDescriptor) -> String? {
    guard let table = object.partition.map({ tables[$0.table] }) ?? object else { return nil }
    return (object.partition?.partitioning ?? object.declaredPartitioning).map { partitioning in
      let names = table.keys(of: partitioning).map { $0.column != nil ? $0.sql : $0.sql.asIndexKey }
      return "\(partitioning.strategy)".uppercased() + " (\(names.joined(separator: ", ")))"
    }
  }
}

extension Partitioning.Strategy {
  /// As `pg_partitioned_table` has it.
  fileprivate var letter: String {
    switch self {
    case .list: "l"
    case .range: "r"
    case .hash: "h"
    }
  }
}

extension Partition {
  /// As `pg_get_expr` shows `relpartbound`.
  func shownBound(_ types: [SQLType]) -> String {
    switch bound {
    case .others: "DEFAULT"
    case .hash(let modulus, let remainder): "FOR VALUES WITH (modulus \(modulus), remainder \(remainder))"
    case .values(let values): "FOR VALUES IN (\(values.map { Self.shown($0, types[0]) }.joined(separator: ", ")))"
    case .range(let from, let to): "FOR VALUES FROM \(Self.shown(from, types)) TO \(Self.shown(to, types))"
    }
  }

  package static func shown(_ ends: [RangeEnd], _ types: [SQLType]) -> String {
    let texts = zip(ends, types).map { end, type in
      switch end {
      case .minimum: "MINVALUE"
      case .value(let value): shown(value, type)
      case .maximum: "MAXVALUE"
      }
    }
    return "(\(texts.joined(separator: ", ")))"
  }

  private static func shown(_ value: Datum, _ type: SQLType) -> String {
    if value.isNull { return "NULL" }
    let text = TextFormat.text(value, as: type)
    switch type.kind {
    case .int2, .int4, .int8, .numeric, .float4, .float8: return text
    case .boolean: return text == "t" ? "true" : "false"
    // `CatalogNames.naming` finds a label or an object's name by its type.
    case let kind where (kind.element ?? kind).isObjectName:
      return "\(Deparser.literal(text))::\(TypeCatalog.format(type))"
    default: return Deparser.literal(text)
    }
  }
}
