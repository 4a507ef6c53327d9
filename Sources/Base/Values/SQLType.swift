/// A SQL type of column or expression: which type, and its modifier where it has one.
public struct SQLType: Hashable, Sendable {
  public var kind: TypeKind
  /// `varchar(n)`/`char(n)`: n. `numeric(p,s)`: p and s. `time(p)`, `timestamp(p)`, `interval(p)`: p. Otherwise `none`.
  /// That of an array is its elements'.
  public var modifier: TypeModifier

  @inlinable public init(_ kind: TypeKind, _ modifier: TypeModifier = .none) {
    self.kind = kind
    self.modifier = modifier
  }

  /// How its values are held.
  @inlinable public var representation: Representation { kind.representation }

  public static let boolean = SQLType(.boolean)
  public static let int2 = SQLType(.int2)
  public static let int4 = SQLType(.int4)
  public static let int8 = SQLType(.int8)
  public static let float4 = SQLType(.float4)
  public static let float8 = SQLType(.float8)
  public static let numeric = SQLType(.numeric)
  public static let text = SQLType(.text)
  public static let name = SQLType(.name)
  public static let quotedChar = SQLType(.quotedChar)
  public static let bytea = SQLType(.bytea)
  public static let uuid = SQLType(.uuid)
  public static let date = SQLType(.date)
  public static let time = SQLType(.time)
  public static let timestamp = SQLType(.timestamp)
  public static let timestampTZ = SQLType(.timestampTZ)
  public static let interval = SQLType(.interval)
  public static let json = SQLType(.json)
  public static let jsonb = SQLType(.jsonb)
  public static let oid = SQLType(.oid)
  public static let textArray = SQLType(.textArray)
  public static let record = SQLType(.record)
  /// An untyped literal or parameter whose type its context decides (`'x'`, `$1`, NULL).
  public static let unknown = SQLType(.unknown)
}

/// How the values of a type are held: a case of `Datum` for each. Several types share one.
///
/// The raw value is stable: it is part of stored keys.
public enum Representation: UInt8, Hashable, Sendable, CaseIterable {
  case boolean = 1
  case int2 = 2
  case int4 = 3
  case int8 = 4
  case float4 = 5
  case float8 = 6
  case numeric = 7
  case text = 8
  case bytes = 11
  case uuid = 12
  case date = 13
  case time = 14
  case timestamp = 15
  case timestampTZ = 16
  case interval = 17
  case json = 18
  case jsonb = 19
  /// Object ids, and whatever else is an unsigned number of 32 bits.
  case oid = 20
  case array = 21
  case range = 22
  /// A row as a value.
  case record = 23
  /// There are no values here: a type that is known by name only, or a pseudo-type.
  case none = 0
}

/// Which type, without a modifier: an object id, and how its values are held.
public struct TypeKind: Hashable, Sendable {
  /// `pg_type.oid`. Built-in types have PostgreSQL's own, since drivers choose codecs by them.
  public let oid: UInt32
  public let representation: Representation
  /// Whether `COLLATE` gave it its collation. That is neither stored nor sent.
  @usableFromInline package var hasExplicitCollation = false
  /// Of its `collation`; 0 for the default one.
  @usableFromInline var collationNumber: UInt16 = 0

  @inlinable package init(_ oid: UInt32, _ representation: Representation) {
    self.oid = oid
    self.representation = representation
  }

  @inlinable public static func == (a: Self, b: Self) -> Bool { a.oid == b.oid }
  @inlinable public func hash(into hasher: inout Hasher) { hasher.combine(oid) }
  /// For `switch`.
  @inlinable public static func ~= (pattern: Self, value: Self) -> Bool { pattern.oid == value.oid }
}

/// The types that code names. `TypeCatalog` knows all others by their object ids.
extension TypeKind {
  @inlinable public static var boolean: Self { Self(16, .boolean) }
  @inlinable public static var bytea: Self { Self(17, .bytes) }
  /// `"char"`, one byte: PostgreSQL's catalogs have it for codes such as `relkind`.
  @inlinable public static var quotedChar: Self { Self(18, .text) }
  /// PostgreSQL's 63-byte identifier type, seen in catalogs only.
  @inlinable public static var name: Self { Self(19, .text) }
  @inlinable public static var int8: Self { Self(20, .int8) }
  @inlinable public static var int2: Self { Self(21, .int2) }
  /// An array from 0 that is written without braces.
  @inlinable public static var int2Vector: Self { Self(22, .array) }
  @inlinable public static var int4: Self { Self(23, .int4) }
  @inlinable public static var regproc: Self { Self(24, .oid) }
  @inlinable public static var text: Self { Self(25, .text) }
  @inlinable public static var oid: Self { Self(26, .oid) }
  @inlinable public static var xid: Self { Self(28, .oid) }
  @inlinable public static var oidVector: Self { Self(30, .array) }
  @inlinable public static var json: Self { Self(114, .json) }
  @inlinable public static var nodeTree: Self { Self(194, .text) }
  @inlinable public static var cidr: Self { Self(650, .bytes) }
  @inlinable public static var float4: Self { Self(700, .float4) }
  @inlinable public static var float8: Self { Self(701, .float8) }
  @inlinable public static var unknown: Self { Self(705, .text) }
  @inlinable public static var macaddr8: Self { Self(774, .bytes) }
  @inlinable public static var macaddr: Self { Self(829, .bytes) }
  @inlinable public static var inet: Self { Self(869, .bytes) }
  @inlinable public static var int2Array: Self { Self(1005, .array) }
  @inlinable public static var int4Array: Self { Self(1007, .array) }
  @inlinable public static var textArray: Self { Self(1009, .array) }
  @inlinable public static var nameArray: Self { Self(1003, .array) }
  @inlinable public static var quotedCharArray: Self { Self(1002, .array) }
  @inlinable public static var float4Array: Self { Self(1021, .array) }
  @inlinable public static var oidArray: Self { Self(1028, .array) }
  @inlinable public static var aclItem: Self { Self(1033, .text) }
  @inlinable public static var aclItemArray: Self { Self(1034, .array) }
  /// `character(n)`, blank-padded; PostgreSQL's internal name is `bpchar`.
  @inlinable public static var char: Self { Self(1042, .text) }
  @inlinable public static var varchar: Self { Self(1043, .text) }
  @inlinable public static var date: Self { Self(1082, .date) }
  @inlinable public static var time: Self { Self(1083, .time) }
  @inlinable public static var timestamp: Self { Self(1114, .timestamp) }
  @inlinable public static var timestampTZ: Self { Self(1184, .timestampTZ) }
  @inlinable public static var interval: Self { Self(1186, .interval) }
  /// Held as bytes in its order, which `ZonedTime` makes and reads.
  @inlinable public static var timeTZ: Self { Self(1266, .bytes) }
  @inlinable public static var numeric: Self { Self(1700, .numeric) }
  @inlinable public static var regprocedure: Self { Self(2202, .oid) }
  @inlinable public static var regoper: Self { Self(2203, .oid) }
  @inlinable public static var regoperator: Self { Self(2204, .oid) }
  @inlinable public static var regclass: Self { Self(2205, .oid) }
  @inlinable public static var regtype: Self { Self(2206, .oid) }
  @inlinable public static var record: Self { Self(2249, .record) }
  @inlinable public static var any: Self { Self(2276, .none) }
  @inlinable public static var anyArray: Self { Self(2277, .array) }
  @inlinable public static var void: Self { Self(2278, .text) }
  @inlinable public static var anyElement: Self { Self(2283, .none) }
  @inlinable public static var anyNonArray: Self { Self(2776, .none) }
  @inlinable public static var uuid: Self { Self(2950, .uuid) }
  @inlinable public static var anyEnum: Self { Self(3500, .none) }
  @inlinable public static var jsonb: Self { Self(3802, .jsonb) }
  @inlinable public static var anyRange: Self { Self(3831, .none) }
  @inlinable public static var int4Range: Self { Self(3904, .range) }
  @inlinable public static var numRange: Self { Self(3906, .range) }
  @inlinable public static var tsRange: Self { Self(3908, .range) }
  @inlinable public static var tstzRange: Self { Self(3910, .range) }
  @inlinable public static var dateRange: Self { Self(3912, .range) }
  @inlinable public static var int8Range: Self { Self(3926, .range) }
  @inlinable public static var regnamespace: Self { Self(4089, .oid) }
  @inlinable public static var regrole: Self { Self(4096, .oid) }
  @inlinable public static var regcollation: Self { Self(4191, .oid) }
  @inlinable public static var anyCompatible: Self { Self(5077, .none) }
  @inlinable public static var anyCompatibleArray: Self { Self(5078, .none) }
  @inlinable public static var anyCompatibleNonArray: Self { Self(5079, .none) }
  @inlinable public static var anyCompatibleRange: Self { Self(5080, .none) }
}

/// What stands in parentheses behind a type name.
public enum TypeModifier: Hashable, Sendable {
  case none
  /// Characters, at least 1.
  case length(Int32)
  /// Digits in all (1…1000), and digits behind the point (−1000…1000).
  case precisionScale(Int32, Int32)
  /// Digits of fractional seconds, 0…6.
  case fraction(Int32)
  /// Of a row value: the number under which the statement's binder knows its fields. It is neither stored nor sent.
  case shape(Int32)
  /// Of a row value: the id of the catalog's object that says its fields, a composite type or a relation.
  case composite(UInt32)
  /// Of an interval: PostgreSQL's mask of its fields, and digits of fractional seconds or −1.
  case fields(Int32, fraction: Int32)
}
