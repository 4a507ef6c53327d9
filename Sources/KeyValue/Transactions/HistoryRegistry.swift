import Keys
import Operations
import Schema
import Synchronization
import Tablet

/// What a gateway knows of history holds: the scans that run here, and what each node has reported last.
final class HistoryRegistry: Sendable {
  struct Scan {
    var time: HybridTime
    var processID: Int32?
    var transaction: TransactionID?
    var kind = HistoryHold.Kind.scan
  }

  /// Keeps a scan registered for as long as it lives.
  final class Registration: Sendable {
    private let registry: HistoryRegistry
    private let number: UInt64

    fileprivate init(_ number: UInt64, in registry: HistoryRegistry) {
      self.registry = registry
      self.number = number
    }

    deinit {
      let scan = registry.state.withLock { $0.scans.removeValue(forKey: number) }
      precondition(scan != nil, "scan \(number) has lost its hold of the history")
    }
  }

  private struct Report {
    /// A reader that began at that node after its report reads at this time or later. Zero before its first report.
    var windowStart = HybridTime.zero
    var holds: [HistoryHold] = []
    /// Monotonic nanoseconds.
    var silentSince: UInt64?
  }

  private struct State {
    var scans: [UInt64: Scan] = [:]
    var lastNumber: UInt64 = 0
    var reports: [NodeID: Report] = [:]
  }
  private let state = Mutex(State())

  func register(_ scan: Scan) -> Registration {
    let number = state.withLock { state in
      state.lastNumber += 1
      state.scans[state.lastNumber] = scan
      return state.lastNumber
    }
    return Registration(number, in: self)
  }

  var scans: [Scan] { state.withLock { $0.scans.sorted { $0.key < $1.key }.map(\.value) } }

  /// Takes in one round of reports. The last report of a silent node counts for `grace` nanoseconds more.
  /// - Parameters:
  ///   - nodes: all that were to report.
  ///   - windowStart: as of the start of the round.
  ///   - now: monotonic nanoseconds; nil where this node is cut off itself, so that the silence of others says nothing.
  func record(
    _ holds: [NodeID: [HistoryHold]], of nodes: Set<NodeID>, windowStart: HybridTime, now: UInt64?, grace: UInt64
  ) -> NeededHistory {
    state.withLock { state in
      var needed = NeededHistory(windowStart: windowStart, holds: [])
      state.reports = state.reports.filter { nodes.contains($0.key) }
      for node in nodes.sorted() {
        var report = state.reports[node] ?? Report()
        if let holds = holds[node] {
          report = Report(windowStart: windowStart, holds: holds)
        } else {
          report.silentSince = now.map { report.silentSince ?? $0 }
        }
        state.reports[node] = report
        if let now, let since = report.silentSince, now > since + grace { continue }
        needed.windowStart = min(needed.windowStart, report.windowStart)
        let holds = report.holds.filter { !$0.isExpired }
        needed.holds += holds.map(\.time)
        needed.backupStart = holds.filter { $0.kind == .backup }.map(\.time).reduce(needed.backupStart, min)
      }
      return needed
    }
  }
}
