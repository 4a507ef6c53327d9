import PostgresClient
import Testing

extension ClusterTests {
  @Test("The detail of an error has the labels of enumerations, as PostgreSQL's has")
  func quotedLabels() throws {
    let setup = """
      CREATE EXTENSION btree_gist;
      CREATE TYPE suit AS ENUM ('clubs', 'hearts', 'spades');
      CREATE TABLE cards (s suit, note text, others suit[], n int NOT NULL CHECK (n > 0), PRIMARY KEY (s, note));
      CREATE UNIQUE INDEX ON cards (coalesce(others, '{}'), n);
      CREATE TABLE hands (held suit, note text, FOREIGN KEY (held, note) REFERENCES cards);
      CREATE TABLE piles (s suit) PARTITION BY LIST (s);
      CREATE TABLE turns (s suit, during int4range, EXCLUDE USING gist (s WITH =, during WITH &&));
      INSERT INTO cards VALUES ('hearts', 'a, #65536', '{clubs,spades}', 1), ('hearts', 'b', NULL, 2);
      INSERT INTO hands VALUES ('hearts', 'a, #65536');
      INSERT INTO turns VALUES ('clubs', '[1,5)')
      """
    let statements = [
      "INSERT INTO cards VALUES ('hearts', 'a, #65536', NULL, 3)",
      "INSERT INTO cards VALUES ('clubs', 'c', '{clubs,spades}', 1)",
      "INSERT INTO cards VALUES ('clubs', 'c', '{hearts}', NULL)",
      "UPDATE cards SET n = 0 WHERE note = 'b'",
      "INSERT INTO hands VALUES ('spades', '#65536, b')",
      "DELETE FROM cards",
      "INSERT INTO piles VALUES ('spades')",
      "INSERT INTO turns VALUES ('clubs', '[4,9)')",
      "CREATE UNIQUE INDEX ON cards (s)",
      "CREATE TYPE side AS ENUM ('up'); CREATE TABLE coins (s side PRIMARY KEY); INSERT INTO coins VALUES ('up'), ('up')",
    ]
    let details = try [try ReferenceServer.running(), try SharedCluster.running().targets[0]].map { target in
      let server = try PostgresConnection(try [target].inDatabase("quoted_labels")[0])
      try server.execute(setup)
      return statements.map { sql in #expect(throws: PostgresError.self) { try server.execute(sql) }?.detail }
    }
    for (sql, (expected, found)) in zip(statements, zip(details[0], details[1])) {
      #expect(expected != nil && found == expected, "\(sql)")
    }
  }
}
