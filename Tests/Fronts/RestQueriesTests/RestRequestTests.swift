import Keys
import RestQueries
import Schema
import SessionState
import TestSupport
import Testing
import Values

private let catalog: APICatalog = {
  let columns = [("id", SQLType.int4), ("data", .jsonb), ("it\"s", .text)].enumerated().map { place, column in
    ColumnDescriptor(id: UInt16(place + 1), name: column.0, type: column.1, isNotNull: false, defaultValue: nil)
  }
  let table = TableDescriptor(
    id: TableID(20_000), schema: "public", name: "birds", version: 1, columns: columns,
    primaryKey: PrimaryKey(
      constraintName: "birds_pkey", hashColumnCount: 0, columns: [KeyColumn(column: 0, descending: false)]), checks: [],
    storage: StorageID(table: 20_000), sequences: [])
  let snapshot = CatalogSnapshot(version: 1, tables: [table.id: table], tablets: [:], nodes: [:])
  return APICatalog(snapshot, facts: SessionFacts(ofNodeIn: "apus"))
}()

private func request(_ query: String, _ method: RestRequest.Method = .get, body: String = "") throws(RestError)
  -> RestRequest
{
  try RestRequest(
    method, Target(schema: "public", name: "birds"), query: Array(query.utf8)[...], body: Array(body.utf8))
}

struct RestRequestTests {
  @Test("Requests that differ only in their values have one shape")
  func shapes() throws {
    let first = try request("id=in.(1,2)&or=(id.eq.1,data.is.null)&limit=5")
    #expect(try first.shape == request("id=in.(7)&or=(id.eq.%22a,b%22,data.is.null)&limit=50").shape)
    #expect(try first.shape != request("id=in.(7)&or=(id.neq.1,data.is.null)&limit=5").shape)
  }

  @Test("Values, aliases and keys are parameters")
  func parameters() throws {
    let parsed = try request(#"select="a'b":data->>k&"it\"s"=like.x'*&id=in.(1,"2,\"")"#)
    let statement = try RestStatement(parsed.shape, in: catalog)
    #expect(
      statement.sql
        == #"SELECT (t1."data" ->> $1::pg_catalog.text) AS c1 FROM "public"."birds" AS t1 WHERE t1."it""s" LIKE ($2) AND t1."id" = ANY($3)"#
    )
    let values = statement.parameters(for: parsed.values).map { String(decoding: $0 ?? [], as: UTF8.self) }
    #expect(values == ["k", "x'%", #"{"1","2,\""}"#])
  }

  @Test(
    "What cannot be read or found is refused",
    arguments: [
      ("id=7", "PGRST100"), ("id=eq.%ff", "PGRST100"), ("id=eq.%00", "PGRST100"), ("select=id,", "PGRST100"),
      ("or=(id.eq.1", "PGRST100"), ("limit=-1", "PGRST103"), ("wing=eq.1", "42703"), ("select=id::wing", "42704"),
      ("select=nests(id)", "PGRST200"), ("nests.id=eq.1", "PGRST108"),
    ])
  func refusals(query: String, code: String) {
    let error = #expect(throws: RestError.self) { try RestStatement(request(query).shape, in: catalog) }
    #expect(error?.code == code)
  }

  @Test("No word of a random request reaches its SQL", arguments: Seed.sample(8))
  func noise(seed: Seed) {
    var random = seed
    let words = [
      "id", "data", "EVIL", "\"EVIL;--\"", "'EVIL", "->", "->>", "::", ":", ",", ".", "(", ")", "eq.", "in.(", "not.",
      "or(",
      "is.null", "fts(", "text", "%45VIL", "\\", "{", "*", "!", ".desc", "count()",
    ]
    func text(_ most: Int) -> String {
      (0..<Int.random(in: 1...most, using: &random)).compactMap { _ in words.randomElement(using: &random) }.joined()
    }
    var builtCount = 0
    for _ in 0..<5_000 {
      let starts = ["select=", "select=data", "order=", "or=(id.", "id=", "id=eq.", "columns=", "data\(text(2))="]
      let query = (starts.randomElement(using: &random) ?? "") + text(4)
      let method = [RestRequest.Method.get, .post, .patch, .delete].randomElement(using: &random) ?? .get
      guard let parsed = try? request(query, method, body: #"{"id": "EVIL"}"#),
        let statement = try? RestStatement(parsed.shape, in: catalog)
      else { continue }
      builtCount += 1
      #expect(!statement.sql.uppercased().contains("EVIL"), "\(seed): \(query)")
    }
    #expect(builtCount > 100)
  }
}
