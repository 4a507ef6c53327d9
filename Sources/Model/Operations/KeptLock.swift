/// The lock of one key, which outlives the leaders of its tablet. It lasts until it is released or its node is gone.
package protocol KeptLock: AnyObject, Sendable {
  /// Whether the lock is gone, as this node was cut off from the others for too long.
  var isLost: Bool { get }

  func release() async
}
