import Foundation

/// 2 MiB of this process's memory, which the kernel can map as one page. That spares misses of the TLB.
struct HugePage {
  private let start: UnsafeMutableRawPointer?

  private static let bytes = 2 << 20
  /// `MADV_COLLAPSE`, which Linux has since 6.1. A kernel that cannot collapse pages leaves them as they are.
  private static let collapse: Int32 = 25
  private static let secondsBetweenLooks: UInt32 = 2
  /// Of a core. A node that uses less gains nothing.
  private static let busyShare = 0.1
  private static let residentShareMin = 0.85

  /// Has the kernel collapse the program's code, which `Package.swift` aligns for that. While the node is busy, it does the same for
  /// the heap, where nearly all of a huge page is resident: what `FreeMemory` has given back has to stay free. Blocks its thread for ever.
  static func keepCollapsing() {
    for page in mapping(with: " r-xp ").map(all) ?? [] { madvise(page.start, bytes, collapse) }
    guard let heapStart = mapping(with: "[heap]")?.lowerBound else { return }
    while true {
      let before = clock()
      sleep(secondsBetweenLooks)
      guard Double(clock() - before) / Double(CLOCKS_PER_SEC) > busyShare * Double(secondsBetweenLooks) else {
        continue
      }
      let heap = heapStart..<max(heapStart, Int(bitPattern: sbrk(0)))
      for page in all(in: heap) where page.isMostlyResident { madvise(page.start, bytes, collapse) }
    }
  }

  /// The addresses of the first mapping whose line in the kernel's list has a text.
  private static func mapping(with text: String) -> Range<Int>? {
    let maps = (try? String(contentsOfFile: "/proc/self/maps", encoding: .utf8)) ?? ""
    guard let line = maps.split(separator: "\n").first(where: { $0.contains(text) }) else { return nil }
    let bounds = line.prefix { $0 != " " }.split(separator: "-").compactMap { Int($0, radix: 16) }
    return bounds.count == 2 ? bounds[0]..<bounds[1] : nil
  }

  private static func all(in addresses: Range<Int>) -> [HugePage] {
    stride(from: (addresses.lowerBound + bytes - 1) / bytes, to: addresses.upperBound / bytes, by: 1).map {
      HugePage(start: UnsafeMutableRawPointer(bitPattern: $0 * bytes))
    }
  }

  private var isMostlyResident: Bool {
    var pages = [UInt8](repeating: 0, count: Self.bytes / Int(getpagesize()))
    guard mincore(start, Self.bytes, &pages) == 0 else { return false }
    // This module is not optimized, so an iterator would allocate for each page.
    var residentCount = 0
    var next = 0
    while next < pages.count {
      if pages[next] & 1 == 1 { residentCount += 1 }
      next += 1
    }
    return Double(residentCount) >= Self.residentShareMin * Double(pages.count)
  }
}
