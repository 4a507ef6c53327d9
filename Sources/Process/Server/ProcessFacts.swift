import Glibc
import Tablet

/// What the operating system says of this process.
struct ProcessFacts {
  /// The machine's memory, or what a container has of it.
  static var memoryBytesMax: Int {
    let machine = Int(sysconf(Int32(_SC_PHYS_PAGES))) * Int(sysconf(Int32(_SC_PAGESIZE)))
    return min(machine, ControlGroup.own.memoryBytesMax ?? .max)
  }

  /// The cores that this process may run on, or the whole cores of its container's limit; at least one.
  static var coreCount: Int {
    ControlGroup.own.coreCount(of: ControlGroup.allowedCoreCount ?? Int(sysconf(Int32(_SC_NPROCESSORS_ONLN))))
  }

  /// The size of the file system with this path; nil where it does not tell.
  static func diskBytes(at path: String) -> UInt64? {
    var status = statvfs()
    return statvfs(path, &status) == 0 && status.f_blocks > 0 ? UInt64(status.f_blocks) * UInt64(status.f_frsize) : nil
  }

  /// What the kernel has counted of the calling thread and of the machine; zero for what it does not tell.
  @Sendable static func processorTimes() -> ProcessorTimes {
    func nanoseconds(_ fields: ArraySlice<Substring>?) -> UInt64 {
      let ticks = (fields ?? []).reduce(UInt64(0)) { $0 &+ (UInt64($1) ?? 0) }
      return ticks &* (1_000_000_000 / UInt64(max(1, sysconf(Int32(_SC_CLK_TCK)))))
    }
    // proc(5): utime and stime, counted from behind the thread's name; idle and iowait.
    let thread = firstLine(of: "/proc/thread-self/stat")?.split(separator: ")").last?.split(separator: " ")
    let machine = firstLine(of: "/proc/stat")?.split(separator: " ")
    var times = ProcessorTimes(
      machine: firstLine(of: "/proc/sys/kernel/random/boot_id") ?? "",
      threadNanoseconds: nanoseconds(thread?.dropFirst(11).prefix(2)),
      idleNanoseconds: nanoseconds(machine?.dropFirst(4).prefix(2)))
    times.limit = ControlGroup.own.processorLimit
    return times
  }

  private static func firstLine(of path: String) -> String? {
    guard let file = fopen(path, "r") else { return nil }
    defer { fclose(file) }
    var line = [CChar](repeating: 0, count: 256)
    guard fgets(&line, Int32(line.count), file) != nil else { return nil }
    let bytes = line.prefix { $0 != 0 && $0 != 10 }.map { UInt8(bitPattern: $0) }
    return String(decoding: bytes, as: UTF8.self)
  }

  var cpuSeconds = 0.0
  var residentBytes = 0

  static func read() -> ProcessFacts {
    var facts = ProcessFacts()
    var usage = rusage()
    if getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage) == 0 {
      for time in [usage.ru_utime, usage.ru_stime] {
        facts.cpuSeconds += Double(time.tv_sec) + Double(time.tv_usec) / 1e6
      }
      // The peak where the current figure is not to be had.
      facts.residentBytes = usage.ru_maxrss * 1024
    }
    let fields = firstLine(of: "/proc/self/statm")?.split(separator: " ") ?? []
    if fields.count > 1, let pages = Int(fields[1]) { facts.residentBytes = pages * Int(sysconf(Int32(_SC_PAGESIZE))) }
    return facts
  }
}
