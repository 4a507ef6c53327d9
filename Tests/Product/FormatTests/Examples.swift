import Expressions
import Keys
import MVCC
import Schema
import Values

/// What the samples are made of. Fields of one type have different values, so that an exchange of two shows.
enum Example {
  static let time = HybridTime(rawValue: 0x0102_0304_0506_0708)
  static let later = HybridTime(rawValue: 0x0102_0304_0506_0800)
  static let transaction = TransactionID(start: time, client: 0x1122, gateway: NodeID(3))
  static let range = KeyRange(lower: [1], upper: [2, 3])
  static let documents = [
    DocumentWrite(documentKey: [1], packedRow: [2]), DocumentWrite(documentKey: [3], packedRow: nil),
    DocumentWrite(documentKey: [4], packedRow: [5], fate: .moved),
    DocumentWrite(documentKey: [6], packedRow: nil, fate: .moved),
  ]

  /// A value of every type that a column can have.
  static func values() throws -> [(name: String, type: SQLType, value: Datum)] {
    let texts: KeyValuePairs<String, (TypeKind, String)> = [
      "boolean": (.boolean, "t"), "int2": (.int2, "-2"), "int4": (.int4, "300"), "int8": (.int8, "-5000000000"),
      "float4": (.float4, "1.5"), "float8": (.float8, "-2.25e100"), "numeric": (.numeric, "-12345.6700"),
      "numeric NaN": (.numeric, "NaN"), "text": (.text, "é 鳥"), "char": (.char, "ab  "), "name": (.name, "n"),
      "bytea": (.bytea, "\\x00ff"), "uuid": (.uuid, "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"),
      "date": (.date, "1999-02-03"), "time": (.time, "04:05:06.7"), "timetz": (.timeTZ, "04:05:06+05:30"),
      "timestamp": (.timestamp, "2024-02-29 01:02:03"), "timestamptz": (.timestampTZ, "2024-02-29 01:02:03+02"),
      "interval": (.interval, "1 mon -2 days 3 s"), "json": (.json, "[1,  2]"),
      "jsonb": (.jsonb, #"{"b": 1.50, "aa": [null, true, "x"]}"#), "oid": (.oid, "4000000000"),
      "inet": (.inet, "2001:db8::1/64"), "cidr": (.cidr, "10.1.0.0/16"), "macaddr": (.macaddr, "08:00:2b:01:02:03"),
      "int4 array": (.int4Array, "[0:1][1:2]={{1,2},{3,NULL}}"), "text array": (.textArray, "{a,b}"),
      "int4range": (.int4Range, "[1,5)"), "numrange": (.numRange, "(1.5,)"), "empty range": (.dateRange, "empty"),
    ]
    return try texts.map { name, example in
      (name, SQLType(example.0), try TextFormat.parse(example.1, as: SQLType(example.0), now: 0))
    } + [("null", .int4, .null)]
  }

  static let number = Expression.column(0, .int4)
  static let one = Expression.constant(.int4(1), .int4)
  static let condition = Expression.not(.isNull(number))
  static let check = CheckConstraint(name: "c", expression: condition, sql: "CHECK ((a IS NOT NULL))")

  static let expressions: KeyValuePairs<String, Expression> = [
    "parameter": .parameter(2, .text), "call": .call(FunctionID(177), [number, one], .int4),
    "cast": .cast(number, to: SQLType(.numeric, .precisionScale(10, 2)), isExplicit: true),
    "and": .and([condition, .isNull(one)]), "or": .or([condition, .isNull(one)]),
    "is true": .isBool(condition, expected: true), "is distinct": .isDistinct(number, one),
    "case": .when([WhenClause(condition: condition, result: number)], otherwise: one, .int4),
    "coalesce": .coalesce([number, one], .int4), "greatest": .greatest([number, one], .int4),
    "least": .least([number, one], .int4), "in": .inList(number, [one, one]),
    "all": .quantified(FunctionID(65), number, .constant(.null, SQLType(.int4Array)), isAll: true),
  ]

  /// A table whose first column is its key.
  static func table(_ types: [SQLType]) -> TableDescriptor {
    var table = TableDescriptor(.table, id: TableID(16_384), schema: "public", name: "t")
    table.version = 3
    table.storage = StorageID(table: 1_001, index: 2)
    table.columns = types.enumerated().map { position, type in
      ColumnDescriptor(
        id: UInt16(position + 1), name: "c\(position)", type: type, isNotNull: position == 0, defaultValue: nil)
    }
    table.primaryKey = PrimaryKey(
      constraintName: "t_pkey", hashColumnCount: 0, columns: [KeyColumn(column: 0, descending: false)])
    return table
  }

  static let node = NodeDescriptor(
    id: NodeID(2), cloud: "c", region: "r", zone: "z", rpcAddress: "h:1", sqlAddress: "h:2", httpAddress: "h:3",
    incarnation: 77, formerIncarnations: [66])

  static let tablet = TabletDescriptor(
    id: TabletID(1_005), table: TableID(16_384), lower: [0, 0, 0, 5], upper: [0, 0, 0, 6],
    replicas: [
      ReplicaDescriptor(number: 9, on: NodeID(1)), ReplicaDescriptor(number: 10, on: NodeID(2), isJoining: true),
      ReplicaDescriptor(number: 11, on: NodeID(3), isReader: true),
    ])
}

extension Example {
  static var access: ObjectAccess {
    var access = ObjectAccess(
      owner: RoleID(70), grants: [Grant([.select, .update], options: .select, to: RoleID(72), by: RoleID(70))])
    access.columns[1] = [Grant(.insert, to: .everyone, by: RoleID(70))]
    return access
  }
}
