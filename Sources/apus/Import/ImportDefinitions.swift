import PostgresClient
import Values

/// Makes the definitions that a trial has accepted in a database that existed before.
///
/// Each statement of a transaction costs more than the one before, so a transaction takes only a few. It also notes in the
/// subscription's comment how many are made, and an interrupted run goes on from there.
struct ImportDefinitions {
  let statements: [String]

  static let commentPrefix = "Definitions made: "
  private static let batchCount = 20

  /// Tells these statements from those of a source that has changed.
  private var checksum: UInt32 { statements.flatMap(\.utf8).reduce(0) { $0 &* 31 &+ UInt32($1) } }

  /// The statement that notes a count.
  func note(_ count: Int) -> String {
    "COMMENT ON SUBSCRIPTION \(RunningImport.name) IS '\(Self.commentPrefix)\(count) of \(checksum)'"
  }

  func make(in apus: PostgresConnection) throws(PostgresError) {
    guard let words = try RunningImport.comment(in: apus)?.dropFirst(Self.commentPrefix.count).split(separator: " ")
    else { return }
    guard words.last == "\(checksum)", let done = words.first.flatMap({ Int($0) }) else {
      throw PostgresError(
        "the source's definitions have changed since the interrupted import",
        hint: "Run apus import --abandon, and import into a new database.")
    }
    for statement in statements.prefix(done) where statement.hasPrefix("SET ") || statement.hasPrefix("RESET ") {
      try apus.execute(statement)
    }
    var progress = ProgressLines()
    for start in stride(from: done, to: statements.count, by: Self.batchCount) {
      let end = min(start + Self.batchCount, statements.count)
      try apus.execute("BEGIN")
      for statement in statements[start..<end] {
        if let error = try apus.refusal(of: statement) {
          throw PostgresError(
            error.message, detail: String(statement.prefix(200)), hint: "Mend that, and run apus import again.")
        }
      }
      try apus.execute("SET LOCAL SESSION AUTHORIZATION DEFAULT; \(note(end)); COMMIT")
      progress.say("Making the definitions: \(end) of \(statements.count)")
    }
  }
}
