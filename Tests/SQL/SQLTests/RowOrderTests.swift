import Testing

@Suite struct RowOrderTests {
  @Test("A table without a primary key is read in the order in which it was filled")
  func insertionOrder() async throws {
    let session = try await TestSession()
    _ = await session.transcript("CREATE TABLE t (a int)")
    _ = await session.transcript("INSERT INTO t SELECT 100 - i FROM generate_series(1, 90) i")
    let inOrder = await session.transcript("SELECT a FROM t ORDER BY a DESC")
    #expect(inOrder.contains("99") && inOrder.contains("10"))
    #expect(await session.transcript("SELECT a FROM t") == inOrder)
  }
}
