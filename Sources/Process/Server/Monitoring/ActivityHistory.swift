import SessionRegistry

/// The last hour, day and week of a node, each in a bounded number of steps. Steps begin at multiples of their length on the wall clock, so
/// those of all nodes can be added.
package struct ActivityHistory: Sendable {
  /// In seconds.
  package static let stepLengths: [UInt64] = [10, 240, 1_800]
  package static let stepCount: UInt64 = 360

  private var series = stepLengths.map { _ in [ActivityStep]() }

  package init() {}

  /// - Parameter change: what happened between the last sample and its time.
  package mutating func add(_ change: ActivityStep) {
    for (index, length) in Self.stepLengths.enumerated() {
      var step = change
      step.time -= step.time % length
      // The clock may have been set back.
      while let last = series[index].last, last.time > step.time { series[index].removeLast() }
      if series[index].last?.time == step.time {
        series[index][series[index].count - 1].extend(by: step)
      } else {
        series[index].removeFirst(series[index].prefix { step.time - $0.time >= length * Self.stepCount }.count)
        series[index].append(step)
      }
    }
  }

  /// Oldest first; none for a length that is not kept.
  package func steps(of seconds: UInt64) -> [ActivityStep] {
    Self.stepLengths.firstIndex(of: seconds).map { series[$0] } ?? []
  }
}
