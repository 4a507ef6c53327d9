import Keys
import Synchronization

/// The look-ups that a computation has made in an `ObjectTable`, also those that found nothing.
final class LookupLog: Sendable {
  struct Lookups {
    var ids: Set<TableID> = []
    var tags: Set<ObjectTag> = []
  }

  private let state = Mutex<Lookups?>(Lookups())

  /// Nil where the computation has gone through all objects.
  var lookups: Lookups? { state.withLock { $0 } }

  func note(_ id: TableID) { state.withLock { _ = $0?.ids.insert(id) } }
  func note(_ tag: ObjectTag) { state.withLock { _ = $0?.tags.insert(tag) } }
  func noteAll() { state.withLock { $0 = nil } }
}
