import Executor
import Keys
import SessionState

/// What a session has to restore, besides rows, before a statement runs again.
struct StatementEffects {
  private let deferred: DeferredEvents.Mark
  private let drawCount: Int
  /// How many functions run around the statement.
  private let depth: Int
  private let seededRandom: SetSeedRandom?
  private let ofRoutines: (channels: ChannelChanges.Mark, droppedAtCommit: [TableID], settings: Settings)?
  private var descriptors: [OpenLargeObjects.Descriptor?]?

  /// - Parameter runsRoutines: whether the statement calls functions, which may also notify and change settings.
  init(in session: isolated SQLSession, runsRoutines: Bool) {
    deferred = session.transaction?.deferred?.events.mark ?? DeferredEvents.Mark()
    drawCount = session.recording.draws.count
    depth = session.routines.frames.count
    session.sequenceValues.beginAttempt(at: depth)
    seededRandom = session.seededRandom
    if runsRoutines, let transaction = session.transaction {
      ofRoutines = (transaction.channels.mark, transaction.droppedAtCommit, session.settings)
      descriptors = transaction.largeObjects?.descriptors
    } else {
      ofRoutines = nil
    }
  }

  func undo(in session: isolated SQLSession) {
    session.recording.draws.rollBack(to: drawCount)
    session.sequenceValues.undoAttempt(at: depth)
    session.seededRandom = seededRandom
    guard let transaction = session.transaction else { return }
    if let ofRoutines {
      transaction.channels.rollBack(to: ofRoutines.channels)
      transaction.droppedAtCommit = ofRoutines.droppedAtCommit
      session.settings.rewind(to: ofRoutines.settings)
      transaction.largeObjects?.restore(descriptors ?? [])
    }
    transaction.deferred?.events.rollBack(to: deferred)
  }
}
