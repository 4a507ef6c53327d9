import Foundation

/// The pages that tcmalloc keeps for later allocations. It gives them back to the kernel only while the program goes on freeing
/// memory, so an idle node would keep all that a restore or a large query has used.
enum FreeMemory {
  private typealias Property = @convention(c) (UnsafePointer<CChar>, UnsafeMutablePointer<Int>) -> Int32
  private typealias Release = @convention(c) (Int) -> Void

  private static let secondsBetweenLooks: UInt32 = 5
  private static let keptBytes = 16 << 20

  /// Gives back what was free at two looks in a row. Blocks its thread for ever, unless another allocator is in use.
  static func keepReleasing() {
    guard let read = dlsym(nil, "MallocExtension_GetNumericProperty"),
      let free = dlsym(nil, "MallocExtension_ReleaseToSystem")
    else { return }
    let (property, release) = (unsafeBitCast(read, to: Property.self), unsafeBitCast(free, to: Release.self))
    var before = 0
    while true {
      sleep(secondsBetweenLooks)
      var bytes = 0
      _ = property("tcmalloc.pageheap_free_bytes", &bytes)
      let surplus = max(0, min(before, bytes) - keptBytes)
      // The allocator is locked meanwhile, so it releases in steps.
      for _ in 0..<surplus / keptBytes { release(keptBytes) }
      before = bytes - surplus / keptBytes * keptBytes
    }
  }
}
