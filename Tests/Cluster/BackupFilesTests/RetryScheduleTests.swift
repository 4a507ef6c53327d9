import S3Client
import TestSupport
import Testing

@Suite("Requests to an S3 store that is away")
struct RetryScheduleTests {
  /// When the attempts begin, if each fails at once.
  private func attempts(hasAnswered: Bool, _ seed: Seed) -> [Duration] {
    var (schedule, random, times) = (RetrySchedule(hasAnswered: hasAnswered), seed, [Duration.zero])
    while times.count < 1_000, let last = times.last, let pause = schedule.pause(after: last, using: &random) {
      times.append(last + pause)
    }
    return times
  }

  @Test("outlast a minute's outage, notice its end within seconds, and give up at last", arguments: Seed.sample(5))
  func outage(seed: Seed) throws {
    let times = attempts(hasAnswered: true, seed)
    let last = try #require(times.last)
    #expect(last >= .seconds(120) && last < .seconds(130) && times.count < 50, "\(times)")
    #expect(zip(times, times.dropFirst()).allSatisfy { $1 - $0 < .seconds(7) }, "\(times)")
  }

  @Test("end within seconds if the store has never answered", arguments: Seed.sample(5))
  func wrongAddress(seed: Seed) {
    let times = attempts(hasAnswered: false, seed)
    #expect(times.count == 6 && times.allSatisfy { $0 < .seconds(7) }, "\(times)")
  }
}
