import Schema
import Values
import VectorIndex

/// A row of `pg_opclass`.
package struct OperatorClass: Sendable {
  package var oid: UInt32
  package var method: IndexMethod.Name
  package var name: String
  var family: UInt32
  var familyName: String
  var type: UInt32
  package var isStandard: Bool

  package static let all: [OperatorClass] =
    CatalogTable.operatorClasses.rows { row in
      OperatorClass(
        oid: row.number(), method: IndexMethod.Name(rawValue: row.text()) ?? .btree, name: row.text(),
        family: row.number(),
        familyName: row.text(), type: row.number(), isStandard: row.flag())
    } + ofExtensions

  /// Each has an id in the range of its extension. Descriptors have these ids: a new type goes at the end of the list.
  private static let ofExtensions: [OperatorClass] = {
    func made(_ oid: Int, _ method: IndexMethod.Name, _ name: String, _ type: TypeKind) -> OperatorClass {
      OperatorClass(
        oid: UInt32(oid), method: method, name: name, family: UInt32(oid), familyName: name, type: type.oid,
        isStandard: !name.hasSuffix("_trgm_ops"))
    }
    let scalars: [TypeKind] = [
      .int2, .int4, .int8, .float4, .float8, .numeric, .oid, .timestamp, .timestampTZ, .time, .timeTZ, .date, .interval,
      .text,
      .char, .bytea, .uuid, .boolean, .macaddr, .macaddr8, .inet, .anyEnum,
    ]
    var all = [
      made(15_200, .gin, "gin_trgm_ops", .text), made(15_201, .gist, "gist_trgm_ops", .text),
      made(15_599, .hash, "citext_ops", .citext), made(15_698, .gin, "gin_hstore_ops", .hstore),
      made(15_699, .gist, "gist_hstore_ops", .hstore), made(15_899, .gist, "gist_ltree_ops", .ltree),
      made(15_971, .bloom, "int4_ops", .int4), made(15_972, .bloom, "text_ops", .text),
      made(15_598, .btree, "citext_ops", .citext),
    ]
    all += [(16_202, TypeKind.vector), (16_203, .halfvec), (16_204, .sparsevec)].map {
      made($0, .btree, "\(TypeCatalog.entry($1).internalName)_ops", $1)
    }
    for (place, one) in ofShapes.enumerated() {
      all.append(made(14_770 + place, one.method, one.name, one.name.contains("geography") ? .geography : .geometry))
      all[all.count - 1].isStandard = one.isStandard
    }
    all.append(made(14_890, .gist, "gist_cube_ops", .cube))
    all.append(made(14_891, .btree, "cube_ops", .cube))
    for vector in VectorClass.all {
      all.append(made(Int(vector.oid), vector.method, vector.name, vector.type))
      all[all.count - 1].isStandard = vector.isStandard
    }
    for (place, type) in scalars.enumerated() {
      let name = type == .anyEnum ? "enum" : TypeCatalog.entry(type).internalName
      all.append(made(15_210 + place, .gin, "\(name)_ops", type))
      all.append(made(15_260 + place, .gist, "gist_\(name)_ops", type))
    }
    return all
  }()

  private static let ofShapes: [(method: IndexMethod.Name, name: String, isStandard: Bool)] = [
    (.btree, "btree_geometry_ops", true), (.btree, "btree_geography_ops", true), (.hash, "hash_geometry_ops", true),
    (.gist, "gist_geometry_ops_2d", true), (.gist, "gist_geometry_ops_nd", false), (.gist, "gist_geography_ops", true),
    (.spgist, "spgist_geometry_ops_2d", true), (.spgist, "spgist_geometry_ops_3d", false),
    (.spgist, "spgist_geometry_ops_nd", false), (.spgist, "spgist_geography_ops_nd", true),
    (.brin, "brin_geometry_inclusion_ops_2d", true), (.brin, "brin_geometry_inclusion_ops_3d", false),
    (.brin, "brin_geometry_inclusion_ops_4d", false), (.brin, "brin_geography_inclusion_ops", true),
  ]

  /// Without those of the extensions that the database lacks.
  static func all(in catalog: CatalogSnapshot) -> [OperatorClass] {
    all.filter { catalog.schema(ofBuiltIn: $0.oid) != nil }
  }

  package static func with(oid: UInt32) -> OperatorClass? { all.first { $0.oid == oid } }

  /// The class that a btree on a type has where none is named.
  package static func standard(for kind: TypeKind) -> OperatorClass? {
    all.first { $0.method == .btree && $0.isStandard && $0.accepts(kind) }
  }

  /// The class of an extension that a definition has to name, by that name.
  static func named(in token: ArraySlice<UInt8>) -> OperatorClass? {
    guard [token, token.dropLast(3)].contains(where: { $0.suffix(4).elementsEqual("_ops".utf8) }) else { return nil }
    let isOfTerms = token.starts(with: "gi".utf8)
    return ofExtensions.first {
      (isOfTerms || $0.vector != nil || $0.terms == .extent) && token.elementsEqual($0.name.utf8)
    }
  }

  package var vector: VectorClass? { VectorClass.all.first { $0.oid == oid } }

  package func accepts(_ kind: TypeKind) -> Bool {
    let general: TypeKind =
      switch kind {
      case .varchar: .text
      case .citext where terms == .trigrams: .text
      case .cidr: .inet
      case _ where kind.element != nil && !kind.isVector: .anyArray
      case _ where kind.enumeration != nil: .anyEnum
      case _ where kind.rangeSubtype != nil: .anyRange
      case _ where kind.rangeOfParts != nil && method == .gist: .anyMultirange
      case _ where kind.isObjectName: .oid
      default: kind
      }
    return type == general.oid
  }

  /// How an index of ours serves its operators; nil where none does.
  package var terms: TermKind? {
    switch (method, name) {
    case (.gin, "array_ops"): .elements
    case (.gin, "jsonb_ops"): .json
    case (.gin, "jsonb_path_ops"): .jsonPaths
    case (.gin, "tsvector_ops"), (.gist, "tsvector_ops"): .lexemes
    case (_, "gin_trgm_ops"), (_, "gist_trgm_ops"): .trigrams
    case (.gist, "range_ops"), (.spgist, "range_ops"), (.gist, "inet_ops"), (.spgist, "inet_ops"): .interval
    case (.gist, "multirange_ops"), (_, "range_inclusion_ops"), (_, "inet_inclusion_ops"): .interval
    case (_, "gin_hstore_ops"), (_, "gist_hstore_ops"): .pairs
    case (_, "gist_ltree_ops"): .labels
    case (.gist, "tsquery_ops"): nil
    case (.hnsw, _), (.ivfflat, _): vector?.isServed == true ? .neighbours : nil
    case (.gist, _), (.spgist, _), (.brin, _):
      [TypeKind.point, .box, .geometry, .geography, .cube].contains { $0.oid == type } ? .extent : .value
    default: .value
    }
  }
}

extension IndexMethod.Name {
  /// Its row of `pg_am`.
  var listed: (oid: UInt32, handler: String) {
    switch self {
    case .btree: (403, "bthandler")
    case .hash: (405, "hashhandler")
    case .gist: (783, "gisthandler")
    case .gin: (2742, "ginhandler")
    case .spgist: (4000, "spghandler")
    case .brin: (3580, "brinhandler")
    case .bloom: (15_970, "blhandler")
    case .hnsw: (16_200, "hnswhandler")
    case .ivfflat: (16_201, "ivfflathandler")
    }
  }
}
