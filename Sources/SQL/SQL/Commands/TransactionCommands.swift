import SessionState
import Syntax
import Values

/// `BEGIN`, `COMMIT`, `SAVEPOINT` and their kin. The messages are those of PostgreSQL's `xact.c`.
enum TransactionCommands {
  /// `BEGIN`.
  static func begin(
    _ options: [OptionSyntax], asOf readTime: String?, in session: isolated SQLSession, sink: any ResultSink
  )
    throws(SQLError) -> Wait?
  {
    guard session.transaction?.phase == .block else {
      try openBlock(options, asOf: readTime, session)
      return nil
    }
    return Wait { () throws(SQLError) in
      try await session.warn(.activeTransaction, "there is already a transaction in progress", sink)
      try openBlock(options, asOf: readTime, session)
      return nil
    }
  }

  private static func openBlock(_ options: [OptionSyntax], asOf readTime: String?, _ session: isolated SQLSession)
    throws(SQLError)
  {
    for option in options { try session.setCharacteristic(option.name, to: option.settingValue) }
    if let readTime { try session.setReadTime(readTime) }
    session.transaction?.openBlock()
  }

  /// - Returns: the command tag.
  static func run(_ command: TransactionSyntax, in session: isolated SQLSession, sink: any ResultSink)
    async throws(SQLError) -> String
  {
    switch command {
    case .begin: preconditionFailure("BEGIN has a function of its own")
    case .commit(let chain):
      try await requireBlock(toChain: chain, "COMMIT", session, sink)
      if session.transaction?.phase == .failed {
        await rollBack(chain: chain, session)
        return "ROLLBACK"
      }
      let characteristics = session.settings.currentCharacteristics
      try await session.commitTransaction()?.finish()
      if chain { beginChained(characteristics, session) }
      return "COMMIT"
    case .rollback(let chain):
      try await requireBlock(toChain: chain, "ROLLBACK", session, sink)
      await rollBack(chain: chain, session)
      return "ROLLBACK"
    case .savepoint(let name):
      try requireBlock("SAVEPOINT", session.transaction)
      _ = try session.makeSavepoint(name)
      return "SAVEPOINT"
    case .release(let name):
      try requireBlock("RELEASE SAVEPOINT", session.transaction)
      session.release(savepoint: try savepoint(named: name, of: session.transaction))
      return "RELEASE"
    case .rollbackTo(let name):
      try requireBlock("ROLLBACK TO SAVEPOINT", session.transaction)
      let index = try savepoint(named: name, of: session.transaction)
      try await session.rollBack(toSavepoint: index)
      return "ROLLBACK"
    case .twoPhase(let command):
      if command == "PREPARE TRANSACTION" {
        // It ends its block whatever its outcome is, and drivers send no ROLLBACK behind it.
        let hasFailed = session.transaction?.phase == .failed
        await session.rollBackTransaction()
        if hasFailed { return "ROLLBACK" }
      }
      throw .unsupported(command, hint: "Use COMMIT; a transaction's rows may be on any number of nodes.")
    }
  }

  private static func rollBack(chain: Bool, _ session: isolated SQLSession) async {
    // As in PostgreSQL, the savepoints end first. Of a failed block without one, these are what the settings went back to.
    let settings = session.transaction?.savepoints.first?.session.settings ?? session.settings
    let characteristics = settings.currentCharacteristics
    await session.rollBackTransaction()
    if chain { beginChained(characteristics, session) }
  }

  private static func beginChained(_ characteristics: TransactionCharacteristics, _ session: isolated SQLSession) {
    session.beginImplicitTransaction()
    session.transaction?.openBlock(chaining: characteristics)
    session.settings.setCharacteristics(characteristics)
  }

  private static func savepoint(named name: String, of transaction: SessionTransaction?) throws(SQLError) -> Int {
    guard let index = transaction?.savepoints.lastIndex(where: { $0.name == name }) else {
      throw SQLError(SQLState(code: "3B001"), "savepoint \"\(name)\" does not exist")
    }
    return index
  }

  private static func requireBlock(_ command: String, _ transaction: SessionTransaction?) throws(SQLError) {
    guard transaction?.phase == .implicit else { return }
    throw SQLError(.noActiveTransaction, "\(command) can only be used in transaction blocks")
  }

  private static func requireBlock(
    toChain chain: Bool, _ command: String, _ session: isolated SQLSession, _ sink: any ResultSink
  ) async throws(SQLError) {
    guard session.transaction?.phase == .implicit else { return }
    if chain {
      throw SQLError(.noActiveTransaction, "\(command) AND CHAIN can only be used in transaction blocks")
    }
    try await session.warn(.noActiveTransaction, "there is no transaction in progress", sink)
  }
}
