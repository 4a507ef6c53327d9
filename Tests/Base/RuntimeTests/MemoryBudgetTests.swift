import Runtime
import Testing

@Suite("A memory budget")
struct MemoryBudgetTests {
  private static let mebibyte = 1 << 20

  @Test("is shared by sessions, each of which has one of its own")
  func shared() {
    let node = MemoryBudget(of: "the node", bytesMax: 8 * Self.mebibyte)
    let sessions = [1, 2, 3].map { _ in MemoryBudget(of: "this session", bytesMax: 4 * Self.mebibyte, within: node) }
    let shares = sessions.map { MemoryShare(of: $0) }
    #expect(shares[0].holds(3 * Self.mebibyte) && shares[1].holds(4 * Self.mebibyte))
    #expect(!shares[2].holds(2 * Self.mebibyte) && shares[2].refusing === node)
    #expect(!shares[0].holds(5 * Self.mebibyte) && shares[0].refusing === sessions[0])
    // What was refused is not taken.
    #expect(node.takenBytes == 7 * Self.mebibyte && node.isShort && !node.isSpent)
    #expect(shares[1].holds(Self.mebibyte) && shares[2].holds(2 * Self.mebibyte))
  }

  @Test("gets back what a user lets go of")
  func ends() {
    let node = MemoryBudget(of: "the node", bytesMax: 2 * Self.mebibyte)
    do {
      let share = MemoryShare(of: MemoryBudget(of: "this session", bytesMax: .max, within: node))
      #expect(share.holds(2 * Self.mebibyte) && node.isSpent)
    }
    #expect(node.takenBytes == 0)
  }

  @Test("refuses nobody a little, and counts what cannot be refused")
  func small() {
    let node = MemoryBudget(of: "the node", bytesMax: Self.mebibyte)
    let (large, small) = (MemoryShare(of: node), MemoryShare(of: node, bytesMax: 10_000))
    large.hold(3 * Self.mebibyte)
    #expect(node.takenBytes == 3 * Self.mebibyte)
    #expect(small.holds(10_000))
    #expect(!small.holds(10_001) && small.refusing == nil)
  }
}
