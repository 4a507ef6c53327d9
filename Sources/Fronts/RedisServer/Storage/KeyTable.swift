import Expressions
import Keys
import Operations
import Schema
import Values

/// One version of the table that holds a numbered database. The module's page shows its rows.
final class KeyTable: Sendable {
  enum Column: Int, CaseIterable {
    case key, generation, member, type, version, expiresAt, members, size, position, score, value

    var definition: (name: String, type: SQLType) {
      switch self {
      case .key: ("key", .bytea)
      case .generation: ("generation", .int8)
      case .member: ("member", .bytea)
      case .type: ("type", .int2)
      case .version: ("version", .int8)
      case .expiresAt: ("expires_at", .int8)
      case .members: ("members", .int8)
      case .size: ("size", .int8)
      case .position: ("position", .int8)
      case .score: ("score", .float8)
      case .value: ("value", .bytea)
      }
    }
  }

  let database: Int
  let relation: TableDescriptor
  /// As of the catalog that the table was found in.
  let tablets: TabletMap
  /// Nil where it has several.
  let soleTablet: TabletID?
  let positions: KeyPositions
  let format: RedisSchemaFormat
  /// Whether keys get chunks and origins. The schema's views have to read them, and a publication's consumers would not.
  let spreadsKeys: Bool
  /// Nil where no keyspace events are published.
  let keyEvents: KeyEvents?
  /// The lists whose blocking pops leave a `Receipt`.
  let redeliveredLists: Glob?
  /// The columns that a leader reads.
  let whole: RelationUse
  let withoutKey: RelationUse
  let withoutValue: RelationUse
  /// Where prefixes place the keys: one for each partition, in the order of their numbers. The last one is empty.
  private let prefixes: [Bytes]
  private let tablespaces: [Int16: TableID]

  static let name = "data"
  static let nulls = Row(nulls: Column.allCases.count)

  static func schema(of database: Int) -> String {
    database == RedisLimits.functionDatabase ? "kv_functions" : "kv\(database)"
  }

  /// - Throws: where SQL has given the table something that commands would not maintain or obey.
  init(_ relation: TableDescriptor, database: Int, in catalog: CatalogSnapshot) throws {
    // A restored dump adds the key last, which leaves the row id behind as a dropped column.
    let hasOthers = relation.columns.dropFirst(Column.allCases.count).contains { !$0.isHidden }
    let hasColumns = relation.columns.prefix(Column.allCases.count).elementsEqual(Column.allCases) {
      $0.name == $1.definition.name && $0.type == $1.definition.type && $0.isNotNull == ($1.rawValue < 3)
    }
    let hasRules =
      !relation.indexes.isEmpty || !relation.triggers.isEmpty || !relation.checks.isEmpty
      || !relation.foreignKeys.isEmpty || relation.traits.hasRowSecurity || !catalog.referencing(relation.id).isEmpty
    guard hasColumns, !hasOthers, relation.userKeyPositions == [0, 1, 2], !hasRules,
      relation.partitioning == nil || relation.regionalRule?.listsPrefixes == true
    else {
      throw CommandError(
        "the table \(relation.schema).\(relation.name) was altered: it must keep its columns and its key, and have no "
          + "index, trigger, constraint or row security")
    }
    guard relation.primaryKey.hashColumnCount == 1 || relation.primaryKey.hashesTags else {
      let name = "\(relation.schema).\(relation.name)"
      let remedy = "ALTER TABLE \(name) SET (\(HashTag.parameter))"
      throw CommandError("the key of \(name) has lost its hash, as in a dump without comments: run \(remedy)")
    }
    (self.relation, self.database, tablets) = (relation, database, catalog.map)
    let parts = catalog.map.parts(of: relation.wholeRange)
    soleTablet = parts.count == 1 ? parts[0].tablet : nil
    positions = KeyPositions(in: relation)
    prefixes = relation.regionalRule?.values.map { Bytes(text: $0.first ?? "") } ?? []
    tablespaces = catalog.tablespaces(ofRegional: relation)
    format = RedisSchemaFormat(of: database, in: catalog)
    spreadsKeys =
      format >= .spreadKeys
      && !catalog.publications.contains { catalog.published(relation, by: $0) != nil }
    let events = KeyEvents(of: catalog)
    keyEvents = events.isOn && database < RedisLimits.databaseCount ? events : nil
    let pattern = ClusterParameter.redeliveredLists.value(in: catalog)
    redeliveredLists = pattern.isEmpty ? nil : try? Glob(Bytes(text: pattern))
    let all = Column.allCases.map(\.rawValue)
    whole = RelationUse(relation, columns: all, of: relation)
    withoutKey = RelationUse(relation, columns: Array(all.dropFirst(3)), of: relation)
    withoutValue = RelationUse(relation, columns: all.dropLast(), of: relation)
  }

  func requireExpiringFields() throws {
    guard format >= .expiringFields else {
      throw CommandError(
        "fields that expire need newer views in \(relation.schema): run CONFIG SET apus-renew-database \(database)")
    }
  }

  /// The row with its hidden columns: the number of its partition, and a NULL for each dropped one.
  func padded(_ row: Row) -> Row {
    let missing = relation.columns.count - row.count
    var whole = missing > 0 ? row + repeatElement(.null, count: missing) : row
    if let position = relation.partitionPosition { whole[position] = .int2(partition(of: row.bytes(.key))) }
    return whole
  }

  /// The number of the partition that has a key; 0 where prefixes do not place the keys.
  func partition(of key: Bytes) -> Int16 { prefixes.firstIndex { key.starts(with: $0) }.map { Int16($0 + 1) } ?? 0 }

  func tablespace(of key: Bytes) -> TableID { tablespaces[partition(of: key)] ?? relation.tablespace }

  /// What the tablets that have some keys have of the table.
  func ranges(around keys: [Bytes]) -> [KeyRange] {
    keys.compactMap { key in (try? documentKey(of: key)).flatMap(tablets.part(with:))?.range }
      .map { $0.intersection(relation.wholeRange) }.merged
  }

  // MARK: Document keys

  func documentKey(of key: Bytes, generation: Int = 0, member: Bytes = []) throws -> Bytes {
    try relation.documentKey(keyValues: keyValues([.bytes(key), .int8(Int64(generation)), .bytes(member)], of: key))
  }

  func documentKey(for row: Row) throws -> Bytes { try relation.documentKey(for: padded(row)) }

  /// The rows of one generation of a collection.
  func range(of key: Bytes, generation: Int) throws -> KeyRange {
    try relation.keyRange(prefix: keyValues([.bytes(key), .int8(Int64(generation))], of: key), lower: nil, upper: nil)
  }

  private func keyValues(_ values: [Datum], of key: Bytes) -> [Datum] {
    prefixes.isEmpty ? values : [.int2(partition(of: key))] + values
  }

  /// The first three columns of the row at a document key.
  func keyColumns(at documentKey: Bytes) throws -> Row { Array(try relation.keyValues(of: documentKey).suffix(3)) }

  func position(of row: Row) throws -> Int { positions.position(at: try documentKey(for: row)) }

  // MARK: Reads

  /// A read of whole rows, in key order.
  func read(_ selection: KeySelection, withValues: Bool = true, limit: Int? = nil) -> TableRead {
    let count = Column.allCases.count
    var read = relation.read(Array(0..<(withValues ? count : count - 1)), of: selection, where: nil, limit: limit)
    if !withValues, case .rows(let projection, _) = read.pipeline.output {
      read.pipeline.output = .rows(projection: projection + [.constant(.null, .bytea)], limit: limit)
    }
    return read
  }

  /// Yields a row if the database has a key, expired or not.
  var anyKey: TableRead {
    let type = Expression.column(Column.type.rawValue, .int2)
    let others = [Datum.null, .int2(Head.Kind.none.rawValue)]
    let isKey = Expression.and(others.map { .isDistinct(type, .constant($0, .int2)) })
    return relation.read([Column.type.rawValue], of: .ranges([relation.wholeRange]), where: isKey, limit: 1)
  }
}

extension [Datum] {
  subscript(column: KeyTable.Column) -> Datum {
    get { self[column.rawValue] }
    set { self[column.rawValue] = newValue }
  }

  func bytes(_ column: KeyTable.Column) -> Bytes { if case .bytes(let bytes) = self[column] { bytes } else { [] } }

  func integer(_ column: KeyTable.Column) -> Int? {
    if case .int8(let number) = self[column] { Int(number) } else { nil }
  }

  /// Whether a row of a `KeyTable` is a key's head, and no member.
  var isHead: Bool { integer(.generation) == 0 }

  /// Whether it is the head of a key, expired or not.
  var isKey: Bool { if case .int2(let type) = self[.type] { type != Head.Kind.none.rawValue } else { false } }

  /// About what a row of a `KeyTable` takes in memory.
  var storedBytes: Int {
    bytes(.key).count + bytes(.member).count + bytes(.value).count + 2 * RedisLimits.overheadBytes
  }
}
