import Binder
import Expressions
import Keys
import Schema
import Values

/// What the catalogs list as an index: a secondary one, or a primary key, whose rows are the table's own.
package struct ListedIndex {
  package var table: TableDescriptor
  /// Nil for the primary key.
  package var index: IndexDescriptor?
  package var oid: UInt32
  package var hashColumnCount: Int
  package var tablespace: TableID
  /// Whether its table has partitions instead of rows.
  package var isPartitioned = false
  /// The index that it is a partition of.
  package var parent: UInt32?
  /// False while a partition has no index that belongs to it.
  package var coversPartitions = true
  /// Of that of a partition.
  var comment: String?

  package var name: String { index?.name ?? table.primaryKey.constraintName }
  package var includes: [Int] { index?.includes ?? table.primaryKey.includes.filter(table.columns.indices.contains) }
  package var isUnique: Bool { index.map { $0.isUnique || $0.isTemporal } ?? true }
  package var isPrimaryKey: Bool { index?.isPrimaryKey ?? true }

  package struct Key {
    /// The position of the column; nil for an expression.
    package var column: Int?
    var expression: Expression
    package var type: SQLType { expression.type }
    package var sql: String
    package var isDescending: Bool
    package var nullsFirst: Bool

    var order: String {
      isDescending ? (nullsFirst ? " DESC" : " DESC NULLS LAST") : nullsFirst ? " NULLS FIRST" : ""
    }
    func shown(isPretty: Bool, withCollation: Bool = true) -> String {
      if column != nil { return sql }
      let (key, clause) = sql.splittingCollation
      return (isPretty ? key.pretty : key).asIndexKey + (withCollation ? clause : "")
    }
    /// `pg_index.indoption`.
    var option: Int { (isDescending ? 1 : 0) | (nullsFirst ? 2 : 0) }
  }

  package var keys: [Key] {
    if let index {
      return index.userKeys(of: table).map {
        Key(
          column: $0.column, expression: $0.expression, sql: $0.sql, isDescending: $0.isDescending,
          nullsFirst: $0.nullsFirst)
      }
    }
    let stored = table.primaryKey.columns
    return table.declaredKeyPositions.compactMap { position in stored.first { $0.column == position } }.map { key in
      let column = table.columns[key.column]
      return Key(
        column: key.column, expression: .column(key.column, column.type), sql: Deparser.quoted(column.name),
        isDescending: key.descending,
        nullsFirst: key.descending)
    }
  }

  /// As `pg_get_indexdef`. Programs run that text on PostgreSQL, which has no word for the columns that are hashed. So only the pretty
  /// form, which psql shows, has YugabyteDB's.
  /// - Parameter tableName: nil for the full one.
  package func definition(isPretty: Bool = false, tableName: String? = nil) -> String {
    var text = "CREATE \(isUnique ? "UNIQUE " : "")INDEX \(Deparser.quoted(name)) ON "
    if isPartitioned, !isPretty { text += "ONLY " }
    text += tableName ?? "\(Deparser.quoted(table.schema)).\(Deparser.quoted(table.name))"
    text += " " + shape(isPretty: isPretty)
    if let predicate = index?.predicate {
      text += " WHERE \(isPretty ? predicate.sql.pretty : predicate.sql)"
    }
    return text
  }

  /// From `USING` to the storage parameters.
  func shape(isPretty: Bool, withOperators: Bool = false) -> String {
    // The user has not asked for the hash of an index in a colocation group.
    let isDeclared =
      index.map { hashColumnCount > 1 || !table.canColocate($0, in: tablespace) } ?? table.keyLayout.declaredKey.isEmpty
    let hashedCount = isPretty && isDeclared ? hashColumnCount : 0
    func shown(_ options: [String]) -> String {
      let pairs = options.map { $0.split(separator: "=", maxSplits: 1).map(String.init) }
      return
        "(\(pairs.map { "\($0[0])=\(Deparser.quoted($0[$0.count - 1]).replacingBytes("\"", with: "'"))" }.joined(separator: ", ")))"
    }
    let method = index?.method
    let keys = keys.enumerated().map { place, key in
      var text = key.shown(isPretty: isPretty)
      let usage = method?.keys.dropFirst(place).first
      if let usage, let named = OperatorClass.with(oid: usage.operatorClass),
        !named.isStandard || !usage.options.isEmpty
      {
        text += " " + named.name + (usage.options.isEmpty ? "" : " " + shown(usage.options))
      }
      text += place < hashedCount ? " HASH" : key.order
      if withOperators, let name = usage?.exclusionOperator {
        let resolved = try? FunctionCatalog.resolveOperator(name, left: key.expression.type, right: key.expression.type)
        text += " WITH " + Deparser.marked(name, of: resolved?.function)
      }
      return text
    }
    var text = "USING \(method?.name ?? .btree) (\(keys.joined(separator: ", ")))"
    if !includes.isEmpty {
      text += " INCLUDE (\(includes.map { Deparser.quoted(table.columns[$0].name) }.joined(separator: ", ")))"
    }
    if index?.nullsAreEqual ?? false { text += " NULLS NOT DISTINCT" }
    if let options = method?.options, !options.isEmpty { text += " WITH " + shown(options) }
    return text
  }
}

extension CatalogSnapshot {
  /// - Parameter object: a table or a partition; as the catalog holds it, or presented.
  package func listedIndexes(of object: TableDescriptor) -> [ListedIndex] {
    let object = tables[object.id] ?? object
    let listed = indexes(of: presented(object))
    return object.partition == nil && !object.isDivided ? listed : listed.map { placed($0, of: object) }
  }

  package func hasIndex(named name: String, in schema: String) -> Bool {
    let holders = namesakes(name).joined().compactMap { tables[$0] }
    return holders.contains { object in
      object.schema == schema && (object.isTable || object.partition != nil)
        && listedIndexes(of: object).contains { $0.name == name }
    }
  }

  private func indexes(of table: TableDescriptor) -> [ListedIndex] {
    let secondary = table.indexes.map { index in
      ListedIndex(
        table: table, index: index, oid: index.relation.rawValue,
        hashColumnCount: tables[index.relation]?.primaryKey.hashColumnCount ?? 0,
        tablespace: tables[index.relation]?.tablespace ?? table.tablespace)
    }
    guard table.hasUserKey else { return secondary }
    let key = ListedIndex(
      table: table, index: nil, oid: table.partIDs[.primaryKeyIndex] ?? 0,
      hashColumnCount: table.primaryKey.hashColumnCount, tablespace: table.tablespace)
    return [key] + secondary
  }
}
