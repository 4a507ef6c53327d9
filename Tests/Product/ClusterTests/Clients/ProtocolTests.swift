import Testing

extension ClusterTests {
  /// The same bytes to PostgreSQL and to Apus, in the ways of drivers other than libpq.
  @Suite("Messages of drivers")
  struct ProtocolTests {
    /// What a client sends, and the type of the message that it then waits for.
    private struct Step {
      var bytes: [UInt8]
      var awaited: Character

      init(_ messages: [UInt8]..., until awaited: Character = "Z") {
        (bytes, self.awaited) = (Array(messages.joined()), awaited)
      }
    }

    /// Each character is one byte, so that any encoding can be written.
    private func bytes(_ text: String) -> [UInt8] { text.unicodeScalars.map { UInt8($0.value) } }
    private func query(_ sql: String) -> Step { Step(Wire.message("Q", bytes(sql + "\0"))) }
    private func parse(_ sql: String) -> [UInt8] { Wire.message("P", bytes("\0\(sql)\0\0\0")) }
    private func data(_ text: String) -> [UInt8] { Wire.message("d", bytes(text)) }
    private let sync = Wire.message("S", [])
    private let flush = Wire.message("H", [])
    private let done = Wire.message("c", [])

    private func bind(_ values: [String] = [], portal: String = "", isBinary: Bool = false) -> [UInt8] {
      let formats: [UInt8] = [0, 1, 0, isBinary ? 1 : 0]
      var body = bytes(portal + "\0\0") + formats + [0, UInt8(values.count)]
      for value in values.map(bytes) { body += Wire.integer(UInt32(value.count)) + value }
      return Wire.message("B", body + formats)
    }

    private func execute(_ portal: String = "", rows: UInt32 = 0) -> [UInt8] {
      Wire.message("E", bytes(portal + "\0") + Wire.integer(rows))
    }

    private func run(_ sql: String, _ values: [String] = [], isBinary: Bool = false, rows: UInt32 = 0) -> [UInt8] {
      parse(sql) + bind(values, isBinary: isBinary) + Wire.message("D", bytes("P\0")) + execute(rows: rows)
    }

    private func copy(_ options: String = "", _ pieces: String...) -> [Step] {
      let begin = Step(query("COPY t FROM STDIN \(options)").bytes, until: "G")
      return [begin, Step(pieces.flatMap(data), done), query("SELECT * FROM t ORDER BY a, b"), query("DELETE FROM t")]
    }

    /// A node that has just started may still refuse sessions.
    private func session(database: String, encoding: String, _ connect: () throws -> Wire.Socket) throws -> Wire.Socket
    {
      var socket: Wire.Socket?
      try Wait.until("a session of \(database) in \(encoding)") {
        let new = try connect()
        socket = new
        new.send(Wire.startup(database: database, encoding: encoding))
        return Wire.messages(in: new.receive(through: "Z")).last?.type == "Z"
      }
      return try #require(socket)
    }

    private func compare(encoding: String = "UTF8", _ steps: [Step]) throws {
      let port = try SharedCluster.running().sqlPort
      let path = try ReferenceServer.running().host + "/.s.PGSQL.5432"
      let ours = try session(database: "apus", encoding: encoding) { try Wire.Socket(port: port) }
      let theirs = try session(database: "postgres", encoding: encoding) { try Wire.Socket(path: path) }
      for step in [query("CREATE TEMP TABLE t (a int, b text)")] + steps {
        let (found, expected) = (answer(of: ours, to: step), answer(of: theirs, to: step))
        let sent = String(decoding: step.bytes.prefix(200), as: UTF8.self).debugDescription
        try #require(expected.last?.first == step.awaited, "\(sent)")
        try #require(found == expected, "\(sent)")
      }
    }

    /// Of errors only the SQLSTATE, and of a description only the first name and the last format.
    private func answer(of socket: Wire.Socket, to step: Step) -> [String] {
      socket.send(step.bytes)
      return Wire.messages(in: socket.receive(through: step.awaited)).filter { $0.type != "S" }.map { type, body in
        var shown = body
        if type == "E" || type == "N" { shown = Array(body.split(separator: 0).first { $0.first == 0x43 } ?? []) }
        if type == "T" { shown = Array(body.dropFirst(2).prefix { $0 != 0 }) + body.suffix(2) }
        return "\(type) " + String(String.UnicodeScalarView(shown.map { Unicode.Scalar($0) })).debugDescription
      }
    }

    @Test("get an error or a notice without Sync")
    func beforeSync() throws {
      try compare([
        Step(parse("SELECT * FROM missing"), flush, until: "E"), Step(sync),
        Step(parse("SELECT $1::int"), bind(["x"]), execute(), flush, until: "E"), Step(sync),
        Step(run("INSERT INTO t VALUES (1)"), run("SELECT 1 / (a - 1) FROM t"), until: "E"),
        Step(run("SELECT 2"), sync),
        Step(run("COPY t FROM STDIN"), until: "G"), Step(data("x\ty\n"), done, until: "E"), Step(sync),
        Step(query("DROP TABLE IF EXISTS missing; COPY t FROM STDIN").bytes, until: "G"), Step(done),
      ])
    }

    /// A FunctionCall message with binary arguments.
    private func call(_ function: UInt32, _ arguments: [UInt8]?..., isBinary: Bool = true) -> Step {
      var body = Wire.integer(function) + [0, 1, 0, 1, 0, UInt8(arguments.count)]
      for value in arguments { body += value.map { Wire.integer(UInt32($0.count)) + $0 } ?? Wire.integer(UInt32.max) }
      return Step(Wire.message("F", body + [0, isBinary ? 1 : 0]))
    }

    @Test("call the functions of large objects")
    func functionCalls() throws {
      let (create, open, close, read, write, seek, unlink): (UInt32, UInt32, UInt32, UInt32, UInt32, UInt32, UInt32) =
        (715, 952, 953, 954, 955, 956, 964)
      let object = Wire.integer(UInt32(3_000_000_077))
      let zero = Wire.integer(UInt32(0))
      let one = Wire.integer(UInt32(1))
      let opening = call(open, object, Wire.integer(UInt32(0x20000)))
      let content = query("SELECT md5(lo_get(b::oid)) FROM t")
      // The session keeps the bytes of each write but a descriptor's first, until the transaction does something else.
      let writes = (1...3).map { call(write, zero, [UInt8](repeating: $0, count: 20_000)) }
      let reads = (1...9).map { _ in call(read, one, Wire.integer(UInt32(15_000))) }
      var steps = [call(create, object, isBinary: false), opening, call(read, zero, one), call(close, nil)]
      steps += [
        query("INSERT INTO t VALUES (1, 3000000077)"), call(close), call(close, zero + [1]), call(4_000_000_000),
      ]
      steps += [query("BEGIN"), opening] + writes + [content] + writes + [query("SAVEPOINT s")] + writes
      steps += [query("ROLLBACK TO s"), content, call(seek, zero, one, zero)] + writes + [call(read, zero, one)]
      steps += writes + [call(close, one), call(read, zero, one), query("ROLLBACK TO s"), content]
      steps += [call(open, object, Wire.integer(UInt32(0x40000))), call(seek, zero, zero, zero)] + writes + reads
      steps += writes + [query("COMMIT"), content, query("BEGIN"), opening] + writes + [query("ROLLBACK"), content]
      try compare(steps + [call(unlink, object), call(unlink, object)])
    }

    @Test("call no other function")
    func otherFunctionCalls() throws {
      let port = try SharedCluster.running().sqlPort
      let socket = try session(database: "apus", encoding: "UTF8") { try Wire.Socket(port: port) }
      let backendProcessID: UInt32 = 2026
      #expect(answer(of: socket, to: call(backendProcessID)) == [#"E "C0A000""#, #"Z "I""#])
    }

    @Test("get the volatile output of a cursor's row as of its fetch")
    func lazyCursors() throws {
      try compare([
        query("BEGIN"),
        query("DECLARE c CURSOR FOR SELECT clock_timestamp() > statement_timestamp() FROM generate_series(1, 5)"),
        query("DECLARE d CURSOR FOR SELECT clock_timestamp() FROM generate_series(1, 3)"), query("MOVE 2 IN d"),
        query(
          "DO $$ DECLARE d refcursor := 'd'; t timestamptz; BEGIN FETCH d INTO t; ASSERT t >= statement_timestamp(); END $$"
        ),
        query("FETCH 2 FROM c"), query("FETCH ALL FROM c"), query("ROLLBACK"),
      ])
    }

    @Test("run portals in parts")
    func portals() throws {
      try compare([
        Step(run("INSERT INTO t VALUES (1), (2), (3) RETURNING a", rows: 2), execute(rows: 2), execute(), sync),
        query("PREPARE p (int) AS SELECT $1 + 1"), Step(run("EXECUTE p (1)", isBinary: true), sync),
        query("BEGIN"), Step(parse("SELECT generate_series(1, 9)"), bind(portal: "x"), sync), query("MOVE 2 IN x"),
        Step(execute("x", rows: 2), sync), query("FETCH ABSOLUTE 7 IN x"),
        Step(run("DECLARE c SCROLL CURSOR FOR SELECT g FROM generate_series(1, 9) g WHERE g > $1", ["1"]), sync),
        Step(execute("c", rows: 2), sync), Step(run("FETCH 3 FROM c", rows: 1), sync), query("FETCH PRIOR FROM c"),
        query("FETCH PRIOR FROM x"), query("ROLLBACK"),
      ])
    }

    @Test("get no more columns than PostgreSQL sends")
    func columns() throws {
      try compare(
        [1664, 1665].flatMap { count in
          let list = Array(repeating: "1", count: count).joined(separator: ",")
          return [
            query("SELECT \(list)"), query("INSERT INTO t VALUES (1) RETURNING \(list)"),
            query("COPY (SELECT \(list)) TO STDOUT"),
          ]
        })
    }

    @Test("copy what PostgreSQL copies")
    func copying() throws {
      let inputs = [
        "1\ta\r\n2\tb\r\n", "1\ta\r2\tb\r", "1\ta\n2\tb\r3\tc\n", "1\ta\r\n2\tb\n", "1\ta\n2\tb\r\n", "1\ta\\.b\n",
        "1\ta\\.\n2\tb\n", "1\ta\\\\.\n2\tb\n", "1\ta\r\n\\.\r\n2\tb\r\n", "1\t\u{fc}\n",
      ]
      var steps = copy("", "") + copy("", "", "1\t", "", "a\n", "")
      for input in inputs { steps += copy("", input) }
      for input in ["1,\"a\r\nb\"\n2,c\n", "1,a\n2,b\r3,c\n", "1,a\\.b\n", "1\n", "1;a\n"] {
        steps += copy("CSV", input)
      }
      steps += copy("(ENCODING 'windows-1252')", "1\t\u{80}\u{fc}\n") + copy("(ENCODING 'win1252')", "1\t\u{81}\n")
      steps += [
        "COPY t (a) FROM STDIN (FORMAT csv, FORCE_NULL (b))", "COPY t (a, a) TO STDOUT",
        "COPY t TO STDOUT (ENCODING 'no')",
        "CREATE TEMP TABLE g (a int, b int GENERATED ALWAYS AS (a * 2) STORED, c int); INSERT INTO g (a) VALUES (4)",
        "COPY g TO STDOUT CSV HEADER", "COPY g (b) TO STDOUT", "COPY (TABLE g) TO STDOUT",
      ].map(query)
      try compare(steps)
    }

    @Test("come and go in the client's encoding", arguments: ["SQL_ASCII", "latin-1", "WIN1252", "KOI8R", "'utf-8'"])
    func encodings(_ encoding: String) throws {
      let text = "\u{c3}\u{a4}"
      let steps = [
        query("SHOW client_encoding"), query("SELECT '\(text)' AS \"\(text)\", ascii('\(text)'), ARRAY['\(text)']"),
        query("SELECT length('\u{fc}')"), query("SELECT chr(8364)"), query("COPY (SELECT chr(8364)) TO STDOUT"),
        Step(run("SELECT $1::text, ascii($1)", [text]), sync),
        Step(run("SELECT $1::text, ascii($1), $2::bytea", [text, text], isBinary: true), sync),
        query("BEGIN; SET LOCAL client_encoding = LATIN9; SELECT chr(8364)"), query("COMMIT"),
        query("SELECT pg_client_encoding(), chr(163)"), query("SET client_encoding = nonsense"),
      ]
      try compare(encoding: encoding, steps + copy("", "1\t\(text)\n"))
    }

    @Test("have every byte of every encoding converted as PostgreSQL converts it")
    func everyByte() throws {
      var names = (1...10).map { "LATIN\($0)" } + (5...8).map { "ISO_8859_\($0)" } + ["KOI8R", "KOI8U"]
      names += ([866, 874] + Array(1250...1258)).map { "WIN\($0)" }
      try compare(
        names.flatMap { name in
          [query("SET client_encoding = \(name)")]
            + (UInt8(0x80)...0xff).map { Step(run("SELECT ascii($1), $1", [String(Unicode.Scalar($0))]), sync) }
        })
    }
  }
}
