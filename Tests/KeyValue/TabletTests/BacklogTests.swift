import Raft
import Tablet
import Testing

@Suite("A backlog")
struct BacklogTests {
  /// Entries 11 to 50 in two files. Those up to 30 are of term 2, the others of term 4.
  private var backlog = Backlog()

  init() {
    backlog.append(Backlog.File(path: "a", created: 0, pieces: [piece(after: 10, term: 2), piece(after: 20, term: 2)]))
    backlog.append(Backlog.File(path: "b", created: 0, pieces: [piece(after: 30, term: 2), piece(after: 40, term: 4)]))
  }

  private func position(_ index: UInt64, term: UInt64) -> LogPosition {
    LogPosition(term: Term(term), index: LogIndex(index))
  }

  private func piece(after index: UInt64, term: UInt64) -> Backlog.Piece {
    Backlog.Piece(previous: position(index, term: term), last: LogIndex(index + 10), byteCount: 100)
  }

  @Test("goes on behind what the follower has acknowledged, whatever it said before")
  func match() {
    #expect(backlog.resumption(match: LogIndex(25), hint: nil) == LogIndex(25))
    #expect(backlog.resumption(match: LogIndex(25), hint: position(12, term: 2)) == LogIndex(25))
    #expect(backlog.resumption(match: LogIndex(9), hint: nil) == nil)
  }

  @Test("tries the last piece that can follow the follower's log")
  func hint() {
    #expect(backlog.resumption(match: .zero, hint: position(45, term: 4)) == LogIndex(40))
    // The follower's entries of term 3 were never committed.
    #expect(backlog.resumption(match: .zero, hint: position(45, term: 3)) == LogIndex(30))
    #expect(backlog.resumption(match: .zero, hint: position(45, term: 1)) == nil)
    #expect(backlog.resumption(match: .zero, hint: position(9, term: 2)) == nil)
  }

  @Test("lets a file go only with its last entry")
  mutating func drop() {
    #expect(backlog.drop(through: LogIndex(29)) == [])
    #expect(backlog.drop(through: LogIndex(30)) == ["a"])
    #expect(backlog.start == LogIndex(30) && backlog.byteCount == 200)
  }
}
