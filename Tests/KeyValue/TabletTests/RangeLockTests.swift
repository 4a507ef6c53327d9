import Keys
import MVCC
import Runtime
import Schema
import Tablet
import Testing

@Suite("One lock for many rows")
struct RangeLockTests {
  private static let keys = (0..<UInt8(40)).map { [$0] }

  @Test("behaves as a lock for each of them", arguments: Seed.sample(100))
  func sameAsSingleLocks(seed: Seed) {
    var random = SeededRandom(seed: seed.value)
    var (ranged, single) = (LockTable(), LockTable())
    var waiting: [LockTable.Owner: UInt64] = [:]
    var rangeCount = 0
    for step in UInt32(10)...110 {
      let owner = 1 + random.below(3)
      let keys = Self.keys.dropFirst(Int(random.below(40))).prefix(8).filter { _ in !random.oneIn(3) }
      let wanted = LockRequest(keys: keys, strength: RowLockStrength.allCases[Int(random.below(4))])
      func both(_ change: (inout LockTable) -> [UInt64]) {
        let granted = change(&single)
        #expect(change(&ranged) == granted, "\(seed), step \(step)")
        waiting = waiting.filter { !granted.contains($0.value) }
      }
      switch waiting[owner] == nil ? random.below(10) : 0 {
      case 0:
        waiting[owner] = nil
        both { $0.release(owner) }
      case 1: both { $0.release(owner, takenAfter: step - 7) }
      case 2: both { $0.release(owner, Set(keys), takenBy: step - 7) }
      case 3:
        let spilled = Self.keys.filter { single.strength(of: owner, on: $0) != nil && !random.oneIn(5) }.prefix(7)
        both {
          $0.keepForGood(owner)
          $0.giveUp(spilled.map { ($0, wanted.strength) }, of: owner)
          return []
        }
      default:
        func acquire(in table: inout LockTable) -> Bool {
          table.acquire(wanted, request: UInt64(step), owner: owner, holdsWhileWaiting: true, statement: step)
        }
        ranged.dissolveRanges(meeting: wanted)
        let isRange = ranged.acquireRange(wanted, owner: owner, statement: step)
        let (isGranted, expected) = (isRange || acquire(in: &ranged), acquire(in: &single))
        #expect(isGranted == expected, "\(seed), step \(step)")
        if isRange { rangeCount += 1 }
        if !isGranted { waiting[owner] = UInt64(step) }
      }
      ranged.checkInvariants()
      expectSame(ranged, single, for: owner, after: step - 7, "\(seed), step \(step)")
    }
    #expect(rangeCount > 0, "\(seed)")
  }

  private func expectSame(
    _ ranged: LockTable, _ single: LockTable, for owner: LockTable.Owner, after statement: UInt32, _ place: Comment
  ) {
    #expect(ranged.strengths(of: owner, on: Self.keys) == Self.keys.map { single.strength(of: owner, on: $0) }, place)
    #expect(Set(ranged.grants(of: owner)) == Set(single.grants(of: owner)), place)
    #expect(ranged.keys(of: owner) == single.keys(of: owner), place)
    #expect(ranged.heldCount(of: owner) == single.heldCount(of: owner), place)
    #expect(ranged.lockedCount == single.lockedCount, place)
    #expect(ranged.hasTaken(owner, after: statement) == single.hasTaken(owner, after: statement), place)
  }
}
