import Operations
import Runtime
import SessionState
import Synchronization
import Values

/// The sessions in which a node runs the statements that other nodes send. Clients with the same login and settings share them.
package final class RemoteSessions: Sendable {
  private struct Idle {
    var login: [UInt8]
    var loopIndex: Int
    var session: SQLSession
  }

  private let factory: SQLSessionFactory
  private let loops: [any Loop]
  /// The last one was used last.
  private let idle = Mutex<[Idle]>([])

  private static let idlePerLoopMax = 64

  private init(_ factory: SQLSessionFactory, loops: [any Loop]) {
    self.factory = factory
    self.loops = loops
  }

  package static func runner(on runtime: Runtime, by factory: SQLSessionFactory) -> HomeRunner {
    let remoteSessions = RemoteSessions(factory, loops: runtime.loops)
    return { await remoteSessions.run($0, in: $1, loopIndex: $2) }
  }

  private func run(_ bytes: [UInt8], in transaction: any BorrowedTransaction, loopIndex: Int) async -> HomeReply? {
    guard let sent = try? SentStatement(decoding: bytes), let session = session(for: sent.login, loopIndex: loopIndex),
      let reply = await Self.run(sent, in: transaction, by: session)
    else { return nil }
    idle.withLock { idle in
      if idle.count >= Self.idlePerLoopMax * loops.count { idle.removeFirst() }
      idle.append(Idle(login: sent.login, loopIndex: loopIndex, session: session))
    }
    return reply
  }

  private func session(for login: [UInt8], loopIndex: Int) -> SQLSession? {
    let known = idle.withLock { idle in
      idle.lastIndex { $0.loopIndex == loopIndex && $0.login == login }.map { idle.remove(at: $0).session }
    }
    if let known, known.databasePlane?.isGone != true { return known }
    guard let (facts, settings) = try? SessionProfile.login(decoding: login) else { return nil }
    return factory.makeRemoteSession(for: facts, settings, loop: loops[loopIndex])
  }

  private static func run(
    _ sent: SentStatement, in transaction: any BorrowedTransaction, by session: isolated SQLSession
  ) async
    -> HomeReply?
  {
    let data = session.databasePlane?.view(of: transaction) ?? transaction
    return await session.remoteSession?.run(sent, in: transaction, as: data, by: session)
  }
}
