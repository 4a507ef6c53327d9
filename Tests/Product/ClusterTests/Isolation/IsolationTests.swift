import Foundation
import PostgresClient
import Testing

extension ClusterTests {
  /// The anomalies of Adya (2000) and of Berenson et al. ("A critique of ANSI SQL isolation levels", 1995) as steps of two
  /// to four SQL sessions on different nodes, after the cases of the Hermitage suite. What is expected, waits included, is
  /// what PostgreSQL 15 says.
  ///
  /// Where a level stands a second time, "on Apus", the two differ as the manual says. A twin "… after a read" has its snapshot from an
  /// earlier statement.
  ///
  /// `APUS_ISOLATION_TARGET=host:port:user:database` runs them on any server; with `APUS_REWRITE_SCRIPTS=1` what it says
  /// goes into the files: what PostgreSQL says, and of Apus the texts of its own. `APUS_ISOLATION_SCRIPT` names one file.
  @Suite("Isolation levels")
  struct IsolationTests {
    static let directory = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("Scripts")
    static let scripts =
      ProcessInfo.processInfo.environment["APUS_ISOLATION_SCRIPT"].map { [$0] }
      ?? ((try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? []).filter { $0.hasSuffix(".txt") }
      .sorted()

    @Test("Sessions get in each other's way as their levels say", arguments: scripts)
    func script(_ name: String) throws {
      let targets = try IsolationTarget.chosen()
      let url = Self.directory.appendingPathComponent(name)
      var script = IsolationScript(try String(contentsOf: url, encoding: .utf8))
      #expect(!script.steps.isEmpty && !script.transcripts.isEmpty, "\(name) has no steps or no levels")
      let isRewriting = ProcessInfo.processInfo.environment["APUS_REWRITE_SCRIPTS"] != nil
      let own = Set(script.transcripts.map(\.level).filter { $0.hasSuffix(IsolationScript.ownSuffix) })
      let due = script.transcripts.enumerated().filter { _, transcript in
        !(IsolationTarget.isApus
          ? own.contains(transcript.level + IsolationScript.ownSuffix) : own.contains(transcript.level))
      }
      let answers = try due.map { number, transcript in
        let said = try script.run(
          at: transcript.level, on: try targets.inDatabase("isolation_\(number)"),
          expected: isRewriting ? nil : transcript.text)
        return (number: number, level: transcript.level, expected: transcript.text, said: said)
      }
      for (number, level, expected, said) in answers {
        if isRewriting {
          // PostgreSQL says what is expected, and Apus only where it has a text of its own.
          guard IsolationTarget.isApus == own.contains(level) else { continue }
          script.transcripts[number].text = said
        } else if level == "SERIALIZABLE" {
          // A database may find out earlier or later than PostgreSQL that it must refuse, but must refuse the same ones.
          #expect(
            IsolationScript.withoutFailedTransactions(said) == IsolationScript.withoutFailedTransactions(expected),
            "\(name) at \(level)")
        } else {
          #expect(said == expected, "\(name) at \(level)")
        }
      }
      if isRewriting { try script.text.write(to: url, atomically: true, encoding: .utf8) }
    }
  }
}
