import Glibc
import NIOCore

/// An event loop stood still for long: one turn of it had too much to do, or the machine had no time for it.
package struct Stall: Sendable {
  /// From the begin of the turn to its end.
  package var nanoseconds: UInt64
  /// What of it the loop's thread has computed. The rest it waited: for the disk, for a processor, or because the process was
  /// stopped.
  package var computedNanoseconds: UInt64

  /// The shortest that is reported.
  package static let nanosecondsMin: UInt64 = 200_000_000
}

/// Measures the turns of one loop. Confined to its thread.
struct StallWatch {
  private var began: UInt64 = 0
  /// The thread's time is asked for now and then only, since that takes a system call.
  private var sample: (time: UInt64, computed: UInt64) = (0, 0)
  private static let sampleAge = Stall.nanosecondsMin / 10

  mutating func turnBegins() {
    began = NIODeadline.now().uptimeNanoseconds
    if began - sample.time > Self.sampleAge { sample = (began, Self.threadNanoseconds()) }
  }

  func turnLasts(longerThan nanoseconds: UInt64) -> Bool {
    NIODeadline.now().uptimeNanoseconds - began > nanoseconds
  }

  func turnEnded() -> Stall? {
    let duration = NIODeadline.now().uptimeNanoseconds - began
    guard duration >= Stall.nanosecondsMin else { return nil }
    return Stall(
      nanoseconds: duration, computedNanoseconds: min(duration, Self.threadNanoseconds() - sample.computed))
  }

  private static func threadNanoseconds() -> UInt64 {
    var time = timespec()
    guard clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time) == 0 else { return 0 }
    return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
  }
}
