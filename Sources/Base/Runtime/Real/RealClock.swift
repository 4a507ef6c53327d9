import Glibc
import Mutants
import Synchronization

/// The operating system's clocks.
package struct RealClock: Clock {
  /// Added to the wall clock, in microseconds: lets a test give one process a wrong clock.
  package var wallSkewMicroseconds: Int64

  package init(wallSkewMicroseconds: Int64 = 0) {
    self.wallSkewMicroseconds = wallSkewMicroseconds
  }

  // The time in which the machine is suspended counts: a leader that awakes must not take its lease for one that still runs.
  package static let monotonic = Rule.countsSuspension.holds ? CLOCK_BOOTTIME : CLOCK_MONOTONIC

  package func monotonicNanoseconds() -> UInt64 {
    let time = read(Self.monotonic)
    return UInt64(time.tv_sec) &* 1_000_000_000 &+ UInt64(time.tv_nsec)
  }

  package func wallMicroseconds() -> UInt64 {
    let time = read(CLOCK_REALTIME)
    let micros = Int64(time.tv_sec) &* 1_000_000 &+ Int64(time.tv_nsec / 1000)
    return UInt64(max(0, micros &+ wallSkewMicroseconds))
  }

  private func read(_ clock: clockid_t) -> timespec {
    var time = timespec()
    // These two clocks exist everywhere and the pointer is good, so the call cannot fail.
    let result = clock_gettime(clock, &time)
    precondition(result == 0, "clock_gettime failed with errno \(errno)")
    return time
  }
}

/// The operating system's random numbers. Many are fetched at a time, as each call costs more than most of what they are for.
package final class RealRandom: RandomSource {
  private let ready = Mutex<[UInt64]>([])
  /// `getentropy` gives 256 bytes at most.
  private static let countFetched = 32

  package init() {}

  package func next() -> UInt64 {
    ready.withLock { ready in
      if let number = ready.popLast() { return number }
      ready = [UInt64](unsafeUninitializedCapacity: Self.countFetched) { buffer, count in
        let failure = getentropy(buffer.baseAddress, Self.countFetched * MemoryLayout<UInt64>.size)
        precondition(failure == 0, "the operating system has no random numbers: errno \(errno)")
        count = Self.countFetched
      }
      return ready.removeLast()
    }
  }
}
