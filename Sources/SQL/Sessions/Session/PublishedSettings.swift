import SessionState
import Synchronization

/// A session's settings as its last call has left them, for the threads that compute the defaults of its running statement.
final class PublishedSettings: Sendable {
  private let state = Mutex<Settings?>(nil)

  var current: Settings? {
    get { state.withLock { $0 } }
    set { state.withLock { $0 = newValue } }
  }
}
