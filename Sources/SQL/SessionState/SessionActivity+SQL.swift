import SessionRegistry
import Syntax

extension SessionActivity {
  /// The activity of a SQL session. Other sessions see its statements without their passwords.
  package convenience init(facts: SessionFacts, startMicroseconds: UInt64) {
    self.init(
      user: facts.user, database: facts.database, processID: facts.processID, startMicroseconds: startMicroseconds,
      redact: SQLParser.redacted)
  }
}
