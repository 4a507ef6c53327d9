import Keys
import Mutants
import Operations
import Schema
import Tablet
import Values

/// The numbers of a transaction's statements: which of them run, what those wait for, and which were taken back.
///
/// A statement here is one call that locks or writes. Each running statement has a number of its own, and ends once.
struct StatementSequence {
  struct Wait {
    var report: WaitReport
    /// When the first report of it came, and the last; monotonic nanoseconds.
    var since: UInt64
    var reported: UInt64
  }

  /// What has to follow an interrupt.
  enum Stop {
    /// Another node runs the statements, and may be about to commit. This ends the call of that node.
    case recall((@Sendable () -> Void)?)
    case takeBack(after: UInt32, through: UInt32)
  }

  private(set) var last: UInt32
  /// COPY writes several batches at a time.
  private var running: [UInt32] = []
  /// For each running batch: the last split of each tablet that the gateway knew at its first request there.
  private var splitsKnownToBatches: [UInt32: [TabletID: TabletID?]] = [:]
  /// Why the running statements have to fail.
  private(set) var interruption: SQLError?
  /// When the oldest of the running statements began that look for their rows.
  private(set) var searchingSince: HybridTime?
  /// As each leader said last.
  private(set) var waits: [Wait] = []
  /// The statements that were rolled back, ascending.
  private var undone: [ClosedRange<UInt32>] = []
  /// The last statement whose rows cannot be taken back.
  private var lastIrrevocable: UInt32 = 0
  /// The numbers that another node may use, and what ends the call of that node.
  private var loan: (statements: ClosedRange<UInt32>, recall: (@Sendable () -> Void)?)?

  /// Leaders report with every tick.
  private static let waitLifetime: UInt64 = 500_000_000

  init(after last: UInt32 = 0) { self.last = last }

  var isIdle: Bool { running.isEmpty }

  func oldestRunning(with statement: UInt32) -> UInt32 { min(running.min() ?? statement, statement) }

  /// The number of a statement that no interrupt concerns.
  mutating func draw() -> UInt32 {
    last += 1
    return last
  }

  /// The same for one that has run, and has come between no others.
  mutating func noteCall(_ statement: UInt32) {
    precondition(isIdle && statement == last + 1, "the call \(statement) overlaps another statement")
    last = statement
  }

  /// The same for one whose rows no rollback can remove.
  mutating func drawIrrevocable() { lastIrrevocable = draw() }

  /// From here until its `end`, the new statement can be interrupted.
  /// - Parameter searchTime: the present, if tablets look for its rows.
  mutating func begin(searchingAt searchTime: @autoclosure () -> HybridTime? = nil) -> UInt32 {
    if isIdle { interruption = nil }
    let statement = draw()
    precondition(!running.contains(statement), "two running statements have the number \(statement)")
    running.append(statement)
    searchingSince = searchingSince ?? searchTime()
    return statement
  }

  /// - Returns: why the statement has to fail, whatever the tablets answered.
  mutating func end(_ statement: UInt32) -> SQLError? {
    guard let index = running.firstIndex(of: statement) else {
      preconditionFailure("statement \(statement) ends, and does not run")
    }
    running.remove(at: index)
    splitsKnownToBatches[statement] = nil
    waits.removeAll { $0.report.statement == statement }
    if isIdle { searchingSince = nil }
    return interruption
  }

  /// A batch repeats its changes in new requests, and a tablet answers from memory for those that it has run. Their rows may lie in
  /// the tablet of a later split by then, so each request names only the splits that the first one did.
  mutating func split(knownTo batch: UInt32, in tablet: TabletID, latest: TabletID?) -> TabletID? {
    if let first = splitsKnownToBatches[batch]?[tablet] { return first }
    splitsKnownToBatches[batch, default: [:]].updateValue(latest, forKey: tablet)
    return latest
  }

  /// - Returns: nil where no statement runs, so that an answered one stays.
  mutating func interrupt(with error: SQLError) -> Stop? {
    guard let first = running.min() ?? (Rule.keepsAnsweredStatements.holds ? nil : last) else { return nil }
    interruption = interruption ?? error
    return loan.map { .recall($0.recall) } ?? .takeBack(after: first - 1, through: last)
  }

  // MARK: Savepoints

  func mayRollBack(to statement: UInt32) -> Bool { lastIrrevocable <= statement }

  mutating func rollBack(to statement: UInt32) {
    precondition(statement < last && mayRollBack(to: statement), "no rollback leads from \(last) to \(statement)")
    while let range = undone.last, range.lowerBound > statement { undone.removeLast() }
    undone.append(statement + 1...last)
  }

  func isUndone(_ statement: UInt32) -> Bool {
    undone.last { $0.lowerBound <= statement }?.contains(statement) ?? false
  }

  // MARK: Waits

  /// - Returns: false where the report comes too late: its statement was answered.
  mutating func note(_ report: WaitReport, now: UInt64) -> Bool {
    let isLent = loan?.statements.contains(report.statement) == true
    // A home does not tell when one of its requests ends.
    if isLent { waits.removeAll { $0.report.statement < report.statement } }
    guard isLent || running.contains(report.statement) || !Rule.keepsAnsweredStatements.holds else { return false }
    // A statement may wait in several tablets at once; each says its own.
    let since = waits(at: now).map(\.since).min() ?? now
    waits.removeAll { $0.report.tablet == report.tablet && $0.report.statement == report.statement }
    waits.append(Wait(report: report, since: since, reported: now))
    return true
  }

  /// What leaders have reported lately, the newest last.
  func waits(at now: UInt64) -> [Wait] { waits.filter { now - min(now, $0.reported) < Self.waitLifetime } }

  // MARK: Loans

  /// Another node uses the next numbers. They count as one running statement until `endLoan`.
  mutating func lend(_ statements: ClosedRange<UInt32>) {
    precondition(isIdle && loan == nil, "the loan of \(statements) overlaps another statement")
    let first = begin()
    precondition(first == statements.lowerBound, "the loan of \(statements) does not begin at \(first)")
    last = statements.upperBound
    loan = (statements, nil)
  }

  mutating func setRecall(_ recall: @escaping @Sendable () -> Void) { loan?.recall = recall }

  /// - Returns: why the lent statements have to fail.
  mutating func endLoan(of statements: ClosedRange<UInt32>) -> SQLError? {
    precondition(loan?.statements == statements, "the statements \(statements) return, and were not lent")
    loan = nil
    waits = []
    return end(statements.lowerBound)
  }

  /// The other node has used no number behind this one, and never will.
  mutating func reclaim(after statement: UInt32) {
    precondition(loan == nil && statement <= last, "the numbers after \(statement) are not free")
    last = statement
  }
}
