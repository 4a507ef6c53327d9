import Runtime
import Synchronization

/// Counts the keys of a database once for all clients that send a plain `INFO`, as many do when they connect.
final class SharedCensus: Sendable {
  private struct Count {
    var reply = Reply.null
    /// Nil while no count runs.
    var waiters: [Waiter]?
    /// A slow count is used for a hundred times as long as it took.
    var keptUntil: UInt64 = 0
  }

  private let counts = Mutex([Count](repeating: Count(), count: RedisLimits.databaseCount))

  private static var slowNanoseconds: UInt64 { 100_000_000 }
  private static var keptNanosecondsMax: UInt64 { 600_000_000_000 }

  static func request(for database: Int) -> Request { Request([Call(internal: KeyScans.census, [], in: database)]) }

  /// - Returns: the last count where no new one ends in time.
  func reply(for database: Int, within nanoseconds: UInt64, _ dispatcher: Dispatcher, _ clock: any Clock) async -> Reply
  {
    let began = clock.monotonicNanoseconds()
    if let kept = counts.withLock({ began < $0[database].keptUntil ? $0[database].reply : nil }) { return kept }
    let waiter = Waiter()
    if counts.withLock({ exchange(&$0[database].waiters, with: ($0[database].waiters ?? []) + [waiter]) }) == nil {
      dispatcher.loop.spawn { [self] in
        let reply = await dispatcher.run([Self.request(for: database)], as: .superuser).replies[0]
        let time = clock.monotonicNanoseconds() - began
        let until = time < Self.slowNanoseconds || reply.isError ? 0 : began + min(100 * time, Self.keptNanosecondsMax)
        let old = counts.withLock { exchange(&$0[database], with: Count(reply: reply, keptUntil: until)) }
        for waiter in old.waiters ?? [] { waiter.wake() }
      }
    }
    await waiter.sleep(nanoseconds: nanoseconds, on: dispatcher.loop)
    return counts.withLock { $0[database].reply }
  }
}
