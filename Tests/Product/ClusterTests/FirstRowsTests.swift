import PostgresClient
import Testing

extension ClusterTests {
  @Suite("The first rows of an order")
  struct FirstRowsTests {
    private static let conditions = [
      "board IN (SELECT board FROM members)", "EXISTS (SELECT FROM members m WHERE m.board = cards.board)",
      "is_member(board)", "board = (SELECT min(board) FROM members)",
    ]
    private static let queries = [
      "SELECT * FROM %@ c ORDER BY id DESC LIMIT 10",
      "SELECT id, (SELECT count(*) FROM members m WHERE m.board = c.board) FROM %@ c ORDER BY id DESC LIMIT 10",
      "SELECT c.id, m.board FROM %@ c LEFT JOIN members m ON m.board = c.id ORDER BY c.id DESC LIMIT 10",
    ]

    @Test(
      "come from an index, also through a policy or a view with a subquery",
      arguments: ["", "SPLIT AT VALUES ((1500))"])
    func throughSubqueries(splits: String) throws {
      let connection = try PostgresConnection(try SharedCluster.running().targets[0])
      defer { _ = try? connection.execute("RESET ROLE; DROP SCHEMA first_rows CASCADE; DROP ROLE first_reader") }
      for statement in [
        "CREATE ROLE first_reader", "CREATE SCHEMA first_rows", "SET search_path = first_rows",
        "CREATE TABLE members (board int PRIMARY KEY)", "CREATE TABLE cards (id int PRIMARY KEY, board int) \(splits)",
        "INSERT INTO members VALUES (1)", "INSERT INTO cards SELECT n, n % 3 FROM generate_series(1, 3000) n",
        "CREATE FUNCTION is_member(int) RETURNS bool LANGUAGE sql STABLE AS 'SELECT EXISTS (SELECT FROM members WHERE board = $1)'",
        "CREATE VIEW shared AS TABLE cards", "ALTER TABLE cards ENABLE ROW LEVEL SECURITY",
        "CREATE POLICY own ON cards",
        "GRANT USAGE ON SCHEMA first_rows TO first_reader", "GRANT SELECT ON members, cards, shared TO first_reader",
        "ANALYZE members, cards",
      ] {
        try connection.execute(statement)
      }
      for condition in Self.conditions {
        try connection.execute("RESET ROLE; ALTER POLICY own ON cards USING (\(condition))")
        try connection.execute("CREATE OR REPLACE VIEW shared AS SELECT * FROM cards WHERE \(condition)")
        try connection.execute("SET ROLE first_reader")
        for query in Self.queries.flatMap({ [$0.replacing("%@", with: "cards"), $0.replacing("%@", with: "shared")] }) {
          let plan = try connection.execute("EXPLAIN ANALYZE \(query)").rows.compactMap { $0[0] }
          let total = plan.last { $0.hasPrefix("Storage Rows Read: ") }?.split(separator: " ").last.flatMap { Int($0) }
          #expect(try #require(total) < 1_000, "\(condition): \(query)\n\(plan.joined(separator: "\n"))")
        }
      }
    }
  }
}
