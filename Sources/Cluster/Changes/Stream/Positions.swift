import Keys
import Schema
import SystemCatalog

/// Gives positions to the commits of one microsecond, and to their changes ("Positions" on the module's page).
struct Microsecond {
  private let start: UInt64
  /// Its changes take so many more positions at most.
  private var count = 0
  /// Whether all its changes are recorded steps. Otherwise it is one transaction.
  private var hasOnlySteps = true
  /// Of one of its transactions; zero where none is known.
  private var knownTransaction: UInt64 = 0
  private var lastCommit: UInt64 = 0

  /// Logical times. Those below `ownChanges` are left to later, larger transactions.
  private static let ownChanges = 2_048
  private static let commits = 3_072
  private static let last: UInt64 = 4_095

  init(of time: HybridTime) { start = time.microseconds }

  mutating func add(_ place: StepPlace, positions: Int) {
    count += positions
    hasOnlySteps = hasOnlySteps && place.isRecorded
    knownTransaction = max(knownTransaction, place.transaction)
  }

  /// Whether the remaining changes belong to the transaction that has begun last.
  var isUsedUp: Bool { lastCommit == Self.last }

  /// A commit's position follows from its time and id alone, unless an earlier commit has taken that. So it is the same for a consumer
  /// that comes back for other tables.
  mutating func begin(at place: StepPlace, isLoneMessage: Bool) -> CommittedTransaction {
    let preferred = UInt64(Self.commits) + min(UInt64(place.time.logical), 31) * 16 + UInt64(place.lot)
    lastCommit = hasOnlySteps ? max(preferred, lastCommit + 1) : Self.last
    let id = hasOnlySteps ? place.transaction : knownTransaction
    let isHidden = isLoneMessage && !isUsedUp
    // PostgreSQL's first three ids are special.
    let number =
      id == 0 ? UInt32(start % 0xffff_fffd) + 3 : UInt32(truncatingIfNeeded: HybridTime(rawValue: id).transactionNumber)
    return CommittedTransaction(
      begin: nextChange, commit: StreamPosition(HybridTime(microseconds: start, logical: lastCommit).rawValue),
      number: isHidden ? 0 : number, isHidden: isHidden)
  }

  mutating func takePosition() -> StreamPosition {
    defer { count -= 1 }
    return nextChange
  }

  private var nextChange: StreamPosition {
    precondition(count > 0, "a microsecond has more changes than were counted")
    let offset = (hasOnlySteps ? Self.commits : Int(Self.last)) - count
    if offset >= Self.ownChanges {
      return StreamPosition(HybridTime(microseconds: start, logical: UInt64(offset)).rawValue)
    }
    let share = Self.ownChanges - 1
    let (earlier, rest) = (share - offset).quotientAndRemainder(dividingBy: share)
    return StreamPosition(HybridTime(microseconds: start - UInt64(earlier), logical: UInt64(share - rest)).rawValue)
  }
}

/// Where a change stands in the stream. The rows of one place were written together.
struct StepPlace: Hashable {
  var time: HybridTime
  /// As a `RowStep` has them; zero where they are not known.
  var transaction: UInt64 = 0
  var number: UInt32 = 0
  /// False where the change is derived from the rows before and after the commit.
  var isRecorded = false

  /// Below 16. It spreads the transactions of one time over positions.
  var lot: UInt8 { UInt8((transaction &* 0x9e37_79b9_7f4a_7c15) >> 60) }

  static let keyCount = 21

  /// In the order of the stream.
  var key: [UInt8] {
    var key: [UInt8] = []
    key.reserveCapacity(64)
    key.append(network: time.rawValue)
    key.append(lot)
    key.append(network: transaction)
    key.append(network: number)
    return key
  }
}

extension StepPlace {
  init(key: [UInt8]) {
    func number(_ range: Range<Int>) -> UInt64 { key[range].reduce(0) { $0 << 8 | UInt64($1) } }
    self.init(time: HybridTime(rawValue: number(0..<8)), transaction: number(9..<17), number: UInt32(number(17..<21)))
  }
}
