/// A list of values that claims its memory as it grows.
package struct ValueList {
  package private(set) var values: [Datum] = []
  private var claim = MemoryClaim()
  private var heapBytes = 0

  package init() {}

  /// - Throws: 53200.
  package init(capacity: Int) throws(SQLError) {
    try claim.cover(capacity * MemoryLayout<Datum>.stride)
    values.reserveCapacity(capacity)
  }

  /// - Throws: 53200.
  package mutating func append(_ value: Datum) throws(SQLError) {
    heapBytes += value.heapSizeEstimate
    // A full array doubles its capacity, and has both buffers while it does.
    let slots = values.count < values.capacity ? values.capacity : 3 * values.count
    try claim.cover(slots * MemoryLayout<Datum>.stride + heapBytes)
    values.append(value)
  }
}
