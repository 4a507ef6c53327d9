import Foundation
import LiveWorkloads
import Testing

extension ClusterTests {
  @Suite("Script files")
  struct ScriptFileTests {
    /// Each character is one byte of the file.
    private static let scripts = [
      "\\echo start\r\nINSERT INTO t VALUES ('a\r\nb');\r\nCOPY t FROM stdin;\r\nc\r\n\\.\r\n\\echo done\r\n",
      "\u{ef}\u{bb}\u{bf}INSERT INTO t VALUES ('K\u{c3}\u{b6}ln')",
      "INSERT INTO t VALUES ('K\u{f6}ln');\nCOPY t FROM stdin;\nK\u{f6}ln\n\\.\nINSERT INTO t VALUES ('next');",
      "\\encoding WIN1252\nINSERT INTO t VALUES ('\u{80}');\nCOPY t FROM stdin;\nK\u{f6}ln\n\\.\nTABLE t;\n\\encoding UTF8",
      "-- one\rINSERT INTO t VALUES ('a');\rINSERT INTO t VALUES ('b');\r",
      "CREATE FUNCTION f(a int) RETURNS int LANGUAGE sql\nBEGIN ATOMIC\n SELECT CASE WHEN a > 0 THEN 1 END;\nEND;\nSELECT f(1);",
      "\\restrict key\n\\echo hidden\nSELECT 1;\n\\unrestrict other\n\\echo hidden\n\\unrestrict key\n\\echo shown",
      "\\set v 'it''s'\nINSERT INTO t VALUES (:'v'); \\echo :v\nSELECT count(*) = 1 AS one FROM t \\gset\n"
        + "\\if :one\nSELECT 1\n\\elif true\nSELECT 2\n\\else\nSELECT 3;\n\\endif\n\\g\nSELECT 'SELECT 4' \\gexec",
      "\\copy (SELECT 'a to b' UNION ALL SELECT 'c') TO 'data file' CSV\n\\copy t(v) from 'data file' (FORMAT csv);\n"
        + "\\copy t from missing\n\\copy t from stdin\nd\n\\.\nBEGIN; DECLARE c CURSOR FOR SELECT 1; FETCH c; END;",
    ]

    private struct Outcome: Equatable {
      var output: String
      var failedLines: [String]
    }

    /// Runs a client in a directory of its own, on an empty schema that has the table `t`.
    private func run(_ client: String, _ script: [UInt8]) throws -> (outcome: Outcome, status: Int32) {
      let directory = FileManager.default.temporaryDirectory.appending(path: "apus-script-\(UUID().uuidString)")
      try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
      defer { try? FileManager.default.removeItem(at: directory) }
      try Data(script).write(to: directory.appending(path: "script"))
      let frame = """
        DROP SCHEMA IF EXISTS scripts CASCADE; CREATE SCHEMA scripts; SET search_path = scripts; CREATE TABLE t (v text);
        \\i script
        SELECT length(v), md5(v) FROM t ORDER BY v;
        DROP SCHEMA scripts CASCADE;
        """
      let command = "cd '\(directory.path)'; \(client) -f - >out; status=$?; cat -v out >shown; exit $status"
      let done = try Program.run("/bin/sh", ["-c", command], input: frame)
      let output = try String(contentsOf: directory.appending(path: "shown"), encoding: .utf8)
      let lines = done.text.matches(of: /:script:(\d+): (?!NOTICE)/).map { String($0.1) }
      return (Outcome(output: output, failedLines: lines), done.status)
    }

    private func shell() throws -> String {
      "\(SharedCluster.binary.path) sql -p \(try SharedCluster.running().sqlPort)"
    }

    @Test("do what they do in psql", arguments: scripts)
    func likePsql(_ script: String) throws {
      let bytes = script.unicodeScalars.map { UInt8($0.value) }
      let expected = try run("psql -X -h \(try ReferenceServer.running().host) -U apus postgres", bytes).outcome
      let found = try run(try shell(), bytes)
      #expect(expected.output.contains("CREATE TABLE"))
      #expect(found.outcome == expected)
      #expect(found.status == (expected.failedLines.isEmpty ? 0 : 3))
    }

    @Test("end at an error once ON_ERROR_STOP is set")
    func stopping() throws {
      let script = "SELECT missing;\n\\set ON_ERROR_STOP on\n\\echo before\nSELECT missing; \\echo after\n\\echo after"
      let done = try Program.run("/bin/sh", ["-c", try shell()], input: script)
      #expect(done.status == 3 && done.text.contains("before\n") && !done.text.contains("after"), "\(done.text)")
    }

    @Test("do not run where they are not text", arguments: [String.Encoding.utf16, .utf16BigEndian, .utf8])
    func notText(_ encoding: String.Encoding) throws {
      let script = try #require("INSERT INTO t SELECT 'a'\0 WHERE false;".data(using: encoding))
      let found = try run(try shell(), Array(script))
      #expect(found.status == 3 && found.outcome.output.contains("(0 rows)"), "\(found)")
    }
  }
}
