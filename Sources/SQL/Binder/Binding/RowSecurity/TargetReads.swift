import Plan
import Synchronization

/// Whether each `UPDATE` and `DELETE` of a statement reads its table's rows, and so needs the policies for `SELECT`.
///
/// The binder applies policies before it knows that, so its first binding guesses from the syntax, which errs on the safe side. A change
/// goes by the place of its table's name in the text.
final class TargetReads: Sendable {
  private let state = Mutex<(guessed: Set<Int>, read: Set<Int>)>(([], []))

  /// The binder has applied the policies for `SELECT`.
  func noteGuess(for change: Int?) { if let change { state.withLock { _ = $0.guessed.insert(change) } } }

  func note(read column: ScopeColumn) {
    if let change = column.targetOf { state.withLock { _ = $0.read.insert(change) } }
  }

  /// The changes for which the guess was wrong.
  var blindChanges: Set<Int> { state.withLock { $0.guessed.subtracting($0.read) } }
}
