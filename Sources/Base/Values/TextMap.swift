/// A text that equals another only if their bytes do.
@usableFromInline struct TextKey: Hashable, Sendable {
  @usableFromInline let text: String

  @inlinable init(text: String) { self.text = text }
  @inlinable static func == (a: Self, b: Self) -> Bool { a.text == b.text }

  /// Differs between processes, so that a client cannot choose names that collide.
  private static let secret = UInt64(truncatingIfNeeded: Hasher().finalize()) | 1

  /// What sets and dictionaries call. It takes one multiplication for eight bytes, where a `String` takes SipHash.
  @usableFromInline func _rawHashValue(seed: Int) -> Int {
    let secret = Self.secret
    var hash = secret ^ UInt64(truncatingIfNeeded: seed)
    func mix(_ word: UInt64) {
      let product = (hash ^ word).multipliedFullWidth(by: secret)
      hash = product.high ^ product.low
    }
    var text = text
    text.withUTF8 { bytes in
      var word: UInt64 = 0
      for place in 0..<bytes.count {
        word = word << 8 | UInt64(bytes[place])
        if place % 8 == 7 { mix(exchange(&word, with: 0)) }
      }
      mix(word)
      mix(UInt64(bytes.count))
    }
    return Int(truncatingIfNeeded: hash)
  }
}

/// A dictionary by users' names, which are compared by their bytes. It is public so that other modules specialize it.
public struct TextMap<Value>: ExpressibleByDictionaryLiteral {
  @usableFromInline var entries: [TextKey: Value]

  @inlinable public init(dictionaryLiteral elements: (String, Value)...) {
    entries = [:]
    for (key, value) in elements { self[key] = value }
  }

  @inlinable public subscript(key: String) -> Value? {
    get { entries[TextKey(text: key)] }
    set { entries[TextKey(text: key)] = newValue }
  }

  @inlinable public subscript(key: String, default missing: @autoclosure () -> Value) -> Value {
    get { self[key] ?? missing() }
    _modify { yield &entries[TextKey(text: key), default: missing()] }
  }

  @inlinable public var count: Int { entries.count }
  @inlinable public var isEmpty: Bool { entries.isEmpty }
  @inlinable public var values: some Collection<Value> { entries.values }

  @discardableResult
  @inlinable public mutating func removeValue(forKey key: String) -> Value? {
    entries.removeValue(forKey: TextKey(text: key))
  }

  @inlinable public mutating func removeAll(keepingCapacity: Bool = false) {
    entries.removeAll(keepingCapacity: keepingCapacity)
  }

  @inlinable public func filter(_ isKept: ((key: String, value: Value)) -> Bool) -> TextMap {
    var kept = self
    kept.entries = entries.filter { isKept(($0.key.text, $0.value)) }
    return kept
  }
}

extension TextMap: Sequence {
  @inlinable public func makeIterator() -> IndexingIterator<[(key: String, value: Value)]> {
    entries.map { (key: $0.key.text, value: $0.value) }.makeIterator()
  }
}

extension TextMap: Sendable where Value: Sendable {}

/// A set of users' names, which are compared by their bytes.
package struct TextSet: Hashable, Sendable, Sequence, ExpressibleByArrayLiteral {
  private var members: Set<TextKey>

  package init(_ texts: some Sequence<String>) { members = Set(texts.lazy.map { TextKey(text: $0) }) }
  package init(arrayLiteral texts: String...) { self.init(texts) }

  package var count: Int { members.count }
  package var isEmpty: Bool { members.isEmpty }

  package func contains(_ text: String) -> Bool { members.contains(TextKey(text: text)) }

  /// - Returns: whether it is new.
  @discardableResult
  package mutating func insert(_ text: String) -> Bool { members.insert(TextKey(text: text)).inserted }

  package mutating func remove(_ text: String) { members.remove(TextKey(text: text)) }
  package mutating func formUnion(_ texts: some Sequence<String>) { for text in texts { insert(text) } }

  package func makeIterator() -> IndexingIterator<[String]> { members.map(\.text).makeIterator() }
}
