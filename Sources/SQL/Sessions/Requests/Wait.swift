import Values

/// The rest of a session's work, from its first wait on.
///
/// A function that returns `Wait?` goes on as far as it can without a task. It returns nil if it is done.
struct Wait {
  /// Waits, goes on, and returns the next wait.
  let run: () async throws(SQLError) -> Wait?

  init(_ run: @escaping () async throws(SQLError) -> Wait?) { self.run = run }

  func finish() async throws(SQLError) {
    var next = try await run()
    while let wait = next { next = try await wait.run() }
  }
}
