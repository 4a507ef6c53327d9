import Runtime
import Tablet
import Testing

@Suite("Which tablets are merged by themselves")
struct MergePolicyTests {
  private static let policy = MergePolicy(bytesMax: 16, splitBytes: 100, quietLooksMin: 20)

  @Test("Neighbours that are small and quiet, both")
  func smallAndQuiet() {
    func merges(_ a: UInt64, _ b: UInt64, quiet: (UInt64, UInt64) = (20, 30)) -> Bool {
      Self.policy.merges(TabletUse(bytes: a, quietLooks: quiet.0), TabletUse(bytes: b, quietLooks: quiet.1))
    }
    #expect(merges(0, 0) && merges(16, 0) && merges(8, 8))
    #expect(!merges(16, 1) && !merges(.max, .max))
    #expect(!merges(1, 1, quiet: (19, 30)) && !merges(1, 1, quiet: (20, 0)))
  }

  /// Whatever the limits are.
  @Test("None that were just cut in two, and none that would be cut again soon", arguments: Seed.sample(200))
  func doesNotThrash(seed: Seed) {
    var random = SeededRandom(seed: seed.value)
    let splitBytes = 1 + random.below(1_000)
    let policy = MergePolicy(bytesMax: random.below(2_000), splitBytes: splitBytes, quietLooksMin: 0)
    for _ in 0..<50 {
      let (one, other) = (random.below(1_200), random.below(1_200))
      let merges = policy.merges(TabletUse(bytes: one, quietLooks: 9), TabletUse(bytes: other, quietLooks: 9))
      if merges { #expect((one + other) * 4 <= splitBytes, "\(one), \(other), \(seed)") }
    }
  }

  @Test("None unless a limit is set")
  func isOff() {
    let policy = MergePolicy(bytesMax: 0, splitBytes: 0, quietLooksMin: 0)
    #expect(!policy.merges(TabletUse(bytes: 0, quietLooks: 9), TabletUse(bytes: 0, quietLooks: 9)))
  }
}
