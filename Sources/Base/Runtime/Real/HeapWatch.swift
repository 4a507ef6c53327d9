import CHeap
import Glibc
import Synchronization

/// Stops the clients with the largest accounts when all accounts together have more than the node's budget.
///
/// It has a thread of its own, which sleeps until the allocator wakes it. So it acts also while every loop computes.
final class HeapWatch: Sendable {
  /// Above this total, work that asks for memory is refused, and so spills where it can.
  private let shortBytes: Int
  /// Above this total, the watch stops clients.
  private let limitBytes: Int
  private let accounts = Mutex<[ObjectIdentifier: HeapAccount.Handle]>([:])

  /// A client also pays for the tables and shared plans that it is the first to need.
  private static let sharedBytes = 32 << 20
  private static let roundMicroseconds: UInt32 = 10_000

  init(bytesMax: Int) {
    shortBytes = bytesMax + Self.sharedBytes
    limitBytes = shortBytes + bytesMax / 8
  }

  var isShort: Bool { apus_heap_total() > shortBytes }

  func add(_ account: HeapAccount.Handle) { accounts.withLock { $0[ObjectIdentifier(account)] = account } }

  func remove(_ account: HeapAccount.Handle) { accounts.withLock { $0[ObjectIdentifier(account)] = nil } }

  /// Blocks its thread for ever.
  func run() {
    while true {
      apus_heap_await_excess(limitBytes)
      while apus_heap_total() > limitBytes {
        stopLargest()
        usleep(Self.roundMicroseconds)
      }
      for account in all { account.resume() }
    }
  }

  private var all: [HeapAccount.Handle] { accounts.withLock { Array($0.values) } }

  private func stopLargest() {
    let sizes = all.map { (account: $0, bytes: $0.bytes) }.filter { $0.bytes > 0 }.sorted { $0.bytes > $1.bytes }
    var left = sizes.reduce(0) { $0 + $1.bytes }
    for (account, bytes) in sizes where left > limitBytes {
      account.stop()
      left -= bytes
    }
  }
}
