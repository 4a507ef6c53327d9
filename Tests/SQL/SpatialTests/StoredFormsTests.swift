import Expressions
import Foundation
import Schema
import Testing
import Values

@Suite("What is stored of spatial values")
struct StoredFormsTests {
  private static let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "stored.txt")

  private static let values: [(TypeKind, String)] = [
    (.geometry, "POINT EMPTY"), (.geometry, "SRID=4326;POINT(13.4 52.5)"),
    (.geometry, "LINESTRING ZM (-1e300 0.1 1 2,7 8 9 10)"),
    (.geometry, "SRID=3857;MULTIPOLYGON(((0 0,9e5 0,9e5 9e5,0 0)))"), (.geography, "POINT(-179.9 -33.3)"),
    (.geography, "LINESTRING(170 60,-120 61)"), (.geography, "POLYGON((0 80,120 80,-120 80,0 80))"),
    (.point, "(0.1,-5)"),
    (.box, "(1,2),(-3,4.5)"), (.cube, "(1)"), (.cube, "(1,2,3,4),(0,5,6,7)"), (.box2d, "BOX(1 2,3 4)"),
    (.box3d, "BOX3D(1 2 3,4 5 6)"),
  ]

  /// `APUS_RECORD_FORMATS=1` writes the file anew. Its lines may only become more.
  @Test("stays: their bytes, their terms, and the ids of their functions")
  func stays() throws {
    func hex(_ bytes: [UInt8]) -> String { bytes.map { String(format: "%02x", $0) }.joined() }
    var lines = try Self.values.map { kind, text in
      let value = try TextFormat.parse(text, as: SQLType(kind), now: 0)
      let terms = try TermKind.extent.terms(of: value, as: SQLType(kind))
      return ([text] + ([try value.byteArray()] + terms).map(hex)).joined(separator: " ")
    }
    lines += [Extension.postgis, .cube, .earthDistance].flatMap(\.functions).map { function in
      "\(function.id.rawValue) \(function.name) \(function.argumentTypes.map { TypeCatalog.entry($0).internalName }.joined(separator: ","))"
        .trimmingCharacters(in: .whitespaces)
    }
    if ProcessInfo.processInfo.environment["APUS_RECORD_FORMATS"] != nil {
      try (lines.joined(separator: "\n") + "\n").write(to: Self.file, atomically: true, encoding: .utf8)
    }
    let recorded = try String(contentsOf: Self.file, encoding: .utf8).split(separator: "\n").map(String.init)
    #expect(Set(recorded).symmetricDifference(lines).sorted() == [])
  }
}
