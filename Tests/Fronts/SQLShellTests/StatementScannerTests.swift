import SQLShell
import Testing

@Suite("Cutting lines into statements")
struct StatementScannerTests {
  /// The statements of a text without their semicolons, the unfinished one last with `…`. Arguments of commands stand in `<>`.
  static func statements(_ text: String) -> [String] {
    func string(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
    var (scanner, variables) = (StatementScanner(), Variables())
    variables["v"] = Array("it's".utf8)
    variables["again"] = Array(":again".utf8)
    var found: [String] = []
    for line in text.utf8.split(separator: 10, omittingEmptySubsequences: false) {
      scanner.feed(Array(line))
      while let piece = scanner.next(variables) {
        switch piece {
        case .statement(let sql): found.append(string(sql.dropLast()))
        case .command(let command): found.append(command.name + command.arguments.map { "<\(string($0))>" }.joined())
        }
      }
    }
    if let rest = scanner.takeStatement() { found.append(string(rest) + "…") }
    return found
  }

  @Test(
    "A semicolon ends a statement where PostgreSQL would say so",
    arguments: [
      ("select 1; select 2;", ["select 1", "select 2"]),
      ("select\n 1\n;", ["select\n 1\n"]),
      (";;  ;", []),
      ("-- only words;\n", []),
      ("select 1 -- a; b\n;", ["select 1 -- a; b\n"]),
      ("select ';'; x", ["select ';'", "x…"]),
      ("select 'it''s; so';", ["select 'it''s; so'"]),
      (#"select 'a\'; select 2;"#, [#"select 'a\'"#, "select 2"]),
      (#"select E'a\'; b';"#, [#"select E'a\'; b'"#]),
      (#"select note'a\'; b"#, [#"select note'a\'"#, "b…"]),
      (#"select "a;""b";"#, [#"select "a;""b""#]),
      ("select $$a;b$$;", ["select $$a;b$$"]),
      ("select $x$ $$ ; $y$ $x$;", ["select $x$ $$ ; $y$ $x$"]),
      ("select $1; select $2;", ["select $1", "select $2"]),
      ("select a$b$; select 2;", ["select a$b$", "select 2"]),
      ("select /* a; /* b; */ c; */ 1;", ["select /* a; /* b; */ c; */ 1"]),
      ("create rule r as (select 1; select 2);", ["create rule r as (select 1; select 2)"]),
      ("select 'a\n;b';", ["select 'a\n;b'"]),
      ("select '雨燕;';", ["select '雨燕;'"]),
      ("select )); 1", ["select ))", "1…"]),
      ("select 'a\r\nb';\r\n-- c\rselect 2;", ["select 'a\r\nb'", "select 2"]),
      (
        "create function f() begin atomic select case when a then 1 end; end; end;",
        ["create function f() begin atomic select case when a then 1 end; end", "end"]
      ),
      ("begin; create table t (begin int); end;", ["begin", "create table t (begin int)", "end"]),
      (#"select 1\; select 2;"#, ["select 1; select 2"]),
      (
        #"select 1; \echo 'a ''b\t' c"d e" \\ select 2 \g"#,
        ["select 1", "\\echo<a 'b\t><c\"d e\">", "\\g", "select 2…"]
      ),
      (#"select :'v', :"v", a::v, ':v', :none, :again;"#, [#"select 'it''s', "it's", a::v, ':v', :none, :again"#]),
      ("/* never ends;", ["/* never ends;…"]),
    ])
  func ends(text: String, expected: [String]) { #expect(Self.statements(text) == expected) }

  @Test(
    "The prompt shows what is open",
    arguments: [
      ("", .nothing), ("select 1;", .nothing), ("select 1", .statement), ("select 'a", .string), ("select \"a", .name),
      ("select $x$ a", .dollarString), ("select (1", .parenthesis), ("/* a /* b */", .comment), ("-- a", .nothing),
      ("select (1 -- )", .parenthesis),
    ] as [(String, StatementScanner.Open)])
  func open(text: String, expected: StatementScanner.Open) {
    var scanner = StatementScanner()
    scanner.feed(Array(text.utf8))
    while scanner.next(Variables()) != nil {}
    #expect(scanner.open == expected)
  }

  @Test("However a text is cut into lines, no byte outside of the ends is lost")
  func keepsText() {
    let text = "select 1 + /* x */ 2, 'a''b', $q$ ; $q$"
    #expect(Self.statements(text + ";" + text + ";") == [text, text])
  }
}
