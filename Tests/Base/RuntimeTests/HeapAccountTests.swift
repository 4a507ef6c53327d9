import Runtime
import Synchronization
import Testing

@Suite("Heap accounts", .serialized, .timeLimit(.minutes(5)))
struct HeapAccountTests {
  private static let budget = {
    let budget = MemoryBudget(of: "the node", bytesMax: 8 << 20)
    budget.watchHeap()
    return budget
  }()

  private static func pieces(mebibytes: Int, of size: Int = 4_000) -> [[UInt8]] {
    (0..<(mebibytes << 20) / size).map { [UInt8](repeating: UInt8(truncatingIfNeeded: $0), count: size) }
  }

  @Test("An account has what is still allocated, whichever task frees it", arguments: [500, 300_000, 4 << 20])
  func liveBytes(size: Int) async throws {
    let account = Self.budget.openAccount()
    let kept = Mutex(account.charging { Self.pieces(mebibytes: 20, of: size) })
    account.charging { for _ in 0..<20 { _ = Self.pieces(mebibytes: 4) } }
    let others = Self.pieces(mebibytes: 20)
    #expect((12 << 20..<32 << 20).contains(try #require(account).bytes))
    await Task.detached { kept.withLock { $0 = [] } }.value
    #expect(account?.bytes == 0)
    withExtendedLifetime(others) {}
  }

  @Test("Over the limit, the largest statement is cancelled and a small one goes on")
  func largestStatement() async {
    let small = Self.budget.openAccount()
    let statement = HeapAccount.Statement(of: small)
    let own = Self.pieces(mebibytes: 6)
    let large = Task.detached {
      let account = Self.budget.openAccount()
      let statement = HeapAccount.Statement(of: account)
      let kept = Self.pieces(mebibytes: 64)
      while !Task.isCancelled { await Task.yield() }
      defer { withExtendedLifetime((kept, account)) {} }
      return statement.end()
    }
    #expect(await large.value)
    let wasCancelled = statement.end()
    #expect(!wasCancelled)
    withExtendedLifetime((own, small)) {}
  }

  @Test("A client that keeps too much without a statement loses its connection")
  func largestConnection() async {
    let isDisconnected = Mutex(false)
    let account = Self.budget.openAccount { isDisconnected.withLock { $0 = true } }
    let kept = account.charging { Self.pieces(mebibytes: 64) }
    while !isDisconnected.withLock({ $0 }) { await Task.yield() }
    withExtendedLifetime((kept, account)) {}
  }

  @Test("A simulated node has no accounts")
  func simulated() { #expect(MemoryBudget(of: "the node", bytesMax: 1).openAccount() == nil) }
}
