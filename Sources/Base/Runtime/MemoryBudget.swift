import Mutants
import Synchronization

/// Memory that may be taken for what clients and followers ask, by the node or by one session of it: rows that queries gather,
/// rows that cursors keep, writes and locks of open transactions, the ends of logs for followers that are behind.
///
/// Who can do without, or say so to a client, asks first (`MemoryShare.holds`). Who cannot counts what it has all the same
/// (`MemoryShare.hold`), so that the others make room.
package final class MemoryBudget: Sendable {
  /// Whose it is, for messages.
  package let owner: String
  package let bytesMax: Int
  private let whole: MemoryBudget?
  private let taken = Atomic<Int>(0)
  /// Only the budget of a real node has one.
  private let watch = AtomicLazyReference<HeapWatch>()

  /// - Parameter whole: what is taken here is taken there as well.
  package init(of owner: String, bytesMax: Int, within whole: MemoryBudget? = nil) {
    self.owner = owner
    self.bytesMax = bytesMax
    self.whole = whole
  }

  /// Has this budget also bound what the process allocates for the clients of its node.
  package func watchHeap() {
    let own = watch.storeIfNil(HeapWatch(bytesMax: bytesMax))
    startThread(named: "heap") { own.run() }
  }

  /// - Parameter disconnect: ends the client's connection. Any thread may call it.
  /// - Returns: nil where the budget is not that of a real node, or within it.
  package func openAccount(disconnect: @escaping @Sendable () -> Void = {}) -> HeapAccount? {
    watch.load().map { HeapAccount(watchedBy: $0, disconnect: disconnect) }
      ?? whole?.openAccount(disconnect: disconnect)
  }

  package static let unlimited = MemoryBudget(of: "the node", bytesMax: .max / 2)

  package var takenBytes: Int { taken.load(ordering: .relaxed) }
  /// What can be done without goes now.
  package var isShort: Bool { takenBytes > bytesMax / 4 * 3 }
  package var isSpent: Bool { takenBytes >= bytesMax }

  /// - Returns: nil, or the budget that has no room for it; then nothing is taken.
  fileprivate func take(_ count: Int) -> MemoryBudget? {
    let total = taken.wrappingAdd(count, ordering: .relaxed).newValue
    guard total <= bytesMax && watch.load()?.isShort != true || !Rule.boundsMemory.holds else {
      taken.wrappingSubtract(count, ordering: .relaxed)
      return self
    }
    if let refusing = whole?.take(count) {
      taken.wrappingSubtract(count, ordering: .relaxed)
      return refusing
    }
    return nil
  }

  /// Takes it, or gives it back where it is negative.
  fileprivate func add(_ count: Int) {
    taken.wrappingAdd(count, ordering: .relaxed)
    whole?.add(count)
  }
}

/// What one user has of a budget. Letting go of it gives everything back.
package final class MemoryShare {
  /// What this user may have by itself.
  package let bytesMax: Int
  private let budget: MemoryBudget?
  private var held = 0
  /// The budget that refused the last wish; nil where the wish was above `bytesMax`.
  package private(set) var refusing: MemoryBudget?

  /// Budgets are shared by all threads, so they are asked once in so many bytes.
  private static let step = 64 << 10
  /// So much everybody may have: small statements must not fail because of large ones.
  private static let smallBytes = 4 * step

  /// What is in use, rounded up.
  package var bytes: Int { held }

  package init(of budget: MemoryBudget?, bytesMax: Int = .max) {
    self.budget = budget
    self.bytesMax = bytesMax
  }

  deinit { budget?.add(-held) }

  /// Says how much is in use now.
  /// - Returns: whether that may be. If not, it is for the caller to have less, or to fail with 53200.
  package func holds(_ count: Int) -> Bool {
    refusing = nil
    guard count <= bytesMax else { return false }
    let wish = Self.rounded(count)
    if let budget, wish > held, wish > Self.smallBytes {
      refusing = budget.take(wish - held)
      guard refusing == nil else { return false }
      held = wish
    } else {
      hold(count)
    }
    return true
  }

  /// Says how much is in use now, where the caller cannot do with less.
  package func hold(_ count: Int) {
    let now = Self.rounded(count)
    if now == held { return }
    budget?.add(now - held)
    held = now
  }

  private static func rounded(_ count: Int) -> Int { (count + step - 1) & ~(step - 1) }
}
