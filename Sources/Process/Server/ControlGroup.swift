import Foundation

/// The limits that a container or systemd sets for this process, through Linux's control groups of version 1 or 2.
package struct ControlGroup: Sendable {
  /// The directories of the process's groups and of all groups above them. Each may have a limit.
  private var directories: [String] = []

  /// - Parameters:
  ///   - membership: the text of `/proc/self/cgroup`, with a line `number:controllers:path` for each hierarchy.
  ///   - root: where the hierarchies are mounted.
  package init(membership: String, root: String = "/sys/fs/cgroup") {
    for line in membership.split(separator: "\n") {
      let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
      guard fields.count == 3 else { continue }
      // A container may have only its own group mounted, as the root.
      let path = [root] + fields[1].split(separator: ",").prefix(1).map(String.init)
      let groups = fields[2].split(separator: "/").map(String.init)
      directories += (0...groups.count).map { (path + groups.prefix($0)).joined(separator: "/") }
    }
  }

  static let own = ControlGroup(membership: text(of: "/proc/self/cgroup") ?? "0::/")

  /// The lowest limit on memory; nil without one.
  package var memoryBytesMax: Int? {
    directories.compactMap {
      (Self.numbers(in: "\($0)/memory.max") ?? Self.numbers(in: "\($0)/memory.limit_in_bytes"))?.first
    }
    .min()
  }

  /// The lowest limit on processor time, in cores, and the time that its group has used; nil without one.
  package var processorLimit: (cores: Double, usedNanoseconds: UInt64)? {
    directories.compactMap { directory -> (cores: Double, usedNanoseconds: UInt64)? in
      func numbers(_ names: String...) -> [Int] { names.flatMap { Self.numbers(in: "\(directory)/\($0)") ?? [] } }
      // Quota and period. Without a limit the quota is "max" or -1.
      let limit = numbers("cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us")
      guard limit.count == 2, limit[0] > 0, limit[1] > 0 else { return nil }
      let used = numbers("cpuacct.usage").first ?? numbers("cpu.stat").first.map { $0 &* 1_000 } ?? 0
      return (Double(limit[0]) / Double(limit[1]), UInt64(clamping: used))
    }.min { $0.cores < $1.cores }
  }

  /// How many of the machine's cores the limit on processor time keeps busy; at least one.
  package func coreCount(of machine: Int) -> Int {
    max(1, Int(min(Double(machine), processorLimit?.cores ?? .infinity).rounded()))
  }

  /// The cores in the process's affinity mask, which `taskset` and the `cpuset` controller set.
  static var allowedCoreCount: Int? {
    let line = text(of: "/proc/self/status")?.split(separator: "\n").first { $0.hasPrefix("Cpus_allowed:") }
    let count = line?.split(separator: ":").last?.compactMap(\.hexDigitValue).reduce(0) { $0 + $1.nonzeroBitCount }
    return count.map { min($0, Int(sysconf(Int32(_SC_NPROCESSORS_ONLN)))) }
  }

  private static func text(of path: String) -> String? {
    // These files have no size.
    (try? FileHandle(forReadingAtPath: path)?.readToEnd()).map { String(decoding: $0, as: UTF8.self) }
  }

  private static func numbers(in path: String) -> [Int]? {
    text(of: path)?.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }
  }
}
