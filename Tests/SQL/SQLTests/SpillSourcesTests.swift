import Executor
import Schema
import Testing

@Suite struct SpillSourcesTests {
  @Test("The sources of a statement's files are all tablets that it has read", arguments: [1, 8, 9, 20])
  func tablets(readCount: Int) async throws {
    let test = try await TestSession()
    _ = await test.transcript("CREATE TABLE t (id int PRIMARY KEY) SPLIT INTO 24 TABLETS")
    let catalog = test.plane.catalog
    let parts = catalog.map.parts(of: .everything).suffix(readCount)
    try #require(Set(parts.map(\.tablet)).count == readCount)
    let sources = SpillSources()
    for part in parts { sources.add(.ranges([part.range]), in: catalog) }
    #expect(sources.tablets == parts.map(\.tablet).sorted())
  }
}
