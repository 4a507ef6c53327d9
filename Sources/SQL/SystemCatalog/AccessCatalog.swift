import Encodings
import Plan
import Values

/// The members of PostgreSQL's operator families, and its conversions of encodings. Clients read these; Apus itself goes by neither.
enum AccessCatalog {
  static let all = [operators, functions, conversions]

  private static let operators = VirtualTable(
    "pg_amop", from: .program,
    [
      "oid", "amopfamily", "amoplefttype", "amoprighttype", "amopstrategy", "amoppurpose", "amopopr", "amopmethod",
      "amopsortfamily",
    ]
  ) { _ in
    CatalogTable.familyOperators.rows { row -> Row in
      let front: Row = row.oids(4)
      let usage: Row = [.int2(Int16(row.number())), .text(row.text())]
      return front + usage + row.oids(3)
    }
  }

  private static let functions = VirtualTable(
    "pg_amproc", from: .program, ["oid", "amprocfamily", "amproclefttype", "amprocrighttype", "amprocnum", "amproc"]
  ) { _ in
    CatalogTable.familyFunctions.rows { row -> Row in
      let front: Row = row.oids(4)
      return front + [.int2(Int16(row.number())), .oid(row.number())]
    }
  }

  private static let conversions = VirtualTable(
    "pg_conversion", from: .program,
    ["oid", "conname", "conforencoding", "contoencoding", "conproc", "connamespace", "conowner", "condefault"]
  ) { _ in offeredConversions.map(\.row) }

  /// Those for the encodings that a client can have.
  private static let offeredConversions: [(oid: UInt32, row: Row)] = CatalogTable.conversions.rows {
    row -> (oid: UInt32, row: Row)? in
    let oid = row.number()
    let own: Row = [.text(row.text()), .int4(Int32(row.number())), .int4(Int32(row.number())), .oid(row.number())]
    guard [row.text(), row.text()].allSatisfy({ ClientEncoding(named: $0) != nil }) else { return nil }
    return (oid, [.oid(oid)] + own + [.oid(11), .owner, .bool(true)])
  }.compactMap(\.self)

  static func hasConversion(_ oid: UInt32) -> Bool { offeredConversions.contains { $0.oid == oid } }
}

extension CatalogRow {
  fileprivate mutating func oids(_ count: Int) -> Row { (0..<count).map { _ in .oid(number()) } }
}
