/// Composite types, and the row types of relations.
///
/// To overloads and casts all of them are `record`. The modifier names the catalog's object, whose fields reach text and binary
/// input by way of ``ObjectNames``. Only clients and the system catalogs see an object id of the type's own.
extension SQLType {
  /// Where these object ids begin. The id follows from that of the catalog's object, and that of the arrays comes behind it.
  static let compositeBase: UInt32 = 1 << 29

  package init(composite object: UInt32, isArray: Bool = false) {
    self.init(isArray ? TypeKind(2287, .array) : .record, .composite(object))
  }

  /// The type that clients mean by an object id; nil for an id that only the catalog can tell.
  package init?(oid: UInt32) {
    if oid >> 29 == 1 {
      self.init(composite: (oid - Self.compositeBase) / 2, isArray: oid & 1 == 1)
    } else if let kind = TypeCatalog.kind(oid: oid) {
      self.init(kind)
    } else {
      return nil
    }
  }

  /// The catalog's object, of a composite type or of arrays of one.
  package var composite: UInt32? { if case .composite(let object) = modifier { object } else { nil } }

  /// Whether it is the row type of a system relation, or an array of one. The catalog has no object for such a relation.
  package var isOfSystemRows: Bool { composite.map { $0 < 16_384 } ?? false }

  /// What clients are told. `pg_type` does not list all rows of system relations, so they travel as `record`.
  package var oid: UInt32 { isOfSystemRows ? kind.oid : catalogOID }

  /// What the system catalogs call it, as `pg_type.oid`.
  package var catalogOID: UInt32 {
    guard let composite else { return kind.oid }
    if isOfSystemRows, let builtIn = TypeCatalog.all.first(where: { $0.relation == composite }) {
      return kind == .record ? builtIn.oid : builtIn.arrayOID
    }
    return Self.compositeBase &+ 2 &* composite &+ (kind == .record ? 0 : 1)
  }

  /// Without a length or a precision.
  package var unmodified: SQLType { composite == nil ? SQLType(kind) : self }

  /// As a text is read: an interval's fields decide what a number means.
  package var forInput: SQLType { element(kind) }

  /// The catalog's object that a user made for it or for its elements: an enumeration, a range or a composite type.
  package var ownObject: UInt32? { composite ?? kind.ownObject }

  /// The type of an array's elements for reading and writing them: a length or a precision is applied to the whole.
  package func element(_ kind: TypeKind) -> SQLType {
    switch modifier {
    case .composite, .fields: SQLType(kind, modifier)
    default: SQLType(kind)
    }
  }

  /// - Throws: 0A000 for a row whose type has no name, or where the catalog is not at hand.
  package func fields(_ settings: FormatSettings) throws(SQLError) -> [RecordValue.Field] {
    guard let composite else {
      throw SQLError(.featureNotSupported, "input of anonymous composite types is not implemented")
    }
    guard let fields = settings.names?.fields(of: composite) else {
      throw SQLError(.featureNotSupported, "the fields of type \(TypeCatalog.format(self)) are not known here")
    }
    return fields
  }
}

extension RecordText {
  /// - Throws: 22P02 for a text that is no row of so many fields, and what reading a field throws.
  static func parse(_ text: String, as type: SQLType, settings: FormatSettings, now: Int64) throws(SQLError)
    -> RecordValue
  {
    let fields = try type.fields(settings)
    func malformed(_ detail: String) -> SQLError {
      SQLError(.invalidTextRepresentation, "malformed record literal: \"\(text)\"", detail: detail)
    }
    var cursor = TextCursor(text)
    cursor.skipSpaces()
    guard cursor.take("(") else { throw malformed("Missing left parenthesis.") }
    var values: [Datum] = []
    for field in fields {
      guard values.isEmpty || cursor.take(",") else { throw malformed("Too few columns.") }
      if cursor.next == "," || cursor.next == ")" {
        values.append(.null)
        continue
      }
      guard let part = takeField(&cursor) else { throw malformed("Unexpected end of input.") }
      values.append(try TextFormat.parse(part, as: field.type, settings: settings, now: now))
    }
    guard cursor.take(")") else { throw malformed("Too many columns.") }
    cursor.skipSpaces()
    guard cursor.isAtEnd else { throw malformed("Junk after right parenthesis.") }
    return try RecordValue(values, fields: fields, of: type, settings)
  }

  /// Up to the comma or bracket behind it; nil where the text ends first.
  private static func takeField(_ cursor: inout TextCursor) -> String? {
    var (bytes, isQuoted): ([UInt8], Bool) = ([], false)
    while isQuoted || cursor.next != "," && cursor.next != ")" {
      if cursor.take("\"") {
        guard isQuoted, cursor.next == "\"" else {
          isQuoted.toggle()
          continue
        }
      } else {
        _ = cursor.take("\\")
      }
      guard let byte = cursor.rest.first else { return nil }
      bytes.append(byte)
      cursor.skip()
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}

extension RecordValue {
  /// A value of a composite type.
  /// - Throws: 23502 or 23514 where a value breaks a rule of its field's domain.
  package convenience init(_ values: [Datum], fields: [Field], of type: SQLType, _ settings: FormatSettings)
    throws(SQLError)
  {
    if let composite = type.composite { try settings.names?.requireRules(of: composite, in: values) }
    self.init(values, fields: fields)
  }
}
