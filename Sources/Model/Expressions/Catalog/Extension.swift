import Values

/// An extension that `CREATE EXTENSION` takes. Its types and functions are part of the program; creating it makes their names known
/// in a schema.
package struct Extension: Sendable {
  package let name: String
  package let version: String
  package let comment: String
  /// The object ids of its types, functions and operators.
  package var oids: Range<UInt32> = 0..<0
  /// Those of further functions, for which that range had no room.
  package var laterOIDs: Range<UInt32> = 0..<0
  /// Functions of `pg_catalog` that it also has under its own schema.
  package var aliases: [String] = []
  /// The only schema that it can be in.
  package var schema: String?
  /// How the names of the functions begin that Apus lacks. Each call is refused.
  package var refused: [String] = []
  /// Ordinary objects in its schema, which a script makes: relations and domains by name, functions as `name(types)`,
  /// with the ids of built-in types and the names of domains.
  package var members: Set<String> = []
  /// The extension that has to be there before it.
  package var required: String?

  /// Whether all of its functions are refused, because they look at PostgreSQL's pages.
  package var isOfPages: Bool { !refused.isEmpty && oids.isEmpty }
  /// Whether `CREATE EXTENSION` runs a script. That needs a superuser.
  package var hasScript: Bool { name == Self.cron.name || !members.isEmpty }
  package var isRelocatable: Bool { schema == nil && members.isEmpty }

  package static let postgis = Extension(
    name: "postgis", version: "3.3.2", comment: "PostGIS geometry and geography spatial types and functions",
    oids: 14_000..<14_800, refused: ["st_", "_st_", "postgis_", "populate_geometry_columns", "dropgeometrytable"],
    members: [
      "spatial_ref_sys", "geometry_columns", "geography_columns", "find_srid(1043 1043 1043)",
      "addgeometrycolumn(1043 1043 23 1043 23 16)", "addgeometrycolumn(1043 1043 1043 23 1043 23 16)",
      "addgeometrycolumn(1043 1043 1043 1043 23 1043 23 16)", "dropgeometrycolumn(1043 1043)",
      "dropgeometrycolumn(1043 1043 1043)", "updategeometrysrid(1043 1043 23)", "updategeometrysrid(1043 1043 1043 23)",
      "st_estimatedextent(25 25)", "st_estimatedextent(25 25 25)",
    ])

  package static let cube = Extension(
    name: "cube", version: "1.5", comment: "data type for multidimensional cubes", oids: 14_800..<14_900)

  package static let earthDistance = Extension(
    name: "earthdistance", version: "1.1", comment: "calculate great-circle distances on the surface of the Earth",
    oids: 14_900..<14_950,
    members: [
      "earth", "earth()", "sec_to_gc(701)", "gc_to_sec(701)", "ll_to_earth(701 701)", "latitude(earth)",
      "longitude(earth)",
      "earth_distance(earth earth)", "earth_box(earth 701)",
    ], required: cube.name)

  /// Its tables and functions are ordinary objects of the schema `cron`.
  package static let cron = Extension(name: "pg_cron", version: "1.6", comment: "Job scheduler for PostgreSQL")

  /// Every database has this one from the start.
  package static let language = Extension(
    name: "plpgsql", version: "1.0", comment: "PL/pgSQL procedural language", schema: "pg_catalog")

  package static let all: [Extension] = [
    language, cron, postgis, cube, earthDistance,
    Extension(
      name: "bloom", version: "1.0", comment: "bloom access method - signature file based index", oids: 15_970..<15_980),
    Extension(
      name: "btree_gin", version: "1.3", comment: "support for indexing common datatypes in GIN", oids: 15_210..<15_260),
    Extension(
      name: "btree_gist", version: "1.7", comment: "support for indexing common datatypes in GiST",
      oids: 15_260..<15_310),
    Extension(
      name: "pg_trgm", version: "1.6", comment: "text similarity measurement and index searching based on trigrams",
      oids: 15_000..<15_210),
    Extension(
      name: "unaccent", version: "1.1", comment: "text search dictionary that removes accents", oids: 15_440..<15_450),
    Extension(
      name: "citext", version: "1.6", comment: "data type for case-insensitive character strings", oids: 15_500..<15_600
    ),
    Extension(name: "citus", version: "12.1-1", comment: "distributed and reference tables", schema: "pg_catalog"),
    Extension(
      name: "fuzzystrmatch", version: "1.1", comment: "determine similarities and distance between strings",
      oids: 15_950..<15_960),
    Extension(
      name: "hstore", version: "1.8", comment: "data type for storing sets of (key, value) pairs", oids: 15_600..<15_700
    ),
    Extension(
      name: "ltree", version: "1.2", comment: "data type for hierarchical tree-like structures", oids: 15_700..<15_900),
    Extension(
      name: "moddatetime", version: "1.0", comment: "functions for tracking last modification time",
      oids: 15_960..<15_961),
    Extension(
      name: "amcheck", version: "1.3", comment: "functions for verifying relation integrity",
      refused: ["bt_index_", "verify_heapam"]),
    Extension(
      name: "pg_prewarm", version: "1.2", comment: "prewarm relation data", refused: ["pg_prewarm", "autoprewarm_"]),
    Extension(
      name: "pgstattuple", version: "1.5", comment: "show tuple-level statistics", refused: ["pgstat", "pg_relpages"]),
    Extension(
      name: "pg_stat_statements", version: "1.10",
      comment: "track planning and execution statistics of all SQL statements executed"),
    Extension(
      name: "pgcrypto", version: "1.3", comment: "cryptographic functions", oids: 15_910..<15_920,
      laterOIDs: 16_300..<16_340,
      aliases: ["gen_random_uuid"]),
    Extension(
      name: "tsm_system_rows", version: "1.0", comment: "TABLESAMPLE method which accepts number of rows as a limit"),
    Extension(
      name: "uuid-ossp", version: "1.1", comment: "generate universally unique identifiers (UUIDs)",
      oids: 15_900..<15_910),
    Extension(
      name: "vector", version: "0.8.1", comment: "vector data type and ivfflat and hnsw access methods",
      oids: 16_000..<16_300),
  ]

  package static func named(_ name: String) -> Extension? { all.first { $0.name == name } }

  package var functions: [BuiltinFunction] {
    FunctionCatalog.functions.filter { oids.contains($0.id.rawValue) || laterOIDs.contains($0.id.rawValue) }
  }

  /// The one that a type, a function or an operator belongs to.
  package static func owning(_ oid: UInt32) -> Extension? {
    let oid = FunctionID(oid).withoutLetters.rawValue
    return TypeKind.extensionOIDs.contains(oid)
      ? all.first { $0.oids.contains(oid) || $0.laterOIDs.contains(oid) } : nil
  }

  /// The one that has a function of this name, perhaps beside those of `pg_catalog`.
  package static func providing(function name: String) -> Extension? { byFunctionName[name] }

  private static let byFunctionName: [String: Extension] = {
    var found: [String: Extension] = [:]
    for function in FunctionCatalog.functions {
      if let owner = owning(function.id.rawValue) { found[function.name] = owner }
    }
    for owner in all {
      for name in owner.aliases { found[name] = owner }
    }
    return found
  }()

  /// The type of this name, or the type of its arrays.
  package static func type(named name: String) -> TypeKind? {
    TypeCatalog.all.last { $0.kind.isOfExtension && $0.internalName == name }?.kind
  }
}

extension BuiltinFunction {
  /// Before cluster version 11 a database kept no record of its extensions, and had these functions in any case. It still has.
  package var needsNoExtension: Bool { (15_900...15_914).contains(id.rawValue) }
}

extension [TypeKind] {
  /// Whether one of them is a type of an extension, or an array of one. An overload that takes such a type counts only for a call
  /// with one, so that it cannot make a call with literals ambiguous in a database without the extension.
  var includeExtension: Bool { contains(where: \.isOfExtension) }
}

extension FunctionID {
  /// The distance between the extent in a term of an index and a stored `Extent`. No statement can name it.
  package static let gapOfTerm = FunctionID(9500)
  /// A line between two corners of the box around an array of shapes. No statement can name it.
  package static let diagonalOfShapes = FunctionID(9501)
}
