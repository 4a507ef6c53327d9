import Keys
import Schema
import Values

/// What the catalogs list as an index: a secondary one, or a primary key, whose rows are the table's own.
struct ListedIndex {
  var table: TableDescriptor
  /// Nil for the primary key.
  var index: IndexDescriptor?
  var oid: UInt32
  var hashColumnCount: Int
  var tablespace: TableID

  var name: String { index?.name ?? table.primaryKey.constraintName }
  var includes: [Int] { index?.includes ?? [] }
  var isUnique: Bool { index?.isUnique ?? true }
  var isPrimaryKey: Bool { index?.isPrimaryKey ?? true }

  struct Key {
    /// The position of the column; nil for an expression.
    var column: Int?
    var type: SQLType
    var sql: String
    var isDescending: Bool
    var nullsFirst: Bool

    var order: String {
      isDescending ? (nullsFirst ? " DESC" : " DESC NULLS LAST") : nullsFirst ? " NULLS FIRST" : ""
    }
    /// `pg_index.indoption`.
    var option: Int { (isDescending ? 1 : 0) | (nullsFirst ? 2 : 0) }
  }

  var keys: [Key] {
    if let index {
      return index.userKeys(of: table).map {
        Key(
          column: $0.column, type: $0.expression.type, sql: $0.sql, isDescending: $0.isDescending,
          nullsFirst: $0.nullsFirst)
      }
    }
    return table.primaryKey.columns.filter { $0.column != table.partitionPosition }.map { key in
      let column = table.columns[key.column]
      return Key(
        column: key.column, type: column.type, sql: Deparser.quoted(column.name), isDescending: key.descending,
        nullsFirst: key.descending)
    }
  }

  /// As `pg_get_indexdef`. PostgreSQL has no word for the columns that are hashed: they have YugabyteDB's.
  /// - Parameter tableName: nil for the full one.
  func definition(isPretty: Bool = false, tableName: String? = nil) -> String {
    let keys = keys.enumerated().map { place, key in
      key.sql + (place < hashColumnCount ? " HASH" : key.order)
    }
    var text = "CREATE \(isUnique ? "UNIQUE " : "")INDEX \(Deparser.quoted(name)) ON "
    text += tableName ?? "\(Deparser.quoted(table.schema)).\(Deparser.quoted(table.name))"
    text += " USING btree (\(keys.joined(separator: ", ")))"
    if !includes.isEmpty {
      text += " INCLUDE (\(includes.map { Deparser.quoted(table.columns[$0].name) }.joined(separator: ", ")))"
    }
    if index?.nullsAreEqual ?? false { text += " NULLS NOT DISTINCT" }
    if let predicate = index?.predicate {
      text += " WHERE \(isPretty ? predicate.sql.pretty : predicate.sql)"
    }
    return text
  }
}

extension TableDescriptor {
  /// Whether it has a primary key, be it its rows' own or one that can be deferred.
  var hasPrimaryKey: Bool { hasUserKey || indexes.contains(where: \.isPrimaryKey) }
}

extension CatalogSnapshot {
  func listedIndexes(of table: TableDescriptor) -> [ListedIndex] {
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

  var listedIndexes: [ListedIndex] { sortedTables.flatMap { listedIndexes(of: $0) } }
}

extension String {
  /// An expression as PostgreSQL shows it where it is asked to be pretty: without the brackets around the whole.
  var withoutOuterBrackets: String {
    guard utf8.first == UInt8(ascii: "("), utf8.last == UInt8(ascii: ")") else { return self }
    var (depth, quote): (Int, UInt8?) = (0, nil)
    for (index, byte) in utf8.enumerated() {
      if let open = quote {
        if byte == open { quote = nil }
      } else if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\"") {
        quote = byte
      } else if byte == UInt8(ascii: "(") {
        depth += 1
      } else if byte == UInt8(ascii: ")") {
        depth -= 1
        if depth == 0, index < utf8.count - 1 { return self }
      }
    }
    return String(dropFirst().dropLast())
  }

  /// As PostgreSQL shows an expression to people: without the brackets around all of it, and around what is simply cast.
  var pretty: String {
    let text = withoutOuterBrackets
    // The search takes long, and most expressions have no cast.
    guard text.contains(")::") else { return text }
    return text.replacing(#/(^|[\s(,\[])\(((?:[\w.]|"[^"]*")+(?:\([^()]*\))?)\)::/#) { match in
      "\(match.1)\(match.2)::"
    }
  }
}
