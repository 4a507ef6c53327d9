/// FNV-1a with 64 bits. Unlike `Hasher`, it gives the same value in every process, and stored data depends on that.
public enum FNV {
  /// The hash of no bytes.
  @inlinable public static var start: UInt64 { 0xcbf2_9ce4_8422_2325 }

  /// - Parameter earlier: the hash of the bytes before these.
  @inlinable public static func hash(_ bytes: some Sequence<UInt8>, from earlier: UInt64 = start) -> UInt64 {
    var hash = earlier
    for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    return hash
  }
}
