import Runtime
import SessionState

/// What a session was before a client's statements, for a pool that gives it to one client after the other.
///
/// Call its methods on the session's loop, between requests.
package struct SessionReuse: Sendable {
  private let settings: Settings
  private let namedChangeCount: Int

  /// - Parameter request: the settings that describe this client's request, where they differ from those of the last one.
  package init(of session: SQLSession, request: [(name: String, value: String)]) {
    self = session.onOwnLoop(with: request) { session, request in
      if !request.isEmpty { session.settings.start(request: request) }
      return SessionReuse(settings: session.settings, namedChangeCount: session.prepared.namedChangeCount)
    }
  }

  private init(settings: Settings, namedChangeCount: Int) {
    self.settings = settings
    self.namedChangeCount = namedChangeCount
  }

  /// Forgets the values of `currval`.
  /// - Returns: false where the statements have left anything else behind. The session has to end then.
  package func end(in session: SQLSession) -> Bool {
    session.onOwnLoop(with: self) { session, before in
      session.sequenceValues.removeAll()
      return session.transaction == nil && session.settings.isUnchanged(since: before.settings)
        && session.prepared.namedChangeCount == before.namedChangeCount && session.portals.isEmpty
        && session.advisoryLocks.isEmpty && session.temporarySchema == nil && session.seededRandom == nil
        && !session.usesSlots && !session.hasListened
    }
  }
}
