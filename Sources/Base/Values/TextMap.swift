/// A text that equals another only if their bytes do.
@usableFromInline struct TextKey: Hashable, Sendable {
  @usableFromInline let text: String

  @inlinable init(text: String) { self.text = text }
  @inlinable static func == (a: Self, b: Self) -> Bool { a.text == b.text }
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
