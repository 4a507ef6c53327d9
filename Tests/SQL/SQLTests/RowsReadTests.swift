import Testing

@Suite struct RowsReadTests {
  private static let schema = [
    "CREATE TABLE users (id int PRIMARY KEY, name text, active bool)",
    "CREATE TABLE posts (id int PRIMARY KEY, author int, kind int)",
    "CREATE TABLE likes (id int PRIMARY KEY, post int, fan int)",
    "CREATE TABLE events (id int PRIMARY KEY, at int, note text) PARTITION BY RANGE (id)",
    "CREATE TABLE events_old PARTITION OF events FOR VALUES FROM (0) TO (600)",
    "CREATE TABLE events_new PARTITION OF events DEFAULT",
    "INSERT INTO users SELECT g, 'n' || g, g % 100 > 0 FROM generate_series(1, 1200) g",
    "INSERT INTO posts SELECT g, 1201 - g, g % 2 FROM generate_series(1, 1200) g",
    "INSERT INTO likes SELECT g, g / 2, g / 3 FROM generate_series(1, 1200) g",
    "INSERT INTO events SELECT g, g % 400 FROM generate_series(1, 1200) g",
    "CREATE INDEX ON users (name) WHERE active = false",
    "CREATE INDEX ON posts (author)",
    "CREATE INDEX ON posts (kind, author)",
    "CREATE INDEX ON likes (post)",
    "CREATE INDEX ON likes (fan)",
    "CREATE INDEX ON events (at)",
    "CREATE INDEX ON events ((-at))",
    "CREATE TABLE tasks (id int PRIMARY KEY, done bool)",
    "INSERT INTO tasks SELECT id, active FROM users",
    "CREATE INDEX ON tasks (done)",
    "CREATE TABLE cells (x int, y bigint, PRIMARY KEY (x, y))",
    "INSERT INTO cells SELECT g / 60, g % 60 FROM generate_series(1, 1200) g",
    "CREATE EXTENSION pg_trgm",
    "CREATE TABLE hosts (id int PRIMARY KEY, address inet, name text)",
    "INSERT INTO hosts SELECT g, '10.0.0.0'::inet + g * 16, left(md5(g::text), 6) FROM generate_series(1, 1200) g",
    "CREATE INDEX ON hosts (address)",
    "CREATE INDEX ON hosts USING gin (name gin_trgm_ops)",
    "CREATE FUNCTION me() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN 7; END'",
    "ANALYZE",
  ]

  private static let queries = [
    "SELECT * FROM posts p LEFT JOIN users u ON u.id = author JOIN likes ON post = p.id WHERE fan = 5",
    "SELECT * FROM posts p LEFT JOIN users u ON u.id = author LEFT JOIN likes ON post = p.id WHERE fan = 5 AND u.id IS NULL",
    "SELECT * FROM posts LEFT JOIN users u ON u.id = author WHERE u.id = ANY (ARRAY[1, 2]::bigint[])",
    "SELECT * FROM posts p LEFT JOIN (likes JOIN users u ON u.id = fan) ON post = p.id WHERE p.id = 9",
    "SELECT * FROM (SELECT *, rank() OVER (PARTITION BY post ORDER BY id) FROM likes) s WHERE post = 5 AND rank = 1",
    "SELECT * FROM (SELECT DISTINCT ON (fan) * FROM likes ORDER BY fan, id DESC) s WHERE fan = 7",
    "SELECT * FROM posts WHERE kind = 1 ORDER BY kind, author LIMIT 3",
    "SELECT * FROM events ORDER BY at DESC, id DESC LIMIT 3",
    "SELECT * FROM events WHERE id > 50 ORDER BY id LIMIT 3",
    "SELECT * FROM events ORDER BY id DESC LIMIT 3 FOR UPDATE",
    "SELECT * FROM likes WHERE post = me() OR fan = me()",
    "SELECT * FROM events ORDER BY -at, id LIMIT 3",
    "SELECT * FROM (SELECT row_number() OVER (ORDER BY id) n FROM posts) p WHERE n <= 3::int2",
    "SELECT min(at), max(id) FROM events",
    "SELECT * FROM posts p JOIN users u ON u.id = author WHERE EXISTS (SELECT FROM likes WHERE post = p.id AND fan = 5)",
    "SELECT * FROM posts WHERE id = 9 AND id IN (SELECT post FROM likes)",
    "SELECT * FROM posts WHERE author = 900 AND id IN (SELECT post FROM likes JOIN users u ON u.id = fan)",
    "SELECT * FROM users WHERE NOT active AND name = 'n100'",
    "SELECT * FROM cells JOIN (VALUES \((0..<20).map { "(\($0), \($0 * 3))" }.joined(separator: ", "))) v (x, y) USING (x, y)",
    "SELECT * FROM hosts WHERE address <<= '10.0.5.0/24'",
    "SELECT * FROM hosts WHERE '10.0.5.0/24' >> address",
    "SELECT * FROM hosts WHERE name ~* 'c4ca|(c8|ec)1e'",
    "SELECT * FROM hosts WHERE name SIMILAR TO '%(c4ca|c81e)%'",
    "SELECT * FROM posts WHERE id > ANY (ARRAY[1190, 1195])",
    "SELECT * FROM posts WHERE author < ALL (ARRAY[900, 9])",
    "SELECT * FROM tasks WHERE NOT done",
    "SELECT (p).id FROM (SELECT p FROM posts p) s WHERE (p).author = 5",
    "SELECT * FROM tasks WHERE done IS FALSE",
    "SELECT * FROM tasks t JOIN users u USING (id) ORDER BY t.id LIMIT 1 FOR UPDATE OF t SKIP LOCKED",
  ]

  /// A leader scans a table as small as these.
  private static let plannedLate = [
    "SELECT * FROM posts WHERE id = coalesce(7, id)",
    "SELECT * FROM posts WHERE CASE WHEN now() IS NULL THEN true ELSE author = 7 END",
  ]

  @Test("The last rows of a table with ranges come from its last partition alone")
  func lastPartition() async throws {
    let session = try await TestSession()
    let partitions = [2, 0, 1].map {
      "CREATE TABLE days_\($0) PARTITION OF days FOR VALUES FROM (\($0)00) TO (\($0 + 1)00)"
    }
    for statement in ["CREATE TABLE days (id int PRIMARY KEY) PARTITION BY RANGE (id)"] + partitions
      + ["INSERT INTO days SELECT generate_series(0, 299)", "ANALYZE"]
    {
      try #require(!(await session.transcript(statement)).contains("ERROR"))
    }
    let plan = await session.transcript("EXPLAIN ANALYZE SELECT * FROM days ORDER BY id DESC LIMIT 3")
    #expect(plan.split(separator: "\n").count { $0.contains("never executed") } == 2, "\(plan)")
  }

  @Test("A query of few rows scans no table", arguments: [false, true])
  func fewRows(hasLeaders: Bool) async throws {
    let session = try await TestSession()
    session.plane.state.withLock { $0.hasLeaders = hasLeaders }
    for statement in Self.schema {
      let said = await session.transcript(statement)
      try #require(!said.contains("ERROR"), "\(said)")
    }
    for query in Self.queries + (hasLeaders ? [] : Self.plannedLate) {
      let plan = await session.transcript("EXPLAIN ANALYZE \(query)")
      let lines = plan.split(separator: "\n").filter { $0.contains("Storage Rows Read: ") }
      let counts: [Int] = lines.compactMap { Int($0.drop(while: { !$0.isNumber })) }
      let most = counts.max() ?? Int.max
      #expect(most < 300, "\(query)\n\(plan)")
    }
  }
}
