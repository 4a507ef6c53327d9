import Coding

/// The topics of the messages that a node has missed, each with the time of the last one on the monotonic clock.
package struct MessageGap: Sendable {
  package private(set) var topics: [[UInt8]: UInt64] = [:]
  /// The last message whose topic did not fit.
  package private(set) var anyTopic: UInt64?
  private var byteCount = 0

  private static let bytesMax = 256 << 10
  private static let bytesPerTopic = 64

  /// A topic, or nil for any, and the nanoseconds since its last missed message.
  package typealias Age = CodedPair<[UInt8]?, UInt64>

  package init() {}

  var isEmpty: Bool { topics.isEmpty && anyTopic == nil }

  /// Whether a listener that has had a topic since that time may have missed one of its messages.
  package func affects(_ topic: [UInt8], since: UInt64) -> Bool {
    [topics[topic], anyTopic].contains { $0.map { $0 >= since } == true }
  }

  /// - Parameter topic: nil for any.
  package mutating func add(_ topic: [UInt8]?, at time: UInt64) {
    guard let topic, topics[topic] != nil || byteCount < Self.bytesMax else {
      return anyTopic = max(anyTopic ?? 0, time)
    }
    if topics[topic] == nil { byteCount += Self.bytesPerTopic + topic.count }
    topics[topic] = max(topics[topic] ?? 0, time)
  }

  mutating func add(_ other: MessageGap) {
    for (topic, time) in other.entries { add(topic, at: time) }
  }

  private var entries: [(topic: [UInt8]?, time: UInt64)] {
    let named = topics.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { (Optional($0.key), $0.value) }
    return named + (anyTopic.map { [(nil, $0)] } ?? [])
  }

  /// Clocks differ, so the times travel as ages. A delay on the way makes them later, which is the safe side.
  package func ages(at now: UInt64) -> [Age] { entries.map { Age($0.topic, now - min(now, $0.time)) } }

  package init(_ ages: [Age], now: UInt64) {
    for age in ages { add(age.first, at: now - min(now, age.second)) }
  }
}
