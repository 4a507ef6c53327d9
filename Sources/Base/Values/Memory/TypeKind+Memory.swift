// The bytes of working memory for each byte of input, for code that claims all of it before it begins. Each factor is that of the
// input with the shortest parts, since each part takes some dozen bytes whatever its length.

extension TypeKind {
  /// More than any type needs.
  package static var unknownFactor: Int { 1_024 }

  /// For code that takes a value apart, and writes its text or a changed copy. It is 0 where the type has only small values, and for
  /// arrays and rows, whose parts are values already.
  package var unpackingFactor: Int {
    switch representation {
    case .text, .json: return 3
    case .jsonb: return 4
    case .bytes:
      switch self {
      case .bytea, .snapshot, .txidSnapshot: return 8
      case .hstore, .tsvector, .bit, .varbit: return 32
      case .geometry, .geography: return 16
      case .tsquery, .ltree, .lquery, .ltxtquery, .jsonpath, .polygon, .cube, .sparsevec: return 96
      // These have a fixed or a bounded size.
      case .inet, .cidr, .macaddr, .macaddr8, .timeTZ, .vector, .halfvec, .point, .box, .box2d, .box3d, .spheroid, .lsn,
        .xid8, .tid:
        return 0
      // A switch over a struct cannot be exhaustive. `TypeCatalogTests` fails for a type that comes here.
      default: return Self.unknownFactor
      }
    case .boolean, .int2, .int4, .int8, .float4, .float8, .numeric, .uuid, .date, .time, .timestamp, .timestampTZ,
      .interval, .oid, .array, .range, .record, .none:
      return 0
    }
  }

  /// For reading the text or the binary format. The parsers of arrays and `jsonb` claim their results besides.
  var parsingFactor: Int {
    switch representation {
    case .text: return 0
    case .json, .jsonb, .array: return 2
    case .record where rangeOfParts != nil: return 64
    case .date, .time, .timestamp, .timestampTZ, .interval: return 16
    case .bytes:
      switch self {
      case .bytea: return 4
      case .bit, .varbit, .vector, .halfvec: return 16
      case .hstore, .geometry, .geography: return 32
      default: return 96
      }
    case .boolean, .int2, .int4, .int8, .float4, .float8, .numeric, .uuid, .oid, .range, .record, .none: return 8
    }
  }
}
