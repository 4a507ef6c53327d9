import Values

/// A relation of `pg_catalog` or `information_schema` as PostgreSQL has it: its id and its columns.
package struct SystemRelation: Sendable {
  package struct Column: Sendable {
    package var name: String
    package var type: SQLType
    /// What a row has there where nothing else is said: NULL, or nothing of its type in a column that is NOT NULL.
    package var standard: Datum
  }

  package var schema: String
  package var name: String
  package var oid: UInt32
  package var isView: Bool
  package var columns: [Column]

  /// Those of PostgreSQL 15.
  package static let all = read(.relations)
  /// Those that PostgreSQL 18 adds, or has with other columns.
  package static let changedIn18 = read(.relations18)

  private static func read(_ table: CatalogTable) -> [SystemRelation] {
    var relations: [SystemRelation] = []
    _ = table.rows { row in
      let (schema, name, oid, kind) = (row.text(), row.text(), row.number(), row.character())
      row.skip()
      let (column, type, isNotNull) = (row.text(), row.number(), row.flag())
      if relations.last?.oid != oid {
        relations.append(SystemRelation(schema: schema, name: name, oid: oid, isView: kind == "v", columns: []))
      }
      relations[relations.count - 1].columns.append(Column(column, Self.type(type), isNotNull: isNotNull))
    }
    return relations
  }

  package static func named(_ name: String, in schema: String, of dialect: Dialect = .postgres15) -> SystemRelation? {
    func isIt(_ relation: SystemRelation) -> Bool { relation.name == name && relation.schema == schema }
    return (dialect >= .postgres18 ? changedIn18.first(where: isIt) : nil) ?? all.first(where: isIt)
  }

  /// The domains of `information_schema` are sent as the types that they are made of.
  private static func type(_ oid: UInt32) -> SQLType {
    StandardDomain.allCases.first { $0.oid == oid }?.type ?? TypeCatalog.kind(oid: oid).map { SQLType($0) } ?? .text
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
