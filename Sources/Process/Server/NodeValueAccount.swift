import Executor
import Runtime
import Synchronization
import Values

/// Pays for the large values of a process from its node's `memory_mib`.
final class NodeValueAccount: ValueAccount {
  private let share: Mutex<MemoryShare>
  private let loop: any Loop

  private static let sweepNanoseconds: UInt64 = 100_000_000

  init(_ budget: MemoryBudget, sweepingOn loop: any Loop) {
    share = Mutex(MemoryShare(of: budget))
    self.loop = loop
  }

  func hold(_ bytes: Int) throws(SQLError) {
    let refusal = share.withLock { share -> SQLError? in
      share.holds(bytes) ? nil : SQLError.tooMuchMemory("A large value", share)
    }
    guard var refusal else { return }
    refusal.hint = "Compute smaller values, try again when others are done, or raise memory_mib."
    throw refusal
  }

  func scheduleSweep() { loop.schedule(after: Self.sweepNanoseconds) { ValueLedger.shared.sweep() } }
}
