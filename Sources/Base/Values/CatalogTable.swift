private import CCatalogData

/// One of PostgreSQL 15's own catalogs, as a part of the program.
package struct CatalogTable: Sendable {
  /// `pg_type`.
  package static let types = CatalogTable(catalog_types())
  /// `pg_proc`.
  package static let functions = CatalogTable(catalog_functions())
  /// `pg_operator`.
  package static let operators = CatalogTable(catalog_operators())
  /// `pg_cast`.
  package static let casts = CatalogTable(catalog_casts())
  /// `pg_aggregate`.
  package static let aggregates = CatalogTable(catalog_aggregates())
  /// The columns of all relations in `pg_catalog` and `information_schema`.
  package static let relations = CatalogTable(catalog_relations())
  /// `pg_opclass`.
  package static let operatorClasses = CatalogTable(catalog_operator_classes())
  /// `pg_amop`.
  package static let familyOperators = CatalogTable(catalog_family_operators())
  /// `pg_amproc`.
  package static let familyFunctions = CatalogTable(catalog_family_functions())
  /// The rows of `pg_conversion` from and to UTF-8.
  package static let conversions = CatalogTable(catalog_conversions())
  /// What `pg_proc` tells a planner, where that is not the default.
  package static let functionCosts = CatalogTable(catalog_function_costs())
  /// The functions of `pg_type` that read and write modifiers.
  package static let typeModifiers = CatalogTable(catalog_type_modifiers())
  /// `pg_get_keywords()`.
  package static let keywords = CatalogTable(catalog_keywords())
  /// The words that the dictionary of each language leaves out.
  package static let stopWords = CatalogTable(catalog_stop_words())
  /// What `unaccent` puts in the place of which characters.
  package static let accents = CatalogTable(catalog_accents())

  /// The rows that PostgreSQL 18 adds to `functions`, or has in the place of those with the same ids.
  package static let functions18 = CatalogTable(catalog_functions_18())
  /// The rows that it adds to `aggregates`.
  package static let aggregates18 = CatalogTable(catalog_aggregates_18())
  /// All columns of the relations that it adds or changes. A changed one keeps its id.
  package static let relations18 = CatalogTable(catalog_relations_18())

  private let start: UInt
  private let count: Int

  private init(_ table: catalog_table) {
    start = UInt(bitPattern: table.bytes)
    count = Int(table.size)
  }

  /// Reads every row, in the order of the file.
  /// - Parameter read: takes the fields that it needs, from the first on; what it leaves is skipped.
  package func rows<Row>(_ read: (inout CatalogRow) -> Row) -> [Row] {
    let bytes = UnsafeBufferPointer(start: UnsafePointer<UInt8>(bitPattern: start), count: count)
    var row = CatalogRow(bytes)
    row.skipLine()
    var rows: [Row] = []
    while !row.isAtEnd {
      rows.append(read(&row))
      row.skipLine()
    }
    return rows
  }
}

/// The fields of one row, from the left to the right.
package struct CatalogRow {
  private let bytes: UnsafeBufferPointer<UInt8>
  private var position = 0

  fileprivate init(_ bytes: UnsafeBufferPointer<UInt8>) { self.bytes = bytes }

  fileprivate var isAtEnd: Bool { position >= bytes.count }

  fileprivate mutating func skipLine() {
    while position < bytes.count, bytes[position] != UInt8(ascii: "\n") { position += 1 }
    position += 1
  }

  /// The bytes of the next field; the tab behind it is passed, the end of the line is not.
  private mutating func field() -> Slice<UnsafeBufferPointer<UInt8>> {
    let start = position
    while position < bytes.count, bytes[position] != UInt8(ascii: "\t"), bytes[position] != UInt8(ascii: "\n") {
      position += 1
    }
    defer { if position < bytes.count, bytes[position] == UInt8(ascii: "\t") { position += 1 } }
    return bytes[start..<position]
  }

  package mutating func skip(_ count: Int = 1) { for _ in 0..<count { _ = field() } }

  /// A text; where the file has it in quotes, without them.
  package mutating func text() -> String {
    let field = field()
    guard field.first == UInt8(ascii: "\"") else { return String(decoding: field, as: UTF8.self) }
    return String(decoding: field.dropFirst().dropLast(), as: UTF8.self).replacing("\"\"", with: "\"")
  }

  /// A number; 0 for an empty field.
  package mutating func number() -> UInt32 { Self.number(field()) }

  /// A number that may be negative.
  package mutating func signed() -> Int {
    let field = field()
    return field.first == UInt8(ascii: "-") ? -Int(Self.number(field.dropFirst())) : Int(Self.number(field))
  }

  /// Numbers with blanks between them.
  package mutating func numbers() -> [UInt32] {
    field().split(separator: UInt8(ascii: " ")).compactMap { $0.first == UInt8(ascii: "\"") ? nil : Self.number($0) }
  }

  /// `t` or `f`.
  package mutating func flag() -> Bool { field().first == UInt8(ascii: "t") }

  /// A field of one character.
  package mutating func character() -> Character { Character(Unicode.Scalar(field().first ?? UInt8(ascii: " "))) }

  private static func number(_ digits: Slice<UnsafeBufferPointer<UInt8>>) -> UInt32 {
    digits.reduce(0) { $0 &* 10 &+ UInt32($1 &- UInt8(ascii: "0")) }
  }
}
