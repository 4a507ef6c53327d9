import PlacementRules

/// What the operating system has counted so far.
package struct ProcessorTimes: Sendable {
  /// Equal for processes that share their processors.
  package var machine: String
  /// For how long the calling thread has computed.
  package var threadNanoseconds: UInt64
  /// For how long the machine's processors were idle, all together.
  package var idleNanoseconds: UInt64
  /// How many cores the process's container may use, and for how long it has computed; nil without a limit.
  package var limit: (cores: Double, usedNanoseconds: UInt64)?

  fileprivate var usedNanoseconds: UInt64 { limit?.usedNanoseconds ?? 0 }

  package init(machine: String = "", threadNanoseconds: UInt64 = 0, idleNanoseconds: UInt64 = 0) {
    self.machine = machine
    self.threadNanoseconds = threadNanoseconds
    self.idleNanoseconds = idleNanoseconds
  }
}

/// How busy one event loop is, window by window.
struct LoopMeter {
  private var last: (times: ProcessorTimes, now: UInt64)?
  private(set) var load = NodeLoad()
  /// In how many windows in a row it was overloaded.
  private(set) var overloadedWindows = 0

  /// Ends a window, and begins the next one.
  mutating func measure(_ times: ProcessorTimes, now: UInt64) {
    defer { last = (times, now) }
    guard let last, now > last.now else { return }
    func percent(_ time: KeyPath<ProcessorTimes, UInt64>) -> Int {
      let (before, after) = (last.times[keyPath: time], times[keyPath: time])
      return Int(clamping: (after - min(before, after)) / max(1, (now - last.now) / 100))
    }
    let allowed = times.limit.map { max(0, Int($0.cores * 100) - percent(\.usedNanoseconds)) } ?? .max
    load = NodeLoad(
      machine: times.machine, busyPercent: min(100, percent(\.threadNanoseconds)),
      idlePercent: min(allowed, percent(\.idleNanoseconds)))
    overloadedWindows = load.busyPercent >= LoadBalance.overloadedPercent ? overloadedWindows + 1 : 0
  }
}
