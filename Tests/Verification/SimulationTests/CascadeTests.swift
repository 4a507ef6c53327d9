import Node
import Operations
import Schema
import Simulation
import Testing
import Values

@Suite("Referential actions")
struct CascadeTests {
  @Test("follow a chain of any length", arguments: [true, false], ["READ COMMITTED", "REPEATABLE READ"])
  func chain(hasIndex: Bool, level: String) throws {
    let session = try OpenSession(on: 1, of: try SimulatedCluster.withTable(seed: 2).0)
    try session.run("CREATE TABLE replies (id bigint PRIMARY KEY, parent bigint REFERENCES replies ON DELETE CASCADE)")
    if hasIndex { try session.run("CREATE INDEX ON replies (parent)") }
    try session.run("INSERT INTO replies SELECT n, nullif(n - 1, 0) FROM generate_series(1, 300) n")
    try session.run("BEGIN ISOLATION LEVEL \(level); DELETE FROM replies WHERE id = 3; COMMIT")
    #expect(try session.run("SELECT id FROM replies ORDER BY id") == "1 2")
  }

  @Test("find the texts that refer to a char(n) key by an index", arguments: ["ASC", "DESC"])
  func paddedKey(order: String) throws {
    let cluster = try SimulatedCluster.withTable(seed: 2).0
    let session = try OpenSession(on: 1, of: cluster)
    try session.run(
      """
      CREATE TABLE codes (code char(4) PRIMARY KEY); INSERT INTO codes VALUES ('a'), ('a b'), ('a c'), ('b');
      CREATE TABLE uses (id bigint PRIMARY KEY, code varchar(3) REFERENCES codes ON DELETE CASCADE); CREATE INDEX ON uses (code \(order));
      INSERT INTO uses VALUES (1, 'a'), (2, 'a  '), (3, 'a b'), (4, 'a c'), (5, 'b')
      """)
    let catalog = try cluster.run(on: 1) { $0.catalog.current }
    let uses = try #require(catalog.table(schema: "public", name: "uses"))
    let rows = ReferencingRows(uses, uses.foreignKeys[0], [.init(old: [.text("a")], new: nil)], in: catalog)
    if case .ranges = try rows.path(in: catalog) { Issue.record("the search reads the table") }
    try OpenSession(on: 2, of: cluster).run("BEGIN; SELECT FROM uses WHERE id = 4 FOR UPDATE")
    try session.run("SET lock_timeout = '1s'; DELETE FROM codes WHERE code IN ('a', 'a b')")
    #expect(try session.run("SELECT id FROM uses ORDER BY id") == "4 5")
  }
}
