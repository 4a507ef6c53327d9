import Glibc
import Raft
import Runtime
import Storage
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

  @Test("comes back from the whole files that lead to the log's beginning without a gap")
  func restore() throws {
    let world = SimulatedWorld(seed: 1)
    let disk = world.makeRuntime(node: 1).files
    let files = BacklogFiles(disk)
    try disk.createDirectory("/t")
    for number in UInt64(1)...5 {
      let piece = piece(after: 10 * number, term: 2)
      let append = Append(previous: piece.previous, entries: [], commit: piece.last, round: 0, horizon: 0)
      let file = Backlog.File(path: "/t/backlog-\(number)", created: 0, pieces: [piece])
      _ = try files.write(file, of: [append])
    }
    try disk.truncate("/t/backlog-2", to: disk.size("/t/backlog-2") - 1)
    #expect(try files.restore(in: "/t", endingAt: LogIndex(50)).start == LogIndex(30))
    #expect(try disk.list("/t") == ["backlog-3", "backlog-4"])
    #expect(try files.restore(in: "/t", endingAt: LogIndex(55)).start == nil)
    #expect(try disk.list("/t") == [])
  }

  @Test("is encrypted on a node with a key, in a file that a rotation of keys finds")
  func encrypted() throws {
    let disk = PosixFileSystem()
    let directory = "/tmp/apus-backlog-tests.\(getpid())"
    try disk.createDirectory(directory)
    defer { try? disk.removeTree(directory) }
    let keyed = StoreFiles.encrypted()
    keyed.use([7: [UInt8](repeating: 1, count: 32)], current: 7)
    let files = BacklogFiles(disk, encrypted: keyed)
    let value = Array("a value of some row".utf8)
    let entry = Entry(position: position(20, term: 2), payload: .command(value))
    let append = Append(previous: position(19, term: 2), entries: [entry], commit: entry.index, round: 0, horizon: 0)
    let path = "\(directory)/backlog-1"
    let piece = Backlog.Piece(previous: append.previous, last: entry.index, byteCount: value.count)
    _ = try files.write(Backlog.File(path: path, created: 0, pieces: [piece]), of: [append])
    #expect(try disk.read(path).firstRange(of: value) == nil)
    #expect(try StoreFiles.holdsRows(path) && StoreFiles.inspect(path).keyID == 7)
    #expect(try files.file(at: path).extents?.map(files.append) == [append])
    #expect(try files.restore(in: directory, endingAt: nil).start == nil && !disk.exists(path))
  }

  @Test("lets a file go only with its last entry")
  mutating func drop() {
    #expect(backlog.drop(through: LogIndex(29)) == [])
    #expect(backlog.drop(through: LogIndex(30)) == ["a"])
    #expect(backlog.start == LogIndex(30) && backlog.byteCount == 200)
  }
}
