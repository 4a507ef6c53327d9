/// What PostgreSQL's catalogs say of each type: `pg_type` of PostgreSQL 15, and the names that SQL takes.
package enum TypeCatalog {
  /// A row of `pg_type`.
  package final class Entry: Sendable {
    package let kind: TypeKind
    /// `pg_type.typname`: `int4`.
    package let internalName: String
    /// As `format_type` gives it: `integer`.
    package let sqlName: String
    /// `pg_type.typlen` in bytes; −1 for variable, −2 for a C string.
    package let length: Int16
    package let isByValue: Bool
    /// `pg_type.typtype`: `b` for a base type, `p` for a pseudo-type, and so on.
    package let type: Character
    /// `pg_type.typcategory`.
    package let category: Character
    /// `pg_type.typispreferred`.
    package let isPreferred: Bool
    /// Between the elements of an array's text.
    package let delimiter: UInt8
    /// The relation whose row type it is; else 0.
    package let relation: UInt32
    /// `pg_type.typelem`: what a subscript yields, of arrays and of a few others.
    package let elementOID: UInt32
    /// The object id of the array type; 0 where there is none.
    package let arrayOID: UInt32
    /// The names of its functions: `typsubscript`, `typinput`, `typoutput`, `typreceive`, `typsend`.
    package let functions: (subscript: String, input: String, output: String, receive: String, send: String)
    package let alignment: Character
    package let storage: Character
    package let baseType: UInt32
    package let collation: UInt32

    package var oid: UInt32 { kind.oid }

    fileprivate init(_ row: inout CatalogRow) {
      let oid = row.number()
      internalName = row.text()
      length = Int16(truncatingIfNeeded: row.signed())
      isByValue = row.flag()
      type = row.character()
      category = row.character()
      isPreferred = row.flag()
      delimiter = row.character().asciiValue ?? UInt8(ascii: ",")
      relation = row.number()
      let subscriptFunction = row.text()
      elementOID = row.number()
      arrayOID = row.number()
      functions = (subscriptFunction, row.text(), row.text(), row.text(), row.text())
      alignment = row.character()
      storage = row.character()
      baseType = row.number()
      collation = row.number()
      let isArray = subscriptFunction == "array_subscript_handler"
      kind = TypeKind(oid, isArray ? .array : TypeCatalog.representations[oid] ?? .none)
      sqlName = TypeCatalog.sqlNames[oid] ?? internalName
    }

    /// What all enumerations have in common, all range types of users, or all arrays of these.
    fileprivate init(ofUsers kind: TypeKind) {
      let (isArray, isRange) = (kind.representation == .array, kind.representation == .range)
      let prefix = isRange ? "range" : "enum"
      self.kind = kind
      (internalName, sqlName) = ("", "")
      (length, isByValue, type, category) =
        isArray ? (-1, false, "b", "A") : isRange ? (-1, false, "r", "R") : (4, true, "e", "E")
      (isPreferred, delimiter, relation, elementOID, arrayOID) = (false, UInt8(ascii: ","), 0, 0, 0)
      functions =
        isArray
        ? ("array_subscript_handler", "array_in", "array_out", "array_recv", "array_send")
        : ("-", "\(prefix)_in", "\(prefix)_out", "\(prefix)_recv", "\(prefix)_send")
      (alignment, storage, baseType, collation) = ("i", isArray || isRange ? "x" : "p", 0, 0)
    }
  }

  /// How values are held, of the types that are no arrays.
  private static let representations: [UInt32: Representation] = {
    let kinds: [TypeKind] = [
      .boolean, .bytea, .quotedChar, .name, .int8, .int2, .int4, .regproc, .text, .oid, .xid, .json, .nodeTree, .float4,
      .float8, .unknown, .aclItem, .char, .varchar, .date, .time, .timestamp, .timestampTZ, .interval, .numeric,
      .regprocedure, .regoper, .regoperator, .regclass, .regtype, .anyArray, .void, .uuid, .jsonb, .regnamespace,
      .regrole,
      .regcollation, .inet, .cidr, .macaddr, .macaddr8, .timeTZ, .int4Range, .numRange, .tsRange, .tstzRange,
      .dateRange,
      .int8Range, .record,
      // cid, refcursor, cstring
      TypeKind(29, .oid), TypeKind(1790, .text), TypeKind(2275, .text),
      .tsvector, .tsquery, .jsonpath, .regconfig, .regdictionary, .point, .snapshot, .txidSnapshot,
    ]
    return Dictionary(
      uniqueKeysWithValues: (kinds + TypeKind.further + TypeKind.spatial).map { ($0.oid, $0.representation) })
  }()

  /// Names of which SQL has another one than the catalog.
  private static let sqlNames: [UInt32: String] = [
    16: "boolean", 18: "\"char\"", 20: "bigint", 21: "smallint", 23: "integer", 700: "real", 701: "double precision",
    1042: "character", 1043: "character varying", 1083: "time without time zone", 1114: "timestamp without time zone",
    1184: "timestamp with time zone", 1266: "time with time zone", 1562: "bit varying", 2276: "\"any\"",
  ]

  /// All built-in types, by their object ids.
  package static let all = CatalogTable.types.rows { Entry(&$0) }

  /// The place in `all` of each object id, from 0; 255 where there is none.
  private static let places: [UInt8] = {
    precondition(all.count < 255)
    var places = [UInt8](repeating: 255, count: Int(all.map(\.oid).max() ?? 0) + 1)
    for (place, entry) in all.enumerated() { places[Int(entry.oid)] = UInt8(place) }
    return places
  }()

  private static let enumeration = Entry(ofUsers: .enumeration(0))
  private static let ownRange = Entry(ofUsers: .range(0, of: .int2))
  private static let ownArray = Entry(ofUsers: TypeKind(TypeKind.enumerationBase + 1, .array))

  /// Of a built-in type. Enumerations share one entry, as do ranges of users and the arrays of both: what differs is in their kinds.
  package static func entry(oid: UInt32) -> Entry? {
    guard oid < places.count, places[Int(oid)] != 255 else {
      return TypeKind.made(oid: oid).map {
        $0.representation == .array ? ownArray : $0.representation == .range ? ownRange : enumeration
      }
    }
    return all[Int(places[Int(oid)])]
  }

  package static func entry(_ kind: TypeKind) -> Entry {
    guard let entry = entry(oid: kind.oid) else { preconditionFailure("there is no type \(kind.oid)") }
    return entry
  }

  /// The type with an object id, or nil.
  package static func kind(oid: UInt32) -> TypeKind? { TypeKind.made(oid: oid) ?? entry(oid: oid)?.kind }

  /// As SQL writes it. The names of enumerations are in the catalog: `"#16384"` stands for one, by the catalog's object.
  package static func name(_ kind: TypeKind) -> String {
    (kind.isOfExtension ? kind.oid : kind.representation == .array ? nil : kind.ownObject).map { "\"#\($0)\"" }
      ?? entry(kind).sqlName
  }

  /// As PostgreSQL's `format_type`: `character varying(10)`, `timestamp(3) without time zone`, `integer[]`.
  package static func format(_ type: SQLType) -> String {
    if let element = type.kind.element, !type.kind.isVector { return format(SQLType(element, type.modifier)) + "[]" }
    let name = name(type.kind)
    switch type.modifier {
    case .none, .shape: return type.kind == .char ? "bpchar" : type.kind == .bit ? "\"bit\"" : name
    case .composite(let object): return "\"#\(object)\""
    case .fields(let mask, let digits):
      return "\(name) \(IntervalMask(mask)?.words ?? "")" + (digits < 0 ? "" : "(\(digits))")
    case .length(let length): return name + (type.shapeModifier?.text ?? "(\(length))")
    case .precisionScale(let precision, let scale): return "\(name)(\(precision),\(scale))"
    case .fraction(let digits):
      guard let space = name.firstIndex(of: " ") else { return "\(name)(\(digits))" }
      return "\(name[..<space])(\(digits))\(name[space...])"
    }
  }
}

// MARK: - Names

extension TypeCatalog {
  private static let kindByName: [String: TypeKind] = {
    var kinds: [String: TypeKind] = [
      "int": .int4, "decimal": .numeric, "dec": .numeric, "float": .float8, "serial": .int4, "serial4": .int4,
      "bigserial": .int8, "serial8": .int8, "smallserial": .int2, "serial2": .int2,
    ]
    for entry in all {
      if entry.kind.isOfExtension {
        kinds["#\(entry.oid)"] = entry.kind
        continue
      }
      kinds[entry.internalName] = entry.kind
      if sqlNames[entry.oid] != nil { kinds[entry.sqlName] = entry.kind }
    }
    return kinds
  }()

  /// Whether the name is one of the serial shorthands, which stand for an integer with a sequence.
  package static func isSerial(_ name: String) -> Bool {
    ["serial", "serial2", "serial4", "serial8", "bigserial", "smallserial"].contains(name)
  }

  /// Finds a type by its internal name, its SQL name or an alias, in lower case as the parser yields it.
  ///
  /// `char` is the type `"char"`: the parser turns `char` without quotes into `bpchar` with a length.
  /// - Throws: 42704 for an unknown name, 22023 and 42601 for modifiers that the type does not take.
  package static func named(_ name: String, word: String? = nil, modifiers: [Int] = []) throws(SQLError) -> SQLType {
    guard let kind = kindByName[name] else { throw SQLError(.undefinedObject, "type \"\(name)\" does not exist") }
    return try type(kind, word: word, modifiers: modifiers)
  }

  /// - Parameter word: a first modifier that is no number.
  package static func type(_ kind: TypeKind, word: String?, modifiers: [Int]) throws(SQLError) -> SQLType {
    if kind.isShape { return try ShapeModifier.type(kind, word: word, numbers: modifiers) }
    if let word { throw .invalidSyntax("integer", word) }
    guard let first = modifiers.first else { return SQLType(kind) }
    func onlyOne() throws(SQLError) {
      if modifiers.count > 1 { throw SQLError(.invalidParameterValue, "invalid type modifier") }
    }
    switch kind {
    case .varchar, .char, .bit, .varbit:
      try onlyOne()
      let shown = kind == .char ? "char" : entry(kind).internalName
      if first < 1 { throw SQLError(.invalidParameterValue, "length for type \(shown) must be at least 1") }
      if first > lengthMax {
        throw SQLError(.invalidParameterValue, "length for type \(shown) cannot exceed \(lengthMax)")
      }
      return SQLType(kind, .length(Int32(first)))
    case .vector, .halfvec, .sparsevec: return try VectorRules(kind).type(modifiers: modifiers)
    case .numeric:
      let scale = modifiers.count > 1 ? modifiers[1] : 0
      guard modifiers.count <= 2 else { throw SQLError(.invalidParameterValue, "invalid NUMERIC type modifier") }
      guard (1...1000).contains(first) else {
        throw SQLError(.invalidParameterValue, "NUMERIC precision \(first) must be between 1 and 1000")
      }
      guard (-1000...1000).contains(scale) else {
        throw SQLError(.invalidParameterValue, "NUMERIC scale \(scale) must be between -1000 and 1000")
      }
      return SQLType(kind, .precisionScale(Int32(first), Int32(scale)))
    case .time, .timeTZ, .timestamp, .timestampTZ, .interval:
      try onlyOne()
      if first < 0 {
        let shown = kind == .interval ? "INTERVAL" : kind == .time || kind == .timeTZ ? "TIME" : "TIMESTAMP"
        let zone = kind == .timestampTZ || kind == .timeTZ ? " WITH TIME ZONE" : ""
        throw SQLError(.invalidParameterValue, "\(shown)(\(first))\(zone) precision must not be negative")
      }
      // PostgreSQL warns and takes 6 for more.
      return SQLType(kind, .fraction(Int32(min(first, 6))))
    default:
      throw SQLError(.syntaxError, "type modifier is not allowed for type \"\(entry(kind).internalName)\"")
    }
  }

  /// The greatest `n` of `varchar(n)`.
  package static let lengthMax = 10_485_760
}

// MARK: - pg_attribute.atttypmod

extension TypeCatalog {
  /// The modifier as PostgreSQL's integer; −1 for none.
  package static func typmod(_ type: SQLType) -> Int32 {
    switch type.modifier {
    case .none, .shape, .composite: -1
    case .fields(let mask, let digits): mask << 16 | digits & 0xffff
    case .length(let length) where (type.kind.element ?? type.kind).isFloatVector: length
    case .length(let length) where (type.kind.element ?? type.kind).isShape: length - 1
    case .length(let length): (type.kind.element ?? type.kind).isBitString ? length : length &+ 4
    case .precisionScale(let precision, let scale): ((precision << 16) | (scale & 0x7ff)) &+ 4
    case .fraction(let digits):
      (type.kind.element ?? type.kind) == .interval ? (IntervalMask.all << 16) | digits : digits
    }
  }

  /// Reads a modifier as PostgreSQL's integer; what makes no sense for the type is taken as none.
  package static func type(_ kind: TypeKind, typmod: Int32) -> SQLType {
    if typmod < 0 { return SQLType(kind) }
    switch kind.element ?? kind {
    case .varchar where typmod > 4, .char where typmod > 4: return SQLType(kind, .length(typmod - 4))
    case .bit where typmod > 0, .varbit where typmod > 0: return SQLType(kind, .length(typmod))
    case let held where held.isFloatVector && typmod > 0: return SQLType(kind, .length(typmod))
    case let held where held.isShape && typmod < .max: return SQLType(kind, .length(typmod + 1))
    case .interval where IntervalMask(typmod >> 16) != nil:
      return SQLType(kind, .fields(typmod >> 16, fraction: typmod & 0xffff <= 6 ? typmod & 0xffff : -1))
    case .numeric where typmod >= 4:
      let value = typmod - 4
      let scale = ((value & 0x7ff) ^ 1024) - 1024
      return SQLType(kind, .precisionScale((value >> 16) & 0xffff, scale))
    case .interval where typmod >= 0 && (0...6).contains(typmod & 0xffff):
      return SQLType(kind, .fraction(typmod & 0xffff))
    case .time where (0...6).contains(typmod), .timeTZ where (0...6).contains(typmod),
      .timestamp where (0...6).contains(typmod),
      .timestampTZ where (0...6).contains(typmod):
      return SQLType(kind, .fraction(typmod))
    default: return SQLType(kind)
    }
  }
}

// MARK: - Arrays

extension TypeKind {
  /// The type of an array's elements; nil for types that are no arrays, and for `anyarray`, whose values differ in it.
  package var element: TypeKind? {
    guard representation == .array else { return nil }
    if oid >= Self.rangeBase { return .made(oid: oid - 1) }
    var element = TypeCatalog.kind(oid: TypeCatalog.entry(self).elementOID)
    element?.collationNumber = collationNumber
    element?.hasExplicitCollation = hasExplicitCollation
    return element
  }

  /// The type of arrays of it; nil where there is none.
  package var array: TypeKind? {
    oid < Self.rangeBase || representation == .array
      ? TypeCatalog.kind(oid: TypeCatalog.entry(self).arrayOID)?.collated(like: self) : .made(oid: oid + 1)
  }

  /// Whether it is one of the two array types that are written without braces and begin at 0.
  package var isVector: Bool { self == .int2Vector || self == .oidVector }

  /// Whether its values are numbers that are shown as names of the catalog.
  package var isObjectName: Bool { namesObject || enumeration != nil }

  /// Whether its values are object ids, as those of `regclass` are.
  package var namesObject: Bool {
    switch self {
    case .regproc, .regprocedure, .regoper, .regoperator, .regclass, .regtype, .regnamespace, .regrole, .regcollation:
      true
    default: isSearchName
    }
  }
}
