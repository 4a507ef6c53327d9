import Expressions
import Synchronization
import TestSupport
import Testing
import Values

@Suite("Spatial functions with bad or costly input")
struct GuardTests {
  private static func shape(_ text: String, as kind: TypeKind = .geometry) throws(SQLError) -> Datum {
    try TextFormat.parse(text, as: SQLType(kind), now: 0)
  }

  private static func call(
    _ name: String, _ arguments: [(TypeKind, Datum)], until isCanceled: @escaping @Sendable () -> Bool = { false }
  )
    throws -> Datum
  {
    let function = try #require(
      FunctionCatalog.extensionFunctions(named: name).first { $0.argumentTypes == arguments.map(\.0) })
    return try function.call(
      arguments.map(\.1), types: [], EvaluationContext(statementTime: 0, transactionTime: 0, isCanceled: isCanceled))
  }

  @Test(
    "Collections that nest too deep are refused in each format",
    arguments: [
      ("GEOMETRYCOLLECTION(", "POINT(1 2)", ")", "54000"), ("010700000001000000", "010700000000000000", "", "54000"),
      (#"{"type":"GeometryCollection","geometries":["#, "", "]}", "XX000"),
    ])
  func depth(opening: String, core: String, closing: String, state: String) throws {
    func nested(_ count: Int) -> String {
      String(repeating: opening, count: count) + core + String(repeating: closing, count: count)
    }
    _ = try Self.shape(nested(99))
    #expect(#expect(throws: SQLError.self) { try Self.shape(nested(100_000)) }?.state.code == state)
  }

  @Test("Damaged bytes are refused, or give a shape that reads back", arguments: Seed.sample(4))
  func damaged(seed: Seed) throws {
    var random = seed
    let whole = try Self.shape("GEOMETRYCOLLECTION(POINT(1 2),MULTILINESTRING((1 2,3 4)),POLYGON((0 0,1 0,1 1,0 0)))")
    let text = Array(TextFormat.text(whole, as: SQLType(.geometry)).utf8)
    var takenCount = 0
    for _ in 0..<500 {
      var bytes = Array(
        text.dropLast(Int.random(in: 0..<8, using: &random) == 0 ? 2 * Int.random(in: 0..<90, using: &random) : 0))
      for _ in 0..<2 {
        bytes[Int.random(in: bytes.indices, using: &random)] =
          Array("0127F".utf8)[Int.random(in: 0..<5, using: &random)]
      }
      let kind = Bool.random(using: &random) ? TypeKind.geometry : .geography
      guard let taken = try? Self.shape(String(decoding: bytes, as: UTF8.self), as: kind) else { continue }
      takenCount += 1
      #expect(try Self.shape(TextFormat.text(taken, as: SQLType(kind)), as: kind).isIdentical(to: taken))
    }
    #expect((1..<500).contains(takenCount))
  }

  @Test(
    "A long computation stops when it is told to",
    arguments: ["st_intersection", "st_hausdorffdistance", "st_maxdistance", "st_relate"])
  func cancel(name: String) throws {
    let zigzags = try [0, 1].map { side in
      try Self.shape(
        "LINESTRING(\((0..<600).map { side == 0 ? "\($0) \($0 % 2 * 600)" : "\($0 % 2 * 600) \($0)" }.joined(separator: ",")))"
      )
    }
    let questions = Atomic(0)
    let arguments =
      zigzags.map { (TypeKind.geometry, $0) } + (name == "st_intersection" ? [(.float8, .float8(-1))] : [])
    // The first question comes before the call.
    let error = #expect(throws: SQLError.self) {
      try Self.call(name, arguments) { questions.add(1, ordering: .relaxed).newValue > 1 }
    }
    #expect(error?.state == .queryCanceled)
  }

  @Test(
    "Empty parts and numbers that GEOS cannot take end no process",
    arguments: [
      "MULTIPOINT(EMPTY,1 1)", "GEOMETRYCOLLECTION(POINT EMPTY,LINESTRING(0 0,1 1))",
      "MULTILINESTRING(EMPTY,(0 0,1 1))",
      "POINT(NaN 1)", "LINESTRING(0 0,NaN NaN,1 1)", "MULTIPOINT(0 0,1e999 2,-1e300 3)", "POLYGON((0 0,0 0,0 0,0 0))",
    ])
  func hostile(text: String) throws {
    let values: [TypeKind: [Datum]] = [
      .geometry: [try Self.shape(text), try Self.shape("POLYGON((0 0,4 0,4 4,0 4,0 0))")],
      .float8: [0.5, .nan, -.infinity, 1e-300].map { .float8($0) }, .int4: [.int4(2), .int4(.min)],
      .boolean: [.bool(true)],
    ]
    var answeredCount = 0
    for function in Extension.postgis.functions where function.kind == .function && !function.returnsSet {
      guard function.argumentTypes.count <= 3, function.argumentTypes.allSatisfy({ values[$0] != nil }) else {
        continue
      }
      let lists = function.argumentTypes.reduce([[Datum]()]) { lists, type in
        lists.flatMap { list in (values[type] ?? []).map { list + [$0] } }
      }
      let context = EvaluationContext(statementTime: 0, transactionTime: 0)
      answeredCount += lists.count { (try? function.call($0, types: [], context)) != nil }
    }
    #expect(answeredCount > 300)
  }

  @Test("A result of too many vertices is refused before it is made")
  func size() throws {
    let line = (TypeKind.geometry, try Self.shape("LINESTRING(0 0,1 1)"))
    for (name, rest) in [
      ("st_segmentize", [(TypeKind.float8, Datum.float8(1e-30))]),
      ("st_buffer", [(.float8, .float8(1)), (.int4, .int4(.max))]),
    ] {
      #expect(#expect(throws: SQLError.self) { try Self.call(name, [line] + rest) }?.state == .programLimitExceeded)
    }
  }

  @Test(
    "PROJ gets no definition that names a file",
    arguments: [
      "+init=world:madagascar", "+proj=longlat +nadgrids=ntf_r93.gsb", "+proj=longlat +nadgrids=@null,ntf_r93.gsb",
      "+proj=longlat +geoidgrids=egm96_15.gtx", "+proj=pipeline +step +proj=noop", "+proj=tinshift +file=mesh.json",
      #"GEOGCS["x",EXTENSION["PROJ4_GRIDS","ntf_r93.gsb"]]"#, "+proj=longlat init=nad27:101",
    ])
  func files(definition: String) throws {
    let point = (TypeKind.geometry, try Self.shape("SRID=4326;POINT(1 2)"))
    _ = try Self.call("st_transform", [point, (.text, .text("+proj=merc +datum=WGS84"))])
    #expect(
      #expect(throws: SQLError.self) { try Self.call("st_transform", [point, (.text, .text(definition))]) }?.state
        == .featureNotSupported)
  }
}
