/// A key of sets and dictionaries that one multiplication hashes, where SipHash would take several times as long.
/// Clients must not be able to choose its number.
public protocol NumberHashed: Hashable {
  /// Equal for equal keys.
  var hashedNumber: UInt64 { get }
}

extension NumberHashed {
  /// What sets and dictionaries call.
  @inlinable public func _rawHashValue(seed: Int) -> Int {
    let product = (hashedNumber ^ UInt64(truncatingIfNeeded: seed)).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
    return Int(truncatingIfNeeded: product.high ^ product.low)
  }
}
