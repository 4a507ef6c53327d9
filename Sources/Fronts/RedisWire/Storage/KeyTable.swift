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
  /// Whether commands may store the forms of cluster version 13.
  let hasVersion13: Bool
  let hasVersion14: Bool
  let format: SchemaFormat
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
    guard hasColumns, !hasOthers, relation.keyPositions == [0, 1, 2], !hasRules, relation.partitioning == nil else {
      throw CommandError(
        "the table \(relation.schema).\(relation.name) was altered: it must keep its columns and its key, and have no "
          + "index, trigger, constraint or row security")
    }
    guard relation.primaryKey.hashColumnCount == 1 else {
      let name = "\(relation.schema).\(relation.name)"
      throw CommandError(
        "the key of \(name) has lost its hash, as in a dump without comments: run "
          + "SELECT create_distributed_table('\(name)', 'key')")
    }
    (self.relation, self.database, tablets) = (relation, database, catalog.map)
    let parts = catalog.map.parts(of: relation.wholeRange)
    soleTablet = parts.count == 1 ? parts[0].tablet : nil
    hasVersion13 = catalog.hasRedisVersion13
    hasVersion14 = catalog.hasRedisVersion14
    format = SchemaFormat(of: database, in: catalog)
    spreadsKeys =
      hasVersion13 && format >= .spreadKeys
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
    guard hasVersion14 else {
      throw CommandError("fields that expire need cluster version 14: run apus upgrade finalize")
    }
    guard format >= .expiringFields else {
      throw CommandError(
        "fields that expire need newer views in \(relation.schema): run CONFIG SET apus-renew-database \(database)")
    }
  }

  /// The row with a NULL for each dropped column.
  func padded(_ row: Row) -> Row {
    let missing = relation.columns.count - row.count
    return missing > 0 ? row + repeatElement(.null, count: missing) : row
  }

  // MARK: Document keys

  func documentKey(of key: Bytes, generation: Int = 0, member: Bytes = []) throws -> Bytes {
    try relation.documentKey(keyValues: [.bytes(key), .int8(Int64(generation)), .bytes(member)])
  }

  func documentKey(for row: Row) throws -> Bytes { try relation.documentKey(for: padded(row)) }

  /// The rows of one generation of a collection.
  func range(of key: Bytes, generation: Int) throws -> KeyRange {
    try relation.keyRange(prefix: [.bytes(key), .int8(Int64(generation))], lower: nil, upper: nil)
  }

  /// The rows of all keys whose hash is `bucket` or greater.
  func range(fromBucket bucket: UInt16) -> KeyRange {
    let start: Bytes = [UInt8(bucket >> 8), UInt8(bucket & 0xff)]
    return KeyRange(lower: relation.storage.keyPrefix + start, upper: relation.wholeRange.upper)
  }

  func range(ofBucket bucket: Int) -> KeyRange {
    var own = range(fromBucket: UInt16(bucket))
    if let next = UInt16(exactly: bucket + 1) { own.upper = range(fromBucket: next).lower }
    return own
  }

  func bucket(of row: Row) throws -> Int { Self.bucket(at: try documentKey(for: row)) }

  static func bucket(at documentKey: Bytes) -> Int { Int(documentKey.bigEndian(at: PrimaryKey.storageIDSize) >> 48) }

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
