import Keys
import Tablet
import Testing

@Suite("The times of commits with other tablets")
struct SharedCommitsTests {
  private static func time(_ seconds: Double) -> HybridTime { HybridTime(microseconds: UInt64(seconds * 1e6)) }

  @Test("never let a cut pass a commit that a replica lacks, and cut right before a recent burst")
  func cuts() throws {
    var seconds: [Double] = []
    for burst in stride(from: 10.0, through: 120, by: 10) { seconds += [burst + 0.5, burst] }
    seconds.append(95)
    var commits = SharedCommits()
    for time in seconds.map(Self.time) { commits.add(time...time, with: TabletID(7)) }
    commits = try SharedCommits(decoding: commits.encoded())
    for reached in stride(from: 0.0, to: 130, by: 0.25) {
      let missed = seconds.filter { $0 > reached }.min().map(Self.time)
      let end = commits.end(forReplicaOf: TabletID(7), at: Self.time(reached))
      #expect(missed.map { end < $0 } ?? (end == .max), "at \(reached)")
      #expect(end >= Self.time(reached))
    }
    #expect(commits.end(forReplicaOf: TabletID(7), at: Self.time(111)) == Self.time(120).previous)
    #expect(commits.end(forReplicaOf: TabletID(8), at: .zero) == .max)
  }

  @Test("keep their stored form")
  func format() throws {
    let bytes: [UInt8] = [7, 1, 2, 0, 0, 0, 0, 0, 0, 0, 3, 1, 0, 0, 0, 0, 0, 0]
    let commits = try SharedCommits(decoding: bytes)
    #expect(commits.spans == [TabletID(7): [HybridTime(rawValue: 2)...HybridTime(rawValue: 259)]])
    #expect(commits.encoded() == bytes)
  }
}
