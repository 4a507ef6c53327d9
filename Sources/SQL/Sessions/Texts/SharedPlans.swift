import MVCC
import Plan
import Synchronization
import Values

/// What the sessions of a node know of the texts that their clients send.
final class SharedPlans: Sendable {
  /// All that a plan depends on besides its text. Only sessions that agree in it share plans.
  struct Scope: Hashable {
    var catalogVersion: UInt64
    /// The database, the login, and every setting that is not only shown, as bytes.
    var session: HashedKey
  }

  enum Entry: Sendable {
    /// Of a shape: which of its literals are lifted; nil where it is no statement for that.
    case shape(mask: [Bool]?)
    /// Of a shape with its other literals.
    case seen
    case lifted(LiftedPlan, PlanBasis?)
    case unlifted
    /// Of a text with parameters.
    case prepared(BoundPlan)
  }

  /// Its bytes are hashed once: a growing table hashes all keys again, on an event loop.
  struct Key: Hashable {
    var scope: Scope
    var shape: HashedKey
    /// Nil for the entry of the shape itself.
    var fixed: HashedKey?
    /// Set for a text with parameters, which stands in `shape`: the types that the client has given them.
    var types: [SQLType]?
  }

  private let entries: Mutex<RecentlyUsed<Key, Entry>>
  /// How the statements have fared at their homes.
  let homes = HomeRecords()

  init(bytesMax: Int) { entries = Mutex(RecentlyUsed(weightMax: bytesMax)) }

  func entry(of key: Key) -> Entry? { entries.withLock { $0.value(of: key) } }

  func keep(_ entry: Entry, as key: Key) {
    var weight = 200 + key.scope.session.bytes.count + key.shape.bytes.count + (key.fixed?.bytes.count ?? 0)
    if case .lifted(let lifted, _) = entry { weight += 2_000 + 32 * lifted.statement.text.utf8.count }
    if case .prepared = entry { weight += 2_000 + 32 * key.shape.bytes.count }
    entries.withLock { [weight] in $0.set(entry, of: key, weight: weight) }
  }
}
