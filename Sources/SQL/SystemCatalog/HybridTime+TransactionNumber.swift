import Keys

extension HybridTime {
  /// `txid_current()` of the transaction that began at this time. Its lower half is an `xid`, and that of the time itself would repeat
  /// each second. So the logical part, which is mostly zero, also counts these seconds.
  package var transactionNumber: UInt64 { rawValue & ~0xfff | (rawValue &+ (rawValue >> 32) &* 67) & 0xfff }
}
