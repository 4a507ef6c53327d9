import PostgresClient
import Testing

extension ClusterTests {
  @Test("Another node shows the progress of loads, of an index build and of a rewrite, and cancels them")
  func progress() throws {
    let cluster = try SharedCluster.running()
    let (worker, watcher) = (try PostgresConnection(cluster.targets[0]), try PostgresConnection(cluster.targets[1]))
    func cancel(in view: String, when condition: String) throws {
      let query = "SELECT pg_cancel_backend(pid) FROM \(view) WHERE relid = 'watched'::regclass AND \(condition)"
      let end = ContinuousClock.now + .seconds(30)
      while try watcher.execute(query).rows.isEmpty { try #require(ContinuousClock.now < end, "\(query)") }
    }
    func expectCanceled() throws {
      let error = #expect(throws: PostgresError.self) { try worker.nextResult(timeout: .seconds(30)) }
      #expect(error?.sqlState == "57014")
      while try worker.nextResult(timeout: .seconds(30)) != nil {}
    }
    try worker.execute("DROP TABLE IF EXISTS watched; CREATE TABLE watched (k int PRIMARY KEY)")
    try worker.send("COPY watched FROM STDIN WHERE k % 2 = 0")
    _ = try worker.nextResult(timeout: .seconds(30))
    try worker.sendCopy(Array((1...20_000).map { "\($0)\n" }.joined().utf8))
    try cancel(
      in: "pg_stat_progress_copy", when: "tuples_processed >= 3000 AND tuples_excluded >= 3000 AND bytes_processed > 0")
    try worker.finishCopy()
    try expectCanceled()
    #expect(try watcher.execute("SELECT FROM watched").rows.isEmpty)

    try worker.send("INSERT INTO watched SELECT n FROM generate_series(1, 100000000) n")
    try cancel(in: "pg_stat_progress_copy", when: "tuples_processed > 0")
    try expectCanceled()
    #expect(try watcher.execute("SELECT FROM watched").rows.isEmpty)

    try watcher.execute("BEGIN; INSERT INTO watched VALUES (1)")
    try worker.send("CREATE INDEX watched_again ON watched (k)")
    try cancel(in: "pg_stat_progress_create_index", when: "phase = 'waiting for writers before build'")
    try expectCanceled()
    try watcher.execute("COMMIT")
    #expect(try watcher.execute("SELECT FROM pg_indexes WHERE indexname = 'watched_again'").rows.isEmpty)

    try worker.execute("INSERT INTO watched SELECT generate_series(2, 5000)")
    for isInPlace in [false, true] {
      if isInPlace { try worker.execute("ALTER TABLE watched ADD UNIQUE (k) DEFERRABLE") }
      try worker.send("ALTER TABLE watched ADD slow text DEFAULT md5(repeat(random()::text, 200000))")
      try cancel(in: "pg_stat_progress_create_index", when: "phase = 'building index: scanning table'")
      try expectCanceled()
      #expect(
        try watcher.execute("SELECT FROM pg_attribute WHERE attrelid = 'watched'::regclass AND attname = 'slow'").rows
          .isEmpty)
    }
  }
}
