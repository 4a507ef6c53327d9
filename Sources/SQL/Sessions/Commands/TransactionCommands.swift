import SessionState
import Syntax
import Values

/// `BEGIN`, `COMMIT`, `SAVEPOINT` and their kin. The messages are those of PostgreSQL's `xact.c`.
enum TransactionCommands {
  /// - Returns: the command tag, which holds once the wait is over.
  static func run(
    _ command: TransactionSyntax, asOf readTime: String?, in session: isolated SQLSession, sink: any ResultSink
  ) throws(SQLError) -> (tag: String, wait: Wait?) {
    let phase = session.transaction?.phase
    switch command {
    case .begin(let tag, let options):
      guard phase == .block else {
        try openBlock(options, asOf: readTime, session)
        return (tag, nil)
      }
      let wait = Wait { () throws(SQLError) in
        try await session.warn(.activeTransaction, "there is already a transaction in progress", sink)
        try openBlock(options, asOf: readTime, session)
        return nil
      }
      return (tag, wait)
    case .commit(let chain) where phase == .failed: return ("ROLLBACK", rollBack(chain: chain, session))
    case .commit(chain: false) where phase == .block: return ("COMMIT", session.commitTransaction())
    case .commit(let chain):
      let wait = Wait { () throws(SQLError) in
        try await requireBlock(toChain: chain, "COMMIT", session, sink)
        let characteristics = session.settings.currentCharacteristics
        try await session.commitTransaction()?.finish()
        if chain { beginChained(characteristics, session) }
        return nil
      }
      return ("COMMIT", wait)
    case .rollback(let chain):
      let wait = Wait { () throws(SQLError) in
        try await requireBlock(toChain: chain, "ROLLBACK", session, sink)
        return rollBack(chain: chain, session)
      }
      return ("ROLLBACK", wait)
    case .savepoint(let name):
      try requireBlock("SAVEPOINT", session.transaction)
      _ = try session.makeSavepoint(name)
      return ("SAVEPOINT", nil)
    case .release(let name):
      try requireBlock("RELEASE SAVEPOINT", session.transaction)
      session.release(savepoint: try savepoint(named: name, of: session.transaction))
      return ("RELEASE", nil)
    case .rollbackTo(let name):
      try requireBlock("ROLLBACK TO SAVEPOINT", session.transaction)
      let index = try savepoint(named: name, of: session.transaction)
      let wait = Wait { () throws(SQLError) in
        try await session.rollBack(toSavepoint: index)
        return nil
      }
      return ("ROLLBACK", wait)
    case .twoPhase(let command):
      let refusal = SQLError.unsupported(
        command, hint: "Use COMMIT; a transaction's rows may be on any number of nodes.")
      guard command == "PREPARE TRANSACTION" else { throw refusal }
      // It ends its block whatever its outcome is, and drivers send no ROLLBACK behind it.
      let wait = Wait { () throws(SQLError) in
        await session.rollBackTransaction()
        guard phase == .failed else { throw refusal }
        return nil
      }
      return ("ROLLBACK", wait)
    }
  }

  private static func openBlock(_ options: [OptionSyntax], asOf readTime: String?, _ session: isolated SQLSession)
    throws(SQLError)
  {
    for option in options { try session.setCharacteristic(option.name, to: option.settingValue) }
    if let readTime { try session.setReadTime(readTime) }
    session.transaction?.openBlock()
  }

  private static func rollBack(chain: Bool, _ session: isolated SQLSession) -> Wait {
    // As in PostgreSQL, the savepoints end first. Of a failed block without one, these are what the settings went back to.
    let settings = session.transaction?.savepoints.first?.session.settings ?? session.settings
    let characteristics = settings.currentCharacteristics
    return Wait {
      await session.rollBackTransaction()
      if chain { beginChained(characteristics, session) }
      return nil
    }
  }

  private static func beginChained(_ characteristics: TransactionCharacteristics, _ session: isolated SQLSession) {
    session.recording.begin(in: session)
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
