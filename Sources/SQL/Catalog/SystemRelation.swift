import Values

/// A relation of `pg_catalog` or `information_schema` as PostgreSQL 15 has it: its id and its columns.
struct SystemRelation: Sendable {
  struct Column: Sendable {
    var name: String
    var type: SQLType
    /// What a row has there where nothing else is said: NULL, or nothing of its type in a column that is NOT NULL.
    var standard: Datum
  }

  var schema: String
  var name: String
  var oid: UInt32
  var isView: Bool
  var columns: [Column]

  static let all: [SystemRelation] = {
    var relations: [SystemRelation] = []
    _ = CatalogTable.relations.rows { row in
      let (schema, name, oid, kind) = (row.text(), row.text(), row.number(), row.character())
      row.skip()
      let (column, type, isNotNull) = (row.text(), row.number(), row.flag())
      if relations.last?.oid != oid {
        relations.append(SystemRelation(schema: schema, name: name, oid: oid, isView: kind == "v", columns: []))
      }
      relations[relations.count - 1].columns.append(Column(column, Self.type(type), isNotNull: isNotNull))
    }
    return relations
  }()

  static func named(_ name: String, in schema: String) -> SystemRelation? {
    all.first { $0.name == name && $0.schema == schema }
  }

  /// The domains of `information_schema` are sent as the types that they are made of.
  private static func type(_ oid: UInt32) -> SQLType {
    switch oid {
    case 13_221: .int4
    case 13_224: SQLType(.varchar)
    case 13_226: .name
    case 13_232: .timestampTZ
    case 13_234: SQLType(.varchar, .length(3))
    default: TypeCatalog.kind(oid: oid).map { SQLType($0) } ?? .text
    }
  }
}

extension SystemRelation.Column {
  fileprivate init(_ name: String, _ type: SQLType, isNotNull: Bool) {
    self.name = name
    self.type = type
    standard =
      if !isNotNull {
        .null
      } else {
        switch type.representation {
        case .boolean: .bool(false)
        case .int2: .int2(0)
        case .int4: .int4(0)
        case .int8: .int8(0)
        case .float4: .float4(0)
        case .oid: .oid(0)
        case .text: .text("")
        case .array: .array(ArrayValue([], of: type.kind.element ?? .text))
        default: .null
        }
      }
  }
}

extension VirtualTable {
  /// What the rows of a relation follow from, and so how long they stay as they are.
  enum Source {
    case program, catalog
    /// The search path, the settings, or what other nodes say.
    case moment
  }

  /// A relation of PostgreSQL's, with all columns that it has there.
  /// - Parameters:
  ///   - filled: the columns that `rows` yields, in its order; all others have their standard value.
  ///   - owner: the column with the table that a row is about, where `rows` can go by `Input.chosen`.
  init(
    _ name: String, in schema: String = "pg_catalog", from source: Source = .catalog, owner: String? = nil,
    _ filled: [String] = [],
    rows: @escaping @Sendable (VirtualTables.Input) -> [Row] = { _ in [] }
  ) {
    guard let relation = SystemRelation.named(name, in: schema) else {
      preconditionFailure("PostgreSQL has no relation \(schema).\(name)")
    }
    let places = filled.map { column -> Int in
      guard let place = relation.columns.firstIndex(where: { $0.name == column }) else {
        preconditionFailure("\(schema).\(name) has no column \(column)")
      }
      return place
    }
    // Tables know their own id, by which `pg_description` and its like name them.
    let hasTableOID = !relation.isView
    var values = relation.columns.map(\.standard)
    if hasTableOID { values.append(.oid(relation.oid)) }
    let standard = values
    var columns: [(name: String, type: SQLType)] = relation.columns.map { ($0.name, $0.type) }
    if hasTableOID { columns.append((name: "tableoid", type: .oid)) }
    let cache = RowCache(source)
    let ownerPlace = relation.columns.firstIndex { $0.name == owner }
    self.init(schema: schema, name: name, oid: relation.oid, columns: columns) { input in
      var input = input
      input.chosen = ownerPlace.flatMap { input.tables(namedBy: $0) }
      return cache.rows(for: input, where: input.filter) {
        rows(input).map { values in
          var row = standard
          for (place, value) in zip(places, values) { row[place] = value }
          return row
        }
      }
    }
    hiddenCount = hasTableOID ? 1 : 0
  }
}
